//! The check that a call no longer has the [`Effects`] that it has with the bug.

use super::{output::returned_data, terms::Terms};
use crate::{
    abi::bare,
    effects::Effects,
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    slot_getter,
};
use bellwether_evm::evm::{SlotAccess, Status};
use bellwether_finding::Finding;
use bellwether_source::spec::Class;

pub(super) fn check(terms: &mut Terms<'_, '_>, finding: &Finding) -> Check {
    let (writer, replayed) = (terms.writer, terms.replayed);
    let replay = &replayed.last;
    if replay.outcome.status != Status::Success {
        return Check { ending: ExpectedEnd::Succeeds(None), ..Check::default() };
    }
    let Effects { slots, has_output } = Effects::of(finding, replay);
    let (mut after, mut pairs) = (Vec::new(), Vec::new());
    for SlotAccess { address, slot } in slots {
        let (place, word) = slot_getter::of_word(replayed, address, slot);
        let reading = place.after();
        let value = terms.term(&reading, terms.class(&reading).unwrap_or(Class::Unsigned));
        pairs.push((value.code, bare(&writer.literal(value.class, word).code)));
    }
    if has_output {
        after.insert(0, simple!("if (!success) return"));
        after.push(simple!("bytes memory wrongOutput = {}", returned_data(writer, replay, &replay.outcome.output)));
        pairs.push(("keccak256(output)".to_owned(), "keccak256(wrongOutput)".to_owned()));
    }
    after.push(Statement::comment("The bug is inside the call, which then ends with these values."));
    match &pairs[..] {
        [] => return Check { ending: ExpectedEnd::Reverts(None), ..Check::default() },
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
