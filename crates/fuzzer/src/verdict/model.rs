//! The types of a verdict.

use bellwether_oracle::proof::Checked;
use bellwether_source::compile::{SourceRange, Span};
use bellwether_world::input::print::counted;
use std::fmt;

/// The result of fuzzing a function or a contract. A violation is a short summary: `1 finding`, `breaks 13 tests`.
/// Code that ran without a finding, but has no [`Checks`], is `NotApplicable`.
pub type Verdict = Checked<Checks, String>;

/// The verdict on an assertion or an annotation. All annotations from one `#macro` are merged, keeping the worst verdict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckVerdict {
    /// Its text.
    pub range: SourceRange,
    /// The first character of the code that it is about.
    pub subject: Span,
    /// Whether it holds. An assertion that fails is `NotApplicable`, and has a finding.
    pub verdict: Verdict,
    /// How often it was put to the test and held. Zero if that is not known.
    pub checks: u64,
    /// Those times at which the call had changed state that an annotation reads.
    pub changed: u64,
}

/// The checks that ran on some code and held.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Checks {
    pub(super) tests: usize,
    /// Invariant tests, and properties of Echidna and Medusa.
    pub(super) invariants: usize,
    pub(super) annotations: usize,
    pub(super) assertions: usize,
    pub(super) token_standard: bool,
}

impl Checks {
    /// The verdict on code that ran without a failure.
    pub(super) fn verdict(self) -> Verdict {
        if self == Self::default() { Verdict::NotApplicable } else { Verdict::Held(self) }
    }
}

/// `3 tests, 1 invariant`.
impl fmt::Display for Checks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counts = [
            (self.tests, "test"),
            (self.invariants, "invariant"),
            (self.annotations, "annotation"),
            (self.assertions, "assertion"),
        ];
        let counts =
            counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, noun)| counted(count as u64, noun));
        let standard = self.token_standard.then(|| "token standard".to_owned());
        f.write_str(&Vec::from_iter(counts.chain(standard)).join(", "))
    }
}

/// A verdict in a few words, without its mark.
pub fn summary(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Held(checks) => checks.to_string(),
        Verdict::Violated(what) => what.clone(),
        Verdict::NotApplicable => "no findings".to_owned(),
        Verdict::Skipped(skip) => skip.label.clone(),
    }
}

/// The remedy for a check that lacks evidence.
pub(super) const WAIT: &str = "let the fuzzer run longer, or add a test that gets there";
