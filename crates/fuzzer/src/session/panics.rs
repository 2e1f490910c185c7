//! The first panic in the work on a [`Session`]. Its findings stand, but nothing in it passes any more: the lost work may have
//! held a failure.

use super::model::Session;
use crate::event::Event;
use bellwether_fork::panics::{Activity, InternalError};
use bellwether_oracle::proof::Skip;

impl Session {
    /// Does some work on the session. `None` if that panics, which is recorded and reported.
    pub fn contain<T>(&self, activity: Activity, work: impl FnOnce() -> T) -> Option<T> {
        activity.run(&self.harness.compiled().name, work).map_err(|error| self.report_panic(error)).ok()
    }

    /// Records a panic, and sends an event for it if it is the session's first.
    pub fn report_panic(&self, error: InternalError) {
        let report = error.to_string();
        if self.record_panic(error) {
            let contract = self.harness.compiled().name.clone();
            (self.listener)(Event::Panicked { generation: self.generation, contract, report });
        }
    }

    /// Records a panic that the caller reports. Returns whether it is the session's first.
    pub fn record_panic(&self, error: InternalError) -> bool {
        // A stored sequence that was being replayed would look redundant.
        self.archive.keep_unconfirmed();
        self.shared.first_panic.set(error).is_ok()
    }

    pub fn first_panic(&self) -> Option<&InternalError> {
        self.shared.first_panic.get()
    }
}

/// Why a contract with an internal error has no verdict.
pub fn skip_for_panic(error: &InternalError) -> Skip {
    Skip::new(InternalError::LABEL, error.reason(), InternalError::REMEDY)
}
