//! [`Readers`] tells which calls can change what another function does.

use super::history::Step;
use crate::attack::Lab;
use alloy_primitives::{Address, U256, map::HashMap};
use bellwether_world::input::CallId;

/// For each slot that a call has read, its function; `None` if several have.
#[derive(Default)]
pub(super) struct Readers(HashMap<(Address, U256), Option<CallId>>);

impl Readers {
    /// Adds the reads of the call that the lab has just run.
    pub(super) fn add(&mut self, lab: &Lab<'_>, function: CallId) {
        for read in &lab.runner.executor.observation().reads {
            let reader = self.0.entry((read.address, read.slot)).or_insert(Some(function));
            *reader = reader.filter(|reader| *reader == function);
        }
    }

    /// Whether a step can change what another function does: it makes a record with an id, or writes a slot that one has read.
    pub(super) fn may_enable(&self, step: &Step) -> bool {
        let is_read_by_other = |slot| self.0.get(slot).is_some_and(|reader| *reader != Some(step.call.call));
        !step.ids.is_empty() && step.entries().next().is_some() || step.writes.iter().any(is_read_by_other)
    }
}
