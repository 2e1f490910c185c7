//! Searches survivors for calls that tell them from the original. The original code is fuzzed once. Each survivor is then compiled
//! alone, and the behaviour diff starts from the sequences that reach its lines.

use super::{
    context::{Context, Stage},
    kill::not_compiled,
    mutant::Mutant,
    outcome::{Gap, Outcome, Search},
    schema::Texts,
    suite::generator_of,
};
use crate::{
    diff::{Distinction, Starts, distinguish},
    fuzz::{self, Campaign, Event, Explored},
};
use bellwether_evm::{
    code::{Line, Lines},
    evm::Status,
};
use bellwether_oracle::oracle;
use bellwether_source::{
    compile::{Build, Contract, ContractId, SourceId, wrapped_file},
    project::Config,
};
use bellwether_world::{
    harness::{Checkpoints, HarnessKind},
    input::Generator,
};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::ControlFlow,
    sync::Arc,
    time::Duration,
};

// These limits are heuristics.
/// The fuzzing of each contract gets this many times the transactions of one survivor's search.
const EXPLORATION: u64 = 4;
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

/// Searches survivors, each given with whether a test reaches it. Passes the index and the new outcome of each to `record`.
pub(super) fn search(cx: &Context<'_>, survivors: &[(&Mutant, bool)], record: &(dyn Fn(usize, Outcome) + Sync)) {
    let build = cx.request.build;
    let mut holders = BTreeMap::new();
    for (mutant, _) in survivors {
        holders.entry((&mutant.source.name, mutant.function)).or_insert_with(|| holders_of(build, mutant));
    }
    let explored = match explore(cx, &holders.values().flatten().copied().collect(), survivors) {
        Ok(explored) => explored,
        Err(why) => {
            let outcome = |is_covered| Outcome::Survived { is_covered, search: Search::Impossible(why.clone()) };
            return survivors.iter().enumerate().for_each(|(at, (_, is_covered))| record(at, outcome(*is_covered)));
        }
    };
    let reach = cx.each(Stage::Explore, &explored, |(): &mut (), it| reach(it));
    if cx.is_stopped() {
        return;
    }
    let corpora = Vec::from_iter(explored.into_iter().zip(reach).map(|(explored, (_, reach))| {
        let generator = generator_of(&explored.harness);
        Corpus { explored, generator, reach }
    }));
    let found = Mutex::new(BTreeMap::<_, Vec<_>>::new());
    cx.each(Stage::Search, &Vec::from_iter(survivors.iter().enumerate()), |(): &mut (), (at, (mutant, is_covered))| {
        let files = holders[&(&mutant.source.name, mutant.function)].iter();
        let files = files.map(|id| build.source(build.contract(*id).source).path.clone());
        let Some(alone) = cx.compile(files, &Texts::from([(mutant.source.path.clone(), mutant.text().into())])) else {
            return;
        };
        if !alone.failed.is_empty() {
            return record(*at, not_compiled(&alone));
        }
        let function = (&mutant.source.name, mutant.function);
        let earlier = found.lock().get(&function).cloned().unwrap_or_default();
        let search = search_one(cx, mutant, alone, &corpora, &earlier);
        if let Search::Found(gap) = &search {
            found.lock().entry(function).or_default().extend(gap.distinction.clone());
        }
        if matches!(search, Search::Found(_)) || !cx.is_stopped() {
            record(*at, Outcome::Survived { is_covered: *is_covered, search });
        }
    });
}

/// The contracts, other than tests, whose code may change with a mutant.
fn holders_of(build: &Build, mutant: &Mutant) -> Vec<ContractId> {
    let Some(file) = build.source_at(&mutant.source.path) else { return Vec::new() };
    let importers = build.dependents_of(file);
    let holds = |contract: &Contract| {
        let mut code = contract.runtime.map.iter().chain(&contract.creation.map);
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
    survivors: &[(&Mutant, bool)],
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
    let lines = BTreeSet::from_iter(survivors.iter().map(|(it, _)| (&it.source.path, it.line() as usize)));
    let options = fuzz::Options {
        workers: request.options.workers,
        seed: request.options.seed,
        executions: Some(request.options.executions.saturating_mul(EXPLORATION * contracts.len() as u64)),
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

/// `found` holds the distinctions of other mutants of the same function.
fn search_one(
    cx: &Context<'_>,
    mutant: &Mutant,
    alone: Arc<Build>,
    corpora: &[Corpus],
    found: &[Arc<Distinction>],
) -> Search {
    let file = cx.request.build.source_at(&mutant.source.path).unwrap_or(SourceId(u32::MAX));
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
        let is_suite =
            |id| harness.contract_of(id).is_some_and(|it| HarnessKind::of(&harness.build, it) == HarnessKind::Test);
        let deploys_tests = harness.suite().is_none() && harness.calls.deployed().any(|(id, _)| is_suite(id));
        // A test's world is deployed as the author intends, and gives the shortest test.
        let style = (harness.build.is_wrapper(harness.contract), deploys_tests, harness.suite().is_none());
        let rank = ((on_line.is_empty(), in_function.is_empty()), style);
        let seeds = on_line.into_iter().chain(in_function).chain(0..sequences.len());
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
    let (options, worlds) = (&cx.request.options, worlds.into_iter().map(|(_, starts)| starts));
    match distinguish(alone, worlds, MAX_WORLDS, (options.executions, options.seed), &|| cx.is_stopped()) {
        Err(why) => Search::Impossible(why.to_owned()),
        Ok(None) => Search::Nothing(options.executions),
        Ok(Some(found)) => {
            let [mutated, original] = found.behaviour.clone();
            let (function, calls) = (found.function.clone(), found.story());
            Search::Found(Gap { function, original, mutated, calls, distinction: Some(Arc::new(found)) })
        }
    }
}
