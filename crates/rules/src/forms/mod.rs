//! The forms of rules. Each file says how its form is proposed, judged and worded, and how much evidence it needs.

mod closed;
mod comparison;
mod lock;
mod locked;
mod never_falls;
mod paired;
mod zero_together;

pub(crate) use self::{
    closed::{Closed, Role},
    comparison::{Comparison, Operator},
    lock::Lock,
    locked::Locked,
    never_falls::NeverFalls,
    paired::{Paired, Scope},
    zero_together::ZeroTogether,
};

// These limits are heuristics.
/// The fewest calls that must have put a rule to the test.
pub(crate) const MIN_CHECKS: u64 = 10;
/// The fewest distinct values that show a relation between numbers to be no coincidence.
pub(crate) const MIN_WITNESSES: usize = 3;

/// What one call says about a rule.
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
