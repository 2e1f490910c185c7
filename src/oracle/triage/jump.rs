//! Changes the arguments of calls, to see whose input decides the destination of a jump.

use super::checks::others;
use crate::{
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
    (0..attack.len()).any(|at| is_deployer(attack[at].sender) && follows(trial, &scenario, at, violation))
}

fn follows(trial: &mut Trial<'_>, scenario: &Scenario, at: usize, violation: &Violation) -> bool {
    let Some(actual) = trial.witness(scenario, violation) else { return false };
    others(trial, &scenario.calls[at], None).into_iter().any(|other| {
        let changed = trial.vary(scenario, &[Intervention::Replace(at, vec![other])]);
        trial.witness(&changed, violation).is_some_and(|it| it.failure.kind != actual.failure.kind)
    })
}
