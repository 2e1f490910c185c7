//! `unchecked-call`: a low-level call fails, and the contract continues as if it had succeeded (SWC-104). Triage reruns
//! the transaction with a callee that reverts, and it must take the same path to the same outcome.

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
use bellwether_evm::evm::{CallKind, FailureKind, Instruments, Status};
use bellwether_source::project::Level;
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

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let attack = callee::ignores_recipient(trial, violation).conclude(trial)?;
        let because = "Check the call's return value.";
        Some(Weight::at_most(Level::Warning, Grounds::Always(because)).shown_by(attack))
    }

    fn evidence(&self, _: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        let refused =
            |call: &&bellwether_evm::evm::CallNode| call.depth > 0 && !call.success && call.kind == CallKind::Call;
        let call = replay.calls.iter().find(refused).ok_or("no call fails any more")?;
        Ok(Evidence::Unnoticed(call.target))
    }
}
