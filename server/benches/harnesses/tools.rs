//! Runs one harness under each tool, with one thread.

use crate::{copy::ProjectCopy, forge::forge, process::own_time};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    env, fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Output, Stdio},
    thread,
    time::Duration,
};

/// A run by CPU time ends after this many times its seconds on the clock, as it does outside Linux.
const MAX_SLOWDOWN: u64 = 8;
const POLL: Duration = Duration::from_millis(20);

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
    /// All of Bellwether's transactions.
    pub(crate) transactions: u64,
    /// The branches of the harness that Bellwether has covered.
    pub(crate) branches: u64,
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
        self.read_report(&self.fuzz(binary, self.seconds).output().unwrap())
    }

    /// Interrupts the run once it has had its seconds of CPU time, without solc's. The `stages` are switched off.
    pub(crate) fn bellwether_by_cpu_time(&self, binary: &Path, stages: &str) -> Run {
        let mut fuzz = self.fuzz(binary, MAX_SLOWDOWN * self.seconds);
        fuzz.env("BELLWETHER_WITHOUT_STAGES", stages).stdout(Stdio::piped()).stderr(Stdio::piped());
        let child = fuzz.spawn().unwrap();
        let process = child.id();
        let output = thread::spawn(|| child.wait_with_output().unwrap());
        while !output.is_finished() && own_time(process) < Duration::from_secs(self.seconds) {
            thread::sleep(POLL);
        }
        if !output.is_finished() {
            Command::new("kill").args(["-INT", &process.to_string()]).status().unwrap();
        }
        self.read_report(&output.join().unwrap()).0
    }

    fn fuzz(&self, binary: &Path, seconds: u64) -> Command {
        let mut fuzz = Command::new(binary);
        fuzz.current_dir(&self.copy.root).args(["fuzz", "--trust", "--workers=1", "--format=json"]).args(self.file);
        fuzz.args(["--contract", self.contract, &format!("--seed={}", self.seed), &format!("--seconds={seconds}")]);
        fuzz.args(self.config.map(|file| format!("--harness-config={file}")));
        fuzz
    }

    fn read_report(&self, output: &Output) -> (Run, u64) {
        let report: Value = serde_json::from_slice(&output.stdout)
            .unwrap_or_else(|_| panic!("bellwether wrote no report: {}", String::from_utf8_lossy(&output.stderr)));
        let contracts = report["contracts"].as_array().into_iter().flatten();
        let tests = Vec::from_iter(contracts.filter_map(|it| it["tests"].as_array()).flatten());
        assert!(!tests.is_empty(), "{} has no tests: {}", self.contract, report["errors"]);
        // forge does not run the Echidna properties that a test contract inherits.
        let is_shared =
            |name: &&str| self.config.is_some() || name.starts_with("invariant") || name.starts_with("test");
        let failed = tests.iter().filter(|test| test["status"] == "failed");
        let broken = failed.filter_map(|test| test["name"].as_str()).filter(is_shared).map(str::to_owned).collect();
        let count = tests.iter().filter_map(|test| test["name"].as_str()).filter(is_shared).count();
        let invariants = tests.iter().filter(|test| test["signature"].as_str().is_some_and(|it| it.ends_with("()")));
        let checks: u64 = invariants.filter_map(|test| test["runs"].as_u64()).sum();
        let transactions = report["executions"].as_u64().unwrap();
        let branches = report["contracts"][0]["branches"]["covered"].as_u64().unwrap_or_default();
        let seconds = report["elapsed_ms"].as_f64().unwrap() / 1000.0;
        (
            Run { broken, calls: transactions.saturating_sub(checks), seconds, transactions, branches },
            count.max(1) as u64,
        )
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
        let text = String::from_utf8_lossy(&output.stdout);
        let results = text.lines().find(|line| line.contains("\"test_results\""));
        let results =
            results.unwrap_or_else(|| panic!("forge ran no test: {}", String::from_utf8_lossy(&output.stderr)));
        let (suites, mut run): (Value, _) = (serde_json::from_str(results).unwrap(), Run::default());
        let suites = suites.as_object().into_iter().flatten();
        for (name, test) in suites.filter_map(|(_, suite)| suite["test_results"].as_object()).flatten() {
            if test["status"] == "Failure" {
                run.broken.extend(name.split('(').next().map(str::to_owned));
            } else if let Some(calls) = test["kind"]["Invariant"]["calls"].as_u64() {
                (run.calls, run.seconds) = (run.calls + calls, run.seconds + seconds as f64);
            }
        }
        run
    }

    pub(crate) fn recon(&self, executable: &Path) -> Run {
        let (corpus, with_forge) = (tempfile::tempdir().unwrap(), self.copy.forge());
        let (forge, path) = (forge(), env::var_os("PATH").unwrap_or_default());
        let path = env::join_paths(forge.parent().map(Path::to_owned).into_iter().chain(env::split_paths(&path)));
        let mut recon = Command::new(executable);
        recon.envs(with_forge.get_envs().filter_map(|(name, value)| Some((name, value?)))).env("PATH", path.unwrap());
        recon.current_dir(&self.copy.root).args([
            "fuzz",
            ".",
            "--workers=1",
            "--shrink-limit=0",
            "--test-limit=1000000000",
        ]);
        recon.args(["--contract", self.contract, &format!("--seed={}", self.seed)]);
        recon.args(self.config.map(|file| format!("--config={file}"))).arg("--corpus-dir").arg(corpus.path());
        let spawned = recon.stdout(Stdio::piped()).spawn();
        let mut child = spawned.unwrap_or_else(|error| panic!("{}: {error}; give --recon", executable.display()));
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
        assert!(lines.any(|line| line.contains("Starting fuzzing campaign")), "Recon did not run {}", self.contract);
        let failed = |line: String| {
            Some(line.strip_suffix(" falsified!")?.rsplit_once("Test ")?.1.split('(').next()?.to_owned())
        };
        let reader = thread::spawn(move || lines.filter_map(failed).collect());
        // Its own `--timeout` does not end a campaign in which a property still holds.
        thread::sleep(Duration::from_secs(self.seconds));
        child.kill().and_then(|()| child.wait()).unwrap();
        Run { broken: reader.join().unwrap(), ..Run::default() }
    }
}

/// Deletes the counterexamples that forge would replay first.
pub(crate) fn forget_failures(copy: &ProjectCopy) {
    for remains in ["cache/invariant", "cache/fuzz"] {
        let _ = fs::remove_dir_all(copy.root.join(remains));
    }
}
