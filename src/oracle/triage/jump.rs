//! Changes the arguments of calls, to see whose input decides the destination of a jump.

use super::checks::others;
use crate::{
    evm::FailureKind,
    experiment::{Intervention, Scenario},
    input::Transaction,
    oracle::{trial::Trial, violation::Violation},
    world::is_deployer,
};

/// Whether the destination follows the last call's input.
pub(in crate::oracle) fn follows_caller(trial: &mut Trial<'_>, violation: &Violation) -> bool {
    trial.last_call().is_some_and(|last| follows(trial, &last, 0, violation))
}

/// Whether the destination follows the input of one of the deployer's calls.
pub(in crate::oracle) fn follows_deployer(
    trial: &mut Trial<'_>,
    attack: &[Transaction],
    violation: &Violation,
) -> bool {
    let Some(scenario) = trial.scenario_of(attack.to_vec()) else { return false };
    let destination = trial.witness(&scenario, violation).and_then(|witness| match witness.failure.kind {
        FailureKind::WildJump { to } => u32::try_from(to).ok(),
        _ => None,
    });
    (0..attack.len()).filter(|at| is_deployer(attack[*at].sender)).any(|at| {
        // Function pointers share a slot, and a small change of the word can leave the one that is called as it was.
        let calldata = attack[at].calldata(&trial.harness.calls);
        let is_passed = destination.is_some_and(|to| calldata.windows(4).any(|bytes| bytes == to.to_be_bytes()));
        is_passed || follows(trial, &scenario, at, violation)
    })
}

fn follows(trial: &mut Trial<'_>, scenario: &Scenario, at: usize, violation: &Violation) -> bool {
    let Some(actual) = trial.witness(scenario, violation) else { return false };
    others(trial, &scenario.calls[at], None).into_iter().any(|other| {
        let changed = trial.vary(scenario, &[Intervention::Replace(at, vec![other])]);
        trial.witness(&changed, violation).is_some_and(|it| it.failure.kind != actual.failure.kind)
    })
}
