//! Gives the accounts of a test's world tokens, so that an example does not fail or pay nothing for lack of them. An inferred world
//! funds its accounts itself.

use alloy_primitives::{Address, U256, uint};
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_world::{
    harness::{Action, Harness},
    input::{CallId, InstanceId, Transaction, Value},
};

// These limits are heuristics.
const MAX_TOKENS: usize = 3;
/// The amounts that are tried in turn.
const AMOUNTS: [U256; 3] =
    uint!([1_000_000_000_000_000_000_000_000_U256, 1_000_000_000_000_000_000_000_U256, 1_000_000_000_U256]);

/// The calls that give an account each fungible token of the world, and approve the contract for it.
pub(super) fn calls(
    harness: &Harness,
    executor: &mut Executor,
    start: &Snapshot,
    account: Address,
) -> Vec<Transaction> {
    let table = &harness.calls;
    let call = |target: InstanceId, signature: &str, sender: Address, (to, amount): (Address, U256)| {
        let id = CallId { target, function: table.instance(target).interface.by_signature(signature)?.id };
        let arguments = vec![Value::Address(to), Value::Uint(amount, 256)];
        Some(Transaction { arguments, ..Transaction::with_nothing(id, sender, table) })
    };
    let is_fungible = |id: &InstanceId| {
        let instance = table.instance(*id);
        harness.is_called(instance.address) && instance.interface.by_signature("allowance(address,address)").is_some()
    };
    let others = (0..table.instances().len() as u16).map(InstanceId).filter(|id| *id != InstanceId::MAIN);
    let tokens =
        others.filter(|id| harness.suite().is_some() && !table.is_created(*id) && is_fungible(id)).take(MAX_TOKENS);
    let mut succeeds =
        |call: &Transaction| harness.world.act(executor, table, Action::Call(call), start).0.status == Status::Success;
    let mut calls = Vec::new();
    for token in tokens {
        let ways = ["mint(address,uint256)", "transfer(address,uint256)"]
            .into_iter()
            .flat_map(|way| AMOUNTS.map(|amount| (way, amount)));
        let mut gifts = ways.filter_map(|(way, amount)| call(token, way, harness.test_address(), (account, amount)));
        calls.extend(gifts.find(&mut succeeds));
        calls.extend(
            call(token, "approve(address,uint256)", account, (table.main().address, U256::MAX)).filter(&mut succeeds),
        );
    }
    calls
}
