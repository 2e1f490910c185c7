//! Recall on a labelled folder in the format of smartbugs-curated: `vulnerabilities.json` lists each source file with
//! the lines and category of its bugs. A hit is a finding of a matching oracle whose primary or related location is in
//! the labelled function. The related locations are those of the editor's diagnostic, without the deployment.

use crate::{
    campaign::{build, options, run},
    support::report::{line, say},
};
use bellwether_finding::Finding;
use bellwether_fuzzer::Options;
use bellwether_source::{
    compile::{Build, SourceRange, Span},
    project::{Level, Project},
};
use serde::Deserialize;
use std::{collections::BTreeMap, error::Error, fs, path::Path, sync::Arc};

/// The oracles that match each category. Front-running and short addresses are not counted.
const CATEGORIES: [(&str, &[&str]); 8] = [
    ("access_control", &["access-control", "ether-theft", "self-destruct", "delegatecall", "arbitrary-write"]),
    ("arithmetic", &["overflow"]),
    ("bad_randomness", &["block-number", "timestamp"]),
    ("denial_of_service", &["blocked-exit"]),
    ("other", &["uninitialized-storage"]),
    ("reentrancy", &["reentrancy"]),
    ("time_manipulation", &["timestamp"]),
    ("unchecked_low_level_calls", &["unchecked-call", "exception-disorder"]),
];

/// A file gets this fraction of the budget first, and all of it only if a label is missed.
const FIRST_PASS: u64 = 10;

#[derive(Deserialize)]
struct File {
    name: String,
    path: String,
    vulnerabilities: Vec<Label>,
}

#[derive(Deserialize)]
struct Label {
    lines: Vec<usize>,
    category: String,
}

/// Fuzzes each file whose path is `wanted`, as a project of its own.
pub fn measure(folder: &Path, executions: u64, wanted: impl Fn(&str) -> bool) -> Result<(), Box<dyn Error>> {
    let files: Vec<File> = serde_json::from_slice(&fs::read(folder.join("vulnerabilities.json"))?)?;
    let mut rows: BTreeMap<&str, [usize; 3]> = BTreeMap::new();
    let mut misses: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for file in files.iter().filter(|file| wanted(&file.path)) {
        say(&file.path);
        let root = tempfile::tempdir()?;
        fs::copy(folder.join(&file.path), root.path().join("Labelled.sol"))?;
        let project = Project::load(root.path())?;
        let build = build(&project);
        let fuzz = |executions| {
            let options = Options { executions: Some(executions), ..options(&build, 1, 0) };
            (!build.contracts.is_empty()).then(|| run(&build, &project.config, options))
        };
        let is_missed = |findings: &[Arc<Finding>]| {
            let mut labels = file.vulnerabilities.iter().filter_map(|label| Some((label, category(label)?.1)));
            labels.any(|(label, oracles)| level(&build, findings, label, oracles).is_none())
        };
        let ended =
            fuzz(executions / FIRST_PASS).filter(|ended| !is_missed(&ended.findings)).or_else(|| fuzz(executions));
        for label in &file.vulnerabilities {
            let Some((category, oracles)) = category(label) else { continue };
            let findings = ended.as_ref().map_or(&[][..], |ended| &ended.findings);
            let level = level(&build, findings, label, oracles);
            let counts = [true, level.is_some(), level.is_some_and(|level| level <= Level::Warning)];
            rows.entry(category).or_default().iter_mut().zip(counts).for_each(|(sum, it)| *sum += usize::from(it));
            let cause = match (&ended, level) {
                (_, Some(level)) if level <= Level::Warning => continue,
                (_, Some(_)) => "Found, but below warning",
                (None, _) => "Not compiled",
                (Some(ended), _) if !ended.errors.is_empty() => "A contract of the file was not deployed",
                _ if findings.iter().any(|it| oracles.contains(&it.violation.oracle)) => {
                    "The oracle reports another function only"
                }
                _ => "The oracle reports nothing",
            };
            misses.entry(cause).or_default().push(format!("- {category}: `{}` {:?}", file.name, label.lines));
        }
    }
    line(&format!("\n### Labelled folder\n\nSeed 1, at most {executions} transactions for each file.\n"));
    line("| category | labels | found | at warning or above |\n|---|---:|---:|---:|");
    let total = [0, 1, 2].map(|column| rows.values().map(|row| row[column]).sum());
    for (category, [labels, found, serious]) in rows.into_iter().chain([("all", total)]) {
        line(&format!("| {category} | {labels} | {found} | {serious} |"));
    }
    for (cause, labels) in misses {
        line(&format!("\n{cause} ({}):\n\n{}", labels.len(), labels.join("\n")));
    }
    Ok(())
}

fn category(label: &Label) -> Option<(&'static str, &'static [&'static str])> {
    CATEGORIES.into_iter().find(|it| it.0 == label.category)
}

/// The level of the most serious hit.
fn level(build: &Build, findings: &[Arc<Finding>], label: &Label, oracles: &[&str]) -> Option<Level> {
    let matching = findings.iter().filter(|finding| oracles.contains(&finding.violation.oracle));
    matching.filter(|it| locations(it).any(|range| is_labelled(build, range, label))).map(|it| it.level).min()
}

fn locations(finding: &Finding) -> impl Iterator<Item = SourceRange> {
    let calls = finding.summary().steps.iter().filter(|step| !step.is_setup).filter_map(|step| step.definition);
    calls.chain(finding.related().iter().map(|it| it.0)).chain([(finding.place().source, finding.span)])
}

/// Whether the function around a range, or else the range itself, has one of the label's lines.
fn is_labelled(build: &Build, (source, span): SourceRange, label: &Label) -> bool {
    let source = build.source(source);
    let Span { start, end } = source.semantics.function_at(span).map_or(span, |function| function.span);
    let lines = source.lines.line(start) as usize..=source.lines.line(end) as usize;
    label.lines.iter().any(|line| lines.contains(line))
}
