//! `delegatecall`: an unprivileged caller chooses the code that runs on the contract's storage (SWC-112). Triage reruns
//! the calls with another address, and the target must follow.

use super::{
    call_sites,
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::{
        Judgement,
        attacker::{self, StrangerPower, Strangers},
        caveats,
    },
    proof::{Checked::Violated, Grounds, Violation},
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

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let because = "Any unprivileged account can choose the target of the `delegatecall`. The target's code \
                       can overwrite all storage and take the ether.";
        let Strangers { power, attack } = attacker::unprivileged_operation(lab, violation);
        let scenario = lab.scenario_of(attack.clone()).filter(|_| power == StrangerPower::Choose)?;
        let minimal = scenario.minimized(|shorter| lab.shows(shorter, &[], violation));
        lab.draft.initializer = caveats::initializer(lab, &minimal, violation).map(|it| it.call);
        Some(Violated(lab.conclude(Grounds::Always(because)).shown_by(attack)))
    }
}
