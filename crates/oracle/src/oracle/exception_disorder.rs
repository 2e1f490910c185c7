//! `exception-disorder`: a called contract reverts, and the caller continues as if it had succeeded (SWC-104). Triage
//! reruns the call with a callee that succeeds and returns the same data, and nothing else may differ.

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
    judge::callee,
    witness::{Evidence, Grounds, Replay, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments, Status};
use bellwether_source::project::Level;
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

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        // A `try` handles the failure explicitly.
        let text = &trial.harness().build.source(violation.place.source).text;
        let is_tried = text.get(..violation.place.span.start as usize)?.trim_end().ends_with("try");
        let because = "Check the call's return value.";
        (!is_tried).then(|| callee::ignores_contract(trial, violation))?.conclude(trial)?;
        Some(Weight::at_most(Level::Warning, Grounds::Always(because)))
    }

    fn evidence(&self, _: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        let failed = replay.failures.iter().find_map(|failure| match failure.kind {
            FailureKind::FailedCall { to, .. } => Some(to),
            _ => None,
        });
        failed.map(Evidence::Unnoticed).ok_or("no call fails any more")
    }
}
