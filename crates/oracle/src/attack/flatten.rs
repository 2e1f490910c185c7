//! Flattens a callback: the same two calls, made one after the other.

use super::lab::Lab;
use crate::{
    experiment::{
        Compared, Divergence, Experiment,
        Intervention::{self, React, Replace},
        Run, Scenario,
    },
    proof::Violation,
};
use alloy_primitives::U256;
use bellwether_world::{
    harness::Harness,
    input::{Callback, CallbackAction, EnvStep, Transaction},
};

/// Whether the violation disappears in every order without reentrancy, and without the callback.
pub fn needs_callback(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let Some(open) = lab.sequence.transactions.iter().position(Transaction::calls_back) else { return false };
    let Some(scenario) = lab.scenario() else { return false };
    let mut flat = orders(lab.harness, &scenario, open).into_iter().chain([React(open, None)]);
    !flat.any(|order| lab.shows(&scenario, &[order], violation))
}

/// The sequential orders of the call at `open` and its callback: callback last, and callback first.
pub(crate) fn orders(harness: &Harness, scenario: &Scenario, open: usize) -> Vec<Intervention> {
    let both = |[outer, inner]: [Transaction; 2]| [vec![outer.clone(), inner.clone()], vec![inner, outer]];
    let call = &scenario.calls[open];
    pairs(harness, call).into_iter().flat_map(both).chain(one_by_one(call)).map(|calls| Replace(open, calls)).collect()
}

/// A call, and then each call of its callback, if that makes several. A pair moves only the first one, so a later call
/// that needs it would fail for that reason alone.
fn one_by_one(open: &Transaction) -> Option<Vec<Transaction>> {
    let sender = open.callback.as_ref().filter(|_| open.callback_calls().count() > 1)?.account;
    let inner = open.callback_calls().map(|call| Transaction {
        sender,
        env: EnvStep::default(),
        gas_limit: None,
        callback: None,
        ..call.clone()
    });
    Some(std::iter::once(Transaction { gas_limit: None, callback: None, ..open.clone() }).chain(inner).collect())
}

/// Whether the last call fails unless the callee calls back, as a flash loan does.
pub(crate) fn expects_callback(lab: &mut Lab<'_>, scenario: &Scenario) -> bool {
    let pairs = pairs(lab.harness, &scenario.calls[scenario.last()]).into_iter();
    !pairs
        .flat_map(|[outer, inner]| [vec![outer.clone()], vec![inner, outer]])
        .any(|calls| succeeds(lab, scenario, calls))
}

/// Whether the scenario ends in a successful call once `calls` replace its last call.
pub(crate) fn succeeds(lab: &mut Lab<'_>, scenario: &Scenario, calls: Vec<Transaction>) -> bool {
    lab.success(scenario, &[Replace(scenario.last(), calls)]).is_some()
}

/// A call and its callback as two transactions. The attacker has no code, or accepts every call as hooks require. Where
/// `tx.origin` is read, the callback is also made with the origin that it had.
pub(crate) fn pairs(harness: &Harness, open: &Transaction) -> Vec<[Transaction; 2]> {
    let Some(callback) = open.callback.as_deref().filter(|_| open.calls_back()) else { return Vec::new() };
    let reacting = |call: &Transaction, action| Transaction {
        callback: Some(Box::new(Callback { action, ..*callback })),
        ..call.clone()
    };
    let outer = Transaction { gas_limit: None, callback: None, ..open.clone() };
    let first = open.callback_call().unwrap_or(&outer).clone();
    let inner =
        Transaction { sender: callback.account, env: EnvStep::default(), gas_limit: None, callback: None, ..first };
    let rest = Vec::from_iter(open.callback_calls().skip(1).cloned());
    if !rest.is_empty() {
        // The callback keeps its later calls, since they may repay a loan.
        return vec![[open.with_callback_calls(rest.into_iter()), inner]];
    }
    let mut pairs =
        vec![[outer.clone(), inner.clone()], [&outer, &inner].map(|call| reacting(call, CallbackAction::Answer))];
    if harness.reads_origin() {
        let relay = reacting(&inner, CallbackAction::Call(Box::new(inner.clone())));
        let relay = Transaction { sender: outer.sender, value: U256::ZERO, at: Some(inner.sender), ..relay };
        pairs.extend([outer.clone(), reacting(&outer, CallbackAction::Answer)].map(|outer| [outer, relay.clone()]));
    }
    pairs
}

/// Compares a run with each of its flattened forms; `None` if one of them has no divergence that `counts`.
pub(crate) fn against_all(
    lab: &mut Lab<'_>,
    experiment: Experiment<'_>,
    run: &Run,
    counts: impl Fn(&Divergence) -> bool,
) -> Option<Vec<Compared>> {
    let each = experiment.interventions.chunks(1).map(|interventions| {
        let mut compared = Experiment { interventions, ..experiment }.against(&mut lab.runner, run.clone())?;
        compared.divergences.retain(&counts);
        (!compared.divergences.is_empty()).then_some(compared)
    });
    each.collect()
}

/// Interventions that drop the last call, its callback, or both.
pub(crate) fn subsets(harness: &Harness, scenario: &Scenario) -> impl Iterator<Item = Intervention> {
    let alone = pairs(harness, &scenario.calls[scenario.last()]).into_iter().flatten().map(|call| vec![call]);
    [Vec::new()].into_iter().chain(alone).map(|calls| Replace(scenario.last(), calls))
}
