//! Line coverage for the editor, including the lines that failing calls execute. `requests/coverage.rs` answers
//! requests for it, and `coverage_updates.rs` pushes it for open files.

use super::{client::coverage::FileCoverage, documents::Documents, project::results::Results, test_items};
use bellwether_fuzzer::{BlockState, verdict::Verdict};
use bellwether_source::{
    compile::{Source, Span},
    project::FileRole,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
    path::{Path, PathBuf},
    sync::Arc,
};
use tower_lsp_server::ls_types::Range;

/// Empty coverage for a file.
pub(super) fn none(documents: &Documents, path: &Path) -> Option<FileCoverage> {
    Some(FileCoverage {
        uri: documents.uri(path)?,
        version: documents.get(path).map(|document| document.version),
        reached: Vec::new(),
        open: Vec::new(),
        unreachable: Vec::new(),
        failing: Vec::new(),
    })
}

/// The state of a line. Earlier variants take precedence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LineState {
    Failing,
    Reached,
    Open,
    Unreachable,
}

impl From<BlockState> for LineState {
    fn from(state: BlockState) -> Self {
        match state {
            BlockState::Reached => Self::Reached,
            BlockState::Open => Self::Open,
            BlockState::Unreachable => Self::Unreachable,
        }
    }
}

/// The coverage of the files that satisfy `is_wanted`, excluding dependencies.
pub(super) fn of_files(
    projects: &[Arc<Results>],
    documents: &Documents,
    is_wanted: impl Fn(&Path) -> bool,
) -> BTreeMap<PathBuf, FileCoverage> {
    let mut states: BTreeMap<PathBuf, BTreeMap<u32, LineState>> = BTreeMap::new();
    for results in projects {
        let failing = failing_lines(results);
        for file in results.survey().files(|path| is_wanted(path) && is_own(results, path)) {
            let path = &file.source.path;
            let failing = failing.get(&**path).into_iter().flatten().map(|line| (*line, LineState::Failing));
            let breaking = breaking_functions(results, path);
            let state = |(line, state)| match state {
                BlockState::Reached if breaking.iter().any(|lines| lines.contains(&line)) => (line, LineState::Failing),
                _ => (line, LineState::from(state)),
            };
            let lines = file.lines.into_iter().map(state).chain(failing);
            let placed = states.entry(path.clone()).or_default();
            place(documents, file.source, results.text_on_disk(path), lines, placed);
        }
    }
    by_state(documents, states)
}

/// The lines of production code that some tests have run, and the others.
pub(super) fn of_tests(
    projects: &[Arc<Results>],
    documents: &Documents,
    ids: &[String],
) -> BTreeMap<PathBuf, FileCoverage> {
    let mut states: BTreeMap<PathBuf, BTreeMap<u32, LineState>> = BTreeMap::new();
    for results in projects {
        let tests = results.measured_tests().filter(|test| ids.contains(&test_items::id(test)));
        let runs = Vec::from_iter(tests.map(|test| (&test.build, &*test.entered)));
        if runs.is_empty() {
            continue;
        }
        for file in results.survey().of_runs(&runs).files(|path| is_production(results, path)) {
            let (path, lines) = (&file.source.path, file.lines.into_iter().map(|(line, state)| (line, state.into())));
            place(documents, file.source, results.text_on_disk(path), lines, states.entry(path.clone()).or_default());
        }
    }
    by_state(documents, states)
}

fn by_state(
    documents: &Documents,
    states: BTreeMap<PathBuf, BTreeMap<u32, LineState>>,
) -> BTreeMap<PathBuf, FileCoverage> {
    let coverage = |(path, lines): (PathBuf, BTreeMap<u32, LineState>)| {
        let mut coverage = none(documents, &path)?;
        for (line, state) in lines {
            let list = match state {
                LineState::Failing => &mut coverage.failing,
                LineState::Reached => &mut coverage.reached,
                LineState::Open => &mut coverage.open,
                LineState::Unreachable => &mut coverage.unreachable,
            };
            list.push(line);
        }
        Some((path, coverage))
    };
    states.into_iter().filter_map(coverage).collect()
}

/// Whether a file belongs to the project itself.
fn is_own(results: &Results, path: &Path) -> bool {
    let project = results.compiled.as_ref().map(|compiled| &compiled.project);
    project.is_some_and(|project| project.role(path) != FileRole::Dependency)
}

/// Whether a file has the project's own contracts.
pub(super) fn is_production(results: &Results, path: &Path) -> bool {
    let project = results.compiled.as_ref().map(|compiled| &compiled.project);
    is_own(results, path) && project.is_some_and(|project| project.role(path) != FileRole::Test)
}

/// An uncovered line.
#[derive(Debug)]
pub(super) struct UnreachedLine<'a> {
    /// The results of the line's project.
    pub(super) results: &'a Results,
    /// The 1-based line in the compiled text.
    pub(super) line: u32,
    /// The current range of the line's code.
    pub(super) range: Range,
}

/// Looks up the document's 0-based line `place`; `None` if it was edited or any project covers it.
pub(super) fn unreached_at<'a>(
    projects: &'a [Arc<Results>],
    documents: &Documents,
    path: &Path,
    place: u32,
) -> Option<UnreachedLine<'a>> {
    let of_project = |results: &'a Results| {
        let file = results.survey().files(|it| it == path && is_own(results, it)).pop()?;
        let tracker = documents.tracker(path, &file.source.text, results.text_on_disk(path));
        let range_of = |line| tracker.locate(file.source.code_on(line)?)?.unedited();
        let mut lines = file.lines.iter().map(|(line, state)| (*line, *state, range_of(*line)));
        lines.find_map(|(line, state, range)| {
            let range = range.filter(|range| range.start.line == place)?;
            let fails = || failing_lines(results).get(path).is_some_and(|failing| failing.contains(&line));
            let is_reached = state == BlockState::Reached || fails();
            Some((!is_reached).then_some(UnreachedLine { results, line, range }))
        })
    };
    let here: Option<Vec<UnreachedLine<'_>>> = projects.iter().filter_map(|results| of_project(results)).collect();
    here?.into_iter().next()
}

/// The 1-based lines that the failing calls of findings execute, by file.
fn failing_lines(results: &Results) -> BTreeMap<&Path, BTreeSet<u32>> {
    let mut lines: BTreeMap<&Path, BTreeSet<u32>> = BTreeMap::new();
    for finding in results.findings() {
        for (source, line) in &finding.passed {
            lines.entry(&finding.harness.build.source(*source).path).or_default().insert(*line);
        }
    }
    lines
}

/// The 1-based line ranges of the functions in a file that are blamed for failing tests.
fn breaking_functions(results: &Results, path: &Path) -> Vec<RangeInclusive<u32>> {
    let (measured, _) = results.measured_in(path);
    let contracts = measured.survey.contracts.iter().filter(|_| measured.counts.failed > 0);
    let functions = contracts.flat_map(|contract| contract.functions.iter().map(move |function| (contract, function)));
    let breaking = functions.filter_map(|(contract, function)| {
        let (source, span) = (contract.harness.build.source(function.definition.0), function.definition.1);
        let breaks = source.path == path
            && matches!(contract.function_verdict(function, 0, &measured.tests), Verdict::Violated(_));
        breaks.then(|| source.lines.line(span.start)..=source.lines.line(span.end))
    });
    breaking.collect()
}

/// Maps compiled lines to current 0-based lines and adds them to `placed`.
fn place(
    documents: &Documents,
    source: &Source,
    on_disk: Option<&str>,
    lines: impl Iterator<Item = (u32, LineState)>,
    placed: &mut BTreeMap<u32, LineState>,
) {
    let tracker = documents.tracker(&source.path, &source.text, on_disk);
    for (line, state) in lines {
        let start = source.lines.start(line);
        let range = start.and_then(|start| tracker.locate(Span::new(start, start))?.unedited());
        if let Some(range) = range {
            let known = placed.entry(range.start.line).or_insert(state);
            *known = (*known).min(state);
        }
    }
}
