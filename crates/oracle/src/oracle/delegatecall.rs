//! `delegatecall`: an unprivileged caller chooses the code that runs on the contract's storage (SWC-112). Triage reruns
//! the calls with another address, and the target must follow.

use super::{
    call_sites,
    execution::Execution,
    interface::{Needs, Oracle, Trial},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
    weight::Weight,
};
use crate::{
    judge::{
        attacker::{self, StrangerPower, Strangers},
        caveats,
    },
    witness::{Evidence, Replay, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments};

const META: OracleMeta = oracle_meta!("delegatecall", "Controlled delegatecall");

#[derive(Debug)]
pub(super) struct Delegatecall;

impl Oracle for Delegatecall {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            is_unauthorised: true,
            chooses_code: true,
            fix: Some("Delegate only to fixed or approved addresses."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs { instruments: Instruments { delegates: true, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        // The world's own contracts are legitimate targets. An attacker who controls the target can also pick an
        // address outside the world.
        let is_of_the_world = |code| execution.harness.is_some_and(|harness| harness.calls.at(code).is_some());
        let is_sought = |kind| matches!(kind, FailureKind::Delegate { code, .. } if !is_of_the_world(code));
        call_sites::report_unprivileged(execution, violations, is_sought, "delegatecall can run anyone's code");
    }

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let because = "Any unprivileged account can choose the target of the `delegatecall`. The target's code \
                       can overwrite all storage and take the ether.";
        let Strangers { power, attack } = attacker::unprivileged_operation(trial, violation);
        let scenario = trial.scenario_of(attack.clone()).filter(|_| power == StrangerPower::Choose)?;
        let minimal = scenario.minimized(|shorter| trial.shows(shorter, &[], violation));
        trial.witness.initializer = caveats::initializer(trial, &minimal, violation).map(|it| it.call);
        Some(Weight::always(because).shown_by(attack))
    }

    fn evidence(&self, _: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        replay.operation(|kind| matches!(kind, FailureKind::Delegate { .. }))
    }
}
