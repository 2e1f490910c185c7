//! [`Earnings`] are the recent [progress](crate::fuzzer::progress) of a stage, and the work that it took.

use crate::work::TRANSACTION;

/// A step's points and work fade as any stages earn about this many further points. Work alone makes nothing fade, so on a plateau
/// the stages that made the last progress keep the most. Heuristic, as are the following.
const MEMORY: u64 = 32;
/// Each stage is taken to have earned this much for this work, so that one which has not run yet gets a turn.
const ADVANCE: u64 = 4;
const ADVANCE_WORK: u64 = 64 * TRANSACTION;
/// The same for a solver. It needs many steps for one gain, and is the best hope once all stages have stalled. Tuned on the generated
/// machines.
const SOLVER_ADVANCE: u64 = 48;

#[derive(Debug, Clone, Copy)]
pub(super) struct Earnings {
    /// Points that never fade.
    advance: f64,
    points: f64,
    work: f64,
}

impl Earnings {
    pub(super) fn new(is_solver: bool) -> Self {
        let advance = if is_solver { SOLVER_ADVANCE } else { ADVANCE };
        Self { advance: advance as f64, points: 0.0, work: 0.0 }
    }

    pub(super) fn add_step(&mut self, points: u64, work: u64) {
        self.points += points as f64;
        self.work += work as f64;
    }

    /// Fades after any stage has earned these points.
    pub(super) fn fade(&mut self, points: u64) {
        let kept = MEMORY as f64 / (MEMORY + points) as f64;
        self.points *= kept;
        self.work *= kept;
    }

    /// Points for each unit of work. It halves whenever a stage that gets nowhere doubles its work.
    pub(super) fn rate(self) -> f64 {
        (self.points + self.advance) / (self.work + ADVANCE_WORK as f64)
    }
}
