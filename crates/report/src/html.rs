//! The HTML report: one self-contained page that works offline. The templates escape all text, and the Content Security
//! Policy forbids scripts, so a hostile source cannot inject one.

mod bar;
mod contracts;
mod findings;
mod mutants;
mod sources;
mod text;

use super::{
    MutationOutput, Report, ReportedFinding,
    count::{counted, rate},
    verdicts::TestCounts,
};
use bellwether_source::project::Level;
use contracts::{contracts, problems};
use findings::{findings, overview};
use maud::{DOCTYPE, Markup, PreEscaped, html};
use sources::sources;
use std::{collections::BTreeSet, fmt::Write, path::Path};
use text::visible;

/// The responsive style sheet, with light and dark themes.
const STYLE: &str = include_str!("html/style.css");

/// The Content Security Policy, which allows only inline styles.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'";

/// The overall result of a run.
enum Verdict {
    Good,
    Unsure,
    Bad,
}

impl Report {
    /// The report as an HTML page.
    pub fn to_html(&self) -> String {
        let (verdict, headline) = verdict(self);
        let class = match verdict {
            Verdict::Good => "good",
            Verdict::Unsure => "unsure",
            Verdict::Bad => "bad",
        };
        let body = html! {
            header {
                p.name { "Bellwether · " (projects(self)) }
                h1 class=(class) { (headline) }
                (facts(self))
                (overview(self))
            }
            main { (findings(self)) (contracts(self)) (problems(self)) (sources(self)) }
        };
        page(&headline, &body)
    }
}

impl MutationOutput<'_> {
    /// The report as an HTML page.
    pub fn to_html(&self) -> String {
        page("mutation testing", &mutants::body(self))
    }
}

fn page(title: &str, body: &Markup) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta http-equiv="Content-Security-Policy" content=(POLICY);
                title { "Bellwether: " (title) }
                style { (PreEscaped(STYLE)) }
            }
            body { (body) }
        }
    };
    visible(&page.into_string()) + "\n"
}

/// The overall result and its headline. A run is good only if it checked everything selected and found nothing new.
fn verdict(report: &Report) -> (Verdict, String) {
    let new = report.findings.iter().filter(|reported| reported.known.is_none()).count() as u64;
    let not_fuzzed = report.contracts.iter().filter(|contract| contract.not_fuzzed.is_some()).count() as u64;
    let not_compiled = report.errors.iter().any(|problem| problem.kind == super::ProblemKind::Compiling);
    if report.nothing_ran() {
        return (Verdict::Bad, "Nothing was fuzzed".to_owned());
    }
    let mut headline = match new {
        0 if report.only_new => "No new finding".to_owned(),
        0 => "No finding".to_owned(),
        new => counted(new, if report.only_new { "new finding" } else { "finding" }),
    };
    if not_fuzzed > 0 {
        let _ = write!(headline, ", {} not fuzzed", counted(not_fuzzed, "contract"));
    }
    for (is_so, words) in [
        (not_compiled, ", not everything compiles"),
        (report.has_internal_errors(), ", an internal error"),
        (report.interrupted, ", interrupted"),
    ] {
        headline.push_str(if is_so { words } else { "" });
    }
    let is_whole = not_fuzzed == 0 && report.gaps().summary().is_none() && !report.interrupted;
    let verdict = match (report.findings.iter().any(ReportedFinding::counts), is_whole && new == 0) {
        (true, _) => Verdict::Bad,
        (false, true) => Verdict::Good,
        (false, false) => Verdict::Unsure,
    };
    (verdict, headline)
}

/// The names of the projects' folders.
fn projects(report: &Report) -> String {
    let name = |project: &str| {
        let folder = std::path::absolute(Path::new(project)).ok();
        folder
            .and_then(|folder| Some(folder.file_name()?.to_string_lossy().into_owned()))
            .unwrap_or_else(|| project.to_owned())
    };
    Vec::from_iter(BTreeSet::from_iter(report.contracts.iter().map(|contract| name(&contract.project)))).join(", ")
}

/// The run's statistics and the navigation links.
fn facts(report: &Report) -> Markup {
    let levels = [Level::Error, Level::Warning, Level::Information, Level::Hint].into_iter().filter_map(|level| {
        let count =
            report.findings.iter().filter(|finding| finding.known.is_none() && finding.finding.level == level).count()
                as u64;
        (count > 0).then(|| counted(count, if level == Level::Information { "note" } else { level.name() }))
    });
    let tests = TestCounts::of(report.tests.values().flatten()).map(|counts| format!("tests: {counts}"));
    let counts = Vec::from_iter(levels.chain([counted(report.contracts.len() as u64, "contract")]).chain(tests));
    let facts = [
        counted(report.executions(), "transaction"),
        format!("{:.1} s ({})", report.elapsed.as_secs_f64(), rate(report.rate())),
        counted(report.workers as u64, "worker"),
        format!("seed {}", report.seed),
        format!("version {}", report.version),
    ];
    html! {
        p { (counts.join(" · ")) }
        @if let Some(gaps) = report.gaps().summary() { p.unsure { (gaps) } }
        p.facts { (facts.join(" · ")) }
        nav {
            a href="#findings" { "Findings" }
            a href="#contracts" { "Contracts" }
            @if contracts::has_problems(report) { a href="#problems" { "Problems and notes" } }
            @if sources::has_sources(report) { a href="#sources" { "Sources" } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{super::sample, *};

    #[test]
    fn only_a_complete_run_without_findings_is_good() {
        let mut report = sample::report();
        let summarise = |report: &Report| {
            let (verdict, headline) = verdict(report);
            (matches!(verdict, Verdict::Good), headline)
        };
        assert_eq!(
            summarise(&report),
            (
                false,
                "No finding, 1 contract not fuzzed, not everything compiles, an internal error, interrupted".to_owned()
            )
        );
        report.contracts.pop();
        assert_eq!(summarise(&report), (false, "Nothing was fuzzed".to_owned()));
        let fuzzed = sample::report().contracts.pop().unwrap();
        let report = Report { contracts: vec![fuzzed], ..Report::new(1, 1) };
        assert_eq!(summarise(&report), (true, "No finding".to_owned()));
    }

    #[test]
    fn the_page_loads_nothing_and_runs_nothing() {
        let page = sample::report().to_html();
        for part in ["<script", "http://", "https://", "<link", "<img", "@import", "url("] {
            assert!(!page.contains(part), "{part}");
        }
        assert!(page.contains("default-src 'none'"));
    }
}
