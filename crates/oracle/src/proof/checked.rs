//! The result of a check. Judges, replays, tests, annotations, layouts and the behaviour diff all end in a [`Checked`].

use std::fmt;

/// The result of a check, with evidence `E` for a pass and `V` for a failure. Seeing no failure is not a pass.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Checked<E, V> {
    /// The check ran on the code that it is about, and passed.
    Held(E),
    /// The check failed.
    Violated(V),
    /// There is nothing to check.
    NotApplicable,
    /// The check did not run to its end. This neither clears nor lowers a finding.
    Skipped(Skip),
}

/// Why a check is inconclusive.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Skip {
    /// The verdict, such as [`Skip::NOT_REACHED`].
    pub label: String,
    /// The reason, with code in backticks.
    pub reason: String,
    /// The suggested fix; empty if `reason` already includes it.
    pub remedy: &'static str,
    /// What code may decide by. The texts are only shown.
    pub kind: SkipKind,
    /// Whether another deployment may let the check run.
    pub needs_setup: bool,
}

/// The kinds of [`Skip`] that are treated differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum SkipKind {
    /// The check only needs more time, or a build that is on its way.
    Pending,
    /// The author switched it off.
    Disabled,
    /// The code runs in a failing test.
    FailingTest,
    /// The fuzzer has given the contract up, and no call succeeded.
    GivenUp,

    /// An assertion or an annotation of the code is inconclusive.
    Check,
    /// The annotation has a syntax error or a type error.
    Invalid,
    /// An upgrade could not be run.
    Upgrade,
    /// Any other.
    Other,
    /// `vm.assume` has rejected every input of a test.
    AllRejected,
    /// A test fails only under some versions of forge.
    ForgeVersion,
}

impl Skip {
    /// More time, or a build that is on its way, gives the result.
    pub const PENDING: &str = "pending";
    /// No successful call has got to the code, or none has put the check to the test.
    pub const NOT_REACHED: &str = "not reached";
    /// The code ran, but a part of it or of its checks did not.
    pub const PARTLY_CHECKED: &str = "partly checked";
    /// The contract has no world to run in.
    pub const NOT_FUZZED: &str = "not fuzzed";
    /// The test cannot run to its end.
    pub const NOT_RUN: &str = "not run";
    /// Its author has switched it off.
    pub const SKIPPED: &str = "skipped";
    /// The file or the annotation has an error.
    pub const DOES_NOT_COMPILE: &str = "does not compile";

    /// A reason with its label and remedy.
    pub fn new(label: impl Into<String>, reason: impl Into<String>, remedy: &'static str) -> Self {
        Self { label: label.into(), reason: reason.into(), remedy, kind: SkipKind::Other, needs_setup: false }
    }

    /// Sets its kind.
    #[must_use]
    pub fn of_kind(self, kind: SkipKind) -> Self {
        Self { kind, ..self }
    }

    /// Marks it as one that another deployment may remove.
    #[must_use]
    pub fn needing_setup(self) -> Self {
        Self { needs_setup: true, ..self }
    }

    pub fn is_given_up(&self) -> bool {
        self.kind == SkipKind::GivenUp
    }

    /// A check that has not had its share of the search.
    pub fn searching() -> Self {
        Self::new(Self::PENDING, "the fuzzer is still trying to break it", "")
    }

    /// A check that only needs more time.
    pub fn pending(reason: impl Into<String>, remedy: &'static str) -> Self {
        Self::new(Self::PENDING, reason, remedy).of_kind(SkipKind::Pending)
    }
}

/// The reason and the remedy.
impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.remedy.is_empty() { "" } else { ": " };
        write!(f, "{}{separator}{}", self.reason, self.remedy)
    }
}

impl<E, V> Checked<E, V> {
    /// An inconclusive result.
    pub fn skipped(label: impl Into<String>, reason: impl Into<String>, remedy: &'static str) -> Self {
        Self::Skipped(Skip::new(label, reason, remedy))
    }

    /// Whether the check ran and passed.
    pub fn is_held(&self) -> bool {
        matches!(self, Self::Held(_))
    }

    /// Whether the check failed.
    pub fn is_violated(&self) -> bool {
        matches!(self, Self::Violated(_))
    }

    /// The evidence of a failure.
    pub fn violation(self) -> Option<V> {
        if let Self::Violated(violation) = self { Some(violation) } else { None }
    }

    /// Maps the evidence of a failure.
    pub fn map_violation<W>(self, map: impl FnOnce(V) -> W) -> Checked<E, W> {
        self.and_then(|violation| Checked::Violated(map(violation)))
    }

    /// Checks the evidence of a failure further.
    pub fn and_then<W>(self, check: impl FnOnce(V) -> Checked<E, W>) -> Checked<E, W> {
        match self {
            Self::Held(evidence) => Checked::Held(evidence),
            Self::Violated(violation) => check(violation),
            Self::NotApplicable => Checked::NotApplicable,
            Self::Skipped(skip) => Checked::Skipped(skip),
        }
    }

    /// The reason for an inconclusive result.
    pub fn skip(&self) -> Option<&Skip> {
        if let Self::Skipped(skip) = self { Some(skip) } else { None }
    }
}
