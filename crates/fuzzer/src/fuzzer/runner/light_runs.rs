//! A light run records coverage, but not the operands of branches. [`LightRuns`] chooses the calls that run so: unit tests, and
//! random inputs of functions that have lately shown nothing new. A light run that does show something is repeated in full.

use alloy_primitives::map::HashMap;
use bellwether_world::input::CallId;

/// The runs without news after which a function runs lightly. Heuristic.
const WARM_UP: u64 = 6;
/// One in this many of its later runs is still a full one, which measures branch distances. Heuristic.
const FULL_INTERVAL: u64 = 8;
/// A function with fewer branches in a run would gain nothing. Heuristic.
const MIN_BRANCHES: u64 = 128;

#[derive(Default)]
pub(crate) struct LightRuns {
    /// For each function, the long runs since one had to be observed in full.
    streaks: HashMap<CallId, u64>,
}

impl LightRuns {
    pub(crate) fn is_next_light(&self, function: CallId) -> bool {
        self.streaks.get(&function).is_some_and(|streak| *streak >= WARM_UP && !streak.is_multiple_of(FULL_INTERVAL))
    }

    /// Counts a run with this many branches that showed nothing new.
    pub(crate) fn count_usual(&mut self, function: CallId, branches: u64) {
        if branches >= MIN_BRANCHES {
            *self.streaks.entry(function).or_default() += 1;
        }
    }

    pub(crate) fn count_news(&mut self, function: CallId) {
        self.streaks.remove(&function);
    }
}
