//! The released [`Violations`].

use crate::oracle::{Cause, Execution, Place};
use bellwether_oracle::oracle as engine;
use std::{fmt::Debug, panic::RefUnwindSafe};

/// The violations of one transaction, collected as the oracles run.
#[derive(Debug)]
pub struct Violations<'a> {
    engine: &'a mut dyn AnyViolations,
}

impl<'a> Violations<'a> {
    /// Adds a violation that the transaction as a whole shows.
    pub fn add(&mut self, place: Place, cause: Cause) {
        self.in_engine(|violations| violations.add(place, cause));
    }

    /// Adds a violation that the failure with this index shows.
    pub fn add_failure(&mut self, failure: usize, place: Place, cause: Cause) {
        self.in_engine(|violations| violations.add_failure(failure, place, cause));
    }

    /// The location and cause of the failing check at this failure index. `None` if the trace event is not a failing
    /// check, or if the contract's author cannot influence the check.
    pub fn check(&mut self, execution: &Execution<'_>, failure: usize) -> Option<(Place, Cause)> {
        self.in_engine(|violations| violations.check(execution.engine, failure))
    }

    pub(super) fn of(engine: &'a mut engine::Violations<'_>) -> Self {
        Self { engine }
    }

    pub(super) fn in_engine<T>(&mut self, work: impl FnOnce(&mut engine::Violations<'_>) -> T) -> T {
        let mut result = None;
        self.engine.lend(Box::new(|engine| result = Some(work(engine))));
        result.expect("`lend` runs the work")
    }
}

/// Hides the lifetime of the engine's type, for which the released type has no second parameter.
trait AnyViolations: Debug + Send + Sync + RefUnwindSafe {
    fn lend(&mut self, work: Box<dyn FnOnce(&mut engine::Violations<'_>) + '_>);
}

impl AnyViolations for engine::Violations<'_> {
    fn lend(&mut self, work: Box<dyn FnOnce(&mut engine::Violations<'_>) + '_>) {
        work(self);
    }
}
