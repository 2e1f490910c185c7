//! `bellwether/overview`: for each contract what failed, what was checked, what was not and why, and the next step. The
//! server words each row, so a client only draws the tree.

mod contract;
mod row;

use crate::lsp::{
    client::command::WRITE_TEST,
    diagnostics::{DiagnosticsContext, is_listed},
    lenses::words,
    project::results::Results,
    view::View,
};
use bellwether_fuzzer::verdict::Skip;
use bellwether_report::counted;
use bellwether_source::compile::Severity;
use row::{Kind, Row};
use serde::Serialize;
use serde_json::json;
use std::{collections::BTreeMap, path::Path};
use tower_lsp_server::ls_types::Location;

pub(crate) const METHOD: &str = "bellwether/overview";

#[derive(Debug, Serialize)]
pub(crate) struct Overview {
    rows: Vec<Row>,
}

/// The row of each contract, by whether it is in a test file, its file and its name.
type Contracts<'a> = BTreeMap<(bool, &'a str, &'a str), Row>;

pub(crate) fn overview(view: &View) -> Overview {
    let mut rows = Vec::new();
    for results in &view.projects {
        rows.extend(errors(view, results));
        let mut contracts = contracts(view, results);
        add_findings(view, results, &mut contracts);
        rows.extend(contracts.into_iter().map(|((_, file, _), row)| Row { id: format!("{file}:{}", row.text), ..row }));
    }
    // What needs no attention keeps its place when a verdict changes.
    rows.sort_by_key(|row| row.kind != Kind::Failed);
    Overview { rows }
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
        let range = context(view).of_compiler(compiled, error).map(|shown| shown.range).unwrap_or_default();
        let location = view.documents.uri(path).map(|uri| Location::new(uri, range));
        Row { location, ..Row::new(Kind::Failed, text, error.message.lines().next().unwrap_or_default()) }
    });
    rows.collect()
}

fn contracts<'a>(view: &View, results: &'a Results) -> Contracts<'a> {
    let mut rows = Contracts::new();
    let (measured, _) = results.measured();
    for survey in &measured.survey.contracts {
        let (build, id) = (&survey.harness.build, survey.harness.contract);
        let (source, name) = (build.source(build.shown_at(id).0), build.shown_name(id).1);
        if !source.is_dependency() {
            rows.insert((source.is_test, &source.name, name), contract::row(view, results, survey));
        }
    }
    for left_out in results.not_fuzzed() {
        let (source, name) = (left_out.source(), left_out.build.shown_name(left_out.contract).1);
        let at = |row: Row| row.at(view, source, left_out.build.shown_at(left_out.contract).1);
        let children = vec![at(Row::new(Kind::Open, Skip::NOT_FUZZED, &left_out.why)), at(contract::set_up(name))];
        let row = at(Row::new(Kind::Open, name, words::with_reason(Skip::NOT_FUZZED, &left_out.why)));
        rows.insert((source.is_test, &source.name, name), Row { children, ..row });
    }
    rows
}

/// Lists each finding that the client lists as a problem once, under the contract that has its line.
fn add_findings<'a>(view: &View, results: &'a Results, contracts: &mut Contracts<'a>) {
    let mut found = BTreeMap::<_, Vec<_>>::new();
    for pattern in results.patterns() {
        let finding = &**pattern.finding;
        let Some(diagnostic) = context(view).of_finding(results, &pattern).filter(is_listed) else { continue };
        let kind = if finding.is_serious() { Kind::Failed } else { Kind::Note };
        let location = view.documents.uri(&finding.path).map(|uri| Location::new(uri, diagnostic.range));
        let detail = format!("line {}", diagnostic.range.start.line + 1);
        let is_test = finding.harness.build.source(finding.place().source).is_test;
        let row = Row { location, ..Row::new(kind, diagnostic.message, detail) };
        found.entry((is_test, finding.file.as_str(), finding.contract_at_fault())).or_default().push((finding, row));
    }
    for (key, mut findings) in found {
        findings.sort_by_key(|(finding, _)| finding.level);
        let contract = contracts.entry(key).or_insert_with(|| Row::new(Kind::Contract, key.2, ""));
        let count = counted(findings.len() as u64, "finding");
        contract.detail = if contract.detail.is_empty() { count } else { format!("{count} · {}", contract.detail) };
        let (worst, first) = &findings[0];
        contract.location = contract.location.take().or_else(|| first.location.clone());
        if worst.is_serious() {
            contract.kind = Kind::Failed;
            contract.children.retain(|row| row.kind != Kind::Next);
            let next = match key.0 || worst.story.steps.is_empty() {
                _ if results.does_not_compile(&worst.path) => Row::new(Kind::Next, "Fix the compile error first", ""),
                true => Row::new(Kind::Next, "Open the first failure", ""),
                false => Row::new(Kind::Next, "Write a regression test for the first failure", "")
                    .running(WRITE_TEST, vec![json!(worst.id)]),
            };
            contract.children.push(Row { location: first.location.clone(), ..next });
        }
        contract.children.splice(0..0, findings.into_iter().map(|(_, row)| row));
    }
}

fn context(view: &View) -> DiagnosticsContext<'_> {
    DiagnosticsContext {
        facts: &view.facts,
        documents: &view.documents,
        capabilities: &view.capabilities,
        is_beside_hover: true,
    }
}
