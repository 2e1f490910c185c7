//! [`Enablers`] remembers which writers have brought calls nearer to passing each guard. Every call reads variables such as
//! the owner or a proxy's implementation, whose writers seldom help.

use alloy_primitives::map::HashMap;
use bellwether_repair::GuardId;
use bellwether_world::input::CallId;
use rand::{Rng, RngExt};

/// A writer is always tried while it helps at least once in this many tries, and otherwise less and less often. Heuristic.
const PATIENCE: u32 = 8;
/// The most pairs of a guard and a writer that are remembered. Heuristic.
const MAX_PAIRS: usize = 1 << 14;

#[derive(Default)]
pub(super) struct Enablers(HashMap<(Option<GuardId>, CallId), Score>);

#[derive(Default, Clone, Copy)]
struct Score {
    tries: u32,
    helps: u32,
}

impl Enablers {
    /// Whether a writer is worth another try at a guard, which then counts. `None` stands for all guards that do not read
    /// what it writes.
    pub(super) fn tries(&mut self, guard: Option<GuardId>, writer: CallId, rng: &mut impl Rng) -> bool {
        if self.0.len() == MAX_PAIRS {
            self.0.clear();
        }
        let score = self.0.entry((guard, writer)).or_default();
        let is_tried = rng.random_range(0..=score.tries) <= score.helps.saturating_mul(PATIENCE).saturating_add(1);
        score.tries = score.tries.saturating_add(u32::from(is_tried));
        is_tried
    }

    pub(super) fn count_help(&mut self, guard: Option<GuardId>, writer: CallId) {
        let score = self.0.entry((guard, writer)).or_default();
        score.helps = score.helps.saturating_add(1);
    }
}
