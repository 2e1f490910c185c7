//! The contracts and problems sections of the HTML report. Unfuzzed contracts come first, with the reason.

use super::{
    super::{ContractResult, Problem, ProblemKind, Report, count::counted, path::path},
    bar::bar,
    text::with_code,
};
use bellwether_fuzzer::{TargetState, verdict::SkipKind};
use maud::{Markup, html};

/// The section of the contracts.
pub(super) fn contracts(report: &Report) -> Markup {
    let (fuzzed, not): (Vec<_>, Vec<_>) = report.contracts.iter().partition(|contract| contract.not_fuzzed.is_none());
    html! {
        section #contracts {
            h2 { "Contracts" }
            @if report.contracts.is_empty() { p { "None." } }
            ul.contracts { @for it in not.iter().chain(&fuzzed) { (contract(report, it)) } }
        }
    }
}

fn contract(report: &Report, contract: &ContractResult) -> Markup {
    let found = report.findings_of(contract).count() as u64;
    let mark = report.mark(contract);
    let class = match mark {
        "✗" => "bad",
        "○" => "plain",
        _ => "unsure",
    };
    html! {
        li {
            span.mark.(class) { (mark) }
            div {
                b { (contract.name) } " " span.place { (path(&contract.project, &contract.file)) ":" (contract.line) }
                @if let Some(reason) = contract.told_not_fuzzed() {
                    p.unsure { "Not fuzzed: " (with_code(&reason)) }
                } @else {
                    p {
                        @if let Some(checks) = report.checked_by(contract) { (checks) " · " }
                        (bar(contract.branches.covered as usize, contract.branches.known as usize, "branches"))
                        " · " (counted(contract.executions, "transaction"))
                        @if let Some(suite) = &contract.suite { " · also in " (bellwether_world::harness::Harness::describe_observed(suite)) }
                        @if found > 0 { " · " (counted(found, "finding")) }
                    }
                }
                @if let Some(doubt) = report.doubt(contract).filter(|skip| skip.kind != SkipKind::Check) {
                    p.unsure { (doubt.label[..1].to_uppercase()) (doubt.label[1..]) ": " (with_code(&doubt.to_string())) }
                }
                @if let Some(checks) = report.checks.get(&contract.key()) {
                    @for listing in checks.listings() {
                        p { (listing.title) }
                        ul {
                            @for (is_held, line) in listing.lines {
                                li.good[is_held].unsure[!is_held] { (with_code(&line)) }
                            }
                        }
                    }
                    @if let Some(advice) = checks.advice() { p.unsure { (with_code(&advice)) } }
                }
                @if report.targeted && contract.not_fuzzed.is_none() { ul { (targets(contract)) } }
            }
        }
    }
}

/// The target lines and their outcomes.
fn targets(contract: &ContractResult) -> Markup {
    html! {
        @for target in &contract.targets {
            li {
                @if target.fails { "a failure on " }
                (path(&contract.project, &target.file)) ":" (target.line) ": "
                @match target.state {
                    TargetState::Reached { executions, .. } => { "reached after " (counted(executions, "transaction")) }
                    TargetState::Unreachable => { "cannot be reached" }
                    TargetState::Open => { "not reached" }
                }
            }
        }
    }
}

/// Whether there are notes, or problems other than unfuzzed contracts.
pub(super) fn has_problems(report: &Report) -> bool {
    !report.notes.is_empty() || report.errors.iter().any(|problem| problem.kind != ProblemKind::NotFuzzed)
}

/// The problems section.
pub(super) fn problems(report: &Report) -> Markup {
    html! {
        @if has_problems(report) {
            section #problems {
                h2 { "Problems and notes" }
                ul.problems {
                    @for it in report.errors.iter().filter(|error| error.kind != ProblemKind::NotFuzzed) { (problem(it)) }
                    @for note in &report.notes { li { span.level.note { "note" } " " (with_code(note)) } }
                }
            }
        }
    }
}

fn problem(problem: &Problem) -> Markup {
    let (class, label) = match problem.kind {
        ProblemKind::Compiling | ProblemKind::NotFuzzed | ProblemKind::Ignore => ("error", "error"),
        ProblemKind::Internal => ("error", "internal error"),
        ProblemKind::Note => ("note", "note"),
    };
    let place = match (problem.file.is_empty(), problem.line) {
        (true, _) => String::new(),
        (false, 0) => path(&problem.project, &problem.file),
        (false, line) => format!("{}:{line}", path(&problem.project, &problem.file)),
    };
    html! { li { span.level.(class) { (label) } " " span.place { (place) } " " (with_code(&problem.message)) } }
}
