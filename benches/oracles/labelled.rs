//! The oracles' regression suite: the model-written, model-labelled contracts of `benches/labelled`, each a project
//! of its own. The oracles were tuned on them, so the result is not a measure of recall.

use crate::{
    campaign::{build, fuzz_with_errors},
    fixtures::{Notes, notes},
    support::report::line,
};
use bellwether::{
    oracle::OracleMeta,
    project::{Level, Project},
};
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

/// Transactions for each contract at most; as many as a contract of a hundred lines gets in a few seconds on one core.
pub const EXECUTIONS: u64 = 150_000;

/// The lowest severity that counts, for hits and for false alarms alike.
const THRESHOLD: Level = Level::Warning;

/// The counts of one oracle, over all seeds.
#[derive(Default)]
struct Row {
    found: usize,
    missed: usize,
    /// Findings in safe contracts, as errors and as warnings.
    wrong: [usize; 2],
}

/// Fuzzes each contract with seeds 1 to `seeds`.
pub fn measure(seeds: u64, executions: u64, wanted: impl Fn(&str) -> bool) {
    let mut rows: BTreeMap<String, Row> = BTreeMap::new();
    let mut told = Vec::new();
    for (folder, is_safe) in [("vulnerable", false), ("safe", true)] {
        for file in sources(folder).into_iter().filter(|file| wanted(&file.to_string_lossy())) {
            let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let folder = tempfile::tempdir().expect("a folder");
            fs::copy(&file, folder.path().join(&name)).expect("a copy");
            let project = Project::load(folder.path()).expect("a project");
            let build = build(&project);
            let labels = notes(&project, "ERROR");
            for seed in 1..=seeds {
                let findings = fuzz_with_errors(&build, &project.config, seed, executions, &[]).findings;
                let place = |finding: &bellwether::finding::Finding| {
                    (finding.file.clone(), finding.lines.line, finding.violation.oracle.to_owned())
                };
                let counted = findings.iter().filter(|finding| finding.level <= THRESHOLD);
                let found: Notes = counted.clone().map(|finding| place(finding)).collect();
                for label in &labels {
                    let row = rows.entry(label.2.clone()).or_default();
                    if found.contains(label) {
                        row.found += 1;
                    } else {
                        row.missed += 1;
                        let is_reported = findings.iter().any(|finding| place(finding) == *label);
                        let what = if is_reported { "below the threshold" } else { "missed" };
                        told.push(format!("- {what} with seed {seed}: `{}` at `{name}:{}`", label.2, label.1));
                    }
                }
                for finding in counted.filter(|finding| !labels.contains(&place(finding))) {
                    let (level, oracle, at) = (finding.level.name(), finding.violation.oracle, finding.lines.line);
                    let what = if is_safe { "false" } else { "beside the labels" };
                    told.push(format!(
                        "- {what} with seed {seed}: {level}[{oracle}] `{name}:{at}`: {}. {}",
                        finding.message, finding.because
                    ));
                    if is_safe {
                        rows.entry(oracle.to_owned()).or_default().wrong[usize::from(finding.level > Level::Error)] +=
                            1;
                    }
                }
            }
        }
    }
    report(seeds, executions, rows, &told);
}

fn report(seeds: u64, executions: u64, mut rows: BTreeMap<String, Row>, told: &[String]) {
    line(&format!(
        "\n### Regression suite (model-labelled)\n\nSeeds 1 to {seeds}, {executions} transactions for each contract at most. The last two columns count \
         findings in contracts labelled safe. Hits and false alarms both count from `{THRESHOLD}` up.\n"
    ));
    line("| oracle | found | missed | false errors | false warnings |");
    line("|---|---:|---:|---:|---:|");
    let mut all = Row::default();
    for oracle in OracleMeta::ids() {
        let Some(Row { found, missed, wrong: [errors, warnings] }) = rows.remove(oracle) else { continue };
        line(&format!("| `{oracle}` | {found} | {missed} | {errors} | {warnings} |"));
        all.found += found;
        all.missed += missed;
        all.wrong[0] += errors;
        all.wrong[1] += warnings;
    }
    let Row { found, missed, wrong: [errors, warnings] } = all;
    line(&format!(
        "\n{found} of {} labels found; {errors} false errors and {warnings} false warnings.\n",
        found + missed
    ));
    told.iter().for_each(|told| line(told));
}

/// The contracts of a folder.
fn sources(folder: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/labelled").join(folder);
    let entries = fs::read_dir(folder).expect("the labelled contracts").flatten();
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    files.sort();
    files
}
