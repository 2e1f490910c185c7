//! The released summaries of a campaign's progress and coverage.

use crate::{
    code::ProgramId,
    convert::{ToEngine, mirror},
    fuzz::{FileSurvey, FunctionSurvey, NeverSucceeded, ProgramSurvey, Share, Target, TargetState},
    harness::Harness,
};
use bellwether_fuzzer as engine;
use std::{collections::BTreeMap, path::Path, sync::Arc, time::Duration};

mirror! {
    /// The state of fuzzing one contract.
    #[derive(Debug, Clone)]
    pub struct Progress copies engine::Progress {
        /// The contract's harness in its own world, or else in a test contract's world.
        pub harness: Arc<Harness> => twin,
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
}

mirror! {
    /// The targets of a contract, with their states.
    #[derive(Debug, Clone)]
    pub struct TargetReport copies engine::TargetReport {
        /// The session's harness.
        pub harness: Arc<Harness> => twin,
        /// Each target with its state.
        pub targets: Vec<(Target, TargetState)>,
        /// The time spent on lookahead analysis.
        pub lookahead: Duration,
    }
}

mirror! {
    /// The coverage summary of a contract.
    #[derive(Debug, Clone)]
    pub struct ContractSurvey wraps engine::ContractSurvey {
        /// The contract's harness, as in `Progress`.
        pub harness: Arc<Harness> => twin,
        /// Transactions executed.
        pub executions: u64,
        /// Transactions that succeeded.
        pub succeeded: u64,
        /// The reason why fuzzing was abandoned, if it was.
        pub given_up: Option<String>,
        /// Edges of the branches in its source that any session took, tests included.
        pub branches: Share,
        /// Whether the contract has assertions and all are proved to hold for any call.
        pub assertions_hold: bool,
        /// The functions and modifiers in its code, in the order of their sources.
        pub functions: Vec<FunctionSurvey>,
        /// The state-changing functions whose every call reverted.
        pub never_succeeded: Vec<NeverSucceeded>,
    }
}

mirror! {
    /// The coverage summary of a campaign.
    #[derive(Debug, Clone, Default)]
    pub struct Survey copies engine::Survey {
        /// Each contract that has a session on the newest build.
        pub contracts: Vec<ContractSurvey> => twin,
        /// Each program that these sessions may run.
        pub programs: BTreeMap<ProgramId, ProgramSurvey>,
    }
}

impl Survey {
    /// The files with code that `is_wanted` accepts, sorted by path.
    pub fn files(&self, is_wanted: impl Fn(&Path) -> bool) -> Vec<FileSurvey<'_>> {
        engine::file_surveys(&self.programs, is_wanted)
    }

    /// Explains in Markdown why a line (from 1) was not reached. `None` if it has no code, was reached, or nothing has
    /// run yet.
    pub fn why_not_reached(&self, path: &Path, line: u32) -> Option<String> {
        self.to_engine().why_not_reached(path, line)
    }
}
