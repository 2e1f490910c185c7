//! Recall on a labelled folder in the format of smartbugs-curated: `vulnerabilities.json` lists each source file with
//! the lines and category of its bugs. A hit is a finding of a matching oracle whose primary or related location is in
//! the labelled function. The related locations are those of the editor's diagnostic, without the deployment.

use crate::{
    campaign::{build, options, run},
    support::report::{line, say},
};
use bellwether::{
    compile::{Build, SourceRange, Span},
    finding::Finding,
    fuzz::Options,
    project::{Level, Project},
};
use serde::Deserialize;
use std::{collections::BTreeMap, error::Error, fs, path::Path};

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
        let options = Options { executions: Some(executions), ..options(&build, 1, 0) };
        let ended = (!build.contracts.is_empty()).then(|| run(&build, &project.config, options));
        for label in &file.vulnerabilities {
            let Some((category, oracles)) = CATEGORIES.iter().find(|it| it.0 == label.category) else { continue };
            let findings = ended.iter().flat_map(|ended| &ended.findings);
            let mut matching = findings.filter(|finding| oracles.contains(&finding.violation.oracle));
            let hits = matching.clone().filter(|it| locations(it).any(|range| is_labelled(&build, range, label)));
            let level = hits.map(|finding| finding.level).min();
            let counts = [true, level.is_some(), level.is_some_and(|level| level <= Level::Warning)];
            rows.entry(category).or_default().iter_mut().zip(counts).for_each(|(sum, it)| *sum += usize::from(it));
            let cause = match (&ended, level) {
                (_, Some(level)) if level <= Level::Warning => continue,
                (_, Some(_)) => "Found, but below warning",

                (None, _) => "Not compiled",
                (Some(ended), _) if !ended.errors.is_empty() => "A contract of the file was not deployed",
                _ if matching.next().is_some() => "The oracle reports another function only",
                _ => "The oracle reports nothing",
            };
            misses.entry(cause).or_default().push(format!("- {category}: `{}` {:?}", file.name, label.lines));
        }
    }
    line(&format!("\n### Labelled folder\n\nSeed 1, {executions} transactions for each file.\n"));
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

fn locations(finding: &Finding) -> impl Iterator<Item = SourceRange> {
    let calls = finding.summary().steps.iter().filter(|step| !step.is_setup).filter_map(|step| step.definition);
    calls.chain(finding.related().iter().map(|it| it.0)).chain([(finding.place().source, finding.span)])
}

/// Whether the function around a range, or else the range itself, has one of the label's lines.
fn is_labelled(build: &Build, (source, span): SourceRange, label: &Label) -> bool {
    let source = build.source(source);
    let Span { start, end } = source.ast.function_at(span).map_or(span, |function| function.span);
    let lines = source.lines.line(start) as usize..=source.lines.line(end) as usize;
    label.lines.iter().any(|line| lines.contains(line))
}
