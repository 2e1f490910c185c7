//! [`Progress`] measures how much new code a stage has recently reached for its work.

use crate::work::SECOND;

/// The work of a stage over which its earlier steps fade. Heuristic.
const WINDOW: f64 = (SECOND / 4) as f64;

/// The calls of a stage that reached new code, and its work. Both fade as it does more work.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Progress {
    discoveries: f64,
    work: f64,
}

impl Progress {
    pub(super) fn add_step(&mut self, discoveries: u64, work: u64) {
        let kept = WINDOW / (WINDOW + work as f64);
        self.discoveries = (self.discoveries + discoveries as f64) * kept;
        self.work = (self.work + work as f64) * kept;
    }

    /// Discoveries for each unit of work. One more is assumed, so two stages that find nothing have about the same rate.
    pub(super) fn rate(self) -> f64 {
        (self.discoveries + 1.0) / (self.work + WINDOW)
    }
}
