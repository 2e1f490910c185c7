//! A [`GoalKind`] is what a stage works towards. Each kind has a share of a fuzzer's work, whichever stages serve it.

use crate::work::SECOND;

/// The share of [`GoalKind::Sequences`] doubles after each such amount of its work, up to this many times. So the solvers get an early
/// turn in a small harness, where walks stall at once. The last share is tuned on scfuzzbench.
const DOUBLING_WORK: u64 = SECOND / 4;
const MAX_DOUBLINGS: u64 = 4;
/// The work after which the share of the funds has halved, and the least that they keep. Heuristics.
const FUNDS_PATIENCE: u64 = 3 * SECOND;
const LATER_FUNDS: u64 = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GoalKind {
    /// A failure of a check that the last edit has added or changed.
    NewCheck,
    /// An edited block, or a line that the user has named.
    Target,
    /// A failure of any open check.
    Checks,
    /// The random call sequences that an invariant test or an Echidna or Medusa harness is written for.
    Sequences,
    /// A limit that a loop or a crowd approaches steadily. It shows no progress until it gets there.
    Limit,
    /// Code that has not run, or not in this kind of world.
    Coverage,
    /// A theft or a shortfall, in a contract that pays its holders back.
    Funds,
    /// The same while an edit is searched.
    FundsAfterEdit,
    /// A wrong state after an upgrade.
    Upgrade,
    /// The runs that fuzz tests need in order to pass.
    TestRuns,
    /// The same once the search finds no new code.
    LastTestRuns,
    /// The first passes over the project's tests.
    Seeds,
    /// The calls and states of an earlier build.
    Replay,
    /// Those of them that may lead to a new check.
    ReplayForNewCheck,
    /// Work that would go next if no new check came first.
    Postponed,
}

impl GoalKind {
    /// Its share after it has had this much work. Only the ratios matter. Heuristics.
    pub(super) fn share(self, spent: u64) -> u64 {
        let fading = |first: u64| (first * FUNDS_PATIENCE / (FUNDS_PATIENCE + spent)).max(LATER_FUNDS);
        match self {
            Self::NewCheck => 8_000,
            Self::Target => 4_000,
            Self::Checks | Self::Limit => 1_500,
            Self::Sequences => 2_000 << (spent / DOUBLING_WORK).min(MAX_DOUBLINGS),
            Self::Coverage | Self::ReplayForNewCheck => 1_000,
            Self::Funds => fading(800),
            Self::FundsAfterEdit => fading(2_000),
            Self::Upgrade => 450,
            Self::TestRuns => 600,
            Self::LastTestRuns => 2_000,
            Self::Seeds => 1_500,
            Self::Replay => 300,
            Self::Postponed => 100,
        }
    }
}
