//! [`Exchange`] is the sessions' only interface to other machines.

use super::record::{Record, Refusal, Topic};
use std::{fmt::Debug, sync::Arc};

/// One shard of a contract's search objectives. The shards partition the objectives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GoalPart {
    /// The 0-based index of the shard.
    pub index: usize,
    /// The number of shards.
    pub parts: usize,
}

impl GoalPart {
    /// All objectives.
    pub const ALL: Self = Self { index: 0, parts: 1 };

    /// Whether an objective is in this shard. Its number is the same on all machines.
    pub fn has(self, goal: u64) -> bool {
        self.parts < 2 || goal % self.parts as u64 == self.index as u64
    }
}

/// Publishes and polls shared records. Only [`subscribe`](Self::subscribe) blocks, and it has a timeout.
pub trait Exchange: Debug + Send + Sync {
    /// Subscribes to these contracts and waits, with a timeout, for their existing records.
    fn subscribe(&self, topics: &[Topic]);

    /// Publishes a record, unless it was sent or received before.
    fn publish(&self, record: Record);

    /// Whether records are published at all. If not, a campaign need not make them.
    fn is_publishing(&self) -> bool {
        true
    }

    /// A batch of a contract's received records from position `since`, and the next position. Positions start at 0.
    fn poll(&self, topic: &Topic, since: u64) -> (Vec<Arc<Record>>, u64);

    /// Whether a contract is assigned to this machine. Machines with the same contract set each fuzz all of it, but
    /// spend most of their time on their assigned contracts.
    fn falls_here(&self, topic: &Topic) -> bool;

    /// The shard of a contract's objectives that this machine tries first.
    fn goals_here(&self, topic: &Topic) -> GoalPart;

    /// Counts a rejected record, with the reason.
    fn refuse(&self, record: &Record, why: &Refusal);
}
