//! Finds for each variable that an upgrade has moved a call that uses it. A regression test makes all of them, so that it fails
//! until every variable is back. A call is found by what it does with the variable's new place, and the test expects the same of
//! the old one.

use super::{
    demonstration::{Part, Returned, Running, Word, accessed_slots, plain_call, sample_arguments},
    getter_kind::GetterKind,
};
use alloy_primitives::U256;
use bellwether_evm::{
    code::{Clash, Leaf, StorageType},
    evm::{Snapshot, Status},
};
use bellwether_world::{
    harness::Harness,
    input::{Function, FunctionKind, Transaction, Type},
};

/// The most variables that a test checks at each end of those that moved. An inserted or deleted variable shifts all that follow it,
/// so the last one shows what the first ones do not. Heuristic.
const MAX_AT_EACH_END: usize = 12;

/// A call that has to use a slot of the previous version.
#[derive(Debug, Clone, PartialEq)]
pub struct SlotProbe {
    pub call: Transaction,
    pub slot: U256,
    /// The slots of the lengths of the arrays that hold the variable.
    pub lists: Vec<U256>,
    pub expected: ProbeResult,
}

#[derive(Debug, Clone, PartialEq)]
pub enum ProbeResult {
    /// The call reads only the slot. While that holds `word`, it returns `value` and nothing else.
    Gets { word: U256, value: U256 },
    /// While the slot holds `word`, the call returns these words.
    Returns { word: U256, output: Vec<U256> },
    /// The call returns something else while the slot holds this word than while it is empty.
    DependsOn(U256),
    /// The call reads or writes the slot.
    Accesses,
}

/// The parts of variables that a test checks. `kept` pairs the old and the new place of each part.
pub(super) fn among(kept: &[Clash]) -> Vec<Clash> {
    let has_moved = |Clash { before, after }: &&Clash| (&before.route, before.begin) != (&after.route, after.begin);
    // One element stands for its array.
    let is_later_element = |part: &&Clash| ["[1]", "[2]", "[3]"].iter().any(|index| part.before.name.contains(index));
    let mut moved = Vec::from_iter(kept.iter().filter(has_moved).filter(|part| !is_later_element(part)).cloned());
    if moved.len() > 2 * MAX_AT_EACH_END {
        moved.drain(MAX_AT_EACH_END..moved.len() - MAX_AT_EACH_END);
    }
    moved
}

/// The probe of each moved part, for a test that makes them in turn from this state.
pub fn probes(harness: &Harness, state: &Snapshot, moved: &[Clash]) -> Vec<Option<SlotProbe>> {
    let mut running = Running::at(harness, state.clone());
    moved.iter().enumerate().map(|(index, part)| probe(&mut running, part, index)).collect()
}

fn probe(running: &mut Running<'_>, part: &Clash, index: usize) -> Option<SlotProbe> {
    let (old, new) = (Word::of(&part.before, part.before.mask())?, Word::of(&part.after, part.after.mask())?);
    let mut marker = marker(&part.before);
    // Each number and address gets its own, so that a variable cannot pass with what the test has stored for its neighbour.
    if marker != U256::ONE && !matches!(part.before.ty, StorageType::Bytes(_)) {
        marker += U256::from(index);
    }
    let (call, expected) = by_view(running, part, marker, [&old, &new]).or_else(|| by_access(running, [&old, &new]))?;
    Some(SlotProbe { call, slot: old.slot, lists: old.lists, expected })
}

/// A view that returns the variable, or else one whose result depends on it.
fn by_view(
    running: &mut Running<'_>,
    part: &Clash,
    marker: U256,
    [old, new]: [&Word; 2],
) -> Option<(Transaction, ProbeResult)> {
    // The rest of the slot is empty, since it may hold addresses that the test does not have.
    let marked = |place: &Word| marker << place.mask.trailing_zeros();
    let mut dependent = None;
    for function in functions(running.harness).filter(|function| !function.can_change_state()) {
        let getter = running.getter(&part.after).filter(|getter| getter.call.function == function.id);
        let call = getter.unwrap_or_else(|| plain_call(function, sample_arguments(function)));
        let [in_new_place, in_old_place] = [new, old].map(|place| {
            [marked(place), U256::ZERO].map(|word| Part::WHOLE.of(&running.call_with(&call, place, word)))
        });
        if in_new_place[0] == in_new_place[1] || in_new_place[0] == in_old_place[0] {
            continue;
        }
        if let Some(output) = only(marker, &in_new_place[0]).filter(|_| has_own_order(function, &part.after)) {
            let word = marked(old);
            // The test leaves each word in storage, where it could trip the guard of a later getter.
            let result = if running.getter_kind(&call, new, marked(new), marker) == Some(GetterKind::Plain) {
                ProbeResult::Gets { word, value: marker }
            } else {
                ProbeResult::Returns { word, output }
            };
            return Some((call, result));
        }
        if in_old_place[0] == in_old_place[1] {
            dependent.get_or_insert((call, ProbeResult::DependsOn(marked(old))));
        }
    }
    dependent
}

/// A call that uses the new slot and not the old one. What it changes stays for the later probes.
fn by_access(running: &mut Running<'_>, [old, new]: [&Word; 2]) -> Option<(Transaction, ProbeResult)> {
    let mut candidates = Vec::from_iter(functions(running.harness));
    candidates.sort_by_key(|function| function.can_change_state());
    let call =
        candidates.into_iter().map(|function| plain_call(function, sample_arguments(function))).find(|call| {
            running.call_with(call, new, running.stored(new));
            let accessed = Vec::from_iter(accessed_slots(&running.executor, running.main()));
            accessed.contains(&new.slot) && !accessed.contains(&old.slot)
        })?;
    running.state = running.executor.after().clone();
    Some((call, ProbeResult::Accesses))
}

fn functions(harness: &Harness) -> impl Iterator<Item = &Function> {
    harness.interface().functions.iter().filter(|function| function.kind == FunctionKind::Function)
}

/// The words of a result, if one is the marker and all others are zero.
fn only(marker: U256, result: &Returned) -> Option<Vec<U256>> {
    let words = Vec::from_iter(result.output.chunks(32).map(U256::from_be_slice));
    let is_only_marker = words.iter().filter(|word| !word.is_zero()).eq([&marker]);
    (result.status == Status::Success && is_only_marker).then_some(words)
}

/// Whether the order of a function's results is independent of that of a struct's members, which a fix changes.
fn has_own_order(function: &Function, leaf: &Leaf) -> bool {
    let returns_struct = function.outputs.iter().any(|output| matches!(output.ty, Type::Tuple { .. }));
    !returns_struct && (function.outputs.len() == 1 || function.name != leaf.getter())
}

/// A value that a variable can hold, and that its neighbours are unlikely to.
pub(super) fn marker(leaf: &Leaf) -> U256 {
    match &leaf.ty {
        StorageType::Value(name, _) if name == "bool" => U256::ONE,
        StorageType::Enum(_) | StorageType::Array(..) => U256::ONE,
        // For a string, that is a length of 21 bytes.
        _ => U256::from(42),
    }
}
