//! Shrinking.

use crate::{
    convert::{IntoReleased, ToEngine},
    harness::Harness,
    input::Sequence,
};
use bellwether_finding as engine;

/// A sequence that is being shrunk.
#[derive(Debug, Clone)]
pub struct Shrinker {
    engine: engine::Shrinker,
    best: Sequence,
}

impl Shrinker {
    /// A shrinker that has tried nothing yet.
    pub fn of(sequence: Sequence) -> Self {
        Self { engine: engine::Shrinker::of(sequence.to_engine()), best: sequence }
    }

    /// The smallest failing sequence so far.
    pub fn best(&self) -> &Sequence {
        &self.best
    }

    /// Tries smaller sequences until none fails or the budget is spent. `fails` interrupts shrinking by returning
    /// `None`. Returns whether shrinking has finished.
    pub fn run(&mut self, harness: &Harness, mut fails: impl FnMut(&Sequence) -> Option<bool>) -> bool {
        let is_done = self.engine.run(&harness.to_engine(), |candidate| fails(&candidate.clone().into_released()));
        self.best = self.engine.best().clone().into_released();
        is_done
    }
}

/// The smallest sequence found for which `fails` still holds. `fails` must hold for `sequence`.
pub fn shrink(harness: &Harness, sequence: &Sequence, mut fails: impl FnMut(&Sequence) -> bool) -> Sequence {
    engine::shrink(&harness.to_engine(), &sequence.to_engine(), |candidate| fails(&candidate.clone().into_released()))
        .into_released()
}
