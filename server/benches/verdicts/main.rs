//! Compares Bellwether's verdict with the real forge's, test by test: `cargo bench --bench verdicts -- FOLDER`.
//! Both run on a copy of the folder. Exits with 1 if they disagree. `docs/forge-comparison.md` has the method.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

#[path = "../../tests/client/mod.rs"]
mod client;
mod commands;
mod compare;
#[allow(dead_code, reason = "shared with another benchmark")]
#[path = "../edit_loop/copy.rs"]
mod copy;
#[path = "../../tests/support/mod.rs"]
mod support;

use clap::Parser;
use compare::{Agreement, Tests};
use copy::ProjectCopy;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::ExitCode,
};
use support::forge;

#[derive(Parser)]
struct Arguments {
    /// A trusted Foundry project with its dependencies in place, and without tests that fork.
    folder: PathBuf,
    /// Bellwether's budget, in transactions.
    #[arg(long, default_value_t = 100_000)]
    executions: u64,
    /// Seeds both fuzzers.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Keeps forge's results between runs: the file is read if it exists, and written otherwise.
    #[arg(long)]
    forge_results: Option<PathBuf>,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() -> ExitCode {
    let Arguments { folder, executions, seed, forge_results, .. } = Arguments::parse();
    let folder = folder.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let work = Path::new(env!("CARGO_TARGET_TMPDIR")).join("verdicts").join(folder.file_name().unwrap());
    let copy = ProjectCopy::new(&folder, work.join("project"));

    // Bellwether goes first, because tests may write files under forge.
    let binary = Path::new(env!("CARGO_BIN_EXE_bellwether"));
    let mut fuzz = commands::bellwether(binary, &copy, "fuzz");
    fuzz.args(["--workers=1", "--format=json", &format!("--seed={seed}"), &format!("--executions={executions}")]);
    let output = fuzz.output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("bellwether wrote no report: {}", String::from_utf8_lossy(&output.stderr)));
    fs::write(work.join("report.json"), &output.stdout).unwrap();

    let theirs: Tests = match forge_results.as_ref().and_then(|file| fs::read(file).ok()) {
        Some(stored) => serde_json::from_slice(&stored).expect("--forge-results names a file of an earlier run"),
        None => run_forge(&copy, seed),
    };
    if let Some(file) = forge_results {
        fs::write(file, serde_json::to_vec(&theirs).unwrap()).unwrap();
    }

    let mut counts: BTreeMap<Agreement, usize> = BTreeMap::new();
    let is_red = |finding: &Value| commands::is_red(binary, &copy, finding, copy::results);
    for (test, agreement, reason) in compare::compare(&report, &theirs, is_red) {
        *counts.entry(agreement).or_default() += 1;
        if agreement >= Agreement::Confirmed {
            println!("{}: {test}: {reason}", agreement.title());
        }
    }
    println!("\n| verdict | tests |\n|---|---:|");
    counts.iter().for_each(|(agreement, count)| println!("| {} | {count} |", agreement.title()));
    println!("\nThe report is in {}.", work.display());
    ExitCode::from(u8::from(counts.keys().any(|agreement| *agreement > Agreement::Refused)))
}

fn run_forge(copy: &ProjectCopy, seed: u64) -> Tests {
    let mut forge = commands::forge_tests(copy, seed).unwrap_or_else(|why| panic!("{why}"));
    forge.env("FOUNDRY_FUZZ_RUNS", "256").env("FOUNDRY_INVARIANT_RUNS", "16");
    copy::results(forge).unwrap_or_else(|output| panic!("forge ran no test: {output}"))
}
