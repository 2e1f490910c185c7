//! The check that a contract does not use the bytes of a variable of its proxy, or of another facet.

use super::values::{bits, bytes32, number};
use crate::{
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    write::Writer,
};
use alloy_primitives::U256;
use bellwether_oracle::proof::{SharedSlot, SlotEffect};
use bellwether_world::input::{FunctionKind, print::solidity_string};

pub(super) fn check(writer: &Writer<'_>, shared: &SharedSlot) -> Check {
    let SharedSlot { harness, call, slot, mask, lists, effect, owner: (owner, variable), owners_access } = shared;
    let (account, at) = (writer.address(harness.calls.main().address), writer.local("slot"));
    let mut before = vec![
        Statement::Comment(format!("The slot of `{variable}` of {}.", harness.build.contract(*owner).name)),
        simple!("bytes32 {at} = {}", bytes32(*slot)),
    ];
    let data = owners_access.as_ref().and_then(|function| match function.kind {
        FunctionKind::Function => {
            let zeros = Vec::from_iter(function.inputs.iter().map(|input| input.ty.zero()));
            let arguments = [vec![solidity_string(&function.signature)], writer.literals(&zeros, &function.inputs)?];
            Some(format!("abi.encodeWithSignature({})", arguments.concat().join(", ")))
        }
        _ => Some("hex\"00000000\"".to_owned()),
    });
    let is_used = data.map(|data| {
        let (artifact, is_used) = (solidity_string(&writer.artifact(*owner)), writer.local("isUsed"));
        before.push(simple!("bool {is_used} = _accesses({artifact}, {data}, {at})"));
        is_used
    });
    let assertion = |claim: Claim| match &is_used {
        Some(is_used) => vec![Statement::Block(format!("if ({is_used})"), vec![Statement::Assert(claim)])],
        None => vec![Statement::comment("Delete this test if your fix moves that variable."), Statement::Assert(claim)],
    };
    let store = |slot: &str, word: U256| simple!("vm.store({account}, {slot}, {})", bytes32(word));
    before.extend(lists.iter().map(|list| store(&bytes32(*list), U256::ONE)));
    let [first, second] = match *effect {
        SlotEffect::DependsOn(words) => words,
        SlotEffect::Overwrites(word) => {
            before.push(store(&at, word));
            let value = bits(&format!("vm.load({account}, {at})"), *mask);
            let claim =
                Claim::Compare(format!("uint256({value})"), "==", number((word & *mask) >> mask.trailing_zeros()));
            return Check { before, after: assertion(claim), ..Check::default() };
        }
    };
    let [snapshot, expected] = ["snapshot", "expected"].map(|it| writer.local(it));
    let mut again = vec![simple!("bytes memory {expected} = abi.encode(success, output)")];
    if harness.calls.function(call.call).can_change_state() {
        before.push(simple!("uint256 {snapshot} = vm.snapshotState()"));
        again.push(simple!("vm.revertToState({snapshot})"));
    }
    before.push(store(&at, first));
    again.push(store(&at, second));
    let after = assertion(Claim::SameBytes("abi.encode(success, output)".to_owned(), expected));
    let ending = ExpectedEnd::Captured { success: true, output: true };
    Check { before, ending, again: Some(again), after, ..Check::default() }
}
