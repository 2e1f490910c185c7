//! The forms of rules. Each file says how its form is proposed, judged and worded, and how much evidence it needs.

mod closed;
mod comparison;
mod locked;
mod never_falls;
mod paired;
mod verdict;
mod zero_together;

pub(crate) use self::{
    closed::Closed,
    comparison::{Comparison, Operator},
    locked::Locked,
    never_falls::NeverFalls,
    paired::{Paired, Scope},
    verdict::{MIN_CHECKS, MIN_WITNESSES, Verdict},
    zero_together::ZeroTogether,
};
