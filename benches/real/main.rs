//! Counts the published bugs in unreduced projects that an executable reports, with one worker. `README.md` beside this
//! file explains the lists and the options.

mod project;
mod regression;
#[path = "../support/mod.rs"]
mod support;

use project::{Bug, Edit, Project, stage};
use serde::Deserialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    error::Error,
    fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};
use support::{
    arguments::Arguments,
    report::{exit_code, line},
};

const USAGE: &str = "usage: cargo bench --bench real -- EXECUTABLE FOLDER [--held-out] [--new] [--no-rule] [--tests] [--fixed] \
                     [--together] [--only PROJECT[:BUG],...] [--seeds N] [--seconds N] [--forge PROGRAM]";

struct Options {
    executable: PathBuf,
    has_rules: bool,
    has_tests: bool,
    is_fixed: bool,
    /// Whether all rules of a project are inserted at once, so that a contract's bugs share one run.
    is_together: bool,
    seconds: u64,
}

/// The runs on one project.
struct Runs<'a> {
    options: &'a Options,
    project: &'a Project,
    original: PathBuf,
    /// Always the same folder, so that the compile cache serves later runs.
    copy: PathBuf,
}

#[derive(Deserialize)]
struct Report {
    findings: Vec<Finding>,
    contracts: Vec<Contract>,
}

#[derive(Deserialize)]
struct Contract {
    #[serde(default)]
    annotations: Vec<Verdict>,
    #[serde(default)]
    functions: Vec<Verdict>,
}

#[derive(Deserialize)]
struct Verdict {
    file: String,
    line: usize,
    #[serde(alias = "status")]
    state: String,
}

#[derive(Deserialize)]
struct Finding {
    id: String,
    oracle: String,
    severity: String,
    file: String,
    line: usize,
    elapsed_ms: u64,
}

fn main() -> ExitCode {
    exit_code(run(), USAGE)
}

fn run() -> Result<(), Box<dyn Error>> {
    let mut arguments = Arguments::of_process();
    let lists = if arguments.flag("--new") { "benches/real/new" } else { "benches/real/projects" };
    let held_out = arguments.flag("--held-out");
    let has_rules = !arguments.flag("--no-rule");
    let has_tests = arguments.flag("--tests");
    let is_fixed = arguments.flag("--fixed");
    let is_together = arguments.flag("--together");
    let only = arguments.list("--only")?;
    let seeds = arguments.seeds()?;
    let seconds = arguments.number("--seconds", 60)?;
    let forge = arguments.path("--forge")?.map(std::path::absolute).transpose()?;
    let [executable, folder] = arguments.paths()?;
    let options =
        Options { executable: std::path::absolute(executable)?, has_rules, has_tests, is_fixed, is_together, seconds };

    line("| Project | Bug | Seed | Reported | Other errors and warnings |\n|---|---|---:|---|---|");
    let mut results = Vec::new();
    for (name, project) in chosen_projects(lists, held_out, &only)? {
        let variant = format!("{name}-{}{}{}", u8::from(has_rules), u8::from(has_tests), u8::from(is_fixed));
        let copy = Path::new(env!("CARGO_TARGET_TMPDIR")).join("real").join(variant);
        let runs = Runs { options: &options, project: &project, original: folder.join(&name), copy };
        for bugs in runs.groups() {
            for seed in seeds.clone() {
                let report = runs.fuzz(&bugs, seed)?;
                let others = report
                    .findings
                    .iter()
                    .filter(|finding| !project.bugs.iter().any(|bug| runs.is_of_rule(finding, bug)));
                let others = Vec::from_iter(
                    others.map(|Finding { oracle, file, line, .. }| format!("{oracle} at {file}:{line}")),
                )
                .join(", ");
                for bug in &bugs {
                    let is_reported = runs.is_reported(bug, &report.findings)?;
                    let result = if is_reported {
                        "yes"
                    } else if runs.is_held(bug, &report) {
                        "no, with ✓"
                    } else {
                        "no"
                    };
                    line(&format!("| {name} | {} | {seed} | {result} | {others} |", bug.id));
                    results.push(is_reported);
                }
                if let Some(forge) = &forge {
                    runs.judge_tests(forge, &bugs, &report.findings)?;
                }
            }
        }
    }
    line(&format!(
        "| All | | | {} of {} | |",
        results.iter().filter(|is_reported| **is_reported).count(),
        results.len()
    ));
    Ok(())
}

/// The projects of one half, with the bugs that `only` names, or with all if it is empty.
fn chosen_projects(lists: &str, held_out: bool, only: &[String]) -> Result<BTreeMap<String, Project>, Box<dyn Error>> {
    let mut projects = projects(lists)?;
    projects.retain(|_, project| project.held_out == held_out);
    let selects = |word: &str, name: &str, bug: &Bug| word == name || word == format!("{name}:{}", bug.id);
    for word in only {
        if !projects.iter().any(|(name, project)| project.bugs.iter().any(|bug| selects(word, name, bug))) {
            return Err(format!("{word} is no project or bug of this half; check the name and --held-out").into());
        }
    }
    for (name, project) in &mut projects {
        project.bugs.retain(|bug| only.is_empty() || only.iter().any(|word| selects(word, name, bug)));
    }
    Ok(projects)
}

fn projects(lists: &str) -> Result<BTreeMap<String, Project>, Box<dyn Error>> {
    let mut projects = BTreeMap::new();
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(lists))? {
        let entry = entry?;
        if let Some(name) = entry.file_name().to_string_lossy().strip_suffix(".json") {
            projects.insert(name.to_owned(), serde_json::from_slice(&fs::read(entry.path())?)?);
        }
    }
    Ok(projects)
}

impl Runs<'_> {
    /// The bugs of each run.
    fn groups(&self) -> Vec<Vec<&Bug>> {
        let bugs = &self.project.bugs;
        if !self.options.is_together {
            return bugs.iter().map(|bug| vec![bug]).collect();
        }
        let contracts = BTreeSet::from_iter(bugs.iter().map(|bug| &bug.contract));
        contracts.into_iter().map(|contract| bugs.iter().filter(|bug| bug.contract == *contract).collect()).collect()
    }

    /// One run. For a single rule, it stops as soon as that is broken.
    fn fuzz(&self, bugs: &[&Bug], seed: u64) -> Result<Report, Box<dyn Error>> {
        let Options { has_rules, is_fixed, is_together, seconds, .. } = *self.options;
        self.stage(self.edits(bugs, is_fixed))?;
        let contract = &bugs[0].contract;
        if self.options.has_tests {
            // A run by the clock would search while the tests still compile. One by transactions waits for them.
            self.command(&format!("fuzz --trust --workers 1 --contract {contract} --seed 0 --executions 1"))
                .output()?;
        }
        let fuzz =
            format!("fuzz --trust --format json --workers 1 --contract {contract} --seed {seed} --seconds {seconds}");
        if has_rules && !is_fixed && !is_together {
            let report = self.report(&format!("{fuzz} --fail-fast"))?;
            if report.findings.is_empty() || self.is_reported(bugs[0], &report.findings)? {
                return Ok(report);
            }
        }
        self.report(&fuzz)
    }

    /// The rules of a run, with or without the fixes.
    fn edits<'b>(&'b self, bugs: &[&'b Bug], is_fixed: bool) -> Vec<&'b Edit> {
        let mut edits = Vec::new();
        for bug in if self.options.is_together { self.project.bugs.iter().collect() } else { bugs.to_vec() } {
            if self.options.has_rules {
                edits.push(&bug.rule);
            }
            if is_fixed {
                edits.extend(&bug.fix);
            }
        }
        edits
    }

    /// The report of a command, with the errors and warnings that were found in time. A run goes on while via-IR compiles.
    fn report(&self, command: &str) -> Result<Report, Box<dyn Error>> {
        let output = self.command(command).output()?;
        let Ok(mut report) = serde_json::from_slice::<Report>(&output.stdout) else {
            return Err(
                format!("{}: no report\n{}", self.copy.display(), String::from_utf8_lossy(&output.stderr)).into()
            );
        };
        report.findings.retain(|finding| {
            matches!(finding.severity.as_str(), "error" | "warning")
                && finding.elapsed_ms <= 1_000 * self.options.seconds
        });
        Ok(report)
    }

    /// Whether the rule has ✓: an annotation itself, or the function of an `assert`.
    fn is_held(&self, bug: &Bug, report: &Report) -> bool {
        let text = fs::read_to_string(self.copy.join(&bug.rule.file)).unwrap_or_default();
        let rule = bug.rule.insert.as_deref().unwrap_or_default();
        let Some(index) = text.lines().position(|line| line == rule) else { return false };
        let is_annotation = rule.trim_start().starts_with("///");
        let verdicts = report
            .contracts
            .iter()
            .flat_map(|contract| if is_annotation { &contract.annotations } else { &contract.functions });
        let above = verdicts.filter(|verdict| verdict.file == bug.rule.file && verdict.line <= index + 1);
        above
            .max_by_key(|verdict| verdict.line)
            .is_some_and(|verdict| matches!(verdict.state.as_str(), "holds" | "held"))
    }

    /// Without rules, a finding shows a bug if that bug's fix makes its replay pass.
    fn is_reported(&self, bug: &Bug, findings: &[Finding]) -> Result<bool, Box<dyn Error>> {
        if self.options.has_rules {
            return Ok(findings.iter().any(|finding| self.is_of_rule(finding, bug)));
        }
        self.stage(bug.fix.iter().collect())?;
        for finding in findings {
            if self.command(&format!("replay {} --trust", finding.id)).output()?.status.code() == Some(1) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn is_of_rule(&self, finding: &Finding, bug: &Bug) -> bool {
        if !matches!(finding.oracle.as_str(), "annotation" | "assertion") || finding.file != bug.rule.file {
            return false;
        }
        let text = fs::read_to_string(self.copy.join(&finding.file)).unwrap_or_default();
        text.lines().nth(finding.line - 1) == bug.rule.insert.as_deref()
    }

    fn stage(&self, edits: Vec<&Edit>) -> Result<(), Box<dyn Error>> {
        let left_out = if self.options.has_tests { &[][..] } else { &self.project.tests };
        stage(&self.original, &self.copy, left_out, edits)
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(&self.options.executable);
        command.current_dir(&self.copy).args(arguments.split(' '));
        command
    }
}
