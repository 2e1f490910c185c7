//! A call of a new function may allow a stranger's later call, as a request does that anyone may then fulfil. The stranger then
//! breaks no rule about access. A request that names its recipient does not allow a stranger to take that recipient's place.

use super::builds::BuildPair;
use bellwether_rules::ObservedCall;
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Transaction, without_calls},
    world::STRANGER,
};

/// Whether an earlier call of a sequence has allowed its last one, which is a stranger's.
pub(super) fn has_consent(builds: &BuildPair, harness: &Harness, sequence: &Sequence, last: &ObservedCall) -> bool {
    let Some((_, earlier)) = sequence.transactions.split_last() else { return false };
    has_requests(builds, harness, sequence)
        && (!last.moves_entry_to(STRANGER) || earlier.iter().any(|call| may_consent(builds, harness, call)))
}

/// The sequence without the calls that may allow its last one. A long walk nearly always has such a call, which the stranger may
/// not need. `None` if what is left is not worth a replay.
pub(super) fn without_consent(
    builds: &BuildPair,
    harness: &Harness,
    mut sequence: Sequence,
    last: &ObservedCall,
) -> Option<Sequence> {
    if !has_consent(builds, harness, &sequence, last) {
        return Some(sequence);
    }
    if !last.moves_entry_to(STRANGER) {
        return None;
    }
    let earlier = sequence.transactions.len() - 1;
    sequence.transactions =
        without_calls(&sequence.transactions, |index, call| index < earlier && may_consent(builds, harness, call));
    has_requests(builds, harness, &sequence).then_some(sequence)
}

/// Whether a call before the last is one of a new function.
fn has_requests(builds: &BuildPair, harness: &Harness, sequence: &Sequence) -> bool {
    sequence.transactions.iter().rev().skip(1).any(|call| builds.calls_new_function(harness, call))
}

/// Whether a call names the stranger, or is a request that names no recipient.
fn may_consent(builds: &BuildPair, harness: &Harness, call: &Transaction) -> bool {
    let names_recipient =
        || harness.senders().into_iter().any(|account| account != call.sender && call.names(account, &harness.calls));
    call.names(STRANGER, &harness.calls) || builds.calls_new_function(harness, call) && !names_recipient()
}
