//! Runs one command of Bellwether in each project of a folder, and counts and lists its findings:
//!
//! `cargo bench --bench findings -- EXECUTABLE FOLDER SUBCOMMAND [OPTION...]`

#[path = "support/mod.rs"]
mod support;

use serde::Deserialize;
use std::{
    collections::BTreeSet,
    error::Error,
    fs,
    path::Path,
    process::{Command, ExitCode},
};
use support::report::{exit_code, line, say};

const USAGE: &str = "usage: cargo bench --bench findings -- EXECUTABLE FOLDER SUBCOMMAND [OPTION...]";

#[derive(Deserialize)]
struct Report {
    findings: Vec<Finding>,
    #[serde(default)]
    errors: Vec<Problem>,
}

/// A compiler error, or a contract that could not be fuzzed.
#[derive(Deserialize)]
struct Problem {
    file: String,
    message: String,
}

#[derive(Deserialize)]
struct Finding {
    severity: String,
    oracle: String,
    file: String,
    line: usize,
    message: String,
}

fn main() -> ExitCode {
    exit_code(run(), USAGE)
}

fn run() -> Result<(), Box<dyn Error>> {
    let arguments = Vec::from_iter(std::env::args().skip(1).filter(|word| word != "--bench"));
    let [executable, folder, command @ ..] = &arguments[..] else { return Err("too few arguments".into()) };
    let executable = Path::new(executable).canonicalize().map_err(|error| format!("{executable}: {error}"))?;
    let entries = fs::read_dir(folder).map_err(|error| format!("{folder}: {error}"))?;
    let projects = BTreeSet::from_iter(entries.flatten().map(|entry| entry.path()).filter(|path| path.is_dir()));

    line("| Project | Errors | Warnings | Information | Lines with a failing assertion |\n|---|---:|---:|---:|---:|");
    let (mut totals, mut alarms) = ([0; 4], Vec::new());
    for project in projects {
        let name = project.file_name().unwrap_or_default().display();
        let output = Command::new(&executable).args(command).arg("--format=json").current_dir(&project).output()?;
        if output.stdout.is_empty() {
            say(&String::from_utf8_lossy(&output.stderr));
            line(&format!("| {name}: no report | | | | |"));
            continue;
        }
        let Report { findings, errors } =
            serde_json::from_slice(&output.stdout).map_err(|error| format!("{name}: {error}"))?;
        // A project that has not compiled would otherwise look clean.
        for Problem { file, message } in errors {
            say(&format!("{name}/{file}: {message}"));
        }
        let counts = counts(&findings);
        totals.iter_mut().zip(counts).for_each(|(total, count)| *total += count);
        line(&row(&name.to_string(), counts));
        for Finding { severity, oracle, file, line, message } in findings {
            alarms.extend(
                (severity != "information").then(|| format!("- {name}/{file}:{line}: {severity}[{oracle}] {message}")),
            );
        }
    }
    line(&format!("{}\n\n{}", row("All", totals), alarms.join("\n")));
    Ok(())
}

fn counts(findings: &[Finding]) -> [usize; 4] {
    let count = |severity: &str| findings.iter().filter(|finding| finding.severity == severity).count();
    let assertions = findings.iter().filter(|finding| finding.oracle == "assertion");
    let lines = BTreeSet::from_iter(assertions.map(|finding| (&finding.file, finding.line)));
    [count("error"), count("warning"), count("information"), lines.len()]
}

fn row(name: &str, counts: [usize; 4]) -> String {
    format!("| {name} | {} |", counts.map(|count| count.to_string()).join(" | "))
}
