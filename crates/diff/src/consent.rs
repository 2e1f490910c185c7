//! A call of a new function may allow a stranger's later call, as a request does that anyone may then fulfil. The stranger then
//! breaks no rule about access. A request that names its recipient does not allow a stranger to take that recipient's place.

use super::builds::BuildPair;
use bellwether_rules::ObservedCall;
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Transaction},
    world::STRANGER,
};

/// Whether an earlier call of a sequence has allowed its last one, which is a stranger's.
pub(super) fn has_consent(builds: &BuildPair, harness: &Harness, sequence: &Sequence, last: &ObservedCall) -> bool {
    let Some((_, earlier)) = sequence.transactions.split_last() else { return false };
    let has_requests = earlier.iter().any(|call| builds.calls_new_function(harness, call));
    has_requests && (!last.moves_entry_to(STRANGER) || earlier.iter().any(|call| may_consent(builds, harness, call)))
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
    let strangers_call = sequence.transactions.pop()?;
    sequence.transactions.retain(|call| !may_consent(builds, harness, call));
    let has_requests = sequence.transactions.iter().any(|call| builds.calls_new_function(harness, call));
    sequence.transactions.push(strangers_call);
    (has_requests && last.moves_entry_to(STRANGER)).then_some(sequence)
}

/// Whether a call names the stranger, or is a request that names no recipient.
fn may_consent(builds: &BuildPair, harness: &Harness, call: &Transaction) -> bool {
    let names_recipient =
        || harness.senders().into_iter().any(|account| account != call.sender && call.names(account, &harness.calls));
    call.names(STRANGER, &harness.calls) || builds.calls_new_function(harness, call) && !names_recipient()
}
