//! A [`TestResult`] is what forge makes of one call of a test. Everything that runs tests decides by it.

use super::{
    observation::{FailureKind, Observation},
    outcome::{Outcome, Status},
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TestResult {
    Passed,
    Failed,
    /// It called `vm.skip`, or `vm.assume` rejected its input.
    Rejected,
    /// It stopped at a cheatcode that is not available here.
    NeedsCheatcode(&'static str),
    /// The transaction could not be executed, with the reason if there is one.
    NotRun(String),
}

impl TestResult {
    /// `has_failure_flag` says whether an assertion has failed without a revert, as those of older libraries do.
    pub fn of(outcome: &Outcome, observation: &Observation, has_failure_flag: bool) -> Self {
        let missing_cheatcode = observation.failures.iter().find_map(|failure| match failure.kind {
            FailureKind::Cheatcode { name, .. } => Some(name),
            _ => None,
        });
        match (&outcome.status, missing_cheatcode) {
            (Status::Refused, _) => Self::NotRun(String::from_utf8_lossy(&outcome.output).into_owned()),
            (Status::Success, _) if has_failure_flag => Self::Failed,
            (Status::Success, _) => Self::Passed,
            (_, Some(name)) => Self::NeedsCheatcode(name),
            _ if outcome.is_given_up() => Self::Rejected,
            _ => Self::Failed,
        }
    }
}
