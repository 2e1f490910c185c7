//! The attacker's contract accepts every call, also that of ERC-1271. A stand-in ignores its arguments. As a victim's
//! wallet, either would sign anything.

use super::case::{Case, Suspicion};
use bellwether_oracle::{
    oracle::{OracleSet, is_stated},
    proof::Reason,
};
use bellwether_world::{input::Origin, world::is_actor};

/// The selector of `isValidSignature(bytes32,bytes)`.
const IS_VALID_SIGNATURE: [u8; 4] = [0x16, 0x26, 0xba, 0x7e];

/// A call is approved by the wallet of another account than its sender. In the control, the sender uses its own.
pub(super) fn careless(case: &Case, _: &mut OracleSet) -> Option<Suspicion> {
    let confirmed = &case.confirmed;
    let calls = &confirmed.harness.calls;
    let has_wallet = confirmed.sequence.transactions.iter().any(|call| call.callback.is_some())
        || calls.deployed().any(|(_, instance)| instance.origin == Origin::StandIn);
    // A user's check must also hold for a call that the wallet's owner did sign.
    if is_stated(confirmed.violation.oracle) || !has_wallet {
        return None;
    }
    let mut control = confirmed.sequence.clone();
    let mut is_suspect = false;
    for (step, call) in case.transactions().iter().zip(&mut control.transactions) {
        let mut approvals = step.nodes.iter().filter(|node| {
            node.selector() == Some(IS_VALID_SIGNATURE) && node.success && step.after.has_code(node.target)
        });
        let Some(approval) = approvals
            .find(|node| (is_actor(node.target) || calls.is_stand_in(node.target)) && node.target != call.sender)
        else {
            continue;
        };
        is_suspect = true;
        call.put_in_place(approval.target, call.sender, calls);
        if let Some(callback) = &mut call.callback {
            callback.account = call.sender;
        }
    }
    is_suspect.then(|| Suspicion { assumption: Reason::ImpossibleCall.implied(), controls: vec![control] })
}
