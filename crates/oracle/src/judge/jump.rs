//! Changes the arguments of calls, to see whose input decides the destination of a jump.

use crate::{
    attack::{Lab, arguments::others},
    experiment::{Intervention, Scenario},
    proof::Violation,
};
use bellwether_evm::evm::FailureKind;
use bellwether_world::{input::Transaction, world::is_deployer};

/// Whether the destination follows the last call's input.
pub fn follows_caller(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    lab.last_call().is_some_and(|last| follows(lab, &last, 0, violation))
}

/// Whether the destination follows the input of one of the deployer's calls.
pub fn follows_deployer(lab: &mut Lab<'_>, attack: &[Transaction], violation: &Violation) -> bool {
    let Some(scenario) = lab.scenario_of(attack.to_vec()) else { return false };
    let destination = lab.sighting(&scenario, violation).and_then(|it| match it.failure.kind {
        FailureKind::WildJump { to } => u32::try_from(to).ok(),
        _ => None,
    });
    (0..attack.len()).filter(|at| is_deployer(attack[*at].sender)).any(|at| {
        // Function pointers share a slot, so a small change to the word may leave the called pointer unchanged.
        let calldata = attack[at].calldata(&lab.harness.calls);
        let is_passed = destination.is_some_and(|to| calldata.windows(4).any(|bytes| bytes == to.to_be_bytes()));
        is_passed || follows(lab, &scenario, at, violation)
    })
}

fn follows(lab: &mut Lab<'_>, scenario: &Scenario, at: usize, violation: &Violation) -> bool {
    let Some(actual) = lab.sighting(scenario, violation) else { return false };
    others(lab, &scenario.calls[at], None).into_iter().any(|other| {
        let changed = lab.vary(scenario, &[Intervention::Replace(at, vec![other])]);
        lab.sighting(&changed, violation).is_some_and(|it| it.failure.kind != actual.failure.kind)
    })
}
