//! [`Options`] are the settings of a campaign: how it fuzzes, and which contracts.

use super::{target::Targets, techniques::Techniques};
use bellwether_search::{
    corpus::{exchange::Exchange, store::CorpusStore},
    tuning::overrides,
};
use bellwether_source::compile::{Build, ContractId, Source};
use bellwether_world::harness::{Harness, HarnessKind};
use std::{ops::RangeInclusive, path::PathBuf, sync::Arc};

/// The default of [`Options::quiet_after`], in transactions. Heuristic.
pub(super) const QUIET_AFTER: u64 = 1_000_000;

/// How to fuzz.
#[derive(Debug, Clone)]
pub struct Options {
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
    pub archive: Option<Arc<CorpusStore>>,
    /// Syncs corpus and findings with other machines, if set.
    pub exchange: Option<Arc<dyn Exchange>>,
}

/// Lines of a source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lines {
    /// The absolute path of the source.
    pub file: PathBuf,
    /// The lines, counted from 1.
    pub lines: RangeInclusive<usize>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            workers: 0,
            seed: 0,
            executions: None,
            until_quiet: false,
            quiet_after: overrides::quiet_after().unwrap_or(QUIET_AFTER),
            contracts: Vec::new(),
            targets: Vec::new(),
            techniques: Techniques::default(),
            background: false,
            replays_only: false,
            archive: None,
            exchange: None,
        }
    }
}

impl Options {
    /// The targets of a contract: the wanted lines that are part of its code, or those of a first build if no lines are wanted.
    pub fn targets_of(&self, harness: &Harness) -> Targets {
        if self.targets.is_empty() {
            return Targets::of_first_build(harness);
        }
        let places = self
            .targets
            .iter()
            .filter_map(|wanted| Some((harness.build.source_at(&wanted.file)?, wanted.lines.clone())));
        Targets::of_places(harness, &places.collect::<Vec<_>>())
    }

    /// The contracts of a build to fuzz: the project's deployable contracts that these options select. A contract in a
    /// test file must have tests or properties, stand in for an abstract contract, or be selected by name.
    pub fn contracts_of(&self, build: &Build) -> Vec<ContractId> {
        build.contract_ids().filter(|id| self.wants(build, *id)).collect()
    }

    fn wants(&self, build: &Build, id: ContractId) -> bool {
        let contract = build.contract(id);
        let states_something = || {
            self.contracts.iter().any(|contract| !contract.ends_with(":*"))
                || HarnessKind::of(build, id) != HarnessKind::Contract
                || build.is_test_heir(id)
        };
        let source = build.source(if build.is_wrapper(id) { build.shown_at(id).0 } else { contract.source });
        if !contract.is_deployable()
            || (bellwether_world::world::foundry::is_deselected(build, id)
                && HarnessKind::of(build, id) == HarnessKind::Test)
            || (self.contracts.is_empty() && bellwether_world::world::crytic::is_scaffolding(build, id))
            || (source.foreign && !(source.is_test && states_something()))
        {
            return false;
        }
        let is_base_selected = |base: ContractId| {
            let base = build.contract(base);
            self.selects(build.source(base.source), &base.name)
        };
        self.contracts.is_empty()
            || self.selects(source, &contract.name)
            || build.stood_in_for(id).into_iter().any(is_base_selected)
    }

    /// Whether one of `contracts` names a contract of this source.
    fn selects(&self, source: &Source, contract: &str) -> bool {
        self.contracts.iter().any(|wanted| match wanted.rsplit_once(':') {
            Some((file, name)) => {
                (name == "*" || contract == name) && (source.name == file || source.path.ends_with(file))
            }
            None => contract == wanted,
        })
    }
}
