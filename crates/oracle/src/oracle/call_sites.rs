//! Reports a violation at one of the contract's external calls.

use super::{execution::Execution, violations::Violations};
use crate::proof::Cause;
use bellwether_evm::evm::{CallTarget, FailureKind, TEST_ADDRESS};
use bellwether_world::world::is_deployer;
use std::collections::BTreeSet;

/// Adds a violation at the call site of each trace event that `is_sought`.
pub(super) fn report(
    execution: &Execution<'_>,
    violations: &mut Violations<'_>,
    mut is_sought: impl FnMut(FailureKind) -> bool,
    words: &'static str,
) {
    // A `setUp()` or a test is not an attack, and locating a call in a test contract is slow.
    let (CallTarget::Account(to, _) | CallTarget::Create(to, _)) = execution.call.target;
    if to == TEST_ADDRESS && execution.harness.is_some_and(|harness| harness.suite().is_some()) {
        return;
    }
    for (index, failure) in execution.observation().failures.iter().enumerate() {
        if is_sought(failure.kind)
            && let Some(place) = violations.call(execution, index)
        {
            violations.add_failure(index, place, Cause::Other(words));
        }
    }
}

/// Like `report`, but skips the deployer's calls: they are not attacks, and their regression tests would still fail
/// after a fix.
pub(super) fn report_unprivileged(
    execution: &Execution<'_>,
    violations: &mut Violations<'_>,
    is_sought: impl FnMut(FailureKind) -> bool,
    words: &'static str,
) {
    if !is_deployer(execution.call.sender) {
        report(execution, violations, is_sought, words);
    }
}

/// Accepts only the first transfer of each token, so that the token's own inner calls do not count.
pub(super) fn is_first_move() -> impl FnMut(FailureKind) -> bool {
    let mut moved = BTreeSet::new();
    move |kind| matches!(kind, FailureKind::TokenMove { token, .. } if moved.insert(token))
}
