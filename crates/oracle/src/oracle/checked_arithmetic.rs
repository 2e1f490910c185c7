//! `checked-arithmetic`: checked arithmetic overflows (`Panic(0x11)`, SWC-101). Off unless asked for: contracts for
//! 0.8 and newer use the check as a guard.

use super::{
    check,
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::Judgement,
    proof::{Cause, Checked::Violated, Grounds, Proof, Violation},
};

const META: OracleMeta = oracle_meta!("checked-arithmetic", "Checked arithmetic overflows");

#[derive(Debug)]
pub(super) struct CheckedArithmetic;

impl Oracle for CheckedArithmetic {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            holds_for_any_caller: true,
            only_reverts: true,
            fix: Some("Check the operands first, or use a wider type."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        check::report_violations(execution, violations, |cause| {
            cause == Cause::Panic(0x11) && check::is_propagated(cause, execution.outcome)
        });
    }

    fn prove(&self, _: &Violation, _: &mut Lab<'_>) -> Option<Judgement> {
        Some(Violated(Proof::of(Grounds::Always("The result does not fit its type, so that the call reverts."))))
    }
}
