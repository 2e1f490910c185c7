//! Runs the tests on mutants, each until its first failure. The first round has a sample of each test's inputs. The second has the
//! rest, and the mutants that must be compiled alone.

mod alone;
mod cases;

use super::{
    combined::Combined,
    context::{Context, Stage, visible_sources},
    control::{Case, Extent, Test, TestState},
    inputs::Subject,
    mutant::{Mutant, functions},
    outcome::{Outcome, Search},
    recorded::RecordedSuite,
    runner::Runner,
    schema::{Texts, errors, first_line},
    suite::{Port, Reach, Suite},
};
use bellwether_evm::code::Programs;
use bellwether_fuzzer as fuzz;
use bellwether_source::compile::Mentions;
use bellwether_source::{
    compile::{Build, ContractId, SourceId, SourceRange, Span},
    spec::AnnotationId,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Omission},
    world::{WorldError, foundry::is_suite},
};
use parking_lot::Mutex;
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

/// A mutant loops if a case takes this many times its basic blocks without a mutant, and [`SPARE_BLOCKS`] more. Heuristic.
const SLOWDOWN: u64 = 10;
const SPARE_BLOCKS: u64 = 1 << 20;

/// Receives the index and the outcome of a mutant.
pub(super) type Record<'a> = &'a (dyn Fn(usize, Outcome) + Sync);

/// The contracts that can kill a mutant: those with tests or properties, and those with annotations.
pub(super) fn suite_contracts(build: &Build) -> Vec<ContractId> {
    let annotated = BTreeSet::from_iter(build.annotations().all.values().map(|annotation| annotation.range().0));
    let mut contracts = fuzz::Options::default().contracts_of(build);
    contracts.retain(|id| match HarnessKind::of(build, *id) {
        HarnessKind::Test => is_suite(build, *id),
        HarnessKind::Properties => true,
        HarnessKind::Contract => {
            let mut code = build.contract(*id).runtime.map.elements().filter_map(|element| element.source);
            !build.is_wrapper(*id) && !annotated.is_empty() && code.any(|source| annotated.contains(&source))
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
    pub(super) recordings: Vec<PathBuf>,
    /// Whether a test function with this name is run.
    pub(super) is_wanted: &'a (dyn Fn(&str) -> bool + Sync),
    pub(super) mutants: &'a [&'a Mutant],
}

impl<'a> Testing<'a> {
    /// The files that a combined build needs for these tests.
    pub(super) fn files(&self) -> BTreeSet<PathBuf> {
        self.files_for(self.relevant_suites().iter().map(|(id, visible)| (*id, visible)))
    }

    /// Runs the setups, and a sample of each test, without a mutant. `open` are the indices of the mutants to test.
    pub(super) fn start(&'a self, combined: &'a Combined, open: Vec<usize>) -> TestRun<'a> {
        let programs = Arc::new(Programs::of(&combined.build));
        let (unsampled, alone): (Vec<_>, Vec<_>) =
            open.into_iter().partition(|index| combined.selections.contains_key(index));
        let watched = alone.iter().map(|index| function_in(&combined.build, self.mutants[*index])).collect();
        let (suites, tests, recorded, excused, notes, undecided) = Default::default();
        let mut run = TestRun {
            testing: self,
            combined,
            programs,
            watched,
            unsampled,
            open: Vec::new(),
            alone,
            suites,
            tests,
            recorded,
            excused,
            notes,
            undecided,
        };
        run.start_suites();
        run.start_recordings();
        run.run_controls(Extent::Sample, &Vec::from_iter(run.unfinished_tests().map(|(at, _)| at)));
        run
    }

    /// The contracts that may run a mutated file, each with the names of all sources that it may run.
    fn relevant_suites(&self) -> Vec<(ContractId, BTreeSet<String>)> {
        let mutated = BTreeSet::from_iter(self.mutants.iter().map(|mutant| &mutant.source.name));
        let suites = self.contracts.iter().map(|id| {
            let visible = visible_sources(self.cx.request.project, self.original, self.original.contract(*id).source);
            (*id, BTreeSet::from_iter(visible.into_iter().map(|id| self.original.source(id).name.clone())))
        });
        suites.filter(|(_, visible)| mutated.iter().any(|file| visible.contains(*file))).collect()
    }

    /// The files to compile for some suites. A recording may deploy any contract.
    fn files_for<'s>(&self, suites: impl Iterator<Item = (ContractId, &'s BTreeSet<String>)>) -> BTreeSet<PathBuf> {
        let own = || self.original.sources.iter().filter(|source| !source.foreign);
        let mut files = BTreeSet::from_iter(own().filter(|_| !self.recordings.is_empty()).map(|it| it.path.clone()));
        // A test is linked only to files of the same request, so without its mocks it would be compiled again.
        let linkable = || self.original.sources.iter().filter(|source| !source.is_dependency());
        for (id, visible) in suites {
            files.extend(linkable().filter(|source| visible.contains(&source.name)).map(|source| source.path.clone()));
            files.insert(self.original.source(self.original.contract(id).source).path.clone());
        }
        files
    }

    /// The harness of a contract on another build; `None` if that lacks the contract.
    fn port(
        &self,
        contract: ContractId,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
    ) -> Option<Result<Arc<Harness>, WorldError>> {
        let (file, name) = self.original.qualified_name(contract);
        let (id, config) = (build.find_contract(file, name)?, &self.cx.request.project.config);
        Some(Harness::with_config(build.clone(), programs.clone(), id, config).map(Arc::new))
    }
}

/// The state of a [`Testing`] between its rounds.
pub(super) struct TestRun<'a> {
    testing: &'a Testing<'a>,
    combined: &'a Combined,
    programs: Arc<Programs>,
    /// The mutants of the combined build, and those of them that the first round has not killed.
    unsampled: Vec<usize>,
    open: Vec<usize>,
    /// The other mutants, and the function of each in the combined build.
    alone: Vec<usize>,
    watched: Arc<[SourceRange]>,
    suites: Vec<Suite>,
    tests: Vec<Test>,
    recorded: Vec<RecordedSuite>,
    /// The annotations that are false without any mutant.
    excused: Arc<BTreeSet<AnnotationId>>,
    /// What was left out or ignored, each with the file that it is about.
    notes: Mutex<BTreeSet<(String, String)>>,
    /// The mutants with which a case of the first round loops or cannot run.
    undecided: BTreeMap<usize, Outcome>,
}

/// The runners of one worker, by the index of their suite.
type Ports = BTreeMap<usize, Port>;

impl TestRun<'_> {
    /// The mutants of the combined build in batches of whole functions, each twice as many as the last. Functions that no unfinished
    /// test has entered come first, since the second round seldom kills one of their survivors. Those that `is_slow_to_show` come last.
    pub(super) fn batches(&self, is_slow_to_show: impl Fn(&Mutant) -> bool) -> Vec<Vec<usize>> {
        let mut functions = BTreeMap::<_, Vec<usize>>::new();
        self.unsampled.iter().for_each(|index| functions.entry(self.function_of(*index)).or_default().push(*index));
        let mut functions = Vec::from_iter(functions.into_values());
        functions.sort_by_cached_key(|mutants| {
            let has_slip = mutants.iter().any(|index| self.testing.mutants[*index].kind.is_security_slip());
            (is_slow_to_show(self.testing.mutants[mutants[0]]), self.unfinished_tests_in(mutants), !has_slip)
        });
        let (mut batches, mut rest) = (Vec::new(), &functions[..]);
        while !rest.is_empty() {
            let (batch, later) = rest.split_at(rest.len().min(1 << batches.len()));
            batches.push(batch.concat());
            rest = later;
        }
        batches
    }

    fn file_of(&self, index: usize) -> String {
        self.testing.mutants[index].source.name.clone()
    }

    fn function_of(&self, index: usize) -> (&str, Option<Span>) {
        let mutant = self.testing.mutants[index];
        (&mutant.source.name, mutant.function)
    }

    /// The sites of all mutants in the functions of these.
    fn sites_beside(&self, mutants: &[usize]) -> BTreeSet<u32> {
        let functions = BTreeSet::from_iter(mutants.iter().map(|index| self.function_of(*index)));
        let beside =
            self.combined.selections.iter().filter(|(index, _)| functions.contains(&self.function_of(**index)));
        beside.map(|(_, (site, _))| *site).collect()
    }

    /// What a test has reached, and what its setup has.
    fn reaches<'t>(&'t self, test: &'t Test) -> impl Iterator<Item = &'t Reach> {
        [&test.reach, &self.suites[test.suite].setup_reach].into_iter()
    }

    /// The tests that have inputs left, each with its index.
    fn unfinished_tests(&self) -> impl Iterator<Item = (usize, &Test)> {
        self.tests.iter().enumerate().filter(|(_, test)| test.state == TestState::Incomplete)
    }

    /// The number of tests with inputs left that enter the function of one of these mutants.
    fn unfinished_tests_in(&self, mutants: &[usize]) -> usize {
        let sites = self.sites_beside(mutants);
        let enters = |test| self.reaches(test).any(|reach| !reach.sites.is_disjoint(&sites));
        self.unfinished_tests().filter(|(_, test)| enters(test)).count()
    }

    /// Whether a test that enters the function of a mutant has inputs left.
    pub(super) fn has_inputs_left(&self, index: usize) -> bool {
        self.unfinished_tests_in(&[index]) > 0
    }

    /// Runs the samples on one of the batches. Returns its survivors, each with whether a test reaches it.
    pub(super) fn first_round(&mut self, batch: &[usize], record: Record<'_>) -> Vec<(usize, bool)> {
        let order = self.order(|test| 0..test.sampled);
        let ends = self.testing.cx.each(
            Stage::Sample,
            batch,
            |index| self.file_of(*index),
            |ports, index| {
                let selection = self.combined.selections[index];
                let mut ended = self.test_in_combined(ports, &order, selection);
                if !is_kill(ended.as_ref()) {
                    let mut reaching = self.recorded.iter().filter(|recorded| recorded.sites.contains(&selection.0));
                    let builds = (&self.combined.build, &self.programs);
                    ended = reaching.find_map(|recorded| recorded.kill(builds, Some(selection))).or(ended);
                }
                if let Some(kill @ Outcome::Killed { .. }) = &ended {
                    record(*index, kill.clone());
                }
                (*index, ended)
            },
        );
        let mut survivors = Vec::new();
        for (_, (index, ended)) in ends.into_iter().filter(|(_, (_, ended))| !is_kill(ended.as_ref())) {
            self.open.push(index);
            self.undecided.extend(ended.map(|outcome| (index, outcome)));
            if let Outcome::Survived { is_covered, .. } = self.survival(index) {
                survivors.push((index, is_covered));
            }
        }
        survivors
    }

    /// Runs all other inputs, and records the outcome of every mutant that is still open. Returns the notes, each with its file.
    pub(super) fn second_round(&mut self, record: Record<'_>) -> BTreeSet<(String, String)> {
        let cx = self.testing.cx;
        if !self.open.is_empty() || !self.alone.is_empty() {
            self.run_controls(Extent::Whole, &self.tests_near_open_mutants());
        }
        if !cx.is_stopped() {
            let order = self.order(|test| test.sampled..test.cases.len());
            cx.each(
                Stage::Test,
                &self.open,
                |index| self.file_of(*index),
                |ports, index| {
                    let ended = self.test_in_combined(ports, &order, self.combined.selections[index]);
                    record(*index, ended.unwrap_or_else(|| self.survival(*index)));
                },
            );
            let order = self.order(|test| 0..test.cases.len());
            let alone = Vec::from_iter(self.alone.iter().enumerate());
            cx.each(
                Stage::Alone,
                &alone,
                |(_, index)| self.file_of(**index),
                |(): &mut (), (watch, index)| {
                    if let Some(outcome) = self.test_alone(&order, self.testing.mutants[**index], *watch) {
                        record(**index, outcome);
                    }
                },
            );
        }
        for test in &self.tests {
            test.notes.iter().for_each(|note| self.note(test.suite, note.clone()));
        }
        std::mem::take(self.notes.get_mut())
    }

    /// Whether the test function with this name in this file is left out, because it does not pass or cannot be run.
    pub(super) fn is_left_out(&self, file: &str, name: &str) -> bool {
        for test in &self.tests {
            if let Subject::Function(function) = &test.subject
                && matches!(test.state, TestState::LeftOut | TestState::Fragile)
                && is_named(&self.suites[test.suite], function.call, file, name)
            {
                return true;
            }
        }
        for suite in &self.suites {
            let Some(rules) = suite.original.harness.calls.test_rules() else { continue };
            for (function, omission) in &rules.omitted {
                if matches!(omission, Omission::Invalid(_)) && is_named(suite, CallId::main(*function), file, name) {
                    return true;
                }
            }
        }
        false
    }

    fn start_suites(&mut self) {
        let Testing { cx, original, is_wanted, .. } = self.testing;
        let (programs, relevant) = (Arc::new(Programs::of(original)), self.testing.relevant_suites());
        let name = |(id, _): &(ContractId, _)| original.contract(*id).name.clone();
        let started = cx.each(Stage::Control, &relevant, name, |(): &mut (), (id, visible)| {
            let harness = Harness::with_config((*original).clone(), programs.clone(), *id, &cx.request.project.config);
            let harness = Arc::new(harness.map_err(|error| error.to_string())?);
            let combined = self.testing.port(*id, &self.combined.build, &self.programs).and_then(Result::ok);
            Suite::start((harness, combined), visible.clone(), &self.watched, cx.request.options.seed)
        });
        for (at, suite) in started {
            let (file, name) = original.qualified_name(relevant[at].0);
            let notes = match suite {
                Ok(suite) => {
                    let (subjects, notes) = (suite.subjects(is_wanted), suite.invalid_tests());
                    self.tests.extend(subjects.into_iter().map(|subject| Test::new(self.suites.len(), subject)));
                    self.suites.push(suite);
                    notes
                }
                Err(why) => vec![format!("{name} is left out: {why}")],
            };
            self.notes.get_mut().extend(notes.into_iter().map(|note| (file.to_owned(), note)));
        }
    }

    fn start_recordings(&mut self) {
        let Testing { cx, recordings, .. } = self.testing;
        let file = |path: &PathBuf| cx.request.project.relative(path);
        let started = cx.each(Stage::Control, recordings, file, |(): &mut (), path| {
            RecordedSuite::start(cx.request.project, path, (&self.combined.build, &self.programs))
        });
        for (at, recorded) in started {
            let file = cx.request.project.relative(&recordings[at]);
            let notes = recorded.as_ref().map_or_else(|note| vec![note.clone()], |recorded| recorded.notes.clone());
            self.notes.get_mut().extend(notes.into_iter().map(|note| (file.clone(), note)));
            self.recorded.extend(recorded);
        }
    }

    /// The unfinished tests that a sample has shown to enter the function of an open mutant, and those that may with other inputs.
    fn tests_near_open_mutants(&self) -> Vec<usize> {
        let open = Vec::from_iter(self.open.iter().chain(&self.alone).map(|index| self.testing.mutants[*index]));
        let build = self.testing.original;
        let code = open.iter().filter_map(|mutant| Some((build.source_at(&mutant.source.path)?, mutant.span)));
        let callers = LazyCell::new(|| Mentions::of(build).callers(code));
        let sites = self.sites_beside(&self.open);
        let is_near = |test: &Test| {
            let suite = &self.suites[test.suite];
            let Subject::Function(property) = &test.subject else { return true };
            let function = suite.original.harness.calls.function(property.call);
            self.reaches(test).any(|reach| !reach.functions.is_empty() || !reach.sites.is_disjoint(&sites))
                // Its input may be calldata.
                || function.signature.contains("bytes")
                || callers.include(&function.name, &suite.visible)
        };
        self.unfinished_tests().filter(|(_, test)| is_near(test)).map(|(at, _)| at).collect()
    }

    fn run_controls(&mut self, extent: Extent, due: &[usize]) {
        let suite = |at: &usize| self.suites[self.tests[*at].suite].original.harness.compiled().name.clone();
        let continued = self.testing.cx.each(Stage::Control, due, suite, |(): &mut (), at| {
            self.tests[*at].continued(&self.suites[self.tests[*at].suite], &self.watched, extent)
        });
        for (position, test) in continued {
            self.tests[due[position]] = test;
        }
        let of_setups = self.suites.iter().enumerate().map(|(suite, it)| (suite, &it.broken));
        let mut excused = BTreeSet::new();
        for (suite, broken) in of_setups.chain(self.tests.iter().map(|test| (test.suite, &test.broken))) {
            for id in broken {
                let name = annotation_name(&self.combined.build, *id);
                self.note(suite, format!("{name} is left out: it is false before any mutation; fix it"));
                excused.insert(*id);
            }
        }
        self.excused = Arc::new(excused);
    }

    fn note(&self, suite: usize, note: String) {
        self.notes.lock().insert((file_of(&self.suites[suite]).to_owned(), note));
    }

    /// Some cases of each test, in the order in which they are tried: one input of every test before the next, the cheap ones first.
    fn order(&self, wanted: impl Fn(&Test) -> std::ops::Range<usize>) -> Vec<(&Test, &Case)> {
        let numbered = self.tests.iter().flat_map(|test| wanted(test).map(move |ordinal| (test, ordinal)));
        let mut numbered = Vec::from_iter(numbered);
        numbered.sort_by_key(|(test, ordinal)| {
            (matches!(test.subject, Subject::Sequences(_)), *ordinal, test.cases[*ordinal].blocks)
        });
        numbered.into_iter().map(|(test, ordinal)| (test, &test.cases[ordinal])).collect()
    }

    /// The outcome of a mutant in the combined build that no case has killed.
    fn survival(&self, index: usize) -> Outcome {
        if let Some(outcome) =
            self.undecided.get(&index).cloned().or_else(|| self.untested(self.testing.mutants[index]))
        {
            return outcome;
        }
        let site = &self.combined.selections[&index].0;
        let reaching = || self.tests.iter().filter(|test| self.reaches(test).any(|reach| reach.sites.contains(site)));
        let is_covered = reaching().any(|test| !test.cases.is_empty())
            || self.recorded.iter().any(|recorded| recorded.sites.contains(site));
        match reaching().find(|test| test.state == TestState::Fragile).filter(|_| !is_covered) {
            Some(test) => Outcome::LeftOut(format!(
                "it is reached by {}, which is left out",
                self.suites[test.suite].name(&test.subject)
            )),
            None => Outcome::Survived { is_covered, search: Search::NotRun },
        }
    }

    /// The outcome of a mutant whose file has tests, all of which are left out.
    fn untested(&self, mutant: &Mutant) -> Option<Outcome> {
        let file = &mutant.source.name;
        let is_usable = |test: &Test| {
            matches!(test.state, TestState::Complete | TestState::Incomplete)
                && self.suites[test.suite].visible.contains(file)
        };
        if self.tests.iter().any(is_usable) || !self.recorded.is_empty() {
            return None;
        }
        let has_tests = !self.testing.recordings.is_empty()
            || self.testing.relevant_suites().iter().any(|(_, visible)| visible.contains(file));
        has_tests.then(|| Outcome::LeftOut("no test of its file passes without a mutant".to_owned()))
    }

    fn test_in_combined(&self, ports: &mut Ports, order: &[(&Test, &Case)], selection: (u32, u32)) -> Option<Outcome> {
        let is_in_setup = |suite: usize| self.suites[suite].setup_reach.sites.contains(&selection.0);
        let reaching =
            order.iter().filter(|(test, case)| is_in_setup(test.suite) || case.reach.sites.contains(&selection.0));
        self.first_failure(reaching.copied(), ports, |ports, at| {
            let suite = &self.suites[at];
            let runner = || Runner::new(suite.combined.harness.clone(), self.excused.clone());
            let port = ports.entry(at).or_insert_with(|| Port::new(suite, runner()));
            port.runner.select(Some(selection));
            if is_in_setup(at) {
                port.runner.set_up(limit(suite.setup_blocks))
            } else {
                Ok(suite.combined.state.clone())
            }
        })
    }
}

/// The function of a mutant in a build of its schema, which has the same functions in the same order.
fn function_in(combined: &Build, mutant: &Mutant) -> SourceRange {
    let spans = |source| BTreeSet::from_iter(functions(source).map(|(_, span)| span));
    let found = combined.source_at(&mutant.source.path).and_then(|id| {
        let position = spans(&mutant.source).iter().position(|span| span.contains(mutant.span))?;
        Some((id, spans(combined.source(id)).into_iter().nth(position)?))
    });
    found.unwrap_or((SourceId(u32::MAX), Default::default()))
}

/// The basic blocks that a mutant may take where the code takes `blocks` without it.
fn limit(blocks: u64) -> u64 {
    blocks * SLOWDOWN + SPARE_BLOCKS
}

fn is_kill(outcome: Option<&Outcome>) -> bool {
    matches!(outcome, Some(Outcome::Killed { .. }))
}

fn file_of(suite: &Suite) -> &str {
    let harness = &suite.original.harness;
    harness.build.qualified_name(harness.contract).0
}

/// Whether a suite is in this file, and its function has this name.
fn is_named(suite: &Suite, call: CallId, file: &str, name: &str) -> bool {
    file_of(suite) == file && suite.original.harness.calls.function(call).name == name
}

/// The outcome of a mutant whose own build fails.
pub(super) fn not_compiled(build: &Build) -> Outcome {
    match errors(build).find(|error| error.code.is_some() || error.span.is_some()) {
        Some(error) => Outcome::Invalid(first_line(error)),
        None => Outcome::LeftOut("solc gave no answer; run again".to_owned()),
    }
}

fn annotation_name(build: &Build, id: AnnotationId) -> String {
    let Some((source, span)) = build.annotations().all.get(&id).map(|annotation| annotation.range()) else {
        return "an annotation".to_owned();
    };
    let source = build.source(source);
    format!("the annotation at {}:{}", source.name, source.lines.line(span.start))
}
