//! The types of a verdict.

use std::fmt;

/// The result of fuzzing a function or a contract.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The code ran in successful fuzzed calls, and causes no failure.
    Holds,
    /// A short summary of the failures: `1 finding`, `breaks 13 tests`.
    Violated(String),
    /// The evidence supports neither `Holds` nor `Violated`.
    Inconclusive(Doubt),
}

/// Why a verdict is inconclusive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Doubt {
    /// A few words for a lens: `partly fuzzed`.
    pub label: String,
    /// The reason, with code in backticks.
    pub reason: String,
    /// The suggested fix; empty if `reason` already includes it.
    pub remedy: &'static str,
}

impl Verdict {
    pub(super) fn inconclusive(label: impl Into<String>, reason: impl Into<String>, remedy: &'static str) -> Self {
        Self::Inconclusive(Doubt { label: label.into(), reason: reason.into(), remedy })
    }
}

/// The reason and the remedy.
impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.remedy.is_empty() { "" } else { ": " };
        write!(f, "{}{separator}{}", self.reason, self.remedy)
    }
}
