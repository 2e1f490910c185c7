//! Fuzzes generated contracts that hold funds, without rules: each with a planted accounting bug, and its correct twin.

mod generator;
mod kinds;
#[path = "../support/mod.rs"]
mod support;

use kinds::{KINDS, Kind};
use serde_json::Value;
use std::{
    error::Error,
    fmt, fs,
    path::Path,
    process::{Command, ExitCode},
};
use support::{
    arguments::Arguments,
    report::{exit_code, line},
};

const USAGE: &str = "usage: cargo bench --bench funds -- EXECUTABLE [--held-out] [--no-twins] [--only KIND,...] [--seeds N] [--first-seed N] [--executions N]";

fn main() -> ExitCode {
    exit_code(run(), USAGE)
}

fn run() -> Result<(), Box<dyn Error>> {
    let mut arguments = Arguments::of_process();
    let is_held_out = arguments.flag("--held-out");
    let skips_twins = arguments.flag("--no-twins");
    let only = arguments.list("--only")?;
    let seeds = arguments.seeds()?;
    let executions = arguments.number("--executions", 60_000)?;
    let [executable] = arguments.paths()?;
    let executable = std::path::absolute(executable)?;

    let kinds = KINDS.iter().filter(|kind| kind.is_held_out == is_held_out);
    let mut found = 0;
    let mut found_in_all = 0;
    let mut alarms = 0;
    let mut runs = 0;
    for kind in kinds.filter(|kind| only.is_empty() || only.iter().any(|name| name == kind.name)) {
        for seed in seeds.clone() {
            let bug = first_alarm(&executable, kind, seed, true, executions)?;
            let twin = if skips_twins { None } else { first_alarm(&executable, kind, seed, false, executions)? };
            found += usize::from(bug.is_some());
            found_in_all += usize::from(bug.as_ref().is_some_and(|alarm| alarm.all <= executions));
            alarms += usize::from(twin.is_some());
            runs += 1;
            let twin = twin.map(|alarm| format!("; twin: {alarm}")).unwrap_or_default();
            let bug = bug.map_or("missed".to_owned(), |alarm| alarm.to_string());
            line(&format!("{} {seed}: {bug}{twin}", kind.name));
        }
    }
    line(&format!(
        "{found} of {runs} bugs found, {found_in_all} if trial runs count too, and {alarms} alarms on their twins"
    ));
    Ok(())
}

struct Alarm {
    oracle: String,
    /// The fuzzed transactions until it was found.
    fuzzed: u64,
    /// The same with all trial runs, such as the cash-outs and their calls of `balanceOf`.
    all: u64,
}

impl fmt::Display for Alarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} after {} transactions, {} with trial runs", self.oracle, self.fuzzed, self.all)
    }
}

/// A contract's first error or warning.
fn first_alarm(
    executable: &Path,
    kind: &Kind,
    seed: u64,
    has_bug: bool,
    executions: u64,
) -> Result<Option<Alarm>, Box<dyn Error>> {
    let project = tempfile::tempdir()?;
    fs::create_dir(project.path().join("src"))?;
    fs::write(project.path().join("foundry.toml"), "[profile.default]\n")?;
    fs::write(project.path().join("src/Pool.sol"), generator::contract(kind, seed, has_bug))?;
    let output = Command::new(executable)
        .args(["fuzz", "--fail-fast", "--workers=1", "--format=json"])
        .args([format!("--seed={seed}"), format!("--executions={executions}")])
        .env("BELLWETHER_LOG", "bellwether_fuzzer::session::confirm=debug")
        .current_dir(project.path())
        .output()?;
    if !matches!(output.status.code(), Some(0 | 1)) {
        return Err(format!("{} {seed} did not run: {}", kind.name, String::from_utf8_lossy(&output.stderr)).into());
    }
    let report: Value = serde_json::from_slice(&output.stdout)?;
    let mut findings = report["findings"].as_array().into_iter().flatten();
    let alarm = findings.find(|finding| matches!(finding["severity"].as_str(), Some("error" | "warning")));
    let Some(alarm) = alarm else { return Ok(None) };
    // The report's trial runs include those that shrink the finding.
    let log = String::from_utf8_lossy(&output.stderr);
    let logged =
        log.lines().find_map(|line| line.split_once("an alarm transactions=")).ok_or("the log has no alarm")?;
    Ok(Some(Alarm {
        oracle: alarm["oracle"].as_str().unwrap_or_default().to_owned(),
        fuzzed: alarm["executions"].as_u64().unwrap_or_default(),
        all: logged.1.trim().parse()?,
    }))
}
