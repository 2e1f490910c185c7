//! `compiler-check`: a check that the compiler inserted fails (SWC-110): division by zero, an index out of bounds, an
//! enum out of range, `pop` on an empty array, a call of an uninitialised function pointer. Checked arithmetic counts
//! only where it fails every call of a function.

mod inherited;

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
    judge::{Judgement, liveness},
    proof::{Cause, Checked::Violated, Grounds, Violation},
};
use bellwether_evm::evm::FailureKind;
use bellwether_source::compile::NodeKind;

const META: OracleMeta = oracle_meta!("compiler-check", "Compiler-inserted check fails");

#[derive(Debug)]
pub(super) struct CompilerCheck;

impl Oracle for CompilerCheck {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            holds_for_any_caller: true,
            only_reverts: true,
            expectation: Some("doesNotPanic"),
            fix: Some("Check the divisor, index or length before it is used."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let is_own = |cause| match cause {
            Cause::Panic(code) => matches!(code, 0x12 | 0x21 | 0x31 | 0x32 | 0x51),
            // A check of unknown kind is reported too.
            Cause::Invalid(kind) => kind != Some(NodeKind::Assert),
            Cause::Event | Cause::Guard | Cause::Collision(..) | Cause::Other(_) => false,
        };
        check::report_violations(execution, violations, |cause| {
            is_own(cause) && check::is_propagated(cause, execution.outcome)
        });
        if !check::is_panic(execution.outcome, 0x11) {
            return;
        }
        for (index, failure) in execution.observation().failures.iter().enumerate() {
            if matches!(failure.kind, FailureKind::Panic(0x11))
                && violations.places.proofs.explain(execution.build, execution.programs, failure).is_some()
                && let Some((place, cause)) = violations.check(execution, index)
            {
                violations.add_failure(index, place, cause);
            }
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let proof = check::prove(violation, lab);
        if inherited::rejects_input(lab, violation, &proof.grounds) == Some(true) {
            return None;
        }
        let shows_harm = matches!(proof.grounds, Grounds::LedThere { .. }) && liveness::is_locked_out(lab);
        Some(Violated(proof.with_harm(shows_harm)))
    }
}
