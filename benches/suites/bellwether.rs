//! Runs [`Bellwether`] on a target as the set has it, without the adapter that forge may get.

use crate::{
    limited,
    results::Outcome,
    set::{Signal, Target},
};
use regex::Regex;
use serde::Deserialize;
use std::{
    error::Error,
    path::{Path, PathBuf},
};

pub(super) struct Bellwether {
    pub(super) program: PathBuf,
    pub(super) seconds: u64,
}

#[derive(Deserialize)]
struct Report {
    executions: u64,
    contracts: Vec<Contract>,
    findings: Vec<Finding>,
}

#[derive(Deserialize)]
struct Contract {
    #[serde(default)]
    tests: Vec<Test>,
}

#[derive(Deserialize)]
struct Test {
    name: String,
    status: String,
    reason: Option<String>,
    finding: Option<String>,
}

#[derive(Deserialize)]
struct Finding {
    id: String,
    oracle: String,
    severity: String,
    message: String,
    executions: u64,
    elapsed_ms: u64,
}

impl Bellwether {
    /// The outcome on each seed.
    pub(super) fn search(&self, project: &Path, target: &Target, seeds: &[u64]) -> Vec<Outcome> {
        if let Err(error) = self.fuzz(project, target, "--executions 1") {
            return vec![Outcome::error(error); seeds.len()];
        }
        seeds.iter().map(|seed| self.outcome(project, target, *seed).unwrap_or_else(Outcome::error)).collect()
    }

    fn outcome(&self, project: &Path, target: &Target, seed: u64) -> Result<Outcome, Box<dyn Error>> {
        let options = format!("--seed {seed} --seconds {}", self.seconds);
        let report = self.fuzz(project, target, &format!("{options} --fail-fast"))?;
        let outcome = self.judge(&report, &target.signal)?;
        if matches!(outcome, Outcome::Found { .. }) || !report.findings.iter().any(Finding::is_serious) {
            return Ok(outcome);
        }
        // Another finding may have stopped the run early.
        self.judge(&self.fuzz(project, target, &options)?, &target.signal)
    }

    fn fuzz(&self, project: &Path, target: &Target, options: &str) -> Result<Report, Box<dyn Error>> {
        let mut command = limited(&self.program, project, self.seconds);
        command.args(["fuzz", "--format", "json", "--workers", "1"]).args(options.split(' '));
        for contract in &target.contracts {
            command.args(["--contract", contract]);
        }
        if let Signal::Test(pattern) = &target.signal {
            command.args(["--match-test", &format!(r"^({pattern})\b")]);
        }
        let output = command.output()?;
        serde_json::from_slice(&output.stdout)
            .map_err(|error| format!("no report ({error}): {}", String::from_utf8_lossy(&output.stderr)).into())
    }

    fn judge(&self, report: &Report, signal: &Signal) -> Result<Outcome, Box<dyn Error>> {
        let tests = report.tests_of(signal)?;
        let shows_bug = |finding: &&Finding| match signal {
            Signal::Oracle(oracle) => finding.oracle == *oracle,
            Signal::Test(_) | Signal::Property(_) => {
                tests.iter().any(|test| test.finding.as_ref() == Some(&finding.id))
            }
        };
        let in_time = |finding: &&Finding| finding.is_serious() && finding.elapsed_ms <= 1000 * self.seconds;
        if let Some(first) = report.findings.iter().filter(shows_bug).filter(in_time).min_by_key(|it| it.elapsed_ms) {
            return Ok(Outcome::Found {
                milliseconds: first.elapsed_ms,
                transactions: Some(first.executions),
                message: first.message.clone(),
            });
        }
        if report.executions > 0 {
            return Ok(Outcome::Missed { calls: report.executions });
        }
        match tests.iter().find(|test| test.status == "not-run") {
            Some(test) => Ok(Outcome::CannotRun { reason: test.reason.clone().unwrap_or_default() }),
            None => Err("nothing was fuzzed".into()),
        }
    }
}

impl Report {
    /// The tests or properties that a signal names.
    fn tests_of(&self, signal: &Signal) -> Result<Vec<&Test>, Box<dyn Error>> {
        let (Signal::Test(pattern) | Signal::Property(pattern)) = signal else { return Ok(Vec::new()) };
        let names = Regex::new(&format!("^({pattern})$"))?;
        let all_tests = self.contracts.iter().flat_map(|contract| &contract.tests);
        let tests = Vec::from_iter(all_tests.filter(|test| names.is_match(&test.name)));
        if tests.is_empty() {
            return Err(format!("the report has no test {pattern}").into());
        }
        Ok(tests)
    }
}

impl Finding {
    fn is_serious(&self) -> bool {
        matches!(self.severity.as_str(), "error" | "warning")
    }
}
