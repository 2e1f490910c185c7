//! The rows for the listed problems and the surviving mutants, each under the contract that has its line.

use super::row::{Contracts, Kind, Row};
use crate::lsp::{
    client::{command::WRITE_TEST, edit::existing_text},
    problems::{self, ByFile, Problem, Subject},
    project::results::Results,
    requests::written_test,
    view::View,
};
use bellwether_report::counted;
use bellwether_source::{compile::LineIndex, project::FileRole};
use bellwether_syntax::outline;
use serde_json::json;
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};
use tower_lsp_server::ls_types::Location;

/// The most problems, and the most mutants, that have rows under one contract. The others are counted.
const MAX_ROWS: usize = 10;

/// A problem with the file and the contract that it is in.
pub(super) struct Placed<'a> {
    path: PathBuf,
    contract: String,
    problem: Problem<'a>,
}

/// The listed problems and the mutants of each project.
pub(super) fn by_project(view: &View) -> Vec<Vec<Placed<'_>>> {
    let projects = Vec::from_iter(view.projects.iter().map(|results| ByFile::of_results(results)));
    let files = projects.iter().flat_map(ByFile::files).chain(view.documents.paths().cloned());
    let mut placed = Vec::from_iter(projects.iter().map(|_| Vec::new()));
    for path in BTreeSet::from_iter(files) {
        let ends = LazyCell::new(|| contract_ends(view, &path));
        for (project, problem) in problems::of_file(&projects, view.diagnostics_context(), &path) {
            if !problem.is_listed() && !matches!(problem.subject, Subject::Mutant) {
                continue;
            }
            let contract = match problem.subject {
                Subject::Finding(finding) => finding.contract_at_fault().to_owned(),
                // An annotation stands above its contract.
                _ => ends.range(problem.diagnostic.range.start.line + 1..).next().map_or_else(
                    || path.file_name().unwrap_or_default().display().to_string(),
                    |(_, name)| name.clone(),
                ),
            };
            placed[project].push(Placed { path: path.clone(), contract, problem });
        }
    }
    placed
}

/// The names of a file's contracts, by their last line.
fn contract_ends(view: &View, path: &Path) -> BTreeMap<u32, String> {
    let text = existing_text(&view.documents, path).unwrap_or_default();
    let lines = LineIndex::new(&text);
    outline(&text).into_iter().map(|contract| (lines.line(contract.span.end), contract.name)).collect()
}

/// Adds the problems of a project to the rows of its contracts.
pub(super) fn add(view: &View, results: &Results, problems: Vec<Placed<'_>>, contracts: &mut Contracts) {
    let Some(project) = results.compiled.as_ref().map(|compiled| &compiled.project) else { return };
    let mut groups = BTreeMap::<_, Vec<Placed<'_>>>::new();
    for placed in problems {
        let file = project.relative(&placed.path);
        let known = contracts.keys().find(|(_, own_file, name)| (own_file, name) == (&file, &placed.contract));
        let is_test = known.map_or_else(|| project.role(&placed.path) == FileRole::Test, |(is_test, ..)| *is_test);
        groups.entry((is_test, file, placed.contract.clone())).or_default().push(placed);
    }
    for (key, group) in groups {
        let (mut listed, mutants): (Vec<_>, Vec<_>) = group.into_iter().partition(|placed| placed.problem.is_listed());
        listed.sort_by_key(|placed| placed.problem.diagnostic.severity);
        let (is_test, name) = (key.0, key.2.clone());
        let contract = contracts.entry(key).or_insert_with(|| Row::new(Kind::Contract, name, ""));
        contract.location = contract.location.take().or_else(|| listed.iter().chain(&mutants).next()?.location(view));

        if let Some(worst) = listed.first().filter(|placed| placed.problem.is_serious()) {
            contract.kind = Kind::Failed;
            contract.children.retain(|row| row.kind != Kind::Next);
            contract.children.push(Row { location: worst.location(view), ..worst.next_step(view, results, is_test) });
        }
        let groups = [(&listed, "problem"), (&mutants, "surviving mutant")];
        contract.children.splice(0..0, groups.iter().flat_map(|(placed, noun)| rows(view, placed, noun)));
        let counts = groups.iter().filter(|(placed, _)| !placed.is_empty());
        let counts = counts.map(|(placed, noun)| counted(placed.len() as u64, noun));
        let details = counts.chain(Some(contract.detail.clone()).filter(|detail| !detail.is_empty()));
        contract.detail = Vec::from_iter(details).join(" · ");
    }
}

fn rows(view: &View, placed: &[Placed<'_>], noun: &str) -> Vec<Row> {
    let (shown, others) = placed.split_at(placed.len().min(MAX_ROWS));
    let more = others.first().map(|first| {
        let text = counted(others.len() as u64, &format!("more {noun}"));
        Row { location: first.location(view), ..Row::new(Kind::Note, text, "marked in the code") }
    });
    shown.iter().map(|placed| placed.row(view)).chain(more).collect()
}

impl Placed<'_> {
    fn location(&self, view: &View) -> Option<Location> {
        Some(Location::new(view.documents.uri(&self.path)?, self.problem.diagnostic.range))
    }

    fn row(&self, view: &View) -> Row {
        let Problem { subject, diagnostic } = &self.problem;
        let kind = match subject {
            Subject::Mutant => Kind::Open,
            _ if self.problem.is_serious() => Kind::Failed,
            _ => Kind::Note,
        };
        let row = Row::new(kind, &diagnostic.message, format!("line {}", diagnostic.range.start.line + 1));
        Row { location: self.location(view), ..row }
    }

    /// What to do about a contract whose worst problem this is.
    fn next_step(&self, view: &View, results: &Results, is_test: bool) -> Row {
        let step = |text: &str| Row::new(Kind::Next, text, "");
        match self.problem.subject {
            _ if results.does_not_compile(&self.path) => step("Fix the compile error first"),
            Subject::Finding(finding) if !is_test && !finding.story.steps.is_empty() => {
                match written_test::name_for(view, &finding.id) {
                    Some(test) => step(&format!("Fix the code, so that {test} passes")),
                    None => step("Write a regression test for the first failure")
                        .running(WRITE_TEST, vec![json!(finding.id)]),
                }
            }
            Subject::Edit => step("Fix the edit, or accept it with its quick fix"),
            Subject::InvalidAnnotation => step("Fix the annotation"),
            _ => step("Open the first failure"),
        }
    }
}
