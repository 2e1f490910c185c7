//! The check that a call no longer has the [`Effects`] that it has with the bug.

use super::{output::returned_data, terms::Terms};
use crate::{
    abi::bare,
    effects::{Effects, MAX_VALUES, UNFIXED},
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    slot_getter,
};
use alloy_primitives::U256;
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
    let places = slots.iter().flat_map(|SlotAccess { address, slot }| slot_getter::of_word(replayed, *address, *slot));
    for (place, word) in places.take(MAX_VALUES) {
        let reading = place.after();
        let value = terms.term(&reading, terms.class(&reading).unwrap_or(Class::Unsigned));
        pairs.push((value.code, bare(&writer.literal(value.class, word).code)));
    }
    let mut ending = ExpectedEnd::Succeeds(None);
    let function = replay.transaction.as_ref().map(|call| replay.harness.calls.function(call.call));
    let is_one_word =
        function.is_some_and(|it| matches!(&it.outputs[..], [only] if only.ty.to_string() == terms.returned));
    let word = U256::try_from_be_slice(&replay.outcome.output).filter(|_| has_output && is_one_word);
    if let Some((class, word)) = Class::of(&terms.returned).zip(word) {
        ending = ExpectedEnd::Succeeds(Some(terms.returned.clone()));
        pairs.push(("result".to_owned(), bare(&writer.literal(class, word).code)));
    } else if has_output {
        ending = ExpectedEnd::Captured { success: true, output: true };
        after.insert(0, Statement::Assert(Claim::True("success".to_owned())));
        after.push(simple!("bytes memory wrongOutput = {}", returned_data(writer, replay, &replay.outcome.output)));
        pairs.push(("keccak256(output)".to_owned(), "keccak256(wrongOutput)".to_owned()));
    }
    let Some(((value, wrong), others)) = pairs.split_first() else {
        return Check { ending: ExpectedEnd::Reverts(None), ..Check::default() };
    };
    let name = writer.local(UNFIXED);
    after.push(Statement::comment("The bug is inside the call, which then ends with these values."));
    after.push(simple!("bool {name} = {value} == {wrong}"));
    after.extend(others.iter().map(|(value, wrong)| simple!("{name} = {name} && {value} == {wrong}")));
    after.push(Statement::Assert(Claim::False(name)));
    Check { ending, after, ..Check::default() }
}
