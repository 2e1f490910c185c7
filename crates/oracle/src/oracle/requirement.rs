//! `requirement`: a call from one contract to another always reverts (SWC-123). Triage reruns it with other arguments
//! and every sender. The callee must reject them all, and depend on nothing but its calldata.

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
    judge::reverts,
    witness::{Evidence, Grounds, Replay, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments, Status};
use bellwether_source::project::Level;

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

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let because = "The callee reverted for every argument and sender tried. It depends only on the call \
                       itself, so no other state can make it succeed.";
        reverts::judge(trial, violation).conclude(trial)?;
        Some(Weight::at_most(Level::Warning, Grounds::Always(because)))
    }

    fn evidence(&self, _: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        let is_refused = replay.failures.iter().any(|failure| matches!(failure.kind, FailureKind::Refused { .. }));
        match is_refused && replay.outcome.status != Status::Success {
            true => Ok(Evidence::Refused),
            false => Err("the contract hides that it is refused"),
        }
    }
}
