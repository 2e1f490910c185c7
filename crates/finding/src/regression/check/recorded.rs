//! The checks of what only the recorded inner calls show.

use super::{evidence::if_paid, values::number};
use crate::regression::{
    model::{Check, Claim, Statement, simple},
    write::Writer,
};
use alloy_primitives::{U256, hex};
use bellwether_oracle::oracle::Replay;

/// The call is made twice: to find the callees of a function, and then with a contract in front of each that passes its revert data on.
pub(super) fn hidden_panic(writer: &Writer<'_>, selector: [u8; 4], code: u64) -> Check {
    let snapshot = writer.local("snapshot");
    let again = vec![
        Statement::comment("The contract hides why an inner call reverts."),
        simple!("_watchReverts({snapshot}, {})", function(writer, selector)),
    ];
    let before = vec![simple!("uint256 {snapshot} = vm.snapshotState()"), simple!("vm.startStateDiffRecording()")];
    let claim = Claim::False(format!("_hasPassed(bytes4(keccak256(\"Panic(uint256)\")), 0, {code:#04x})"));
    Check { before, again: Some(again), after: vec![Statement::Assert(claim)], ..Check::default() }
}

pub(super) fn passed(writer: &Writer<'_>, selector: [u8; 4], position: usize, word: U256) -> Check {
    let is_passed = format!("_hasPassed({}, {position}, {})", function(writer, selector), number(word));
    Check {
        before: vec![simple!("vm.startStateDiffRecording()")],
        after: vec![
            Statement::comment("The argument that the overflow results in."),
            Statement::Assert(Claim::False(is_passed)),
        ],
        ..Check::default()
    }
}

/// A contract that accepts the call's ether must have a function that sends some.
pub(super) fn payout(writer: &Writer<'_>, replay: &Replay<'_>) -> Check {
    let senders = [replay.call.sender, bellwether_world::world::World::owner()];
    if_paid(writer, replay, "A contract that accepts ether needs a function that sends it.", |callee| {
        Claim::True(senders.map(|sender| format!("_paysOut({callee}, {})", writer.address(sender))).join(" || "))
    })
}

/// An expression for a selector, with the function's signature if the build has it.
fn function(writer: &Writer<'_>, selector: [u8; 4]) -> String {
    let mut functions = writer.harness.build.contracts.iter().flat_map(|contract| contract.abi.functions());
    match functions.find(|function| function.selector().0 == selector) {
        Some(function) => format!("bytes4(keccak256(\"{}\"))", function.signature()),
        None => hex::encode_prefixed(selector),
    }
}
