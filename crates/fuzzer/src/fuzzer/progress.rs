//! [`Progress`] counts a fuzzer's transactions, and gives points to those that got it further. The scheduler pays a stage by the
//! points of its steps.

/// A way in which the search gets further.
#[derive(Debug, Clone, Copy)]
pub(super) enum Gain {
    /// A check has failed for the first time, or there is a new finding.
    Failure,
    NewCode,
    /// A function has had its first effect, or has succeeded with more arguments that are not zero or empty.
    FirstSuccess,
    /// A call has come nearer to an open check, or has got further in a function that always reverts.
    Nearer,
}

impl Gain {
    /// Heuristics.
    fn points(self) -> u64 {
        match self {
            Self::Failure => 16,
            Self::NewCode | Self::FirstSuccess => 4,
            Self::Nearer => 2,
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Transactions since the fuzzer was created; the clock for waiting objectives.
    pub(super) clock: u64,
    /// Transactions since new code was last reached.
    pub(super) stale: u64,
    /// The transactions that have reached new code.
    pub(super) discoveries: u64,
    points: u64,
}

impl Progress {
    pub(super) fn count_call(&mut self, covers_more: bool) {
        if covers_more {
            self.discoveries += 1;
            self.stale = 0;
            self.add(Gain::NewCode);
        } else {
            self.stale += 1;
        }
    }

    pub(super) fn add(&mut self, gain: Gain) {
        self.points += gain.points();
    }

    /// The points so far.
    pub(super) fn points(&self) -> u64 {
        self.points
    }
}
