//! Runs [`Forge`] on a target in a temporary copy of its project. forge's own `timeout` setting ends the search, so neither
//! compiling nor starting takes any of its time.

use crate::{
    adapter::{self, Entry},
    limited,
    results::Outcome,
    set::{ForgePlan, ForgeRun, Target},
    support::folders::copy_folder,
};
use serde::Deserialize;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    error::Error,
    io,
    path::{Path, PathBuf},
};
use tempfile::TempDir;

/// More runs and rejected inputs than any time limit allows.
const ENDLESS: &str = "1000000000";

pub(super) struct Forge {
    pub(super) program: PathBuf,
    pub(super) seconds: u64,
}

#[derive(Clone, Copy, PartialEq)]
enum Mode {
    /// forge's default.
    Random,
    /// By coverage, with a corpus.
    Guided,
}

#[derive(Deserialize)]
struct Suite {
    test_results: BTreeMap<String, TestResult>,
}

#[derive(Deserialize)]
struct TestResult {
    status: String,
    reason: Option<String>,
    counterexample: Option<Value>,
    kind: Value,
    /// Such as `1s 198ms 123µs 194ns`.
    duration: String,
}

impl Forge {
    /// The outcome on each seed.
    pub(super) fn search(&self, project: &Path, target: &Target, seeds: &[u64]) -> Vec<Outcome> {
        let run = match &target.forge {
            ForgePlan::Run(run) => run,
            ForgePlan::CannotRun(reason) => return vec![Outcome::CannotRun { reason: reason.clone() }; seeds.len()],
        };
        let (copy, entry) = match adapted_copy(project, run) {
            Ok(adapted) => adapted,
            Err(error) => return vec![Outcome::error(error); seeds.len()],
        };
        seeds
            .iter()
            .map(|seed| self.better_outcome(copy.path(), &entry, *seed).unwrap_or_else(Outcome::error))
            .collect()
    }

    /// Each mode finds bugs that the other misses, so forge gets the whole time in both.
    fn better_outcome(&self, copy: &Path, entry: &Entry, seed: u64) -> Result<Outcome, Box<dyn Error>> {
        match self.outcome(copy, entry, seed, Mode::Random)? {
            Outcome::Missed { .. } => self.outcome(copy, entry, seed, Mode::Guided),
            outcome => Ok(outcome),
        }
    }

    fn outcome(&self, copy: &Path, entry: &Entry, seed: u64, mode: Mode) -> Result<Outcome, Box<dyn Error>> {
        // A new folder for each run, or forge would replay the failures and the corpus of the last one.
        let state = tempfile::tempdir()?;
        let mut command = limited(&self.program, copy, self.seconds);
        command.envs([("FOUNDRY_FFI", "false"), ("FOUNDRY_LINT_LINT_ON_BUILD", "false")]);
        // Or forge would first compile the tests of all other targets.
        command.env("FOUNDRY_TEST", Path::new(&entry.file).parent().ok_or("the test has no folder")?);
        command.args(["test", "--json", "--threads", "1", "--fuzz-seed", &seed.to_string()]);
        command.args(["--match-path", &entry.file, "--match-contract", &format!("^{}$", entry.contract)]);
        command.args(["--match-test", &format!(r"^{}\b", entry.test)]);
        for table in ["FUZZ", "INVARIANT"] {
            command.env(format!("FOUNDRY_{table}_TIMEOUT"), self.seconds.to_string());
            command.env(format!("FOUNDRY_{table}_RUNS"), ENDLESS);
            command.env(format!("FOUNDRY_{table}_FAILURE_PERSIST_DIR"), state.path().join("failures"));
            if mode == Mode::Guided {
                command.env(format!("FOUNDRY_{table}_CORPUS_DIR"), state.path().join("corpus"));
            }
        }
        command.envs([("FOUNDRY_FUZZ_MAX_TEST_REJECTS", ENDLESS), ("FOUNDRY_INVARIANT_MAX_ASSUME_REJECTS", ENDLESS)]);
        // Bellwether's time does not include shrinking either.
        command.env("FOUNDRY_INVARIANT_SHRINK_RUN_LIMIT", "0");
        let output = command.output()?;

        // A guided run prints lines of progress before its result.
        let stdout = String::from_utf8_lossy(&output.stdout);
        let suites: BTreeMap<String, Suite> = serde_json::from_str(stdout.lines().last().unwrap_or_default())
            .map_err(|error| format!("no result ({error}): {}", String::from_utf8_lossy(&output.stderr)))?;
        let result = suites.into_values().flat_map(|suite| suite.test_results.into_values()).next();
        result.ok_or("no test ran")?.outcome()
    }
}

impl TestResult {
    fn outcome(self) -> Result<Outcome, Box<dyn Error>> {
        if self.status == "Success" {
            let calls = self.kind["Invariant"]["calls"].as_u64().or(self.kind["Fuzz"]["runs"].as_u64());
            return Ok(Outcome::Missed { calls: calls.filter(|calls| *calls > 0).ok_or("nothing was fuzzed")? });
        }
        let message = self.reason.unwrap_or_default();
        // An invariant that is broken from the start has no counterexample.
        let is_broken_at_once = message.starts_with("failed to set up invariant") && message.contains("assertion");
        if self.counterexample.is_none() && !is_broken_at_once {
            return Err(format!("no counterexample: {message}").into());
        }
        Ok(Outcome::Found { milliseconds: milliseconds(&self.duration), transactions: None, message })
    }
}

fn milliseconds(duration: &str) -> u64 {
    let mut total = 0;
    for part in duration.split(' ') {
        for (unit, factor) in [("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1)] {
            if let Some(Ok(count)) = part.strip_suffix(unit).map(str::parse::<u64>) {
                total += count * factor;
            }
        }
    }
    total
}

fn adapted_copy(project: &Path, run: &ForgeRun) -> io::Result<(TempDir, Entry)> {
    let copy = tempfile::tempdir()?;
    copy_folder(project, copy.path(), &|_| true)?;
    let entry = adapter::write(copy.path(), run)?;
    Ok((copy, entry))
}
