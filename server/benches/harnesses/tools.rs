//! Runs one harness under Bellwether, or a test contract under forge, with one thread.

use crate::{
    copy::{ProjectCopy, results_in},
    cpu_clock::CpuClock,
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::Read,
    path::Path,
    process::{Command, Output, Stdio},
    thread,
    time::{Duration, Instant},
};

/// The `--seconds` of a run that is interrupted after its CPU time.
pub(crate) const UNLIMITED: u64 = 1_000_000;

/// One harness with one seed.
pub(crate) struct Attempt<'a> {
    pub(crate) copy: &'a ProjectCopy,
    pub(crate) contract: &'a str,
    /// The contract's file. If it is given, Bellwether compiles only that and its imports.
    pub(crate) file: Option<&'a str>,
    /// Echidna's configuration file.
    pub(crate) config: Option<&'a str>,
    pub(crate) seed: u64,
    pub(crate) seconds: u64,
}

#[derive(Default)]
pub(crate) struct Run {
    /// The names of the tests that fail.
    pub(crate) broken: BTreeSet<String>,
    /// Calls of targets in `seconds`, without those of invariants.
    pub(crate) calls: u64,
    pub(crate) seconds: f64,
}

/// A run that is limited by CPU time.
pub(crate) struct Timeline {
    /// The names of the checks that fail, each with the CPU seconds since the process started.
    pub(crate) failures: BTreeMap<String, f64>,
    /// The branches of the harness that Bellwether has covered.
    pub(crate) branches: Option<u64>,
}

impl<'a> Attempt<'a> {
    /// Reads `[FILE:]CONTRACT[=ECHIDNA.yaml]`.
    pub(crate) fn of(copy: &'a ProjectCopy, harness: &'a str, seconds: u64) -> Self {
        let (contract, config) = harness.split_once('=').map_or((harness, None), |it| (it.0, Some(it.1)));
        let (file, contract) = contract.split_once(':').map_or((None, contract), |it| (Some(it.0), it.1));
        Self { copy, contract, file, config, seed: 0, seconds }
    }

    /// Also returns the number of tests.
    pub(crate) fn bellwether(&self, binary: &Path) -> (Run, u64) {
        let report = read_report(&self.fuzz(binary, self.seconds).output().unwrap());
        let tests = self.shared_tests(&report);
        let broken = tests.iter().filter(|test| test["status"] == "failed").map(|test| name_of(test)).collect();
        let invariants = tests.iter().filter(|test| test["signature"].as_str().is_some_and(|it| it.ends_with("()")));
        let checks: u64 = invariants.filter_map(|test| test["runs"].as_u64()).sum();
        let calls = report["executions"].as_u64().unwrap().saturating_sub(checks);
        (Run { broken, calls, seconds: elapsed(&report).as_secs_f64() }, tests.len() as u64)
    }

    /// Interrupts the run once it has had its seconds of CPU time. The `stages` are switched off.
    pub(crate) fn timeline(&self, binary: &Path, stages: &str) -> Timeline {
        let mut fuzz = self.fuzz(binary, UNLIMITED);
        let (output, clock) =
            output_by_cpu_time(fuzz.env("BELLWETHER_WITHOUT_STAGES", stages), self.seconds as f64, "INT");
        let ended = Instant::now();
        let report = read_report(&output);
        // The search began no later than this.
        let start = ended - elapsed(&report);
        let findings = report["findings"].as_array().unwrap();
        let mut failures = BTreeMap::new();
        for test in self.shared_tests(&report).into_iter().filter(|test| test["status"] == "failed") {
            let finding = findings.iter().find(|finding| finding["id"] == test["finding"]);
            let finding = finding.unwrap_or_else(|| panic!("the report lacks the finding of {test}"));
            failures.insert(name_of(test), clock.at(start + elapsed(finding)));
        }
        Timeline { failures, branches: report["contracts"][0]["branches"]["covered"].as_u64() }
    }

    fn fuzz(&self, binary: &Path, seconds: u64) -> Command {
        let mut fuzz = Command::new(binary);
        fuzz.current_dir(&self.copy.root).args(["fuzz", "--trust", "--workers=1", "--format=json"]).args(self.file);
        fuzz.args(["--contract", self.contract, &format!("--seed={}", self.seed), &format!("--seconds={seconds}")]);
        fuzz.args(self.config.map(|file| format!("--harness-config={file}")));
        fuzz
    }

    /// The tests that the other tools run too. forge does not run the Echidna properties that a test contract inherits.
    fn shared_tests<'r>(&self, report: &'r Value) -> Vec<&'r Value> {
        let contracts = report["contracts"].as_array().into_iter().flatten();
        let mut tests = Vec::from_iter(contracts.filter_map(|contract| contract["tests"].as_array()).flatten());
        if self.config.is_none() {
            tests.retain(|test| ["invariant", "test"].iter().any(|prefix| name_of(test).starts_with(prefix)));
        }
        assert!(!tests.is_empty(), "{} has no tests: {}", self.contract, report["errors"]);
        tests
    }

    /// forge runs one campaign for each test, so the tests share the time. Only invariants that hold count for its speed.
    pub(crate) fn forge(&self, tests: u64) -> Run {
        forget_failures(self.copy);
        let (mut forge, seconds) = (self.copy.forge(), self.seconds.div_ceil(tests));
        forge.args(["--match-contract", &format!("^{}$", self.contract), "--fuzz-seed", &self.seed.to_string()]);
        for kind in ["INVARIANT", "FUZZ"] {
            forge.env(format!("FOUNDRY_{kind}_RUNS"), u32::MAX.to_string());
            forge.env(format!("FOUNDRY_{kind}_TIMEOUT"), seconds.to_string());
        }
        let output = forge.env("FOUNDRY_INVARIANT_SHRINK_RUN_LIMIT", "0").output().unwrap();
        let mut run = Run::default();
        for (name, test) in results_in(&output).unwrap_or_else(|text| panic!("forge ran no test: {text}")) {
            if test["status"] == "Failure" {
                run.broken.extend(name.rsplit("::").next().map(function_name));
            } else if let Some(calls) = test["kind"]["Invariant"]["calls"].as_u64() {
                run.calls += calls;
                run.seconds += seconds as f64;
            }
        }
        run
    }
}

/// Runs a command until it ends, and sends it the signal after its seconds of CPU time.
pub(crate) fn output_by_cpu_time(command: &mut Command, seconds: f64, signal: &str) -> (Output, CpuClock) {
    let errors = tempfile::NamedTempFile::new().unwrap();
    let mut child = command.stdout(Stdio::piped()).stderr(errors.reopen().unwrap()).spawn().unwrap();
    let mut pipe = child.stdout.take().unwrap();
    let reader = thread::spawn(move || {
        let mut stdout = Vec::new();
        pipe.read_to_end(&mut stdout).unwrap();
        stdout
    });
    // An ended process keeps its entry in `/proc` until it is waited for.
    let clock = CpuClock::follow(&child, seconds, signal, || reader.is_finished());
    let status = child.wait().unwrap();
    (Output { status, stdout: reader.join().unwrap(), stderr: fs::read(errors.path()).unwrap() }, clock)
}

pub(crate) fn read_report(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("bellwether wrote no report: {}", String::from_utf8_lossy(&output.stderr)))
}

/// The time of a report or a finding since the search began.
fn elapsed(item: &Value) -> Duration {
    Duration::from_millis(item["elapsed_ms"].as_u64().unwrap())
}

pub(crate) fn function_name(signature: &str) -> String {
    signature.split_once('(').map_or(signature, |(name, _)| name).to_owned()
}

fn name_of(test: &Value) -> String {
    test["name"].as_str().unwrap().to_owned()
}

/// Deletes the counterexamples that forge would replay first.
pub(crate) fn forget_failures(copy: &ProjectCopy) {
    for remains in ["cache/invariant", "cache/fuzz"] {
        let _ = fs::remove_dir_all(copy.root.join(remains));
    }
}
