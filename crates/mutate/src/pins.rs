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
use bellwether_finding::{FileChange, Pin, RegressionError, TestFiles, host_of, test_path};
use bellwether_source::{compile::Build, project::Project};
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

/// The tests for the gaps of a run. No file has been written.
#[derive(Debug, Clone, Default)]
pub struct WrittenTests {
    pub changes: Vec<FileChange>,
    /// By the id of a survivor: the name of the test that kills it, or why its calls have none.
    pub tests: BTreeMap<String, Result<String, String>>,
}

/// A test that may be written.
struct Candidate<'a> {
    mutant: &'a Mutant,
    calls: &'a Distinction,
    /// Its name in the last draft, which numbers the tests that want the same one.
    name: String,
    path: PathBuf,
    is_shrunk: bool,
    /// Why it is not written.
    problem: Option<String>,
}

/// The tests that kill the survivors for which a run has found calls.
pub fn write_tests(request: &Mutation<'_>, mutants: &[(Mutant, Outcome)], read: Read<'_>) -> WrittenTests {
    let cx = Context::new(request);
    let mut candidates = Vec::from_iter(mutants.iter().filter_map(|(mutant, outcome)| {
        let calls = outcome.gap()?.distinction.as_deref()?;
        let problem =
            calls.assertions.is_empty().then(|| "no call was found that shows the difference to a caller".to_owned());
        let host = host_of(&calls.harness, request.project).filter(|_| request.options.in_place);
        Some(Candidate {
            mutant,
            calls,
            path: host.unwrap_or_else(|| test_path(&calls.harness, request.project)),
            is_shrunk: true,
            name: String::new(),
            problem,
        })
    }));
    // A test with a plain assertion and few calls should be the first to kill.
    candidates.sort_by_key(|candidate| {
        (candidate.calls.kind >= ChangeKind::Events, candidate.calls.sequence.transactions.len())
    });
    // A test for one gap may also kill a survivor for which the search found nothing.
    let others = mutants.iter().filter(|(_, it)| it.is_survivor() && it.gap().is_none()).map(|(mutant, _)| mutant);
    let all = Vec::from_iter(candidates.iter().map(|candidate| candidate.mutant).chain(others));
    let mut killers = BTreeMap::new();
    for is_shrunk in [true, false] {
        let is_open = |at: &usize| !killers.contains_key(at) && !candidates[*at].calls.assertions.is_empty();
        let mut open = Vec::from_iter((0..candidates.len()).filter(is_open));
        if open.is_empty() {
            break;
        }
        for at in &open {
            (candidates[*at].is_shrunk, candidates[*at].problem) = (is_shrunk, None);
        }
        open.extend((candidates.len()..all.len()).filter(|_| is_shrunk));
        if let Some((changes, build)) = compile(&cx, &all, &mut candidates, read) {
            killers.extend(first_killers(&cx, (&changes, &build), (&all, &open), &mut candidates));
        }
        for (index, candidate) in candidates.iter_mut().enumerate() {
            let why = if cx.is_stopped() { "the run was stopped" } else { "its test does not fail with the mutant" };
            // A file that fails to compile in the second round must not take the tests of the first with it.
            candidate.problem = match killers.values().any(|killer| *killer == index) {
                true => None,
                false => candidate.problem.take().or_else(|| Some(why.to_owned())),
            };
        }
    }
    let changes = draft(request.project, &mut candidates, read);
    let tests = candidates.iter().enumerate().map(|(index, candidate)| {
        let killer = killers.get(&index).map(|killer| candidates[*killer].name.clone());
        (candidate.mutant.id.clone(), killer.ok_or_else(|| candidate.problem.clone().unwrap_or_default()))
    });
    let others = killers
        .range(candidates.len()..)
        .map(|(at, killer)| (all[*at].id.clone(), Ok(candidates[*killer].name.clone())));
    WrittenTests { changes, tests: tests.chain(others).collect() }
}

/// `test_`, the function of the last call, and what it is expected to do.
fn wanted_name(calls: &Distinction) -> String {
    let build = &calls.harness.build;
    let subject = calls.assertions.iter().find_map(|assertion| assertion.subject(build));
    let expectation = match (calls.kind, subject) {
        (ChangeKind::NowReverts | ChangeKind::RevertReason, Some(error)) => format!("revertsWith{error}"),
        (ChangeKind::NowReverts | ChangeKind::RevertReason, None) => "reverts".to_owned(),
        (ChangeKind::Events, event) => format!("emits{}", event.unwrap_or_default()),
        (ChangeKind::ReturnData, _) => "returns".to_owned(),
        (ChangeKind::Assets, _) => "pays".to_owned(),
        _ => "succeeds".to_owned(),
    };
    format!("test_{}_{expectation}", calls.function.trim_start_matches("exposed_"))
}

fn function_of(test: &str) -> &str {
    test.rsplit('.').next().unwrap_or(test)
}

/// The files with the candidates that have no problem. Those that cannot be written get one.
fn draft(project: &Project, candidates: &mut [Candidate<'_>], read: Read<'_>) -> Vec<FileChange> {
    let mut files = BTreeMap::<PathBuf, FileChange>::new();
    let wanted = candidates.iter_mut().filter(|candidate| candidate.problem.is_none());
    for Candidate { mutant, calls, name, path, is_shrunk, problem } in wanted {
        let path = path.clone();
        let current = |path: &Path| files.get(path).map_or_else(|| read(path), |it| Ok(Some(it.after.clone())));
        let (behaviour, file, line) = (&calls.behaviour[1], &mutant.source.name, mutant.line());
        let description = format!("`{}` {behaviour} ({file}:{line}). Confirm that it is intended", calls.function);
        let test = match TestFiles::read(&path, project, current) {
            _ if !project.may_write_test(&path) => Err(RegressionError::Outside { path }.to_string()),
            Err(why) => Err(format!("{} {why}", project.relative(&path))),
            Ok(mut files) => {
                let (assertions, titles, calls) =
                    (&calls.assertions, (wanted_name(calls), description), (&*calls.harness, &calls.sequence));
                files
                    .pin(Pin { calls, titles, assertions, is_shrunk: *is_shrunk }, project)
                    .map_err(|it| it.to_string())
            }
        };
        match test {
            Err(why) => *problem = Some(why),
            Ok(test) if test.changes.is_empty() => *problem = Some(format!("{} has the same calls", test.name)),
            Ok(test) => {
                *name = test.name;
                for change in test.changes {
                    files.entry(change.path.clone()).or_insert_with(|| change.clone()).after.clone_from(&change.after);
                }
            }
        }
    }
    files.into_values().collect()
}

fn texts(changes: &[FileChange]) -> Texts {
    changes.iter().map(|change| (change.path.clone(), change.after.as_str().into())).collect()
}

/// Compiles the candidates, without those that have errors.
fn compile(
    cx: &Context<'_>,
    mutants: &[&Mutant],
    candidates: &mut [Candidate<'_>],
    read: Read<'_>,
) -> Option<(Vec<FileChange>, Arc<Build>)> {
    let project = cx.request.project;
    for round in 1..=MAX_ROUNDS + 1 {
        let changes = Some(draft(project, candidates, read)).filter(|it| !it.is_empty())?;
        let build = cx.compile(mutants.iter().map(|mutant| mutant.source.path.clone()), &texts(&changes))?;
        if build.failed.is_empty() {
            return Some((changes, build));
        }
        let mut blamed = BTreeMap::new();
        for error in errors(&build) {
            let text = changes.iter().find(|change| change.path == error.file).map_or("", |it| &it.after);
            let before = error.span.filter(|_| round < MAX_ROUNDS).and_then(|span| text.get(..span.end as usize));
            let function = before.and_then(|before| before.rsplit_once("function ")?.1.split('(').next());
            let is_candidate =
                |name: &&str| candidates.iter().any(|candidate| candidate.name == *name && candidate.problem.is_none());
            blamed.insert((error.file.clone(), function.filter(is_candidate)), first_line(error));
        }
        for candidate in candidates.iter_mut().filter(|candidate| candidate.problem.is_none()) {
            let path = candidate.path.clone();
            let has_failed = build.failed.contains(&project.relative(&path));
            let of_file = || {
                let is_explained = blamed.keys().any(|(file, function)| *file == path && function.is_some());
                (has_failed && !is_explained).then(|| blamed.values().next().map_or("solc gave no answer", |it| it))
            };
            let error = blamed.get(&(path.clone(), Some(&candidate.name))).map(String::as_str).or_else(of_file);
            candidate.problem = error.map(|error| format!("its test does not compile: {error}"));
        }
    }
    for candidate in candidates {
        candidate.problem.get_or_insert_with(|| "its test does not compile".to_owned());
    }
    None
}

/// For each `open` mutant that is killed, the index of the first candidate that does it. The candidates are those of the first mutants.
fn first_killers(
    cx: &Context<'_>,
    (changes, build): (&[FileChange], &Arc<Build>),
    (all, open): (&[&Mutant], &[usize]),
    candidates: &mut [Candidate<'_>],
) -> BTreeMap<usize, usize> {
    let project = cx.request.project;
    let written = candidates.iter().enumerate().filter(|(_, candidate)| candidate.problem.is_none());
    let tests = BTreeMap::from_iter(written.map(|(index, it)| ((project.relative(&it.path), it.name.clone()), index)));
    let names = BTreeSet::from_iter(tests.keys().map(|(_, name)| name.as_str()));
    let mut contracts = suite_contracts(build);
    contracts.retain(|id| {
        let (file, functions) = (build.qualified_name(*id).0, &build.contract(*id).abi.functions);
        functions.keys().any(|name| tests.contains_key(&(file.to_owned(), name.clone())))
    });
    let (unwritten, mutants) = (&texts(changes), &Vec::from_iter(open.iter().map(|at| all[*at])));
    let is_wanted = &|name: &str| names.contains(name);
    let testing = Testing { cx, original: build, unwritten, contracts, recordings: Vec::new(), is_wanted, mutants };
    let Some(combined) = Combination { cx, original: build, unwritten, mutants }.compile(&testing.files()) else {
        return BTreeMap::new();
    };
    let kills = Mutex::new(BTreeMap::new());
    let record = |at: usize, outcome| {
        if let Outcome::Killed { by, file } = outcome {
            kills.lock().insert(open[at], tests.get(&(file, function_of(&by).to_owned())).copied());
        }
    };
    let mut run =
        testing.start(&combined, (0..mutants.len()).filter(|at| !combined.invalid.contains_key(at)).collect());
    run.first_round(&run.batches(|_| false).concat(), &record);
    let notes = run.second_round(&record);

    for ((file, name), index) in tests.iter().filter(|(_, index)| open.contains(index)) {
        if notes.iter().any(|(of, note)| of == file && note.contains(&format!(".{name} is left out"))) {
            candidates[*index].problem = Some("its test does not pass on the original code".to_owned());
        }
    }
    // A `setUp()` that fails kills too, but only its own test makes sure that it is written.
    let own = |index: usize| Some(index).filter(|_| candidates.get(index).is_some_and(|own| own.problem.is_none()));
    kills.into_inner().into_iter().filter_map(|(index, killer)| Some((index, killer.or_else(|| own(index))?))).collect()
}
