//! `exception-disorder`: a called contract reverts, and the caller continues as if it had succeeded (SWC-104). Triage
//! reruns the call with a callee that succeeds and returns the same data, and nothing else may differ.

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
    judge::{Judgement, callee},
    proof::{Grounds, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments, Status};
use bellwether_world::world::is_actor;

const META: OracleMeta = oracle_meta!("exception-disorder", "Ignored revert of a callee");

#[derive(Debug)]
pub(super) struct ExceptionDisorder;

impl Oracle for ExceptionDisorder {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { fix: Some("Revert when the inner call fails."), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs { instruments: Instruments { failed_calls: true, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status != Status::Success || execution.call.scripted.is_some() {
            return;
        }
        // Actors that revert are not contracts of the project.
        let is_sought = |kind| matches!(kind, FailureKind::FailedCall { to, .. } if !is_actor(to));
        call_sites::report(execution, violations, is_sought, "failure of the called contract goes unnoticed");
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        // A `try` handles the failure explicitly.
        let text = &lab.harness().build.source(violation.place.source).text;
        if text.get(..violation.place.span.start as usize)?.trim_end().ends_with("try") {
            return None;
        }
        let grounds = Grounds::Always("Check the call's return value.");
        Some(callee::ignores_contract(lab, violation).map_violation(|()| lab.conclude(grounds)))
    }
}
