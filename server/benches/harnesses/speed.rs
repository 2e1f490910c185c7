//! Compares the speed of tests and handler calls, in CPU time without start-up and solc. Needs Linux.
//!
//! Bellwether runs some tests more often than others, and tests differ in cost. So forge's time is what it would need for the
//! same number of runs of each test. forge checks one invariant in a campaign, and Bellwether all of them.
//! Its handler calls are all transactions but the runs of tests and invariants, so they include probes and rejected inputs.

use crate::{
    copy::{ProjectCopy, results_in},
    tools::{UNLIMITED, forget_failures, output_by_cpu_time, read_report},
};
use serde_json::Value;
use std::{collections::BTreeMap, path::Path, process::Command};

pub(crate) const HEADER: &str = "\
| contract | test runs | handler calls | per CPU second: ours | forge's | ratio | start-up, CPU seconds: ours | forge's |
|---|---:|---:|---:|---:|---:|---:|---:|";
/// The length of forge's sequences. Its default of 500 would leave few of them.
const DEPTH: u64 = 100;
/// The CPU time after which a run counts as stuck.
const MAX_SECONDS: f64 = 3_600.0;

pub(crate) struct Comparison<'a> {
    pub(crate) copy: &'a ProjectCopy,
    pub(crate) binary: &'a Path,
    pub(crate) contract: &'a str,
    pub(crate) seconds: u64,
    /// forge's runs of each fuzz test, and its handler calls for each invariant.
    pub(crate) forge_runs: u64,
}

/// forge's CPU seconds for a unit of work, in the tests that pass.
#[derive(Default)]
struct Prices {
    /// By the signature of the test.
    run: BTreeMap<String, f64>,
    /// `None` without invariants.
    handler_call: Option<f64>,
}

impl Comparison<'_> {
    /// A row of the table, summed over these seeds.
    pub(crate) fn row(&self, seeds: impl Iterator<Item = u64>) -> String {
        self.copy.forge_with(&["build"]).output().unwrap();
        // The first run of each tool compiles, so the shortest counts.
        let our_start = (0..3).map(|_| self.bellwether(0, "--executions=1", MAX_SECONDS).1).fold(f64::MAX, f64::min);
        let their_start = (0..2).map(|_| self.forge_start()).fold(f64::MAX, f64::min);
        let (mut runs, mut calls, mut ours, mut theirs) = (0.0, 0.0, 0.0, 0.0);
        for seed in seeds {
            let prices = self.prices(seed, their_start);
            let (report, seconds) =
                self.bellwether(seed, &format!("--seconds={UNLIMITED}"), our_start + self.seconds as f64);
            ours += seconds - our_start;
            let mut others = report["executions"].as_f64().unwrap();
            for test in report["contracts"].as_array().unwrap().iter().filter_map(|it| it["tests"].as_array()).flatten()
            {
                let count = test["runs"].as_f64().unwrap();
                others -= count;
                if let Some(price) = prices.run.get(test["signature"].as_str().unwrap()) {
                    (runs, theirs) = (runs + count, theirs + count * price);
                }
            }
            if let Some(price) = prices.handler_call {
                (calls, theirs) = (calls + others, theirs + others * price);
            }
        }
        assert!(runs + calls > 0.0, "{} has no test or invariant that passes", self.contract);
        assert!(
            ours > 0.0 && theirs > 0.0,
            "{ours} and {theirs} CPU seconds beyond start-up; raise --seconds and --forge-runs"
        );
        let [our_rate, their_rate] = [ours, theirs].map(|seconds| (runs + calls) / seconds);
        let rates = format!("{our_rate:.0} | {their_rate:.0} | {:.2}", theirs / ours);
        format!("| {} | {runs} | {calls} | {rates} | {our_start:.2} | {their_start:.2} |", self.contract)
    }

    /// forge's CPU seconds outside its tests.
    fn forge_start(&self) -> f64 {
        let (tests, seconds) = self.forge(0, 1);
        (seconds - tests.values().map(duration).sum::<f64>()).max(0.0)
    }

    /// Divides forge's CPU time among its tests, by their durations.
    fn prices(&self, seed: u64, start: f64) -> Prices {
        let (tests, seconds) = self.forge(seed, self.forge_runs);
        let scale = (seconds - start) / tests.values().map(duration).sum::<f64>();
        let (mut prices, mut calls, mut in_calls) = (Prices::default(), 0.0, 0.0);
        for (name, test) in tests.iter().filter(|(_, test)| test["status"] == "Success") {
            let seconds = scale * duration(test);
            let runs = if test["kind"]["Unit"].is_null() { test["kind"]["Fuzz"]["runs"].as_f64() } else { Some(1.0) };
            if let Some(runs) = runs {
                prices.run.insert(name.rsplit("::").next().unwrap().to_owned(), seconds / runs);
            } else if let Some(count) = test["kind"]["Invariant"]["calls"].as_f64() {
                (calls, in_calls) = (calls + count, in_calls + seconds);
                prices.handler_call = Some(in_calls / calls);
            }
        }
        prices
    }

    /// The report and the CPU seconds of a run, which is interrupted after `seconds` of those.
    fn bellwether(&self, seed: u64, limit: &str, seconds: f64) -> (Value, f64) {
        let mut fuzz = Command::new(self.binary);
        fuzz.current_dir(&self.copy.root).args(["fuzz", "--trust", "--workers=1", "--format=json", limit]);
        fuzz.args(["--contract", self.contract, &format!("--seed={seed}")]);
        let (output, clock) = output_by_cpu_time(&mut fuzz, seconds, "INT");
        (read_report(&output), clock.total())
    }

    fn forge(&self, seed: u64, runs: u64) -> (BTreeMap<String, Value>, f64) {
        forget_failures(self.copy);
        let mut forge = self.copy.forge();
        forge.args(["--match-contract", &format!("^{}$", self.contract), "--fuzz-seed", &seed.to_string()]);
        // A higher verbosity records traces, which would slow forge down.
        let settings = [
            ("VERBOSITY", 0),
            ("FUZZ_RUNS", runs),
            ("INVARIANT_RUNS", runs.div_ceil(DEPTH)),
            ("INVARIANT_DEPTH", runs.min(DEPTH)),
            ("INVARIANT_SHRINK_RUN_LIMIT", 0),
        ];
        forge.envs(settings.map(|(name, value)| (format!("FOUNDRY_{name}"), value.to_string())));
        let (output, clock) = output_by_cpu_time(&mut forge, MAX_SECONDS, "KILL");
        (results_in(&output).unwrap_or_else(|text| panic!("forge ran no test: {text}")), clock.total())
    }
}

/// The seconds of a test, which forge writes like `1s 5ms 707µs`.
fn duration(test: &Value) -> f64 {
    const UNITS: [(&str, f64); 6] = [("h", 3600.0), ("m", 60.0), ("s", 1.0), ("ms", 1e-3), ("µs", 1e-6), ("ns", 1e-9)];
    let seconds = |part: &str| {
        UNITS.iter().find_map(|(unit, seconds)| Some(part.strip_suffix(unit)?.parse::<f64>().ok()? * seconds))
    };
    test["duration"].as_str().unwrap().split(' ').map(|part| seconds(part).unwrap()).sum()
}
