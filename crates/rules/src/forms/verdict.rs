//! What one call says about a rule, and how many calls a rule needs.

// These limits are heuristics.
/// The fewest calls that must have put a rule to the test.
pub(crate) const MIN_CHECKS: u64 = 10;
/// The fewest distinct values that show a relation between numbers to be no coincidence.
pub(crate) const MIN_WITNESSES: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Unaffected,
    Kept,
    Broken,
}

impl Verdict {
    pub(crate) fn of(holds: bool) -> Self {
        if holds { Self::Kept } else { Self::Broken }
    }
}
