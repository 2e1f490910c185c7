//! A [`Proof`] says why a call sequence shows a bug: its calls, its [`Grounds`], the counterfactual run, the law that it breaks, and
//! its [`Assumption`]s. Every finding has one, from which its level, its explanation and its regression test follow.

mod annotation;
mod assumption;
mod checked;
mod counterfactual;
mod culprit;
mod flipped_steps;
mod grounds;
mod layout_table;
mod model;
mod old_slot;
pub mod operands;
mod proxy_fault;
pub mod sentinel;
mod shared_slot;
mod violation;

pub use self::{
    annotation::BrokenAnnotation,
    assumption::{Assumption, Reason, Scope},
    checked::{Checked, Skip, SkipKind},
    counterfactual::Counterfactual,
    culprit::Culprit,
    flipped_steps::FlippedSteps,
    grounds::{
        Arrival, Difference, Expected, Grounds, LayoutFacts, Moved, Mover, OutOfOrder, Overwriting, RandomWord, Share,
        StatedComparison, StatedSides,
    },
    layout_table::{Insertion, LayoutTable, SlotRow},
    model::Proof,
    old_slot::{Compared, OldSlot, SlotUsage, StoredRead},
    operands::ComparedWord,
    proxy_fault::{BaseRevision, CallResult, ProxyFault, UnsetEffect},
    sentinel::SENTINEL_SLOT,
    shared_slot::{SharedSlot, SlotEffect},
    violation::{Cause, Place, PlaceKind, Violation},
};
