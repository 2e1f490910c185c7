//! The check that a call no longer has the [`Effects`] that it has with the bug.

use super::{
    pin::expression,
    slot_getter,
    values::{load, number},
};
use crate::{
    model::Finding,
    regression::{
        effects::{Effects, is_hashed},
        model::{Check, Claim, ExpectedEnd, Statement, simple},
        write::Writer,
    },
};
use bellwether_evm::evm::{SlotAccess, Status};
use bellwether_oracle::oracle::Replay;

pub(super) fn check(writer: &Writer<'_>, finding: &Finding, replay: &Replay<'_>) -> Check {
    if replay.outcome.status != Status::Success {
        return Check { ending: ExpectedEnd::Succeeds(None), ..Check::default() };
    }
    let Effects { slots, has_output } = Effects::of(finding, replay);
    let (mut after, mut pairs) = (Vec::new(), Vec::new());
    for SlotAccess { address, slot } in slots {
        let word = replay.after.slot(address, slot);
        pairs.push(match slot_getter::of_word(writer, replay, (address, slot)) {
            Some((getter, value)) => (getter.code, value),
            None if is_hashed(slot) => {
                let name = writer.local("entrySlot");
                after.push(simple!("uint256 {name} = {}", number(slot)));
                (load(&writer.address(address), &name), number(word))
            }
            None => (load(&writer.address(address), &number(slot)), number(word)),
        });
    }
    if has_output {
        after.insert(0, simple!("if (!success) return"));
        after.push(simple!("bytes memory wrongOutput = {}", expression(&replay.outcome.output)));
        pairs.push(("keccak256(output)".to_owned(), "keccak256(wrongOutput)".to_owned()));
    }
    after.push(Statement::comment("The bug is inside the call, which then ends with these values."));
    match &pairs[..] {
        [] => return Check { ending: ExpectedEnd::Reverts, ..Check::default() },
        [(value, wrong)] => after.push(Statement::Assert(Claim::Compare(value.clone(), "!=", wrong.clone()))),
        [(value, wrong), others @ ..] => {
            let name = writer.local("isUnfixed");
            after.push(simple!("bool {name} = {value} == {wrong}"));
            after.extend(others.iter().map(|(value, wrong)| simple!("{name} = {name} && {value} == {wrong}")));
            after.push(Statement::Assert(Claim::False(name)));
        }
    }
    let ending =
        if has_output { ExpectedEnd::Captured { success: true, output: true } } else { ExpectedEnd::IfSucceeds(None) };
    Check { ending, after, ..Check::default() }
}
