//! [`Progress`] is the state of fuzzing one contract, and [`TargetReport`] the state of its targets.

use super::target::{Target, TargetState};
use bellwether_search::corpus::Share;
use bellwether_world::harness::Harness;
use std::{sync::Arc, time::Duration};

/// The state of fuzzing one contract.
#[derive(Debug, Clone)]
pub struct Progress {
    /// The contract's harness in its own world, or else in a test contract's world.
    pub harness: Arc<Harness>,
    /// The name of a test contract in whose world the contract is fuzzed, if any.
    pub suite: Option<String>,
    /// Transactions executed.
    pub executions: u64,
    /// The transactions that succeeded. The search's probes on possibly unreachable states do not count.
    pub succeeded: u64,
    /// Additional transactions that were run to triage violations. An unproven violation is triaged again when it is
    /// seen for the second, fourth, eighth time, and so on.
    pub trial_runs: u64,
    /// Why the contract is no longer fuzzed, if so: its constructor always fails, or its fuzzers panicked too often.
    pub given_up: Option<String>,
    /// The number of distinct paths that were kept.
    pub paths: usize,
    /// Covered directions of the branches in its source.
    pub branches: Share,
    /// Covered instructions of its runtime code.
    pub instructions: Share,
    /// Whether it is support code (a test, mock or example), which gets a small share of the slices.
    pub support: bool,
    /// Whether its coverage has plateaued.
    pub quiet: bool,
    /// The memory that its corpus takes, in bytes.
    pub memory: u64,
    /// The transactions that replayed an earlier corpus after a change. Included in `executions`.
    pub rerun: u64,
    /// Sequences of that corpus that are still to be replayed.
    pub awaiting_rerun: usize,
}

/// The targets of a contract, with their states.
#[derive(Debug, Clone)]
pub struct TargetReport {
    /// The session's harness.
    pub harness: Arc<Harness>,
    /// Each target with its state.
    pub targets: Vec<(Target, TargetState)>,
    /// The time spent on lookahead analysis.
    pub lookahead: Duration,
}
