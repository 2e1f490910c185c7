//! A [`ContractResult`] is the fuzzing progress of one contract, or the reason why it was not fuzzed, and the outcome of
//! each target.

use super::path::path;
use bellwether_finding::Finding;
use bellwether_fuzzer::{Progress, Share, Target, TargetReport, TargetState};
use bellwether_source::compile::{Build, ContractId};
use bellwether_world::harness::{HarnessKind, Member};
use std::time::Duration;

/// A contract at the end of the run.
#[derive(Debug, Clone)]
pub struct ContractResult {
    /// The project's root, as the user gave it.
    pub project: String,
    /// The source's name, relative to the root.
    pub file: String,
    /// The line of its definition, from 1.
    pub line: u32,
    /// The contract's name.
    pub name: String,
    /// The kind of its harness.
    pub kind: HarnessKind,
    /// The compiler's version: `0.8.37`.
    pub solc: String,
    /// Why the contract was not fuzzed, if no transaction ran.
    pub not_fuzzed: Option<String>,
    /// Whether a longer run would not help: it cannot be deployed, or has no callable function.
    pub cannot_be_fuzzed: bool,
    /// The instances in the contract's world, the main instance first. Empty without a session.
    pub world: Vec<Member>,
    /// The test contract whose `setUp()` provides one of its worlds.
    pub suite: Option<String>,
    /// Transactions executed.
    pub executions: u64,
    /// Additional transactions, run in counterfactual replays to triage findings.
    pub trial_runs: u64,
    /// Paths kept.
    pub paths: usize,
    /// Covered and total branch edges in its source.
    pub branches: Share,
    /// Covered and total instructions in its runtime code.
    pub instructions: Share,
    /// Its targets, in their order.
    pub targets: Vec<TargetResult>,
    /// The time spent on lookahead.
    pub lookahead: Duration,
}

/// A target at the end of the run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TargetResult {
    /// The source's name, relative to the root.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// Whether the target is a failure on the line, and not the line itself.
    pub fails: bool,
    /// The outcome.
    pub state: TargetState,
}

/// The advice for a contract that cannot be fuzzed.
const REMEDY: &str = "To have it fuzzed, add a test contract whose `setUp()` deploys it, or give its arguments in `[world]` of \
                      bellwether.toml; `--exclude` leaves its file out.";

impl ContractResult {
    /// Why the contract was not fuzzed, with a remedy; `None` if it was fuzzed.
    pub fn told_not_fuzzed(&self) -> Option<String> {
        let reason = self.not_fuzzed.as_ref()?;
        Some(if self.cannot_be_fuzzed && self.kind == HarnessKind::Contract {
            format!("{reason}. {REMEDY}")
        } else {
            reason.clone()
        })
    }

    /// Its branch coverage, as text.
    pub(super) fn branch_summary(&self) -> String {
        let share = (self.branches.covered * 100).checked_div(self.branches.known);
        share.map_or_else(|| "no branches".to_owned(), |percent| format!("{percent} % of branches"))
    }

    /// Whether a finding of the same project is a failure of this contract.
    pub(super) fn has(&self, finding: &Finding) -> bool {
        finding.harness.build.shown_name(finding.failing_contract()) == (&self.file, &self.name)
    }

    /// Its project, file and name.
    pub(super) fn key(&self) -> [String; 3] {
        [&self.project, &self.file, &self.name].map(String::clone)
    }

    /// Its file and name, as `--contract` takes them: `src/Vault.sol:Vault`.
    pub(super) fn place(&self) -> String {
        format!("{}:{}", path(&self.project, &self.file), self.name)
    }

    /// The result for a contract that ran no transaction.
    pub(super) fn not_fuzzed(project: &str, build: &Build, id: ContractId, why: String) -> Self {
        let (file, name) = build.shown_name(id);
        let (source, span) = build.shown_at(id);
        let solc = &build.contract(id).solc;
        Self {
            project: project.to_owned(),
            file: file.to_owned(),
            line: build.source(source).lines.line(span.start),
            name: name.to_owned(),
            kind: HarnessKind::of(build, id),
            solc: format!("{}.{}.{}", solc.major, solc.minor, solc.patch),
            not_fuzzed: Some(why),
            cannot_be_fuzzed: false,
            world: Vec::new(),
            suite: None,
            executions: 0,
            trial_runs: 0,
            paths: 0,
            branches: Share::default(),
            instructions: Share::default(),
            targets: Vec::new(),
            lookahead: Duration::ZERO,
        }
    }

    /// A contract with a session, which was being fuzzed or waited for its turn when the run ended.
    pub(super) fn of_session(project: &str, progress: Progress, reaching: &TargetReport, waited: &str) -> Self {
        let Progress { harness, suite, executions, trial_runs, given_up, paths, branches, instructions, .. } = progress;
        let waiting = Self::not_fuzzed(project, &harness.build, harness.contract, waited.to_owned());
        let cannot_be_fuzzed = executions == 0 && given_up.is_some();
        let not_fuzzed = (executions == 0).then(|| given_up.unwrap_or_else(|| waited.to_owned()));
        let (targets, lookahead) = (targets(reaching), reaching.lookahead);
        Self {
            world: harness.members(),
            suite,
            not_fuzzed,
            cannot_be_fuzzed,
            executions,
            trial_runs,
            paths,
            branches,
            instructions,
            targets,
            lookahead,
            ..waiting
        }
    }
}

fn targets(reaching: &TargetReport) -> Vec<TargetResult> {
    let result = |(target, state): &(Target, TargetState)| TargetResult {
        file: reaching.harness.build.source(target.source).name.clone(),
        line: target.line,
        fails: target.fails,
        state: *state,
    };
    reaching.targets.iter().map(result).collect()
}
