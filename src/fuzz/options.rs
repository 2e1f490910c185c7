//! The released [`Options`] and [`Targets`].

use crate::{
    code::{BlockId, ProgramId},
    compile::{Build, ContractId, SourceId},
    convert::{IntoReleased, ToEngine, mirror},
    corpus::{exchange::Exchange, store::CorpusStore},
    fuzz::{Lines, Target, TargetState, Techniques},
    harness::Harness,
};
use bellwether_fuzzer as engine;
use std::{ops::RangeInclusive, sync::Arc};

mirror! {
    /// How to fuzz.
    #[derive(Debug, Clone)]
    pub struct Options copies engine::Options {
        /// The number of threads; at least one is started.
        pub workers: usize,
        /// The seed of all random numbers.
        pub seed: u64,
        /// The total transaction budget, if any. Shrinking is not counted, and may use at most 10 billion more gas once the
        /// budget is spent.
        pub executions: Option<u64>,
        /// Whether to stop fuzzing a contract once its coverage has plateaued.
        pub until_quiet: bool,
        /// A contract is quiet (its coverage has plateaued) after this many transactions without new coverage or findings,
        /// provided its total is at least three times the count at the last discovery. A million by default; a tenth is
        /// enough at full branch coverage.
        pub quiet_after: u64,
        /// The contracts to fuzz, as `NAME`, `path.sol:NAME`, or `path.sol:*` for those of a file. Empty means all.
        pub contracts: Vec<String>,
        /// Lines to be reached. If empty, a contract without an earlier build gets the targets of a first build.
        pub targets: Vec<Lines>,
        /// The techniques that are switched on.
        pub techniques: Techniques,
        /// Whether the threads run at the lowest priority, except just after a build. In a shared pool, the pool's setting counts.
        pub background: bool,
        /// Whether to only replay the stored corpus, without fuzzing. The run ends if `until_quiet` is set.
        pub replays_only: bool,
        /// The store that persists corpus and findings. With `None`, they are lost when the process exits.
        pub archive: Option<Arc<CorpusStore>> => twin,
        /// Syncs corpus and findings with other machines, if set.
        pub exchange: Option<Arc<dyn Exchange>>,
    }
}

impl Default for Options {
    fn default() -> Self {
        engine::Options::default().into_released()
    }
}

impl Options {
    /// The targets of a contract: the wanted lines that are part of its code, or those of a first build if no lines are wanted.
    pub fn targets_of(&self, harness: &Harness) -> Targets {
        self.to_engine().targets_of(&harness.to_engine()).into_released()
    }

    /// The contracts of a build to fuzz: the project's deployable contracts that these options select. A contract in a
    /// test file must have tests or properties, stand in for an abstract contract, or be selected by name.
    pub fn contracts_of(&self, build: &Build) -> Vec<ContractId> {
        self.to_engine().contracts_of(build)
    }
}

/// The targets of one contract and their states.
#[derive(Debug, Default)]
pub struct Targets {
    pub(crate) engine: Arc<engine::Targets>,
}

impl Targets {
    /// The targets of a first build: failing assertions and panics first, then all lines. A large world leaves out some
    /// dependencies, which have sessions of their own.
    pub fn of_first_build(harness: &Harness) -> Self {
        engine::Targets::of_first_build(&harness.to_engine()).into_released()
    }

    /// Targets for these blocks, grouped by line; a failing assertion is a separate target. A constructor block also
    /// adds the blocks that read the slots and immutables it sets.
    pub fn of_blocks(harness: &Harness, blocks: impl IntoIterator<Item = (ProgramId, BlockId)>) -> Self {
        engine::Targets::of_blocks(&harness.to_engine(), blocks).into_released()
    }

    /// Targets for these lines of a source.
    pub fn of_lines(harness: &Harness, source: SourceId, lines: RangeInclusive<usize>) -> Self {
        engine::Targets::of_lines(&harness.to_engine(), source, lines).into_released()
    }

    /// Targets for lines of several sources, and for the assertions on them.
    pub fn of_places(harness: &Harness, wanted: &[(SourceId, RangeInclusive<usize>)]) -> Self {
        engine::Targets::of_places(&harness.to_engine(), wanted).into_released()
    }

    /// All targets, sorted by source and line. In a first build, failure targets come first.
    pub fn list(&self) -> &[Target] {
        self.engine.list()
    }

    /// The state of each target, in the same order.
    pub fn states(&self) -> Vec<TargetState> {
        self.engine.states()
    }

    /// Whether there are no targets.
    pub fn is_empty(&self) -> bool {
        self.engine.is_empty()
    }

    /// The number of open targets.
    pub fn open(&self) -> usize {
        self.engine.open()
    }
}

impl IntoReleased for engine::Targets {
    type Released = Targets;

    fn into_released(self) -> Targets {
        Targets { engine: Arc::new(self) }
    }
}
