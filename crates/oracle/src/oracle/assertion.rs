//! `assertion`: an `assert` whose condition does not hold (SWC-110): `Panic(0x01)`, INVALID at an `assert` before 0.8,
//! or an `AssertionFailed` event that was not reverted.

use super::{
    assertion_mode, check,
    execution::Execution,
    intent,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    property::{called_property, fails, is_assertion},
    traits::{Traits, UserCheck},
    violations::Violations,
};
use crate::{
    attack::{Lab, flatten},
    judge::{Judgement, checks, forge_version},
    proof::{Cause, Checked::Violated, Grounds, Proof, Reason, Violation},
};
use bellwether_evm::evm::{FailureKind, Status};
use bellwether_source::compile::NodeKind;
use bellwether_world::harness::{Harness, HarnessKind};

const META: OracleMeta = oracle_meta!("assertion", "Assertion fails");

const AS_REQUIRE: &str = "before Solidity 0.8, `assert` often stands for `require`";

#[derive(Debug)]
pub(super) struct Assertion;

impl Oracle for Assertion {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            user_check: Some(UserCheck::Assertion),
            holds_for_any_caller: true,
            expectation: Some("doesNotPanic"),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if let Some(harness) = execution.harness
            && let Some(config) = harness.crytic().filter(|config| config.tests_assertions())
        {
            return assertion_mode::report(harness, config, execution, violations);
        }
        if let Some(harness) = execution.harness.filter(|harness| harness.kind() == HarnessKind::Test) {
            let property = called_property(harness, execution.call).map(|(_, call, kind)| (call, kind));
            if property.is_some() || !is_assertion(execution.outcome) {
                let reverts = execution.outcome.status != Status::Success && !execution.outcome.is_given_up();
                if property.map_or(reverts, |property| fails(execution, violations, property)) {
                    report_production_assert(harness, execution, violations);
                }
                return;
            }
        }
        check::report_violations(execution, violations, |cause| {
            let passed_on = || check::is_propagated(cause, execution.outcome);
            matches!(cause, Cause::Panic(0x01) | Cause::Event | Cause::Invalid(Some(NodeKind::Assert)))
                || (cause == Cause::Guard && passed_on())
        });
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        forge_version::triage(lab, violation, None);
        let is_strict = lab.harness.is_in_assertion_mode();
        if violation.cause == Cause::Guard && !is_strict {
            // A guard validates its input, as the compiler's own checks do since 0.8.
            return Some(Violated(check::prove(violation, lab).with_harm(false)));
        }
        let may_stand_for_require =
            violation.cause == Cause::Invalid(Some(NodeKind::Assert)) && !intent::is_harness(lab.harness());
        if may_stand_for_require && let Some(other) = checks::guarded_call(lab, violation) {
            return Some(Violated(
                lab.conclude(Grounds::OtherArguments(other)).assuming(Reason::Guard.as_in(AS_REQUIRE)),
            ));
        }
        if !is_strict && checks::rejects_inferred_dependency(lab, violation) {
            lab.assume(Reason::OtherDeployment.as_in("it checks a dependency that Bellwether has guessed"));
        }
        let accepted = if may_stand_for_require { checks::accepted_sender(lab, violation) } else { None };
        let grounds = match (checks::sides(lab, violation), accepted) {
            (None, _) => Grounds::Always("These calls make the assertion fail."),
            (Some(sides), None) => Grounds::Compared(sides[0], sides[1]),
            (Some(sides), Some(accepted)) => {
                lab.assume(Reason::Guard.as_in(AS_REQUIRE));
                Grounds::RefusesSender { sides, accepted }
            }
        };
        let needs_callback = flatten::needs_callback(lab, violation);
        Some(Violated(Proof { needs_callback, ..lab.conclude(grounds) }))
    }
}

/// Reports the last `assert` that failed in a failing test or handler call. An `assert` in test code is the test's
/// verdict, and is left to the `property` oracle.
fn report_production_assert(harness: &Harness, execution: &Execution<'_>, violations: &mut Violations<'_>) {
    let failures = &execution.observation().failures;
    let may_assert = |at: &usize| matches!(failures[*at].kind, FailureKind::Panic(0x01) | FailureKind::Invalid);
    let last = (0..failures.len()).rev().filter(may_assert).find_map(|failure| {
        let (place, cause) = violations.check(execution, failure)?;
        matches!(cause, Cause::Panic(0x01) | Cause::Invalid(Some(NodeKind::Assert))).then_some((failure, place, cause))
    });
    let Some((failure, place, cause)) = last else { return };
    let (source, suite) = (harness.build.source(place.source), harness.compiled());
    let runs_in_suite = harness.programs.get(failures[failure].program).contract == harness.contract;
    let is_test_code = source.is_test
        || (source.foreign && runs_in_suite)
        || (place.source == suite.source && suite.span.contains(place.span));
    if !is_test_code {
        violations.add_failure(failure, place, cause);
    }
}
