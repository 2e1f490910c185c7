//! Writes gaps as tests that pin today's behaviour. Every candidate is compiled and run, on the original code and on the mutants. Only
//! those that are the first to kill some mutant are kept. A candidate is shrunk, unless it then misses its mutant.

use super::{
    context::{Context, Mutation},
    kill::{Testing, suite_contracts},
    mutant::Mutant,
    outcome::Outcome,
    schema::{Texts, errors, first_line},
};
use crate::diff::{ChangeKind, Distinction};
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
            name: format!("test_{}_{}_{}", calls.function, expectation(calls.kind), &mutant.id[..6]),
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
        let is_killer = |name: &str| killers.values().any(|it| it == name);
        for candidate in candidates.iter_mut().filter(|candidate| !is_killer(&candidate.name)) {
            let why = if cx.is_stopped() { "the run was stopped" } else { "its test does not fail with the mutant" };
            candidate.problem.get_or_insert_with(|| why.to_owned());
        }
        // A file that fails to compile in the second round must not take the tests of the first with it.
        candidates
            .iter_mut()
            .filter(|candidate| is_killer(&candidate.name))
            .for_each(|candidate| candidate.problem = None);
    }
    let changes = draft(request.project, &mut candidates, read);
    let tests = candidates.iter().enumerate().map(|(index, candidate)| {
        let killer = killers.get(&index).cloned();
        (candidate.mutant.id.clone(), killer.ok_or_else(|| candidate.problem.clone().unwrap_or_default()))
    });
    let others = killers.range(candidates.len()..).map(|(at, test)| (all[*at].id.clone(), Ok(test.clone())));
    WrittenTests { changes, tests: tests.chain(others).collect() }
}

fn expectation(kind: ChangeKind) -> &'static str {
    match kind {
        ChangeKind::NowReverts => "reverts",
        ChangeKind::RevertReason => "revertsWithReason",
        ChangeKind::ReturnData => "returns",
        ChangeKind::Assets => "pays",
        ChangeKind::Events => "emits",
        _ => "succeeds",
    }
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
                    (&calls.assertions, (name.clone(), description), (&*calls.harness, &calls.sequence));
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
            let is_candidate = |name: &&str| candidates.iter().any(|candidate| candidate.name == *name);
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

/// For each `open` mutant that is killed, the name of the first test that does it. The candidates are those of the first mutants.
fn first_killers(
    cx: &Context<'_>,
    (changes, build): (&[FileChange], &Arc<Build>),
    (all, open): (&[&Mutant], &[usize]),
    candidates: &mut [Candidate<'_>],
) -> BTreeMap<usize, String> {
    let names = BTreeSet::from_iter(
        candidates.iter().filter(|candidate| candidate.problem.is_none()).map(|candidate| candidate.name.clone()),
    );
    let mut contracts = suite_contracts(build);
    contracts.retain(|id| build.contract(*id).abi.functions.keys().any(|key| names.contains(key)));
    let (is_wanted, unwritten, killers) =
        (&|name: &str| names.contains(name), &texts(changes), Mutex::new(BTreeMap::new()));
    let mutants = &Vec::from_iter(open.iter().map(|at| all[*at]));
    let notes = Testing { cx, original: build, unwritten, contracts, is_wanted, mutants }.run(&|at, outcome| {
        if let Outcome::Killed { by, .. } = outcome {
            killers.lock().insert(open[at], function_of(&by).to_owned());
        }
    });
    let mut killers = std::mem::take(&mut *killers.lock());
    for (index, candidate) in candidates.iter_mut().enumerate().filter(|(index, _)| open.contains(index)) {
        if notes.iter().any(|(_, note)| note.contains(&format!(".{} is left out", candidate.name))) {
            candidate.problem = Some("its test does not pass on the original code".to_owned());
        }
        // A `setUp()` that fails kills too, but only its own test makes sure that it is written.
        if killers.get(&index).is_some_and(|by| !names.contains(by)) {
            match candidate.problem {
                None => killers.insert(index, candidate.name.clone()),
                Some(_) => killers.remove(&index),
            };
        }
    }
    killers.retain(|_, by| names.contains(by));
    killers
}
