//! [`Guidance`] is the state with which a fuzzer is guided to its targets.

use super::{
    feedback::{Facts, Feedback},
    target_calls::TargetCalls,
};
use crate::{schedule::Schedule, session::Session, target::At};
use bellwether_search::corpus::Entry;
use std::sync::Arc;

/// Lookahead may visit one block for this much gas that the fuzzer has spent. Heuristic.
const GAS_PER_VISIT: u64 = 400_000;
/// The visits that a small contract with targets in its own code gets in advance. Any other has to earn a quarter of them before
/// its first analysis, which builds the graphs of a whole path. Heuristic.
const ADVANCE: i64 = 8_192;

/// The schedule of one fuzzer and the entry that it picked.
#[derive(Debug)]
pub(super) struct Guidance {
    /// Whether the schedule is in use: the targets guide the fuzzer, and one of them is open.
    pub(super) is_on: bool,
    pub(super) schedule: Schedule,
    /// The entry that the schedule picked, and the mutations it still gets.
    pub(super) picked: Option<(Arc<Entry>, u64)>,
    /// The number of lookahead runs so far.
    pub(super) looks: u64,
    /// The advance, less the blocks that those runs visited.
    pub(super) visits_left: i64,
    pub(super) calls: TargetCalls,
    /// The version of the targets for which the objectives' distances were computed.
    pub(super) version: Option<u64>,
    /// The number of corpus removals already applied to the schedule.
    pub(super) departures: u64,
}

impl Guidance {
    pub(super) fn new(session: &Session) -> Self {
        let techniques = session.techniques;
        let guiding = if session.targets.guide() { session.targets.open_blocks() } else { Vec::new() };
        let is_own = |(program, _): &At| {
            session.harness.programs.get(*program).contract == session.harness.contract && !session.is_large(*program)
        };
        Self {
            is_on: session.targets.guide(),
            schedule: Schedule::new(techniques.lookahead, techniques.rare_split_points),
            picked: None,
            looks: 0,
            visits_left: if guiding.iter().any(is_own) { ADVANCE } else { -ADVANCE / 4 },
            calls: TargetCalls::of(guiding),

            version: None,
            departures: 0,
        }
    }

    /// Whether lookahead is within its share, once the fuzzer has spent this much gas.
    pub(super) fn has_visits_left(&self, gas: u64) -> bool {
        self.visits_left.saturating_add_unsigned(gas / GAS_PER_VISIT) > 0
    }
}

impl Feedback for Guidance {
    fn observe(&mut self, facts: &Facts<'_>) {
        if !self.is_on {
            return;
        }
        self.schedule.count(facts.observation());
        if facts.novelty.new_path && facts.novelty.has_written {
            self.calls.add(facts);
        }
    }
}
