//! A [`Plan`] describes one run of a check, and a [`Tally`] holds its results.

use std::{
    collections::BTreeMap,
    fmt::Display,
    path::Path,
    time::{Duration, Instant},
};

pub(crate) struct Plan<'a> {
    /// The project, which is copied.
    pub(crate) project: &'a Path,
    pub(crate) binary: &'a Path,
    pub(crate) seed: u64,
    /// The number of sabotages or changes.
    pub(crate) count: usize,
    /// The CPU time that the server gets for a verdict, apart from compiling.
    pub(crate) patience: Duration,
    /// The wall time after which one wait counts as a hang.
    pub(crate) timeout: Duration,
}

#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// The number of judged cases of each kind, violations included.
    pub(crate) counts: BTreeMap<&'static str, usize>,
    pub(crate) violations: Vec<String>,
    /// Cases that could not be judged, each with the reason.
    pub(crate) skipped: Vec<String>,
}

impl Tally {
    pub(crate) fn total(&self) -> usize {
        self.counts.values().sum()
    }

    /// Counts a case. Either side of `outcome` says what was observed.
    pub(super) fn record(
        &mut self,
        kind: &'static str,
        case: impl Display,
        since: Instant,
        outcome: Result<String, String>,
    ) {
        *self.counts.entry(kind).or_default() += 1;
        match outcome {
            Ok(seen) => eprintln!("ok ({:.1?}) {kind}: {case}: {seen}", since.elapsed()),
            Err(seen) => self.violation(format!("{kind}: {case}: {seen}")),
        }
    }

    pub(super) fn violation(&mut self, text: String) {
        eprintln!("VIOLATION {text}");
        self.violations.push(text);
    }

    pub(super) fn skip(&mut self, text: String) {
        eprintln!("not counted: {text}");
        self.skipped.push(text);
    }
}
