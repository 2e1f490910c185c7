//! [`BaseRules`] learns the rules of the edited contracts on the base revision, and has a campaign check the edits against them.
//!
//! The base gets a campaign of its own, with its own tests as worlds. Its corpus is then attacked by a trial, and judged by the
//! oracles, since a rule may hold only because of a bug.

use super::{
    revision::{Baseline, Job, is_written, without_via_ir},
    rule_cache::RuleCache,
};
use crate::deadline::Deadline;
use bellwether_campaign::{Campaign, Pool, Round};
use bellwether_fork::panics::{Activity, InternalError};
use bellwether_fuzzer::{ContractSurvey, Options, work::SECOND};
use bellwether_oracle::oracle;
use bellwether_rules::{RuleSet, learn};
use bellwether_search::tuning::overrides::rule_effort;
use bellwether_source::{
    compile::{Build, Compiler, ContractId},
    project::Project,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::Path,
    sync::Arc,
};

// These limits are heuristics.
/// The work of one round, and the rounds of search for each contract.
const ROUND: u64 = SECOND / 4;
const ROUNDS_PER_CONTRACT: usize = 8;
/// The rounds for each contract in which the oracles then judge that corpus.
const JUDGING_ROUNDS_PER_CONTRACT: usize = 2;
/// More contracts share the rounds of this many.
const MAX_FULL_SHARES: usize = 3;
/// The most contracts whose rules are learned at once. An edit of a shared base changes many.
const MAX_CONTRACTS: usize = 6;
/// The transactions without new coverage after which a contract's search ends.
const QUIET_AFTER: u64 = 10_000;
/// The rules are cached by code alone, so they must not depend on a run's seed.
const SEED: u64 = 1;

/// Why a contract has no rules.
#[derive(Debug, Clone)]
pub(crate) enum NotLearned {
    NoTime,
    Panic(InternalError),
    /// The reason and the remedy.
    Other(String),
}

impl NotLearned {
    /// Withholds the verdicts of an edited contract, if a panic is why it has no rules.
    pub(crate) fn report(&self, campaign: &Campaign, contract: ContractId) {
        if let Self::Panic(error) = self {
            campaign.report_panic_on_baseline(contract, error);
        }
    }
}

impl fmt::Display for NotLearned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoTime => f.write_str("the time ran out; allow more `--seconds`"),
            Self::Panic(error) => error.fmt(f),
            Self::Other(why) => f.write_str(why),
        }
    }
}

pub(crate) struct BaseRules {
    /// The name of the base.
    name: String,
    /// The base's build for the behaviour diff.
    before: Arc<Build>,
    /// Compiles the whole base.
    whole: Job,
    cache: RuleCache,
}

/// Where and when the work of learning may run.
pub(crate) struct Resources<'a> {
    pub(crate) compiler: &'a dyn Fn() -> Compiler,
    pub(crate) pool: &'a Pool,
    pub(crate) workers: usize,
    /// Asked between turns. It may wait for a better moment, and ends the work by returning false.
    pub(crate) may_go_on: &'a dyn Fn() -> bool,
}

impl Baseline {
    /// `before` is the build that the behaviour of `build` is compared with.
    pub(crate) fn rules(&self, project: &Project, build: &Build, before: &Arc<Build>) -> BaseRules {
        let own = build.sources.iter().filter(|source| is_written(source) && !source.is_dependency());
        let existed = own.map(|source| &source.path).filter(|path| self.texts.contains_key(path));
        let files = BTreeSet::from_iter(existed.chain(self.removed(project)).cloned());
        let earlier = without_via_ir(&self.project(project));
        BaseRules {
            name: self.name.clone(),
            before: before.clone(),
            whole: Job { project: earlier, files: files.into_iter().collect(), texts: self.overlay(build) },
            cache: RuleCache::of(project),
        }
    }
}

impl BaseRules {
    /// Starts to check the rules that are in the cache. Returns the edited contracts that have none there.
    pub(crate) fn check_cached(&self, campaign: &Campaign) -> Vec<ContractId> {
        let mut missing = Vec::new();
        for contract in campaign.edited_contracts() {
            match self.cache.load(&self.before, contract) {
                Some(rules) => campaign.check_rules(&self.before, &self.name, contract, &rules),
                None => missing.push(contract),
            }
        }
        missing
    }

    /// Takes a batch of the `missing` contracts, learns their rules, and starts to check them. Returns a note on each contract
    /// whose rules could not be learned.
    pub(crate) fn check_next(
        &self,
        missing: &mut Vec<ContractId>,
        campaign: &Campaign,
        resources: &Resources<'_>,
    ) -> Vec<String> {
        let mut notes = Vec::new();
        for (contract, learned) in self.learn_next(missing, resources) {
            match learned {
                Ok(rules) => campaign.check_rules(&self.before, &self.name, contract, &rules),
                Err(why) => {
                    why.report(campaign, contract);
                    notes.push(self.note(contract, &why));
                }
            }
        }
        notes
    }

    /// The notes on contracts that had no turn.
    pub(crate) fn out_of_time(&self, contracts: &[ContractId]) -> Vec<String> {
        contracts.iter().map(|contract| self.note(*contract, &NotLearned::NoTime)).collect()
    }

    fn note(&self, contract: ContractId, why: &NotLearned) -> String {
        format!("no rules of {} were learned: {why}", self.before.contract(contract).name)
    }

    /// Moves the contracts of a file to the front, since only the first few are learned at once.
    pub(crate) fn put_first(&self, contracts: &mut [ContractId], file: &Path) {
        contracts.sort_by_key(|id| self.before.source(self.before.shown_at(*id).0).path != file);
    }

    /// Takes a batch from the front of some contracts of the diff's build, and learns and caches their rules.
    pub(crate) fn learn_next(
        &self,
        contracts: &mut Vec<ContractId>,
        resources: &Resources<'_>,
    ) -> BTreeMap<ContractId, Result<RuleSet, NotLearned>> {
        let now = Vec::from_iter(contracts.drain(..contracts.len().min(MAX_CONTRACTS)));
        if now.is_empty() {
            return BTreeMap::new();
        }
        let build = self.whole.clone().run((resources.compiler)());
        let in_build = |contract: ContractId| {
            let (file, name) = self.before.qualified_name(contract);
            build.find_contract(file, name)
        };
        let fuzzed = BTreeSet::from_iter(now.iter().copied().filter_map(in_build));
        let campaign = match self.explore(&build, &fuzzed, resources) {
            Ok(campaign) => campaign,
            Err(why) => return now.into_iter().map(|contract| (contract, Err(why.clone()))).collect(),
        };
        let learn = |contract| (contract, self.learn(&campaign, in_build(contract), resources));
        let learned = Vec::from_iter(now.into_iter().map(learn));

        // The oracles come last, since their experiments would take work from the search that the rules depend on.
        campaign.rebase(&build, &self.whole.project.config, 2);
        let judged = run_rounds(&campaign, &fuzzed, JUDGING_ROUNDS_PER_CONTRACT, resources);
        let surveys = campaign.survey().contracts;
        let finish = |(contract, rules): (ContractId, Result<RuleSet, NotLearned>)| {
            let mut rules = rules.and_then(|rules| judged.clone().map(|()| rules));
            let survey = surveys.iter().find(|survey| Some(survey.harness.contract) == in_build(contract));
            if let (Ok(rules), Some(survey)) = (&mut rules, survey) {
                store_with_findings(rules, survey, &self.cache);
            }
            (contract, rules)
        };
        learned.into_iter().map(finish).collect()
    }

    /// `contract` is `None` if the whole base lacks it.
    fn learn(
        &self,
        campaign: &Campaign,
        contract: Option<ContractId>,
        resources: &Resources<'_>,
    ) -> Result<RuleSet, NotLearned> {
        if let Some(panicked) = campaign.panicked().into_iter().find(|it| Some(it.contract) == contract) {
            return Err(NotLearned::Panic(panicked.error));
        }
        let survey = campaign.survey().contracts.into_iter().find(|survey| Some(survey.harness.contract) == contract);
        let survey = survey.filter(|survey| survey.executions > 0 && survey.given_up.is_none()).ok_or_else(|| {
            NotLearned::Other(format!("it cannot be fuzzed at {}; add a test that deploys it", self.name))
        })?;
        let name = &survey.harness.compiled().name;
        let learned = Activity::LearningRules.run(name, || rules_of(&survey, resources.may_go_on));
        learned.map_err(NotLearned::Panic)?.ok_or(NotLearned::NoTime)
    }

    /// A campaign that has fuzzed some contracts of the whole base, without oracles.
    fn explore(
        &self,
        build: &Arc<Build>,
        contracts: &BTreeSet<ContractId>,
        resources: &Resources<'_>,
    ) -> Result<Campaign, NotLearned> {
        if contracts.is_empty() {
            return Err(NotLearned::Other(format!("it does not compile at {}; choose another revision", self.name)));
        }
        let names = contracts.iter().map(|id| build.shown_name(*id)).map(|(file, name)| format!("{file}:{name}"));
        let options = Options {
            workers: resources.workers,
            seed: SEED,
            executions: Some(u64::MAX),
            until_quiet: true,
            quiet_after: QUIET_AFTER * rule_effort(),
            contracts: names.collect(),
            ..Options::default()
        };
        let campaign = Campaign::start_in(resources.pool, options, Arc::new(drop))
            .map_err(|error| NotLearned::Other(format!("cannot start a thread: {error}")))?;
        // Nothing runs before the first round.
        campaign.start_round(Round::Diff, 0);
        if !(resources.may_go_on)() {
            return Err(NotLearned::NoTime);
        }
        campaign.rebase(build, &self.whole.project.config.clone().overlay(oracle::only(|_| false)), 1);
        run_rounds(&campaign, contracts, ROUNDS_PER_CONTRACT, resources)?;
        Ok(campaign)
    }
}

fn run_rounds(
    campaign: &Campaign,
    contracts: &BTreeSet<ContractId>,
    per_contract: usize,
    resources: &Resources<'_>,
) -> Result<(), NotLearned> {
    for _ in 0..per_contract * contracts.len().min(MAX_FULL_SHARES) {
        if !campaign.start_round(Round::Search(contracts.clone()), ROUND * rule_effort()) {
            break;
        }
        loop {
            let has_ended = campaign.ends_round_within(Deadline::TICK);
            if !(resources.may_go_on)() {
                return Err(NotLearned::NoTime);
            }
            if has_ended {
                break;
            }
        }
    }
    Ok(())
}

/// Learns and caches the rules of a contract that a campaign has fuzzed with its oracles, unless the work is ended.
pub(crate) fn learn_from(survey: &ContractSurvey, cache: &RuleCache, may_go_on: &dyn Fn() -> bool) {
    if let Some(mut rules) = rules_of(survey, may_go_on) {
        store_with_findings(&mut rules, survey, cache);
    }
}

/// `None` if the work was ended.
fn rules_of(survey: &ContractSurvey, may_go_on: &dyn Fn() -> bool) -> Option<RuleSet> {
    let worlds = Some(survey.explored()).filter(|worlds| !worlds.is_empty())?;
    let (build, contract) = (&survey.harness.build, survey.harness.contract);
    let rules = learn(&worlds, SEED, may_go_on)?;
    tracing::debug!("rules of {}: {}", build.contract(contract).name, rules.texts(build, contract).join("; "));
    Some(rules)
}

fn store_with_findings(rules: &mut RuleSet, survey: &ContractSurvey, cache: &RuleCache) {
    rules.findings = survey.serious_findings().iter().map(|finding| finding.to_json("")).collect();
    cache.store(&survey.harness.build, survey.harness.contract, rules);
}
