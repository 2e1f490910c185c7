//! `property`: a Foundry, Echidna or Medusa test, invariant or property fails. This module does not decide which
//! functions are properties, or when they are called.

use super::{
    check,
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    stated,
    traits::{Traits, UserCheck},
    violations::Violations,
};
use crate::{
    attack::{Lab, flatten},
    judge::{Judgement, checks, forge_version},
    proof::{Cause, Checked::Violated, Expected, Grounds, Place, PlaceKind, Proof, Reason, Violation},
};
use bellwether_evm::evm::{
    Call, CallTarget, Outcome, Status, TestResult,
    selectors::{CHEATCODE_ERROR, PANIC},
};
use bellwether_source::compile::{NodeKind, SourceRange};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, CallTable, PropertyKind},
};
use revm::context::result::HaltReason;

const META: OracleMeta = oracle_meta!("property", "A property does not hold");

pub(super) const FLIPPED: Cause = Cause::Other("recorded test fails");

/// The violation of a recorded call whose success or revert has flipped.
pub fn flipped_step((source, span): SourceRange) -> Violation {
    Violation { oracle: META.id, place: Place { source, span, kind: PlaceKind::Span }, cause: FLIPPED }
}

#[derive(Debug)]
pub(super) struct PropertyHolds;

impl Oracle for PropertyHolds {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { user_check: Some(UserCheck::Test), expectation: Some("holds"), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn judges_all(&self, calls: &CallTable) -> bool {
        !calls.rules().properties.is_empty() || calls.test_rules().is_some()
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let Some(harness) = execution.harness else { return };
        if harness.world.reports_setup && matches!(execution.outcome.status, Status::Revert | Status::Halt(_)) {
            let contract = Place {
                source: harness.compiled().source,
                span: harness.build.name_span(harness.contract),
                kind: PlaceKind::Span,
            };
            violations
                .add(called(harness, execution).map_or(contract, |call| name_of(harness, call)), Cause::Other(SETUP));
            return;
        }
        let broken = match called_property(harness, execution.call) {
            Some((_, call, kind)) if fails(execution, violations, (call, kind)) => Some((call, message(kind))),
            Some((_, call, kind)) => {
                (kind.holds_without_revert() && execution.has_failed_locally()).then_some((call, IGNORED))
            }
            None if harness.kind() == HarnessKind::Test => failing_handler(harness, execution),
            None if harness.is_in_assertion_mode() && fails_library_assertion(harness, execution) => {
                called(harness, execution).map(|call| (call, "call can fail an assertion"))
            }
            None => None,
        };
        if let Some((call, what)) = broken {
            violations.add(name_of(harness, call), Cause::Other(what));
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        if violation.cause == Cause::Other(SETUP) {
            return Some(Violated(Proof::of(Grounds::InSetup)));
        }
        let (kind, ended) = checks::last_outcome(lab, violation)?;
        let compared = stated::stated_comparison(lab, &ended);
        if violation.cause == Cause::Other(IGNORED) {
            lab.assume(Reason::ForgeVersion.as_in("an assertion fails, but forge ignores those of this ds-test; update it, or set `legacy_assertions = true` in foundry.toml"));
        } else {
            forge_version::triage(lab, violation, Some(&ended.status));
        }
        let needs_callback = flatten::needs_callback(lab, violation);
        Some(Violated(Proof {
            needs_callback,
            ..lab.conclude(Grounds::Broken { expected: expected(kind), ended, compared })
        }))
    }
}

/// The expected outcome of a property that holds, or of a function that is not a property.
fn expected(kind: Option<PropertyKind>) -> Expected {
    match kind {
        Some(PropertyKind::IsTrue) => Expected::True,
        Some(kind) if kind.is_of_failure() => Expected::Revert,
        _ => Expected::Success,
    }
}

/// The property that a call runs, and its kind.
pub(super) fn called_property<'a>(harness: &'a Harness, call: &Call) -> Option<(&'a Harness, CallId, PropertyKind)> {
    let properties = &harness.calls.rules().properties;
    let CallTarget::Account(to, data) = &call.target else { return None };
    let selector = data.first_chunk::<4>().filter(|_| !properties.is_empty())?;
    let is_called = |call: CallId| {
        let is_created = || harness.calls.is_created(call.target) && harness.calls.at(*to).is_none();
        harness.calls.function(call).selector == Some(*selector)
            && (harness.calls.instance(call.target).address == *to || is_created())
    };
    let property = properties.iter().find(|property| is_called(property.call))?;
    Some((harness, property.call, property.kind))
}

const SETUP: &str = "test setup fails";
const IGNORED: &str = "test fails an assertion that forge ignores";
const REVERTS: &str = "call can revert, which breaks every invariant by `fail_on_revert`";

impl Violation {
    /// Whether the violation is a handler's revert under `fail_on_revert`.
    pub fn breaks_every_invariant(&self) -> bool {
        self.cause == Cause::Other(REVERTS)
    }

    /// Whether the violation is an assertion that only sets `failed`, so that forge lets the test pass.
    pub fn is_ignored_by_forge(&self) -> bool {
        self.cause == Cause::Other(IGNORED)
    }
}

/// A handler call that fails a library's assertion, or reverts under `fail_on_revert`, with the cause. The `assertion` oracle
/// reports Solidity's `assert`.
fn failing_handler(harness: &Harness, execution: &Execution<'_>) -> Option<(CallId, &'static str)> {
    let status = &execution.outcome.status;
    let rules = harness.calls.rules();
    let has_invariants = rules.properties.iter().any(|property| property.kind.holds_in_all_states());
    let what = match status {
        _ if execution.observation().lacks_cheatcode() => return None,
        _ if fails_library_assertion(harness, execution) => "call can fail an assertion",
        Status::Success | Status::Refused => return None,
        _ if is_assertion(execution.outcome) || execution.outcome.is_given_up() => return None,
        _ if rules.fail_on_revert => REVERTS,
        _ => return None,
    };
    called(harness, execution).filter(|_| has_invariants).map(|call| (call, what))
}

/// Whether a call fails an assertion of forge-std or ds-test, whatever its message.
fn fails_library_assertion(harness: &Harness, execution: &Execution<'_>) -> bool {
    match execution.outcome.status {
        Status::Success => execution.has_failed() && !harness.calls.test_rules().is_some_and(|it| it.fails_in_setup),
        Status::Revert => {
            let output = &execution.outcome.output;
            execution.observation().calls.failed_assertion.as_ref() == Some(output)
                || execution.outcome.told(|_| None).starts_with("revert \"assertion failed")
        }
        Status::Halt(_) | Status::Refused => false,
    }
}

/// The function that a transaction calls.
pub(super) fn called(harness: &Harness, execution: &Execution<'_>) -> Option<CallId> {
    let CallTarget::Account(to, data) = &execution.call.target else { return None };
    let target = harness.calls.at(*to).or_else(|| harness.kind_at(execution.after(), *to))?;
    let function = harness.calls.instance(target).interface.by_selector(*data.first_chunk()?)?.id;
    Some(CallId { target, function })
}

/// Whether a call ends in a failed Solidity `assert`.
pub(super) fn is_assertion(outcome: &Outcome) -> bool {
    match outcome.status {
        Status::Revert => outcome.output.starts_with(&PANIC) && outcome.output.last() == Some(&1),
        Status::Halt(HaltReason::InvalidFEOpcode) => true,
        _ => false,
    }
}

/// Whether a property fails. A rejected `vm.assume` or a `vm.skip` is not a failure.
pub(super) fn fails(
    execution: &Execution<'_>,
    violations: &mut Violations<'_>,
    (call, kind): (CallId, PropertyKind),
) -> bool {
    let has_returned = execution.outcome.status == Status::Success;
    match (execution.test_result(), kind) {
        (_, PropertyKind::Maximised) => false,
        (TestResult::Passed, _) if kind.is_of_failure() => {
            !execution.observation().calls.skips_validation && !execution.has_failed_locally()
        }
        _ if kind.is_of_failure() => false,
        (_, PropertyKind::IsTrue) if has_returned => execution.outcome.output.iter().all(|byte| *byte == 0),
        (TestResult::Failed, _) => {
            let symbolic = execution.harness.filter(|harness| !has_returned && harness.calls.is_symbolic_test(call));
            symbolic.is_none_or(|harness| reverts_by_assertion(harness, execution, violations))
        }
        _ => false,
    }
}

/// Whether a failed call ends at an assertion or an unmet `vm.expect…`, and not at a `require`, a compiler check or the gas limit.
fn reverts_by_assertion(harness: &Harness, execution: &Execution<'_>, violations: &mut Violations<'_>) -> bool {
    let outcome = execution.outcome;
    let is_unmet = outcome.output.starts_with(&CHEATCODE_ERROR) && !outcome.is_cheatcode_error();
    let last = execution.observation().failures.len().checked_sub(1);
    check::is_panic(outcome, 0x01)
        || is_unmet
        || fails_library_assertion(harness, execution)
        || outcome.output.is_empty()
            && last.is_some_and(|last| {
                let mut causes = (0..=last).rev().filter_map(|failure| violations.check(execution, failure));
                causes.next().is_some_and(|(_, cause)| cause == Cause::Invalid(Some(NodeKind::Assert)))
            })
}

/// The message, as a phrase that follows "this ".
fn message(kind: PropertyKind) -> &'static str {
    match kind {
        PropertyKind::Invariant | PropertyKind::AfterInvariant => "invariant can be broken",
        PropertyKind::FuzzTest => "fuzz test can fail",
        PropertyKind::UnitTest => "test fails",
        PropertyKind::FailingFuzzTest => "fuzz test can succeed, and has to fail",
        PropertyKind::FailingUnitTest => "test succeeds, and has to fail",
        PropertyKind::IsTrue | PropertyKind::Reverts | PropertyKind::Succeeds | PropertyKind::Maximised => {
            "property can be broken"
        }
    }
}

/// The location of a function's name in its definition. Without an AST, falls back to the harness contract's name.
pub(super) fn name_of(harness: &Harness, call: CallId) -> Place {
    let whole = || (harness.compiled().source, harness.build.name_span(harness.contract));
    let ((source, definition), name) =
        (harness.definition(call).unwrap_or_else(whole), &harness.calls.function(call).name);
    let span = Some(harness.build.source(source).name_in(definition, name))
        .filter(|span| !span.is_empty())
        .unwrap_or(definition);
    Place { source, span, kind: PlaceKind::Span }
}
