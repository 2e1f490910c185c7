//! The sources section of the HTML report, with line coverage and inline findings.

use super::{
    super::{FileCoverage, Report, ReportedFinding, path::path},
    bar::bar,
};
use bellwether_finding::Finding;
use bellwether_fuzzer::BlockState;
use bellwether_syntax::LineIndex;
use maud::{Markup, html};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The maximum number of files with findings that start expanded. Heuristic.
const MAX_OPEN: usize = 3;

/// A gutter mark: CSS class, symbol and description.
type Mark = (&'static str, &'static str, &'static str);

const REACHED: Mark = ("hit", "+", "reached");
const PARTLY: Mark = ("half", "±", "reached, and a branch on it always went one way");
const BY_TESTS: Mark = ("half", "t", "reached only by tests");
const OPEN: Mark = ("miss", "−", "not reached");
const UNREACHABLE: Mark = ("never", "∅", "cannot be reached: that is proved");
const NO_CODE: Mark = ("none", "", "");

/// Whether the report has source coverage.
pub(super) fn has_sources(report: &Report) -> bool {
    !report.coverage.is_empty()
}

/// Renders the sources section.
pub(super) fn sources(report: &Report) -> Markup {
    let sum = |unit: &str, counts: fn(&FileCoverage) -> (usize, usize)| {
        let all = report.coverage.iter().map(counts);
        let (reached, all) = all.fold((0, 0), |sum, it| (sum.0 + it.0, sum.1 + it.1));
        bar(reached, all, unit)
    };
    let mut open = 0;
    let files = report.coverage.iter().map(|file| {
        let found = findings_in(report, file);
        let is_open = !found.is_empty() && open < MAX_OPEN;
        open += usize::from(is_open);
        source(file, report.reach.as_ref().and_then(|reach| reach.of_fuzzer(file)), &found, is_open)
    });
    html! {
        @if has_sources(report) {
            section #sources {
                h2 { "Sources" }
                p.legend {
                    @for (class, sign, words) in [REACHED, PARTLY, OPEN, UNREACHABLE].into_iter().chain(report.reach.as_ref().map(|_| BY_TESTS)) {
                        span { span.sign.(class) { (sign) } " " (words) } " "
                    }
                }
                p.totals {
                    span { (sum("lines", FileCoverage::line_counts)) } " "
                    span { (sum("branches", FileCoverage::branch_counts)) } " "
                    span { (sum("functions", FileCoverage::function_counts)) }
                }
                @for file in files { (file) }
            }
        }
    }
}

/// The findings in a file, by line.
fn findings_in<'a>(report: &'a Report, file: &FileCoverage) -> BTreeMap<u32, Vec<&'a Arc<Finding>>> {
    let mut found: BTreeMap<u32, Vec<&Arc<Finding>>> = BTreeMap::new();
    let all_findings =
        report.findings.iter().chain(&report.ignored).filter(|reported| reported.project == file.project);
    for ReportedFinding { finding, copies, .. } in all_findings {
        for it in std::iter::once(finding).chain(copies).filter(|it| it.file == file.file) {
            found.entry(it.lines.line).or_default().push(it);
        }
    }
    found
}

fn source(
    file: &FileCoverage,
    of_fuzzer: Option<&FileCoverage>,
    found: &BTreeMap<u32, Vec<&Arc<Finding>>>,
    is_open: bool,
) -> Markup {
    let (reached, all) = file.line_counts();
    let partly: BTreeSet<u32> = file
        .branches
        .iter()
        .filter(|branch| branch.went.was_true != branch.went.was_false)
        .map(|branch| branch.line)
        .collect();
    let mark = |number: u32| match file.lines.get(&number) {
        Some(BlockState::Reached)
            if of_fuzzer.is_some_and(|of_fuzzer| of_fuzzer.lines.get(&number) != Some(&BlockState::Reached)) =>
        {
            BY_TESTS
        }
        Some(BlockState::Reached) if partly.contains(&number) => PARTLY,
        Some(BlockState::Reached) => REACHED,
        Some(BlockState::Open) => OPEN,
        Some(BlockState::Unreachable) => UNREACHABLE,
        None => NO_CODE,
    };
    html! {
        details.source open[is_open] {
            summary { b { (path(&file.project, &file.file)) } " " (bar(reached, all, "lines")) }
            div.code {
                @for (number, line) in (1..).zip(LineIndex::split(&file.text)) {
                    @let (class, sign, words) = mark(number);
                    div.l.(class) {
                        span.n { (number) }
                        span.sign title=[(!sign.is_empty()).then_some(words)] { (sign) }
                        code { (line) }
                    }
                    @for finding in found.get(&number).into_iter().flatten() {
                        a.found.(finding.level.name()) href={ "#f-" (finding.id) } { (finding.message) }
                    }
                }
            }
        }
    }
}
