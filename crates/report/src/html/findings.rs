//! The findings section of the HTML report.

use super::{
    super::{Report, ReportedFinding, count::counted, path::path},
    text::with_code,
};
use bellwether_finding::{Finding, StoryStep};
use bellwether_oracle::{oracle::OracleMeta, proof::LayoutTable};
use bellwether_syntax::LineIndex;
use maud::{Markup, html};

/// The maximum number of findings that start expanded. Heuristic: beyond it a list is easier to scan.
const MAX_OPEN: usize = 8;
/// Lines of context around a finding. Heuristic.
const AROUND: u32 = 2;

/// Lists the new findings, the worst first, if there are several.
pub(super) fn overview(report: &Report) -> Markup {
    let groups = report.groups();
    let new = Vec::from_iter(groups.iter().flat_map(|group| std::iter::once(&group.first).chain(&group.others)));
    html! {
        @if new.len() > 1 {
            ol.overview {
                @for ReportedFinding { project, finding, .. } in new {
                    li {
                        (finding.level.name()) ": " a href={ "#f-" (finding.id) } { (with_code(&finding.what)) } " "
                        span.place { (path(project, &finding.file)) ":" (finding.lines.line) }
                    }
                }
            }
        }
    }
}

/// Renders the findings section.
pub(super) fn findings(report: &Report) -> Markup {
    let known: Vec<_> = report.findings.iter().filter(|reported| reported.known.is_some()).collect();
    html! {
        section #findings {
            h2 { "Findings" }
            @if report.findings.is_empty() {
                p { @if report.nothing_ran() { "Nothing was fuzzed, so nothing could be found." } @else { "None." } }
            }
            @for (index, group) in report.groups().iter().enumerate() {
                div.cause[group.title.is_some()] {
                    @if let Some(title) = group.title { h3 { (title[..1].to_uppercase()) (with_code(&title[1..])) } }
                    (finding(group.first, index < MAX_OPEN))
                    @for other in &group.others { (finding(other, false)) }
                }
            }
            @for (title, list) in [("Known", known), ("Ignored", report.ignored.iter().collect())] {
                @if !list.is_empty() { h3 { (title) } }
                @for reported in list { (finding(reported, false)) }
            }
        }
    }
}

fn finding(reported: &ReportedFinding, is_open: bool) -> Markup {
    let ReportedFinding { project, finding, copies, known } = reported;
    let place = |finding: &Finding| format!("{}:{}", path(project, &finding.file), finding.lines.line);
    let (level, steps) = (finding.level.name(), finding.story.folded());
    // A failing setup step stays visible.
    let setup = steps.iter().filter(|step| step.is_setup).count().min(steps.len().saturating_sub(1));
    html! {
        details.finding.(level) id={ "f-" (finding.id) } open[is_open] {
            summary { span.level { (level) } " " b { (finding.what) } " " span.place { (place(finding)) } }
            @if let Some(known) = known { p.aside { "Not new: " (known.words()) "." } }
            @if let Some(ignored) = &finding.ignored { p.aside { "Ignored: " (ignored.reason) } }
            (excerpt(finding))
            @if let Some(compared) = finding.comparison.told() { p.compared { (with_code(&compared)) } }
            @for line in finding.cause() { p.compared { (with_code(&line.to_string())) } }
            @if let Some(table) = finding.proof.layout().and_then(|layout| layout.table.as_ref()) { (layouts(table)) }
            @if setup > 1 {
                details.inside {
                    summary { "The setup: " (counted(setup as u64, "step")) }
                    ol.story { @for it in &steps[..setup] { (step(it)) } }
                }
            }
            ol.story start=[(setup > 1).then_some(setup + 1)] {
                @for it in &steps[if setup > 1 { setup } else { 0 }..] { (step(it)) }
            }
            p { (with_code(&finding.because)) }
            @if !copies.is_empty() {
                p { "The same in" }
                ul { @for copy in copies { li { (place(copy)) " (" (copy.contract) ")" } } }
            }
            @if !finding.sequence.transactions.is_empty() {
                details.inside { summary { "Trace" } pre { (finding.trace()) } }
            }
            p.facts { (facts(finding)) }
        }
    }
}

/// The old and the new storage layout.
fn layouts(LayoutTable { since, rows, omitted }: &LayoutTable) -> Markup {
    html! {
        table.layouts {
            tr { th { "Slot" } th { "In " (since) } th { "Now" } }
            @for row in rows { tr { td { (row.slot) } td { code { (row.old) } } td { code { (row.new) } } } }
            @if *omitted > 0 { tr { td colspan="3" { "and " (omitted) " more" } } }
        }
    }
}

/// A finding's oracle, discovery time and id.
fn facts(finding: &Finding) -> Markup {
    let oracle = finding.violation.oracle;
    let about = OracleMeta::of(oracle).map_or("", |oracle| oracle.description);
    html! {
        code { (oracle) } ": " (with_code(about)) " Fuzzed contract: " (finding.contract)
        ", " (crate::text::discovered(finding.discovery)) "; id " code { (finding.id) }
    }
}

/// One call, with its state changes.
fn step(step: &StoryStep) -> Markup {
    let class = step.failed.then_some("failed").or(step.is_setup.then_some("setup"));
    let changes: Vec<_> = step.told_changes().collect();
    html! {
        li class=[class] {
            @if !step.wait.is_empty() { i { "after " (step.wait) } ", " }
            b { (step.sender) } ": " code { (step.call) } " → " (step.ending)
            @if !changes.is_empty() { ul { @for change in changes { li { (change) } } } }
        }
    }
}

/// The lines of the source around the finding.
fn excerpt(finding: &Finding) -> Markup {
    let source = finding.harness.build.source(finding.place().source);
    let (first, last) = (finding.lines.line, finding.lines.end_line.min(finding.lines.line + AROUND));
    html! {
        div.code {
            @for (number, line) in (1..).zip(LineIndex::split(&source.text)) {
                @if (first.saturating_sub(AROUND)..=last + AROUND).contains(&number) {
                    div.l.here[(first..=last).contains(&number)] { span.n { (number) } code { (line) } }
                }
            }
        }
    }
}
