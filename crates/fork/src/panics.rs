//! Contains panics, so that a bug in Bellwether costs one contract and not the run. [`contain`] turns a panic into a value, and
//! [`Activity::run`] adds what was being done to a contract. The caller lists that contract as not checked.
//!
//! An [interruption](crate::budget) also unwinds, but is no panic: it passes through to its budget.

use crate::budget::Interrupted;
use std::{
    any::Any,
    fmt,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::LazyLock,
};

/// `BELLWETHER_PANIC=Planning:Vault`, by which a test makes an activity panic for one contract.
static INJECTED: LazyLock<Option<String>> = LazyLock::new(|| std::env::var("BELLWETHER_PANIC").ok());

/// A panic that was contained. The panic hook has printed its location to standard error.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Panic {
    message: String,
}

/// A kind of work on one contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Activity {
    Planning,
    Rebasing,
    Fuzzing,
    Shrinking,
    Comparing,
    LearningRules,
    Replaying,
    Tracing,
    Mutating,
    WritingTest,
    Reporting,
}

/// A panic in the work on a contract. It displays as the reason and the remedy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}; {}", self.reason(), Self::REMEDY)]
pub struct InternalError {
    pub activity: Activity,
    pub panic: Panic,
}

/// Runs `work`, and returns its panic as an error. State that `work` has changed may be inconsistent afterwards.
pub fn contain<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|payload| match payload.downcast::<Interrupted>() {
        Ok(interrupted) => interrupted.resume(),
        Err(payload) => Panic::of(payload.as_ref()),
    })
}

impl Panic {
    pub fn of(payload: &(dyn Any + Send)) -> Self {
        let text = payload.downcast_ref::<&str>().copied();
        let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
        Self { message: text.unwrap_or("a panic without a message").to_owned() }
    }
}

impl Activity {
    /// Does this activity's `work` on the contract with this name, and [contains](contain) its panic.
    pub fn run<T>(self, contract: &str, work: impl FnOnce() -> T) -> Result<T, InternalError> {
        let done = contain(|| {
            let is_injected = INJECTED.as_ref().is_some_and(|injected| *injected == format!("{self:?}:{contract}"));
            assert!(!is_injected, "injected by BELLWETHER_PANIC");
            work()
        });
        done.map_err(|panic| InternalError { activity: self, panic })
    }
}

impl fmt::Display for Activity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Planning => "planning its deployment",
            Self::Rebasing => "moving it to the build",
            Self::Fuzzing => "fuzzing it",
            Self::Shrinking => "shrinking a finding",
            Self::Comparing => "comparing it with the base",
            Self::LearningRules => "learning its rules",
            Self::Replaying => "replaying its calls",
            Self::Tracing => "tracing its calls",
            Self::Mutating => "testing mutants",
            Self::WritingTest => "writing a test",
            Self::Reporting => "reporting on it",
        })
    }
}

impl InternalError {
    pub const LABEL: &str = "internal error";
    pub const REMEDY: &str = "report this bug of Bellwether, with the panic's location from standard error or the log";

    /// What happened, on one line.
    pub fn reason(&self) -> String {
        let message = self.panic.message.lines().next().unwrap_or_default();
        format!("Bellwether panicked while {} ({message})", self.activity)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::budget;

    #[test]
    fn a_panic_becomes_an_error_with_its_activity() {
        assert_eq!(Activity::Planning.run("Vault", || 7), Ok(7));
        let error = Activity::Planning.run("Vault", || assert_eq!(1, 2, "on purpose")).unwrap_err();
        let expected =
            "Bellwether panicked while planning its deployment (assertion `left == right` failed: on purpose)";
        assert_eq!(error.reason(), expected);
    }

    #[test]
    fn an_interruption_passes_through_to_its_budget() {
        let spend_all = || {
            budget::spend(2);
            budget::check();
        };
        assert_eq!(budget::within(1, || contain(spend_all)), Err(Interrupted));
    }
}
