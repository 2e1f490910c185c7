//! Searches survivors for calls that tell them from the original. The original code is fuzzed first. The behaviour diff then starts
//! from the sequences that reach a survivor's lines, on the combined build. Calls are shown only once they differ on a build of the
//! mutant alone.

use super::{
    combined::Combined,
    context::{Context, Stage},
    inputs::generator_of,
    kill::{Record, not_compiled},
    mutant::Mutant,
    outcome::{Gap, Outcome, Search},
    schema::Texts,
};
use bellwether_campaign::Campaign;
use bellwether_diff::{Distinction, SelectedMutant, Starts, distinguish};
use bellwether_evm::{
    code::{Line, Lines},
    evm::Status,
};
use bellwether_fork::budget;
use bellwether_fuzzer::{self as fuzz, Event, Explored};
use bellwether_oracle::oracle;
use bellwether_source::{
    compile::{Build, Contract, ContractId, SourceId, wrapped_file},
    project::Config,
};
use bellwether_world::{
    harness::{Checkpoints, HarnessKind},
    input::Generator,
    world::foundry::is_suite,
};
use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    ops::ControlFlow,
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

// These limits are heuristics.
/// The fuzzing of each contract gets this many times the transactions of one survivor's search.
const EXPLORATION: u64 = 4;
/// A quick search has this part of the transactions.
const QUICK_SHARE: u64 = 16;
/// It is also given up after this many basic blocks, so that a function with costly calls does not delay the first gap.
const QUICK_BLOCKS: u64 = 1 << 22;
/// The shortest sequences that are kept for each basic block, of those that succeed and of those that revert.
const PER_BLOCK: usize = 4;
/// The most sequences from which the search in one world starts.
const MAX_SEEDS: usize = 48;
/// The most worlds in which a survivor is searched.
const MAX_WORLDS: usize = 4;
const TICK: Duration = Duration::from_millis(50);

/// The corpus of one world.
struct Corpus {
    explored: Explored,
    generator: Generator,
    /// The indices of sequences whose last call runs a line.
    reach: BTreeMap<Line, BTreeSet<usize>>,
}

/// How long a search goes on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effort {
    /// It has a small budget, and reports only plain distinctions.
    Quick,
    Full,
}

/// A search among the mutants that a combined build was made from.
pub(super) struct Searching<'a> {
    cx: &'a Context<'a>,
    combined: &'a Combined,
    mutants: &'a [&'a Mutant],
    effort: Effort,
    /// The contracts that were fuzzed so far, and the corpora of their worlds.
    fuzzed: BTreeSet<ContractId>,
    corpora: Vec<Corpus>,
}

/// The survivors of one function: the index of each, and whether a test reaches it.
struct Group {
    holders: Vec<ContractId>,
    survivors: Vec<(usize, bool)>,
}

/// The files of the contracts in which these mutants are searched.
pub(super) fn searched_files(build: &Build, mutants: &[&Mutant]) -> BTreeSet<PathBuf> {
    let functions = BTreeMap::from_iter(mutants.iter().map(|mutant| ((&mutant.source.name, mutant.function), *mutant)));
    functions.into_values().flat_map(|mutant| files_of(build, &holders_of(build, mutant))).collect()
}

/// Whether a mutant's code is in a contract that shares its file with tests, which are then compiled with the mutant alone.
pub(super) fn is_held_beside_tests(build: &Build, mutant: &Mutant) -> bool {
    let files = BTreeSet::from_iter(holders_of(build, mutant).into_iter().map(|id| build.contract(id).source));
    build.contract_ids().any(|id| files.contains(&build.contract(id).source) && is_suite(build, id))
}

fn files_of(build: &Build, contracts: &[ContractId]) -> Vec<PathBuf> {
    contracts.iter().map(|id| build.source(build.contract(*id).source).path.clone()).collect()
}

impl<'a> Searching<'a> {
    pub(super) fn new(cx: &'a Context<'a>, combined: &'a Combined, mutants: &'a [&'a Mutant], effort: Effort) -> Self {
        Self { cx, combined, mutants, effort, fuzzed: BTreeSet::new(), corpora: Vec::new() }
    }

    /// Searches survivors, each given by its index and whether a test reaches it. Passes the new outcomes to `record`.
    pub(super) fn run(&mut self, survivors: &[(usize, bool)], record: Record<'_>) {
        let (cx, groups) = (self.cx, self.groups(survivors));
        if groups.is_empty() || cx.is_stopped() {
            return;
        }
        let holders = groups.iter().flat_map(|group| group.holders.iter().copied());
        let holders = holders.filter(|holder| self.fuzzed.insert(*holder)).collect();
        let mutants = Vec::from_iter(survivors.iter().map(|(index, _)| self.mutants[*index]));
        let explored = match explore(cx, &holders, &mutants, self.budget()) {
            Ok(explored) => explored,
            Err(why) => {
                for &(index, is_covered) in survivors.iter().filter(|_| self.effort == Effort::Full) {
                    record(index, Outcome::Survived { is_covered, search: Search::Impossible(why.clone()) });
                }
                return;
            }
        };
        let name = |explored: &Explored| explored.harness.compiled().name.clone();
        let reach = cx.each(Stage::Explore, &explored, name, |(): &mut (), explored| reach(explored));
        if cx.is_stopped() {
            return;
        }
        let mut reach = BTreeMap::from_iter(reach);
        self.corpora.extend(explored.into_iter().enumerate().filter_map(|(at, explored)| {
            Some(Corpus { reach: reach.remove(&at)?, generator: generator_of(&explored.harness), explored })
        }));
        let file = |group: &Group| self.mutants[group.survivors[0].0].source.name.clone();
        cx.each(Stage::Search, &groups, file, |(): &mut (), group| {
            let mut found = Vec::new();
            for &(index, is_covered) in &group.survivors {
                let search = match self.search(index, group, &found) {
                    Ok(search) => search,
                    Err(outcome) => {
                        outcome.into_iter().for_each(|outcome| record(index, outcome));
                        continue;
                    }
                };
                if let Search::Found(gap) = &search {
                    found.extend(gap.distinction.clone());
                } else if self.effort == Effort::Quick || cx.is_stopped() {
                    continue;
                }
                record(index, Outcome::Survived { is_covered, search });
            }
        });
    }

    fn budget(&self) -> u64 {
        let executions = self.cx.request.options.executions;
        if self.effort == Effort::Quick { executions.div_ceil(QUICK_SHARE) } else { executions }
    }

    /// The survivors by function. Functions with a likely security slip come first.
    fn groups(&self, survivors: &[(usize, bool)]) -> Vec<Group> {
        let mut groups = BTreeMap::new();
        for survivor in survivors {
            let mutant = self.mutants[survivor.0];
            let new = || Group { holders: holders_of(self.cx.request.build, mutant), survivors: Vec::new() };
            groups.entry((&mutant.source.name, mutant.function)).or_insert_with(new).survivors.push(*survivor);
        }
        let mut groups = Vec::from_iter(groups.into_values());
        groups.sort_by_key(|group| {
            !group.survivors.iter().any(|(index, _)| self.mutants[*index].kind.is_security_slip())
        });
        groups
    }

    fn distinguish(
        &self,
        other: (Arc<Build>, Option<SelectedMutant>),
        worlds: Vec<Starts<'_>>,
    ) -> Result<Option<Distinction>, &'static str> {
        let (is_quick, began, was_cut_short) = (self.effort == Effort::Quick, budget::used(), Cell::new(false));
        let stop = || {
            was_cut_short.set(is_quick && budget::used() - began > QUICK_BLOCKS);
            was_cut_short.get() || self.cx.is_stopped()
        };
        let limits = (self.budget(), self.cx.request.options.seed);
        let found = distinguish(other, worlds.into_iter(), MAX_WORLDS, limits, &stop)?;
        // What a search has when it is cut short may not be shrunk.
        Ok(found.filter(|found| !is_quick || found.is_plain() && !was_cut_short.get()))
    }

    /// `found` holds the distinctions of other mutants of the same function.
    ///
    /// # Errors
    ///
    /// The outcome of a mutant that does not compile alone; `None` if the run was stopped.
    fn search(&self, index: usize, group: &Group, found: &[Arc<Distinction>]) -> Result<Search, Option<Outcome>> {
        let (cx, mutant) = (self.cx, self.mutants[index]);
        let file = cx.request.build.source_at(&mutant.source.path).unwrap_or(SourceId(u32::MAX));
        let distinguished = |other| self.distinguish(other, starts(mutant, file, &self.corpora, found));
        let alone = || {
            let texts = Texts::from([(mutant.source.path.clone(), mutant.text().into())]);
            let build = cx.compile(files_of(cx.request.build, &group.holders), &texts).ok_or(None)?;
            if build.failed.is_empty() { Ok(build) } else { Err(Some(not_compiled(&build))) }
        };
        let distinction = match self.combined.selections.get(&index) {
            None => distinguished((alone()?, None)),
            Some(&switch) => {
                let selected = SelectedMutant { switch, place: (file, mutant.span) };
                match distinguished((self.combined.build.clone(), Some(selected))) {
                    Ok(Some(candidate)) => {
                        let alone = alone()?;
                        candidate.against(alone.clone()).map_or_else(|| distinguished((alone, None)), |it| Ok(Some(it)))
                    }
                    other => other,
                }
            }
        };
        Ok(match distinction {
            Err(why) => Search::Impossible(why.to_owned()),
            Ok(None) => Search::Nothing(self.budget()),
            Ok(Some(found)) => {
                let [mutated, original] = found.behaviour.clone();
                let (function, calls) = (found.function.clone(), found.story());
                Search::Found(Gap { function, original, mutated, calls, distinction: Some(Arc::new(found)) })
            }
        })
    }
}

/// The contracts, other than tests, whose code may change with a mutant.
fn holders_of(build: &Build, mutant: &Mutant) -> Vec<ContractId> {
    let Some(file) = build.source_at(&mutant.source.path) else { return Vec::new() };
    let importers = build.dependents_of(file);
    let holds = |contract: &Contract| {
        let mut code = contract.runtime.map.elements().chain(contract.creation.map.elements());
        mutant.function.is_none_or(|function| code.any(|it| it.source == Some(file) && function.contains(it.span)))
    };
    let is_holder = |id: &ContractId| {
        let contract = build.contract(*id);
        importers[contract.source.0 as usize]
            && !contract.creation.code.is_empty()
            && !build.source(contract.source).is_generated_test()
            && HarnessKind::of(build, *id) == HarnessKind::Contract
            && holds(contract)
    };
    build.contract_ids().filter(is_holder).collect()
}

/// Fuzzes contracts without oracles, and returns the corpus of each of their worlds.
fn explore(
    cx: &Context<'_>,
    holders: &BTreeSet<ContractId>,
    survivors: &[&Mutant],
    budget: u64,
) -> Result<Vec<Explored>, String> {
    let (build, request) = (cx.request.build, cx.request);
    // A linked library runs in the worlds of its callers.
    let links = |contract: &Contract| {
        let mut libraries =
            contract.runtime.links.iter().filter_map(|link| build.find_contract(&link.file, &link.library));
        !build.source(contract.source).foreign && libraries.any(|library| holders.contains(&library))
    };
    let fuzzed = build.contract_ids().filter(|id| holders.contains(id) || links(build.contract(*id)));
    let names = fuzzed.filter(|id| build.contract(*id).is_deployable()).map(|id| build.qualified_name(id));
    let contracts = Vec::from_iter(names.map(|(file, name)| format!("{}:{name}", wrapped_file(file))));
    if contracts.is_empty() {
        return Ok(Vec::new());
    }
    (request.progress)(Stage::Explore, 0, 0);
    let lines = BTreeSet::from_iter(survivors.iter().map(|mutant| (&mutant.source.path, mutant.line() as usize)));
    let options = fuzz::Options {
        workers: request.options.workers,
        seed: request.options.seed,
        executions: Some(budget.saturating_mul(EXPLORATION * contracts.len() as u64)),
        until_quiet: true,
        targets: lines.into_iter().map(|(file, line)| fuzz::Lines { file: file.clone(), lines: line..=line }).collect(),
        background: request.options.background,
        contracts,
        ..fuzz::Options::default()
    };
    let Config { oracles, levels, .. } = oracle::only(|_| false);
    let config = Config { oracles, levels, ..request.project.config.clone() };
    let (campaign, events) = Campaign::start_with_events(options).map_err(|error| error.to_string())?;
    campaign.set_paused(true);
    campaign.rebase_until(build, &config, 1, request.stop.clone());
    campaign.set_paused(false);
    while !cx.is_stopped() && !matches!(events.recv_timeout(TICK), Ok(Event::Quiet { .. })) {}
    campaign.end();
    campaign.wind_up(10 * TICK);
    let worlds = campaign.survey().contracts.into_iter().flat_map(|contract| contract.explored());
    for panicked in campaign.panicked() {
        cx.record_panic(panicked.name(), panicked.error.clone());
    }
    Ok(worlds.filter(|world| world.harness.kind() == HarnessKind::Contract).collect())
}

fn reach(Explored { harness, sequences }: &Explored) -> BTreeMap<Line, BTreeSet<usize>> {
    let (mut executor, mut checkpoints) = (harness.executor(), Checkpoints::default());
    let mut blocks = BTreeMap::<_, Vec<usize>>::new();
    for (index, sequence) in sequences.iter().enumerate() {
        let _ = harness.run_while(&mut executor, sequence, &mut checkpoints, |step| {
            for visit in step.executor.observation().blocks.iter().filter(|_| step.left == 0) {
                let kept =
                    blocks.entry((visit.program, visit.block, step.outcome.status == Status::Success)).or_default();
                kept.insert(kept.partition_point(|it| sequences[*it].len() <= sequence.len()), index);
                kept.truncate(PER_BLOCK);
            }
            ControlFlow::Continue(())
        });
    }
    let (lines, mut reach) = (Lines::of(&harness.build, &harness.programs), BTreeMap::<_, BTreeSet<_>>::new());
    for ((program, block, _), kept) in blocks {
        for line in lines.of_block(program, block) {
            reach.entry(line).or_default().extend(&kept);
        }
    }
    reach
}

/// The worlds that come nearest to a mutant, with the sequences to start from.
fn starts<'a>(mutant: &Mutant, file: SourceId, corpora: &'a [Corpus], found: &[Arc<Distinction>]) -> Vec<Starts<'a>> {
    let lines = |span: bellwether_source::compile::Span| {
        (file, mutant.source.lines.line(span.start))..=(file, mutant.source.lines.line(span.end))
    };
    let mut worlds = Vec::from_iter(corpora.iter().map(|Corpus { explored, generator, reach }| {
        let (mut seen, Explored { harness, sequences }) = (BTreeSet::new(), explored);
        let at = |span| {
            let mut found = Vec::from_iter(reach.range(lines(span)).flat_map(|(_, it)| it.iter().copied()));
            found.sort_by_key(|it| sequences[*it].len());
            found
        };
        let (on_line, in_function) = (at(mutant.span), mutant.function.map(at).unwrap_or_default());
        let is_test =
            |id| harness.contract_of(id).is_some_and(|it| HarnessKind::of(&harness.build, it) == HarnessKind::Test);
        let deploys_tests = harness.suite().is_none() && harness.calls.deployed().any(|(id, _)| is_test(id));
        // A test's world is deployed as the author intends, and gives the shortest test.
        let style = (harness.build.is_wrapper(harness.contract), deploys_tests, harness.suite().is_none());
        let rank = ((on_line.is_empty(), in_function.is_empty()), style);
        let is_forged =
            |seed: &usize| sequences[*seed].transactions.iter().any(|call| harness.forges_struct(call.call));
        let seeds = on_line.into_iter().chain(in_function).chain(0..sequences.len()).filter(|seed| !is_forged(seed));
        let mut seeds =
            Vec::from_iter(seeds.filter(|seed| seen.insert(*seed)).take(MAX_SEEDS).map(|seed| sequences[seed].clone()));
        // The calls that told another mutant of the function apart have reached a state that matters there.
        let earlier = found.iter().rev().filter(|it| Arc::ptr_eq(&it.harness, harness)).take(MAX_SEEDS);
        seeds.splice(..0, earlier.map(|it| it.sequence.clone()));
        (rank, Starts { harness, generator, seeds, corpus: sequences })
    }));
    worlds.sort_by_key(|(rank, _)| *rank);
    let nearest = worlds.first().map(|((distance, _), _)| *distance);
    worlds.retain(|((distance, _), _)| Some(*distance) == nearest);
    worlds.into_iter().map(|(_, starts)| starts).collect()
}
