//! Swaps a failing callee for one that succeeds. A caller that checks the result behaves differently in the two runs.

use super::judgement::{Judgement, judged};
use crate::{
    attack::{Lab, Sighting},
    experiment::{
        Asset, Divergence, Experiment,
        Intervention::{self, React},
        Observable, Override, Relation, Scenario,
    },
    proof::{Counterfactual, Violation},
};
use alloy_primitives::Address;
use bellwether_evm::evm::FailureKind;
use bellwether_world::{
    input::{Callback, CallbackAction, Transaction},
    world::INITIAL_BALANCE,
};

/// The transactions in which the called account reverts, if the caller does not notice.
pub fn ignores_recipient(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<Vec<Transaction>> {
    judged(lab, |lab| {
        let mut accepted = lab.vary(&lab.last_call()?, &[React(0, None)]);
        let failure = lab.sighting(&accepted, violation)?.failure;
        let FailureKind::CallOut { account, to, pays, .. } = failure.kind else { return None };
        // A payment that the contract cannot afford fails in both runs.
        let is_unpaid = pays && lab.runner.executor.observation().unpaid.is_some();
        if is_unpaid {
            accepted = lab
                .vary(&accepted, &[Intervention::Override(0, Override::Fund(Asset::Ether, account, INITIAL_BALANCE))]);
        }
        let paying = lab.sighting(&accepted, violation)?.run;
        if lab.runner.executor.observation().unpaid.is_some()
            || paying.calls.iter().any(|call| call.target == to && !call.success)
        {
            return None;
        }
        let reverts = Some(Callback::new(to, CallbackAction::Revert));
        let refused = lab.vary(&accepted, &[React(0, reverts.clone())]);
        // Logging a failed payment does not refund it.
        let events = if pays { Observable::EventKinds } else { Observable::Events };
        let failing = lab.sighting(&refused, violation)?;
        if !is_unnoticed(lab, &refused, (failing, to), React(0, None), events)? {
            return Some(Judgement::Held(()));
        }
        let whole = lab.scenario()?;
        Some(Judgement::Violated(lab.vary(&whole, &[React(whole.last(), reverts)]).calls))
    })
}

/// Violated if the caller behaves as if the failing contract had succeeded and returned its revert data.
pub fn ignores_contract(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<()> {
    judged(lab, |lab| {
        let scenario = lab.last_call().filter(|it| it.calls[0].is_plain())?;
        let failing = lab.sighting(&scenario, violation)?;
        let FailureKind::FailedCall { to: callee, .. } = failing.failure.kind else { return None };
        let mut calls = failing.run.calls.iter();
        let call =
            calls.find(|call| !call.success && call.depth == failing.failure.depth + 1 && call.target == callee)?;
        let succeeds = Override::Callee { callee, input: call.input.clone(), output: call.output.clone() };
        is_unnoticed(lab, &scenario, (failing, callee), Intervention::Override(0, succeeds), Observable::Events)
            .map(|it| Judgement::of(it.then_some(())))
    })
}

/// Whether the callee's failure is the only difference that `succeeds` makes. That difference becomes the proof.
fn is_unnoticed(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    (failing, callee): (Sighting, Address),
    succeeds: Intervention,
    events: Observable,
) -> Option<bool> {
    let observables = &[
        Observable::FailedCalls(callee),
        Observable::Outcome,
        Observable::ReturnData,
        Observable::Frames(failing.failure.depth),
        Observable::Storage,
        events,
    ];
    let experiment = Experiment { scenario, interventions: &[succeeds], observables, relation: Relation::Equal };
    let compared = experiment.against(&mut lab.runner, failing.run)?;
    let unnoticed = Some(compared).filter(|it| it.divergences == [Divergence::FailedCalls(callee)]);
    Some(unnoticed.map(|it| lab.record(Counterfactual::new("if it succeeds", it))).is_some())
}
