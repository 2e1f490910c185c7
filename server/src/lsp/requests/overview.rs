//! `bellwether/overview`: for each contract what failed, what was checked, what was not and why, and the next step. The
//! server words each row, so a client only draws the tree.

mod contract;
mod problems;
mod row;

use crate::lsp::{
    client::command::Control,
    lenses::words,
    project::results::{Results, project_names},
    view::View,
};
use bellwether_fuzzer::verdict::Skip;
use bellwether_source::compile::Severity;
use row::{Contracts, Kind, Row};
use serde::Serialize;
use std::{collections::BTreeMap, path::Path};
use tower_lsp_server::ls_types::Location;

pub(crate) const METHOD: &str = "bellwether/overview";

#[derive(Debug, Serialize)]
pub(crate) struct Overview {
    rows: Vec<Row>,
}

pub(crate) fn overview(view: &View) -> Overview {
    let mut rows = Vec::from_iter(view.projects.iter().any(|results| results.needs_trust()).then(trust));
    let projects = view.projects.iter().zip(project_names(&view.projects)).zip(problems::by_project(view));
    for ((results, project), problems) in projects {
        let mut contracts = contracts(view, results);
        problems::add(view, results, problems, &mut contracts);
        let contracts =
            contracts.into_iter().map(|((_, file, _), row)| Row { id: format!("{file}:{}", row.text), ..row });
        let own = errors(view, results).into_iter().chain(results.is_off().then(off)).chain(contracts);
        rows.extend(own.map(|row| row.in_project(project.as_deref())));
    }
    // What needs no attention keeps its place when a verdict changes.
    rows.sort_by_key(|row| row.kind != Kind::Failed);
    Overview { rows }
}

fn trust() -> Row {
    let row = Row::new(Kind::Next, "Trust this workspace", "some of its tests or settings need that");
    row.running(Control::AskForTrust.name(), Vec::new())
}

fn off() -> Row {
    Row::new(Kind::Open, "Fuzzing is off", "change the setting `run` to switch it on")
}

/// The first error of each file that does not compile, or why the project cannot be read.
fn errors(view: &View, results: &Results) -> Vec<Row> {
    let Some(compiled) = results.compiled.as_ref().filter(|_| results.failure.is_none()) else {
        return results.problems().into_iter().map(|problem| Row::new(Kind::Failed, problem, "")).collect();
    };
    let mut first = BTreeMap::<&Path, _>::new();
    for error in compiled.build.diagnostics.iter().filter(|it| it.severity == Severity::Error) {
        first.entry(&error.file).or_insert(error);
    }
    let rows = first.into_iter().map(|(path, error)| {
        let text = format!("{} {}", compiled.project.relative(path), Skip::DOES_NOT_COMPILE);
        let range =
            view.diagnostics_context().of_compiler(compiled, error).map(|shown| shown.range).unwrap_or_default();
        let location = view.documents.uri(path).map(|uri| Location::new(uri, range));
        Row { location, ..Row::new(Kind::Failed, text, error.message.lines().next().unwrap_or_default()) }
    });
    rows.collect()
}

fn contracts(view: &View, results: &Results) -> Contracts {
    let mut rows = Contracts::new();
    let (measured, _) = results.measured();
    for survey in &measured.survey.contracts {
        let (build, id) = (&survey.harness.build, survey.harness.contract);
        let (source, name) = (build.source(build.shown_at(id).0), build.shown_name(id).1);
        if !source.is_dependency() {
            rows.insert((source.is_test, source.name.clone(), name.to_owned()), contract::row(view, results, survey));
        }
    }
    for left_out in results.not_fuzzed() {
        let (source, name) = (left_out.source(), left_out.build.shown_name(left_out.contract).1);
        let at = |row: Row| row.at(view, source, left_out.build.shown_at(left_out.contract).1);
        let children = vec![at(Row::new(Kind::Open, Skip::NOT_FUZZED, &left_out.why)), at(contract::set_up(name))];
        let row = at(Row::new(Kind::Open, name, words::with_reason(Skip::NOT_FUZZED, &left_out.why)));
        rows.insert((source.is_test, source.name.clone(), name.to_owned()), Row { children, ..row });
    }
    rows
}
