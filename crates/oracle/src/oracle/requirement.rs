//! `requirement`: a call from one contract to another always reverts (SWC-123). Triage reruns it with other arguments
//! and every sender. The callee must reject them all, and depend on nothing but its calldata.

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
    judge::{Judgement, reverts},
    proof::{Grounds, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments, Status};

const META: OracleMeta = oracle_meta!("requirement", "Call that always reverts");

#[derive(Debug)]
pub(super) struct Requirement;

impl Oracle for Requirement {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { depends_on_callee: true, ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs { instruments: Instruments { refusals: true, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        // A caught revert is handled on purpose.
        let is_sought =
            |kind| execution.outcome.status == Status::Revert && matches!(kind, FailureKind::Refused { .. });
        call_sites::report(execution, violations, is_sought, "called contract always refuses this");
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        Some(reverts::judge(lab, violation).map_violation(|()| lab.conclude(Grounds::AlwaysRefused)))
    }
}
