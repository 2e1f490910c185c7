//! [`Steps`] collects the steps of the running transaction, in bounded memory. A failure is at the end, so the first steps go.

use crate::model::{Callee, Event, Frame, SourceStep, StepKind};
use bellwether_source::compile::{ContractId, SourceRange};
use std::{
    collections::VecDeque,
    sync::{Arc, OnceLock},
};

/// The memory for the steps of a trace.
pub(super) const MAX_BYTES: usize = 64 << 20;
/// The most events of one step. Code without source is a single step, however long it runs.
const MAX_EVENTS: usize = 1_000;

#[derive(Debug, Default)]
pub(super) struct Steps {
    pub(super) list: VecDeque<SourceStep>,
    pub(super) omitted: usize,
    /// The size of all steps but the last, which may still grow.
    bytes: usize,
}

impl Steps {
    /// The number of steps so far.
    pub(super) fn count(&self) -> usize {
        self.omitted + self.list.len()
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn last(&self) -> Option<&SourceStep> {
        self.list.back()
    }

    /// Opens a frame with its first step.
    pub(super) fn enter(
        &mut self,
        parent: Option<Arc<Frame>>,
        call_site: Option<SourceRange>,
        callee: Callee,
        contract: Option<ContractId>,
    ) -> Arc<Frame> {
        let depth = parent.as_ref().map_or(0, |parent| parent.depth + 1);
        let first_step = self.count();
        let frame = Arc::new(Frame { parent, depth, call_site, callee, contract, first_step, ending: OnceLock::new() });
        self.push(StepKind::Entry, frame.clone(), None);
        frame
    }

    pub(super) fn push(&mut self, kind: StepKind, frame: Arc<Frame>, range: Option<SourceRange>) {
        if let Some(last) = self.list.back_mut() {
            last.events.shrink_to_fit();
            self.bytes += last.bytes();
        }
        while self.bytes > MAX_BYTES
            && let Some(first) = self.list.pop_front()
        {
            self.bytes -= first.bytes();
            self.omitted += 1;
        }
        self.list.push_back(SourceStep { kind, frame, range, events: Vec::new() });
    }

    pub(super) fn add(&mut self, event: Event) {
        if let Some(last) = self.list.back_mut().filter(|last| last.events.len() < MAX_EVENTS) {
            last.events.push(event);
        }
    }
}
