//! Runs the tests on mutants, each until its first failure.
//!
//! The tests run on the original code, and then on the schema with no mutant selected. That second run is the control: it shows
//! which sites each case reaches, and a test that fails there depends on gas or bytecode and could kill by accident.

use super::{
    context::{Context, Stage, visible_sources},
    mutant::Mutant,
    outcome::{Outcome, Search},
    runner::{Runner, TestEnd},
    schema::{Rejection, Schema, Texts, errors, first_line},
    suite::{Case, MAX_BLOCKS, Suite},
};
use crate::fuzz;
use bellwether_evm::{code::Programs, evm::Snapshot};
use bellwether_fork::budget;
use bellwether_source::{
    compile::{Build, ContractId, SourceId, SourceRange},
    spec::AnnotationId,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{Adaptation, CallId},
    world::{WorldError, foundry::is_suite},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

// These limits are heuristics.
/// A mutant loops if a case takes this many times its basic blocks on the original code, and [`SPARE_BLOCKS`] more.
const SLOWDOWN: u64 = 10;
const SPARE_BLOCKS: u64 = 1 << 20;
/// The cases in which a mutant may loop before it is given up.
const MAX_LOOPS: usize = 3;

/// The contracts that can kill a mutant: those with tests or properties, and those with annotations.
pub(super) fn suite_contracts(build: &Build) -> Vec<ContractId> {
    let annotated = BTreeSet::from_iter(build.annotations().all.values().map(|it| it.range().0));
    let mut contracts = fuzz::Options::default().contracts_of(build);
    contracts.retain(|id| match HarnessKind::of(build, *id) {
        HarnessKind::Test => is_suite(build, *id),
        HarnessKind::Properties => true,
        HarnessKind::Contract => {
            let mut code = build.contract(*id).runtime.map.iter().filter_map(|it| it.source);
            !build.is_wrapper(*id) && !annotated.is_empty() && code.any(|it| annotated.contains(&it))
        }
    });
    contracts
}

/// The tests of a build, and the mutants to run them on.
pub(super) struct Testing<'a> {
    pub(super) cx: &'a Context<'a>,
    pub(super) original: &'a Arc<Build>,
    /// The files of `original` that are not on disk.
    pub(super) unwritten: &'a Texts,
    pub(super) contracts: Vec<ContractId>,
    /// Whether a test function with this name is run.
    pub(super) is_wanted: &'a (dyn Fn(&str) -> bool + Sync),
    pub(super) mutants: &'a [&'a Mutant],
}

/// A suite, and what its cases do on the schema.
struct Control {
    suite: Suite,
    /// The names of the sources that it may run.
    visible: BTreeSet<String>,
    /// The suite on the schema, and the state after its setup; `None` if that fails.
    start: Option<(Arc<Harness>, Snapshot)>,
    setup_sites: Box<[u32]>,
    /// The sites that each case reaches.
    sites: Vec<Box<[u32]>>,
    /// The tests that fail on the schema.
    fragile: BTreeSet<Option<CallId>>,
}

/// The suites of a run, with all their usable cases in the order in which they are tried.
struct Baseline {
    controls: Vec<Control>,
    order: Vec<(usize, usize)>,
    excused: Arc<BTreeSet<AnnotationId>>,
}

/// A suite on a build with mutants.
struct Port {
    runner: Runner,
    adaptation: Adaptation,
}

impl Testing<'_> {
    /// Passes the index and the outcome of each mutant to `record`. Returns notes on the tests that were left out, by contract.
    pub(super) fn run(&self, record: &(dyn Fn(usize, Outcome) + Sync)) -> Vec<(ContractId, String)> {
        let mutated = BTreeSet::from_iter(self.mutants.iter().map(|mutant| &mutant.source.name));
        let suites = self.contracts.iter().map(|id| {
            let visible = visible_sources(self.cx.request.project, self.original, self.original.contract(*id).source);
            (*id, BTreeSet::from_iter(visible.into_iter().map(|id| self.original.source(id).name.clone())))
        });
        let suites = Vec::from_iter(suites.filter(|(_, visible)| mutated.iter().any(|it| visible.contains(*it))));
        let mut open = BTreeSet::from_iter(0..self.mutants.len());
        let files = self.files(suites.iter().map(|(id, visible)| (*id, visible)));
        let Some((schema, build)) = self.compile_schema(&files, &mut open, record) else { return Vec::new() };

        let (together, alone): (Vec<_>, Vec<_>) = open.iter().partition(|it| schema.selection(**it).is_some());
        let watched = Vec::from_iter(alone.iter().map(|index: &usize| {
            let mutant = self.mutants[*index];
            (
                self.original.source_at(&mutant.source.path).unwrap_or(SourceId(u32::MAX)),
                mutant.function.unwrap_or_default(),
            )
        }));
        let (baseline, notes) = self.baseline(&suites, &build, watched.into());
        if self.cx.is_stopped() {
            return notes;
        }
        let queue = Vec::from_iter(together.into_iter().map(|it| (it, 0)).chain(alone.iter().copied().zip(0..)));
        self.cx.each(Stage::Test, &queue, |ports, (index, watch)| {
            let mutant = self.mutants[*index];
            let file = &mutant.source.name;
            let has_tests = suites.iter().any(|(_, visible)| visible.contains(file));
            let has_cases = baseline
                .controls
                .iter()
                .any(|control| control.visible.contains(file) && !control.suite.cases.is_empty());
            let outcome = match schema.selection(*index) {
                _ if has_tests && !has_cases => {
                    Some(Outcome::LeftOut("no test of its file passes without a mutant".to_owned()))
                }
                Some(selection) => Some(baseline.test_in_schema(ports, selection)),
                None => self.test_alone(&baseline, mutant, *watch),
            };
            outcome.into_iter().for_each(|outcome| record(*index, outcome));
        });
        notes
    }

    /// The files to compile for some suites.
    fn files<'s>(&self, suites: impl Iterator<Item = (ContractId, &'s BTreeSet<String>)>) -> BTreeSet<PathBuf> {
        let mut files = BTreeSet::new();
        for (id, visible) in suites {
            let own = self.original.sources.iter().filter(|source| !source.foreign && visible.contains(&source.name));
            files
                .extend(own.chain([self.original.source(self.original.contract(id).source)]).map(|it| it.path.clone()));
        }
        files
    }

    /// Compiles the schema, without the mutants that solc rejects. Those that cannot compile at all leave `open`.
    fn compile_schema(
        &self,
        files: &BTreeSet<PathBuf>,
        open: &mut BTreeSet<usize>,
        record: &dyn Fn(usize, Outcome),
    ) -> Option<(Schema<'_>, Arc<Build>)> {
        (self.cx.request.progress)(Stage::Compile, 0, 0);
        let (mut wanted, mut has_tests) = (open.clone(), true);
        loop {
            let schema = Schema::new(self.mutants, wanted.iter().copied());
            let texts = self.unwritten.clone().into_iter().chain(schema.texts.clone()).collect();
            let build = self.cx.compile(files.iter().filter(|_| has_tests).cloned(), &texts)?;
            // solc reports one "stack too deep" at a time, so the tests wait until the schema compiles.
            match (build.failed.is_empty(), std::mem::replace(&mut has_tests, build.failed.is_empty())) {
                (true, true) => return Some((schema, build)),
                (true, false) => continue,
                (false, _) => {}
            }
            let rejected = schema.rejected(&build);
            tracing::debug!(rejected = rejected.len(), errors = ?Vec::from_iter(errors(&build).map(first_line)), "a schema fails");
            if rejected.is_empty() {
                return Some((Schema::new(self.mutants, std::iter::empty()), self.original.clone()));
            }
            for (index, rejection) in rejected {
                wanted.remove(&index);
                if let Rejection::Invalid(error) = rejection {
                    open.remove(&index);
                    record(index, Outcome::Invalid(error));
                }
            }
        }
    }

    fn baseline(
        &self,
        suites: &[(ContractId, BTreeSet<String>)],
        schema: &Arc<Build>,
        watched: Arc<[SourceRange]>,
    ) -> (Baseline, Vec<(ContractId, String)>) {
        let [programs, schema_programs] = [self.original, schema].map(|it| Arc::new(Programs::of(it)));
        let (config, mut notes) = (&self.cx.request.project.config, Vec::new());
        let controls = self.cx.each(Stage::Baseline, suites, |(): &mut (), (id, visible)| {
            let harness = Harness::with_config(self.original.clone(), programs.clone(), *id, config);
            let harness =
                harness.map_err(|why| (*id, format!("{} is left out: {why}", self.original.contract(*id).name)))?;
            let suite = Suite::record(Arc::new(harness), watched.clone(), self.cx.request.options.seed, self.is_wanted);
            let ported = self.port(&suite, schema, &schema_programs).and_then(Result::ok);
            Ok(Control::new(suite, visible.clone(), ported))
        });
        let controls = controls.into_iter().filter_map(|(_, it)| it.map_err(|note| notes.push(note)).ok());
        let controls = Vec::from_iter(controls);
        let excused = BTreeSet::from_iter(controls.iter().flat_map(|control| control.suite.broken.iter().copied()));
        let mut order = Vec::new();
        for (at, Control { suite, fragile, .. }) in controls.iter().enumerate() {
            let broken = suite.broken.iter().map(|id| {
                format!("{} is left out: it is false before any mutation; fix it", annotation_name(self.original, *id))
            });
            let fragile_tests = fragile.iter().map(|test| format!("{} is left out: {FRAGILE}", suite.name(*test)));
            let all = suite.notes.iter().cloned().chain(broken).chain(fragile_tests);
            notes.extend(all.map(|note| (suite.harness.contract, note)));
            order.extend(
                (0..suite.cases.len()).filter(|it| !fragile.contains(&suite.cases[*it].test)).map(|it| (at, it)),
            );
        }
        order.sort_by_key(|(suite, case)| {
            let Case { test, ordinal, blocks, .. } = controls[*suite].suite.cases[*case];
            (test.is_none(), ordinal, blocks)
        });
        (Baseline { controls, order, excused: Arc::new(excused) }, notes)
    }

    /// The harness of a suite on another build; `None` if that lacks the contract.
    fn port(
        &self,
        suite: &Suite,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
    ) -> Option<Result<Arc<Harness>, WorldError>> {
        let (file, name) = self.original.qualified_name(suite.harness.contract);
        let (id, config) = (build.find_contract(file, name)?, &self.cx.request.project.config);
        Some(Harness::with_config(build.clone(), programs.clone(), id, config).map(Arc::new))
    }

    /// Compiles a mutant alone. Source maps of optimized code are not exact, so all tests of its file run: first those that seem to
    /// reach the watched range of its function.
    fn test_alone(&self, baseline: &Baseline, mutant: &Mutant, watch: usize) -> Option<Outcome> {
        let mut order = baseline.order.clone();
        order.retain(|(suite, _)| baseline.controls[*suite].visible.contains(&mutant.source.name));
        let reaches = |(suite, case): &(usize, usize)| {
            let suite = &baseline.controls[*suite].suite;
            mutant.function.is_none()
                || suite.setup_ranges.contains(&watch)
                || suite.cases[*case].ranges.contains(&watch)
        };
        order.sort_by_key(|it| !reaches(it));
        let suites =
            BTreeSet::from_iter(order.iter().map(|(suite, _)| *suite)).into_iter().map(|it| &baseline.controls[it]);
        let files = self.files(suites.map(|suite| (suite.suite.harness.contract, &suite.visible)));
        let mut texts = self.unwritten.clone();
        texts.insert(mutant.source.path.clone(), mutant.text().into());
        let build = self.cx.compile(files, &texts)?;
        if !build.failed.is_empty() {
            return Some(not_compiled(&build));
        }
        let (programs, is_covered) = (Arc::new(Programs::of(&build)), order.first().is_some_and(reaches));
        let start = |ports: &mut BTreeMap<usize, Port>, at: usize| {
            let suite = &baseline.controls[at].suite;
            // Planning runs the setup.
            let ported = budget::within(2 * limit(suite.setup_blocks), || self.port(suite, &build, &programs));
            budget::check();
            let harness = match ported.map_err(|_| TestEnd::Loops)? {
                Some(Ok(harness)) => harness,
                Some(Err(WorldError::SetUp { .. })) => return Err(TestEnd::Failed(None)),
                Some(Err(why)) => return Err(TestEnd::Unsupported(why.to_string())),
                None => return Err(TestEnd::Unsupported("its contract was not compiled".to_owned())),
            };
            let port = ports.entry(at).or_insert_with(|| Port::new(suite, harness, &baseline.excused));
            port.runner.set_up(limit(suite.setup_blocks))
        };
        let ended = baseline.first_failure(&order, &mut BTreeMap::new(), start);
        Some(ended.unwrap_or(Outcome::Survived { is_covered, search: Search::NotRun }))
    }
}

const FRAGILE: &str = "it fails if code only grows, so it depends on gas or on the size or hash of code";

impl Control {
    /// Runs a suite on the schema, whose harness is `ported`.
    fn new(suite: Suite, visible: BTreeSet<String>, ported: Option<Arc<Harness>>) -> Self {
        let (setup_sites, sites, fragile) = Default::default();
        let mut control = Self { suite, visible, start: None, setup_sites, sites, fragile };
        if let Some(harness) = ported.filter(|_| !control.suite.cases.is_empty()) {
            let mut port = Port::new(&control.suite, harness.clone(), &Arc::new(control.suite.broken.clone()));
            control.start = port.runner.set_up(MAX_BLOCKS).ok().map(|state| (harness, state));
            control.setup_sites = port.runner.reached();
            for (case, (_, start)) in control.suite.cases.iter().zip(control.start.iter().cycle()) {
                if !matches!(port.run(start, case), TestEnd::Passed | TestEnd::Rejected) {
                    control.fragile.insert(case.test);
                }
                control.sites.push(port.runner.reached());
            }
        }
        if control.start.is_none() {
            control.fragile.extend(control.suite.cases.iter().map(|case| case.test));
        }
        control
    }

    fn reaches(&self, case: usize, site: u32) -> bool {
        self.setup_sites.binary_search(&site).is_ok()
            || self.sites.get(case).is_some_and(|it| it.binary_search(&site).is_ok())
    }
}

impl Baseline {
    fn test_in_schema(&self, ports: &mut BTreeMap<usize, Port>, selection: (u32, u32)) -> Outcome {
        let site = selection.0;
        let order =
            Vec::from_iter(self.order.iter().copied().filter(|(at, case)| self.controls[*at].reaches(*case, site)));
        let start = |ports: &mut BTreeMap<usize, Port>, at: usize| {
            let Control { suite, start, setup_sites, .. } = &self.controls[at];
            let (harness, state) = start.as_ref().ok_or(TestEnd::Rejected)?;
            let port = ports.entry(at).or_insert_with(|| Port::new(suite, harness.clone(), &self.excused));
            port.runner.select(Some(selection));
            if setup_sites.contains(&site) { port.runner.set_up(limit(suite.setup_blocks)) } else { Ok(state.clone()) }
        };
        let fragile = || {
            self.controls.iter().find_map(|control| {
                let case = (0..control.suite.cases.len()).find(|case| control.reaches(*case, site))?;
                Some(control.suite.name(control.suite.cases[case].test))
            })
        };
        match order.is_empty().then(fragile).flatten() {
            Some(test) => Outcome::LeftOut(format!("it is reached by {test}, which is left out")),
            None => self
                .first_failure(&order, ports, start)
                .unwrap_or(Outcome::Survived { is_covered: !order.is_empty(), search: Search::NotRun }),
        }
    }

    /// Runs cases in order; `None` if all pass. `start` adds the port of a suite, and returns the state after its setup.
    fn first_failure(
        &self,
        order: &[(usize, usize)],
        ports: &mut BTreeMap<usize, Port>,
        mut start: impl FnMut(&mut BTreeMap<usize, Port>, usize) -> Result<Snapshot, TestEnd>,
    ) -> Option<Outcome> {
        let (mut starts, mut loops, mut undecided) = (BTreeMap::new(), 0, None);
        for (at, case) in order {
            let suite = &self.controls[*at].suite;
            let (case, is_first) = (&suite.cases[*case], !starts.contains_key(at));
            let ending = match (starts.entry(*at).or_insert_with(|| start(ports, *at)), ports.get_mut(at)) {
                (Ok(state), Some(port)) => port.run(state, case),
                (Err(ending), _) if is_first => ending.clone(),
                _ => continue,
            };
            let contract = suite.harness.compiled();
            let file = &suite.harness.build.source(contract.source).name;
            let by = match ending {
                TestEnd::Passed | TestEnd::Rejected => continue,
                // The deployment of an inferred world is no test.
                TestEnd::Failed(None) if suite.harness.kind() == HarnessKind::Contract => continue,
                TestEnd::Failed(None) => format!("{}.setUp", contract.name),
                TestEnd::Failed(Some(call)) => {
                    format!("{}.{}", contract.name, ports[at].runner.harness.calls.function(call).name)
                }
                TestEnd::Broke(id) => annotation_name(&suite.harness.build, id),
                TestEnd::Unsupported(why) => {
                    undecided.get_or_insert(Outcome::LeftOut(format!(
                        "{} cannot run with it: {why}",
                        suite.name(case.test)
                    )));
                    continue;
                }
                TestEnd::Loops => {
                    (loops, undecided) = (loops + 1, Some(Outcome::Loops(suite.name(case.test))));
                    if loops == MAX_LOOPS {
                        break;
                    }
                    continue;
                }
            };
            return Some(Outcome::Killed { by, file: file.clone() });
        }
        undecided
    }
}

impl Port {
    fn new(suite: &Suite, harness: Arc<Harness>, excused: &Arc<BTreeSet<AnnotationId>>) -> Self {
        let adaptation = Adaptation::between(&suite.harness.calls, &harness.calls);
        Self { runner: Runner::new(harness, excused.clone()), adaptation }
    }

    fn run(&mut self, start: &Snapshot, case: &Case) -> TestEnd {
        let calls = Vec::from_iter(case.calls.iter().filter_map(|call| self.adaptation.transaction(call)));
        self.runner.run(start, &calls, limit(case.blocks), case.steady_gas)
    }
}

/// The basic blocks that a mutant may take where the original code takes `blocks`.
fn limit(blocks: u64) -> u64 {
    blocks * SLOWDOWN + SPARE_BLOCKS
}

/// The outcome of a mutant whose own build fails.
pub(super) fn not_compiled(build: &Build) -> Outcome {
    match errors(build).find(|error| error.code.is_some() || error.span.is_some()) {
        Some(error) => Outcome::Invalid(first_line(error)),
        None => Outcome::LeftOut("solc gave no answer; run again".to_owned()),
    }
}

fn annotation_name(build: &Build, id: AnnotationId) -> String {
    let Some((source, span)) = build.annotations().all.get(&id).map(|it| it.range()) else {
        return "an annotation".to_owned();
    };
    let source = build.source(source);
    format!("the annotation at {}:{}", source.name, source.lines.line(span.start))
}
