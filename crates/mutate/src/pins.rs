//! Writes gaps as tests that pin today's behaviour. Every candidate is compiled and run, on the original code and on the mutants. Only
//! those that are the first to kill some mutant are kept. A candidate is shrunk, unless it then misses its mutant.

use super::{
    combined::Combination,
    context::{Context, Mutation},
    kill::{Testing, suite_contracts},
    mutant::Mutant,
    outcome::Outcome,
    schema::{Texts, errors, first_line},
};
use bellwether_diff::{ChangeKind, Distinction};
use bellwether_source::writes::FileChange;
use bellwether_source::{
    compile::{Build, ContractId, Diagnostic},
    project::Project,
};
use bellwether_testgen::{GeneratedTest, Pin, RegressionError, TestFiles, host_of, test_path};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
};

/// How often candidates that do not compile are taken out and the rest is compiled again. Heuristic.
const MAX_ROUNDS: usize = 4;

/// Reads a file of the project; `None` if it does not exist.
type Read<'a> = &'a dyn Fn(&Path) -> Result<Option<String>, String>;

/// The index of each candidate in a draft, by the relative path of its file and the name of its test.
type DraftedTests = BTreeMap<(String, String), usize>;

/// The tests for the gaps of a run. No file has been written.
#[derive(Debug, Clone, Default)]
pub struct WrittenTests {
    pub changes: Vec<FileChange>,
    /// By the id of a survivor: the name of the test that kills it, or why its calls have none.
    pub tests: BTreeMap<String, Result<String, String>>,
}

/// The tests that kill the survivors for which a run has found calls.
pub fn write_tests(request: &Mutation<'_>, mutants: &[(Mutant, Outcome)], read: Read<'_>) -> WrittenTests {
    let cx = Context::new(request);
    let candidates = candidates_for(request, mutants);
    let mut survivors: Vec<&Mutant> = candidates.iter().map(|candidate| candidate.mutant).collect();
    // A test for one gap may also kill a survivor for which the search found nothing.
    for (mutant, outcome) in mutants {
        if outcome.is_survivor() && outcome.gap().is_none() {
            survivors.push(mutant);
        }
    }
    let mut selection = Selection { cx: &cx, read, candidates, survivors, killers: BTreeMap::new() };
    selection.try_candidates(Form::Shrunk);
    selection.try_candidates(Form::Whole);
    selection.finish()
}

/// One candidate for each gap with calls, in the order in which they get the chance to kill.
fn candidates_for<'a>(request: &Mutation<'_>, mutants: &'a [(Mutant, Outcome)]) -> Vec<Candidate<'a>> {
    let mut candidates = Vec::new();
    for (mutant, outcome) in mutants {
        if let Some(distinction) = outcome.gap().and_then(|gap| gap.distinction.as_deref()) {
            candidates.push(Candidate::new(request, mutant, distinction));
        }
    }
    // A test with a plain assertion and few calls should be the first to kill.
    candidates.sort_by_key(|candidate| {
        let distinction = candidate.distinction;
        (distinction.kind >= ChangeKind::Events, distinction.sequence.transactions.len())
    });
    candidates
}

/// Whether a test is shrunk before it is written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Shrunk,
    Whole,
}

/// A test that may be written.
struct Candidate<'a> {
    mutant: &'a Mutant,
    /// The calls that behave differently with the mutant.
    distinction: &'a Distinction,
    /// Its name in the last draft, which numbers the tests that want the same one.
    name: String,
    path: PathBuf,
    form: Form,
    /// Why it is not written.
    problem: Option<String>,
}

impl<'a> Candidate<'a> {
    fn new(request: &Mutation<'_>, mutant: &'a Mutant, distinction: &'a Distinction) -> Self {
        let host = if request.options.in_place { host_of(&distinction.harness, request.project) } else { None };
        let path = host.unwrap_or_else(|| test_path(&distinction.harness, request.project));
        let problem = if distinction.assertions.is_empty() {
            Some("no call was found that shows the difference to a caller".to_owned())
        } else {
            None
        };
        Self { mutant, distinction, name: String::new(), path, form: Form::Shrunk, problem }
    }

    /// Adds the test to its file. Returns why not, if it cannot be written.
    fn generate(&self, project: &Project, read: Read<'_>) -> Result<GeneratedTest, String> {
        let files = TestFiles::read(&self.path, project, read);
        if !project.may_write_test(&self.path) {
            return Err(RegressionError::Outside { path: self.path.clone() }.to_string());
        }
        let mut files = files.map_err(|why| format!("{} {why}", project.relative(&self.path)))?;
        let distinction = self.distinction;
        let pin = Pin {
            calls: (&distinction.harness, &distinction.sequence),
            titles: (wanted_name(distinction), self.description()),
            assertions: &distinction.assertions,
            is_shrunk: self.form == Form::Shrunk,
        };
        let test = files.pin(pin, project).map_err(|error| error.to_string())?;
        if test.changes.is_empty() {
            return Err(format!("{} has the same calls", test.name));
        }
        Ok(test)
    }

    fn description(&self) -> String {
        let function = &self.distinction.function;
        let behaviour = &self.distinction.behaviour[1];
        let file = &self.mutant.source.name;
        let line = self.mutant.line();
        format!("`{function}` {behaviour} ({file}:{line}). Confirm that it is intended")
    }
}

/// `test_`, the function of the last call, and what it is expected to do.
fn wanted_name(distinction: &Distinction) -> String {
    let build = &distinction.harness.build;
    let subject = distinction.assertions.iter().find_map(|assertion| assertion.subject(build));
    let expectation = match (distinction.kind, subject) {
        (ChangeKind::NowReverts | ChangeKind::RevertReason, Some(error)) => format!("revertsWith{error}"),
        (ChangeKind::NowReverts | ChangeKind::RevertReason, None) => "reverts".to_owned(),
        (ChangeKind::Events, event) => format!("emits{}", event.unwrap_or_default()),
        (ChangeKind::ReturnData, _) => "returns".to_owned(),
        (ChangeKind::Assets, _) => "pays".to_owned(),
        _ => "succeeds".to_owned(),
    };
    format!("test_{}_{expectation}", distinction.function.trim_start_matches("exposed_"))
}

/// Chooses the candidates that are worth writing.
struct Selection<'a> {
    cx: &'a Context<'a>,
    read: Read<'a>,
    candidates: Vec<Candidate<'a>>,
    /// The mutant of each candidate, at the candidate's index, and then the survivors without a gap.
    survivors: Vec<&'a Mutant>,
    /// By the index of a survivor, the index of the first candidate that kills it.
    killers: BTreeMap<usize, usize>,
}

impl Selection<'_> {
    /// Compiles and runs, in this form, the candidates whose mutants are still alive.
    fn try_candidates(&mut self, form: Form) {
        let mut alive = Vec::new();
        for (index, candidate) in self.candidates.iter_mut().enumerate() {
            if !self.killers.contains_key(&index) && !candidate.distinction.assertions.is_empty() {
                candidate.form = form;
                candidate.problem = None;
                alive.push(index);
            }
        }
        if alive.is_empty() {
            return;
        }
        // The survivors without a gap get only the first try.
        if form == Form::Shrunk {
            alive.extend(self.candidates.len()..self.survivors.len());
        }
        if let Some((changes, build)) = self.compile() {
            self.find_killers(&changes, &build, &alive);
        }
        self.keep_only_killers();
    }

    /// Gives a problem to each candidate that is not the first to kill any mutant.
    fn keep_only_killers(&mut self) {
        for (index, candidate) in self.candidates.iter_mut().enumerate() {
            if self.killers.values().any(|killer| *killer == index) {
                // A file that fails to compile in the second try must not take the tests of the first with it.
                candidate.problem = None;
            } else if candidate.problem.is_none() {
                let why =
                    if self.cx.is_stopped() { "the run was stopped" } else { "its test does not fail with the mutant" };
                candidate.problem = Some(why.to_owned());
            }
        }
    }

    fn finish(mut self) -> WrittenTests {
        // This draft gives the candidates their final names.
        let changes = self.draft();
        let mut tests = BTreeMap::new();
        for (index, mutant) in self.survivors.iter().enumerate() {
            if let Some(killer) = self.killers.get(&index) {
                tests.insert(mutant.id.clone(), Ok(self.candidates[*killer].name.clone()));
            } else if let Some(candidate) = self.candidates.get(index) {
                tests.insert(mutant.id.clone(), Err(candidate.problem.clone().unwrap_or_default()));
            }
        }
        WrittenTests { changes, tests }
    }

    /// The files with the candidates that have no problem. Those that cannot be written get one.
    fn draft(&mut self) -> Vec<FileChange> {
        let project = self.cx.request.project;
        let read = self.read;
        let mut files: BTreeMap<PathBuf, FileChange> = BTreeMap::new();
        for candidate in self.candidates.iter_mut().filter(|candidate| candidate.problem.is_none()) {
            let generated = candidate.generate(project, &|path: &Path| read_drafted(path, &files, read));
            match generated {
                Ok(test) => {
                    candidate.name = test.name;
                    merge_changes(&mut files, test.changes);
                }
                Err(why) => candidate.problem = Some(why),
            }
        }
        files.into_values().collect()
    }

    /// Compiles the candidates, without those that have errors.
    fn compile(&mut self) -> Option<(Vec<FileChange>, Arc<Build>)> {
        for round in 1..=MAX_ROUNDS + 1 {
            let changes = self.draft();
            if changes.is_empty() {
                return None;
            }
            let mutated_files = self.survivors.iter().map(|mutant| mutant.source.path.clone());
            let build = self.cx.compile(mutated_files, &texts(&changes))?;
            if build.failed.is_empty() {
                return Some((changes, build));
            }
            let mut messages = BTreeMap::new();
            for error in errors(&build) {
                // The last rounds take out whole files, so that the other files still get their tests.
                let test = if round < MAX_ROUNDS { self.test_with_error(error, &changes) } else { None };
                messages.insert(ErrorSite { file: error.file.clone(), test }, first_line(error));
            }
            self.reject_uncompilable(&build, &messages);
        }
        for candidate in &mut self.candidates {
            candidate.problem.get_or_insert_with(|| "its test does not compile".to_owned());
        }
        None
    }

    /// The name of the candidate that an error is in.
    fn test_with_error(&self, error: &Diagnostic, changes: &[FileChange]) -> Option<String> {
        let file = changes.iter().find(|change| change.path == error.file)?;
        // A file with errors has no syntax tree, so this takes the last function header before the error.
        let up_to_error = file.after.get(..error.span?.end as usize)?;
        let (_, header) = up_to_error.rsplit_once("function ")?;
        let name = header.split('(').next()?;
        let is_drafted = self.candidates.iter().any(|candidate| candidate.name == name && candidate.problem.is_none());
        is_drafted.then(|| name.to_owned())
    }

    /// Gives a problem to each candidate with an error. If a file fails and none of its tests is at fault, all get one.
    fn reject_uncompilable(&mut self, build: &Build, messages: &BTreeMap<ErrorSite, String>) {
        let project = self.cx.request.project;
        let test_files: BTreeSet<PathBuf> = self.candidates.iter().map(|candidate| candidate.path.clone()).collect();
        for candidate in self.candidates.iter_mut().filter(|candidate| candidate.problem.is_none()) {
            let own_site = ErrorSite { file: candidate.path.clone(), test: Some(candidate.name.clone()) };
            let file_fails = build.failed.contains(&project.relative(&candidate.path));
            let has_faulty_test = messages.keys().any(|site| site.file == candidate.path && site.test.is_some());
            let message = match messages.get(&own_site) {
                Some(message) => message.clone(),
                None if file_fails && !has_faulty_test => {
                    error_of_file(&candidate.path, messages, &test_files, project)
                }
                None => continue,
            };
            candidate.problem = Some(format!("its test does not compile: {message}"));
        }
    }

    /// Runs the drafted tests on the survivors at the indices `alive`, and records the first test that kills each.
    fn find_killers(&mut self, changes: &[FileChange], build: &Arc<Build>, alive: &[usize]) {
        let cx = self.cx;
        let tests = self.drafted_tests();
        let names: BTreeSet<&str> = tests.keys().map(|(_, name)| name.as_str()).collect();
        let unwritten = texts(changes);
        let mutants: Vec<&Mutant> = alive.iter().map(|index| self.survivors[*index]).collect();
        let is_wanted = |name: &str| names.contains(name);
        let testing = Testing {
            cx,
            original: build,
            unwritten: &unwritten,
            contracts: suites_with(&tests, build),
            recordings: Vec::new(),
            is_wanted: &is_wanted,
            mutants: &mutants,
        };
        let combination = Combination { cx, original: build, unwritten: &unwritten, mutants: &mutants };
        let Some(combined) = combination.compile(&testing.files()) else { return };

        // By the index of a killed survivor, the candidate that failed; `None` if the failure was in no candidate.
        let kills: Mutex<BTreeMap<usize, Option<usize>>> = Mutex::new(BTreeMap::new());
        let record = |position: usize, outcome: Outcome| {
            if let Outcome::Killed { by, file } = outcome {
                let killer = tests.get(&(file, function_of(&by).to_owned())).copied();
                kills.lock().insert(alive[position], killer);
            }
        };
        let valid_mutants = (0..mutants.len()).filter(|position| !combined.invalid.contains_key(position)).collect();
        let mut run = testing.start(&combined, valid_mutants);
        let batch = run.batches(|_| false).concat();
        run.first_round(&batch, &record);
        run.second_round(&record);

        for ((file, name), index) in &tests {
            if alive.contains(index) && run.is_left_out(file, name) {
                self.candidates[*index].problem = Some("its test does not pass on the original code".to_owned());
            }
        }
        for (survivor, killer) in kills.into_inner() {
            // A `setUp()` that fails kills too, but only the mutant's own test makes sure that it is written.
            let has_own_test = self.candidates.get(survivor).is_some_and(|own| own.problem.is_none());
            if let Some(killer) = killer {
                self.killers.insert(survivor, killer);
            } else if has_own_test {
                self.killers.insert(survivor, survivor);
            }
        }
    }

    fn drafted_tests(&self) -> DraftedTests {
        let mut tests = BTreeMap::new();
        for (index, candidate) in self.candidates.iter().enumerate() {
            if candidate.problem.is_none() {
                let file = self.cx.request.project.relative(&candidate.path);
                tests.insert((file, candidate.name.clone()), index);
            }
        }
        tests
    }
}

/// The location of a compiler error.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ErrorSite {
    file: PathBuf,
    /// The name of the candidate that is at fault, if any.
    test: Option<String>,
}

/// Why a test file fails although none of its tests is at fault: its own error, or else one in a file that it may import.
fn error_of_file(
    file: &Path,
    messages: &BTreeMap<ErrorSite, String>,
    test_files: &BTreeSet<PathBuf>,
    project: &Project,
) -> String {
    if let Some((_, message)) = messages.iter().find(|(site, _)| site.file == file) {
        return message.clone();
    }
    // A file that fails has no list of imports. Another test file is the least likely one.
    match messages.iter().min_by_key(|(site, _)| test_files.contains(&site.file)) {
        Some((site, message)) => format!("{}: {message}", project.relative(&site.file)),
        None => "solc gave no answer".to_owned(),
    }
}

/// The text of a file in the draft so far, or else in the project.
fn read_drafted(path: &Path, files: &BTreeMap<PathBuf, FileChange>, read: Read<'_>) -> Result<Option<String>, String> {
    match files.get(path) {
        Some(drafted) => Ok(Some(drafted.after.clone())),
        None => read(path),
    }
}

/// Adds changes to a draft. A file keeps the `before` of its first change, and gets the `after` of its last.
fn merge_changes(files: &mut BTreeMap<PathBuf, FileChange>, changes: Vec<FileChange>) {
    for change in changes {
        if let Some(drafted) = files.get_mut(&change.path) {
            drafted.after = change.after;
        } else {
            files.insert(change.path.clone(), change);
        }
    }
}

fn texts(changes: &[FileChange]) -> Texts {
    changes.iter().map(|change| (change.path.clone(), change.after.as_str().into())).collect()
}

/// The test contracts that have one of these tests.
fn suites_with(tests: &DraftedTests, build: &Build) -> Vec<ContractId> {
    let mut contracts = suite_contracts(build);
    contracts.retain(|id| {
        let (file, _) = build.qualified_name(*id);
        let mut functions = build.contract(*id).abi.functions.keys();
        functions.any(|name| tests.contains_key(&(file.to_owned(), name.clone())))
    });
    contracts
}

/// The function's name in `Contract.function`.
fn function_of(test: &str) -> &str {
    test.rsplit('.').next().unwrap_or(test)
}
