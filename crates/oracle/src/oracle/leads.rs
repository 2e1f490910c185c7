//! The violation that a lead of the funds would prove.

use super::{
    blocked_exit,
    entry::{contract_place, function_place},
    profit,
};
use crate::{
    funds::{Lead, LeadKind},
    proof::Violation,
};
use bellwether_world::harness::Harness;

/// `None` for a lead without calls.
pub fn violation_of_lead(harness: &Harness, lead: &Lead) -> Option<Violation> {
    let last = lead.calls.last()?;
    Some(match lead.kind {
        LeadKind::Theft => {
            Violation { oracle: profit::META.id, place: contract_place(harness), cause: profit::SEVERAL_CALLS }
        }
        LeadKind::Surplus => {
            Violation { oracle: profit::META.id, place: function_place(harness, last.call), cause: profit::ONE_CALL }
        }
        LeadKind::Shortfall => Violation {
            oracle: blocked_exit::META.id,
            place: function_place(harness, last.call),
            cause: blocked_exit::BLOCKED,
        },
    })
}
