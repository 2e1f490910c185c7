//! Moves the calls of a finding from the fuzzer's world to that of a test contract.

use crate::script::Script;
use bellwether_finding::Finding;
use bellwether_oracle::experiment::map_accounts;
use bellwether_world::{
    harness::Harness,
    input::{CallId, InstanceId, Transaction},
    world::foundry::CheatStep,
};

/// The calls of a finding in another world of its contract. Those that this world lacks are left out, unless it is the last.
pub(super) fn transplanted(finding: &Finding, to: &Harness) -> Option<Vec<Transaction>> {
    let from = &*finding.harness;
    let script = Script::of(from, &finding.sequence);
    let own = script
        .own()
        .iter()
        .filter_map(|step| step.transaction())
        .filter(|call| from.cheat_step(call.call).is_none() || std::ptr::eq(from, to));
    let own = own.filter(|call| from.cheat_step(call.call) != Some(CheatStep::Mark) && !from.is_test_call(call.call));
    if std::ptr::eq(from, to) {
        return Some(own.cloned().collect());
    }
    let ids = || (0..to.calls.instances().len() as u16).map(InstanceId);
    let is_token = |harness: &Harness, id| harness.calls.instance(id).interface.is_token();
    let counterpart = |id: InstanceId| {
        let same = ids().find(|other| from.contract_of(id).is_some() && to.contract_of(*other) == from.contract_of(id));
        same.or_else(|| {
            ids().skip(1).find(|other| is_token(from, id) && is_token(to, *other) && !to.calls.is_created(*other))
        })
    };
    let moved =
        |account| from.calls.at(account).and_then(counterpart).map_or(account, |id| to.calls.instance(id).address);
    let translated = |call: &Transaction| {
        let target = counterpart(call.call.target).filter(|_| call.is_plain())?;
        let function = to.calls.instance(target).interface.by_signature(&from.calls.function(call.call).signature)?.id;
        // The address of a created contract comes from the tests.
        let at = to.calls.is_created(target).then(|| call.at.unwrap_or(from.calls.instance(call.call.target).address));
        let mut call = Transaction { call: CallId { target, function }, at, ..call.clone() };
        map_accounts(&to.calls, &mut call, &moved);
        Some(call)
    };
    translated(finding.sequence.transactions.last()?)?;
    Some(own.filter_map(translated).collect())
}
