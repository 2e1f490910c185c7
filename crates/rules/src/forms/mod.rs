//! The forms of rules. Each file says how its form is proposed, judged and worded, and how much evidence it needs.

mod closed;
mod comparison;
mod locked;
mod never_falls;
mod ordered;
mod paired;
mod per_key;
mod verdict;
mod zero_together;

pub(crate) use self::{
    closed::Closed,
    comparison::{Comparison, Operator},
    locked::Locked,
    never_falls::NeverFalls,
    ordered::{Order, Ordered},
    paired::{Paired, Scope},
    per_key::PerKey,
    verdict::{MIN_CHECKS, MIN_WITNESSES, Verdict},
    zero_together::ZeroTogether,
};
