//! [`Enablers`] remembers which writers have brought calls nearer to passing each guard. Every call reads variables such as
//! the owner or a proxy's implementation, whose writers seldom help.

use alloy_primitives::map::HashMap;
use bellwether_world::{
    input::CallId,
    world::repair::{GuardId, Score},
};
use rand::Rng;

/// A writer is always tried while it helps at least once in this many tries, and otherwise less and less often. Heuristic.
const PATIENCE: u32 = 8;
/// The most pairs of a guard and a writer that are remembered. Heuristic.
const MAX_PAIRS: usize = 1 << 14;

#[derive(Default)]
pub(crate) struct Enablers(HashMap<(Option<GuardId>, CallId), Score>);

impl Enablers {
    /// Whether a writer is worth another try at a guard, which then counts. `None` stands for all guards that do not read
    /// what it writes.
    pub(crate) fn tries(&mut self, guard: Option<GuardId>, writer: CallId, rng: &mut impl Rng) -> bool {
        if self.0.len() == MAX_PAIRS {
            self.0.clear();
        }
        let score = self.0.entry((guard, writer)).or_default();
        let is_tried = score.is_worth_trying(PATIENCE, rng);
        if is_tried {
            score.count_try();
        }
        is_tried
    }

    pub(crate) fn count_help(&mut self, guard: Option<GuardId>, writer: CallId) {
        self.0.entry((guard, writer)).or_default().count_pass();
    }
}
