//! `unchecked-call`: a low-level call fails, and the contract continues as if it had succeeded (SWC-104). Triage reruns
//! the transaction with a callee that reverts, and it must take the same path to the same outcome.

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
use bellwether_world::world::attacker;

const META: OracleMeta = oracle_meta!("unchecked-call", "Unchecked low-level call");

#[derive(Debug)]
pub(super) struct UncheckedCall;

impl Oracle for UncheckedCall {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            needs_only_failing_callee: true,
            fix: Some("Check the result of the call, and revert if it failed."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs { instruments: Instruments { calls_out: true, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status != Status::Success {
            return;
        }
        let scripted = execution.call.scripted.as_deref();
        if scripted.is_some_and(|scripted| !attacker::lets_calls_fail(scripted)) {
            return;
        }
        let refused = |of| execution.calls().nodes().iter().any(|call| call.target == of && !call.success);
        // Two causes, so that the many harmless calls do not use up the triage budget for calls with a loss.
        for (has_loss, words) in
            [(true, "failure of this call goes unnoticed"), (false, "result of this call is ignored")]
        {
            let is_sought = |kind| match kind {
                FailureKind::CallOut { to, pays, .. } => {
                    scripted.is_none_or(|scripted| to == scripted.account && refused(to))
                        && has_loss == (pays && execution.observation().unpaid.is_none() || execution.changes_storage())
                }
                _ => false,
            };
            call_sites::report(execution, violations, is_sought, words);
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let grounds = Grounds::Always("Check the call's return value.");
        Some(callee::ignores_recipient(lab, violation).map_violation(|attack| lab.conclude(grounds).shown_by(attack)))
    }
}
