//! A [`Witness`] says why a call sequence shows a bug: its calls, the counterfactual run, the law that it breaks, its values and its
//! caveats. Every finding has one, from which its level, its explanation and its regression test follow.

mod annotation;
mod assumption;
mod checked;
mod counterfactual;
mod culprit;
mod evidence;
mod flipped_steps;
mod getter;
mod layout_table;
mod model;
mod old_slot;
pub mod operands;
mod proxy_fault;
pub mod sentinel;
mod shared_slot;
mod values;
mod violation;

pub use self::{annotation::BrokenAnnotation, assumption::Assumption, counterfactual::Counterfactual, model::Witness};
pub use self::{
    checked::{Checked, Skip, SkipKind},
    evidence::{Compared, Evidence, Expected, Getter, Replay, StoredRead, StoredWord},
    operands::ComparedWord,
    sentinel::SENTINEL_SLOT,
    values::{
        Arrival, Difference, Grounds, Moved, Mover, OutOfOrder, Overwriting, Share, StatedComparison, StatedSides,
    },
    violation::{Cause, Place, PlaceKind, Violation},
};
pub use culprit::Culprit;
pub use flipped_steps::FlippedSteps;
pub use layout_table::{LayoutTable, SlotRow};
pub use model::RandomWord;
pub use old_slot::{OldSlot, SlotUsage};
pub use proxy_fault::{BaseRevision, CallResult, ProxyFault, UnsetEffect};
pub use shared_slot::{SharedSlot, SlotEffect};
