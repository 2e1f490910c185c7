//! The [`Search`] of `bellwether check` runs the tests, and then fuzzes and compares the affected contracts. It works in rounds of
//! fixed size, starts from the corpus that the editor and earlier checks have stored, and ends at the first breakage.

use super::{
    affected::Affected,
    breakage::{Breakage, dead_functions},
};
use crate::{
    baseline::{BaseRules, Resources},
    deadline::Deadline,
};
use anyhow::Result;
use bellwether_campaign::{Campaign, Pool, Round};
use bellwether_fuzzer::{
    verdict::{SkipKind, Test},
    work::SECOND,
};
use bellwether_source::compile::{Build, Compiler, ContractId};
use std::{
    collections::BTreeSet,
    ops::ControlFlow::{self, Break, Continue},
    sync::{
        Arc,
        mpsc::{Receiver, RecvTimeoutError},
    },
};

/// The work of one round. Heuristic, as are the following.
const ROUND: u64 = SECOND / 4;
/// The rounds of search that an edit of production code gets, and the most if its comparison stays inconclusive.
const MIN_ROUNDS: usize = 6;
const MAX_ROUNDS: usize = 20;
/// The rounds for the rules of the base. Each is followed by a search that may reach more of the edit.
const RULE_ROUNDS: usize = 6;
/// The rounds for each contract if there is no base.
const ROUNDS_PER_CONTRACT: usize = 4;
/// The most rounds for invariant tests, which otherwise get as many calls as under forge.
const INVARIANT_ROUNDS: usize = 16;
/// The most work for shrinking a finding that would fail the check.
const SHRINKING: u64 = 8 * SECOND;

/// The base's rules and its build for the diff, once that is compiled. `None` if no production code differs.
pub(super) type BaseBuild = Receiver<Result<Option<(BaseRules, Arc<Build>)>>>;

/// Why a search ended before its work was done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum EarlyEnd {
    Breakage,
    Time,
}

/// How far a search goes after the tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    OnlyTests,
    DefaultWork,
    UntilDeadline,
}

#[derive(Default)]
pub(super) struct Outcome {
    pub(super) early_end: Option<EarlyEnd>,
    /// Whether the time ran out before work that the user expects.
    pub(super) is_cut_short: bool,
    /// Why the base has no build.
    pub(super) base_error: Option<String>,
    /// The contracts whose rules were not checked, each with the reason.
    pub(super) unchecked_rules: Vec<String>,
    /// Whether the base has turned out to have the same production code, so that only the tests need to run.
    pub(super) has_same_bytecode: bool,
}

pub(super) struct Search<'a> {
    pub(super) campaign: &'a Campaign,
    pub(super) build: &'a Arc<Build>,
    pub(super) affected: &'a Affected<'a>,
    pub(super) breakage: &'a Breakage<'a>,
    pub(super) deadline: &'a Deadline,
    /// `None` once the diff has started, or if there is none.
    pub(super) base: Option<BaseBuild>,
    /// Set from the start of the diff until that of the check of rules.
    pub(super) rules: Option<BaseRules>,
    pub(super) compiler: &'a dyn Fn() -> Compiler,
    pub(super) outcome: Outcome,
}

impl Search<'_> {
    pub(super) fn run(mut self, extent: Extent) -> Outcome {
        let mut early_end = self.run_tests().break_value();
        let has_run_tests = early_end.is_none();
        if has_run_tests && extent != Extent::OnlyTests {
            early_end = self.fuzz().break_value();
        }
        if early_end.is_none() && extent == Extent::UntilDeadline && self.fuzz_on() == Break(EarlyEnd::Breakage) {
            early_end = Some(EarlyEnd::Breakage);
        }
        if early_end == Some(EarlyEnd::Time) && self.rules.is_some() && !self.campaign.edited_contracts().is_empty() {
            self.outcome
                .unchecked_rules
                .push("no rules were checked: the time ran out; allow more `--seconds`".to_owned());
        }
        // The user's own time replaces the default work, but not the tests or the comparison.
        let is_enough = extent == Extent::UntilDeadline && has_run_tests && self.base.is_none();
        let is_cut_short = early_end == Some(EarlyEnd::Time) && self.deadline.has_passed() && !is_enough;
        Outcome { early_end, is_cut_short, ..self.outcome }
    }

    /// Runs each test once, and those that an edit may affect until they have a verdict.
    fn run_tests(&self) -> ControlFlow<EarlyEnd> {
        // The planning may have been cut short.
        self.check_time()?;
        while self.round(Round::Tests(self.suites_without_verdict()), ROUND)? {}
        // Invariants and symbolic tests get their calls from the search.
        for _ in 0..INVARIANT_ROUNDS {
            if !self.round(Round::Search(self.suites_without_verdict()), ROUND / 4)? {
                break;
            }
        }
        self.judge_findings()
    }

    /// Does the default work for the changed contracts.
    fn fuzz(&mut self) -> ControlFlow<EarlyEnd> {
        let changed = self.affected.changed(self.campaign);
        let least = match (self.breakage.has_base(), self.affected.has_production_edit()) {
            (false, _) => MIN_ROUNDS.max(ROUNDS_PER_CONTRACT * changed.len()),
            (true, true) => MIN_ROUNDS.max(changed.len() / 2),
            (true, false) => 1,
        };
        for number in 0..least.max(MAX_ROUNDS) {
            let is_open = self.is_comparison_open();
            if self.outcome.has_same_bytecode || number >= least && !is_open {
                break;
            }
            self.round(Round::Search(changed.clone()), ROUND)?;
            self.start_diff()?;
            self.round(Round::Diff, if is_open { ROUND } else { ROUND / 2 })?;
            if number + 1 == least {
                self.check_rules(&changed)?;
            } else {
                self.round(Round::Rules, ROUND / 2)?;
            }
        }
        for _ in 0..INVARIANT_ROUNDS {
            if !self.round(Round::Search(self.short_invariant_suites(&changed)), ROUND)? {
                break;
            }
        }
        self.judge_findings()
    }

    /// Learns the base's rules, unless they are cached, and looks for calls that break them. Each batch is searched before the
    /// next is learned, so that a time limit costs only the last ones.
    fn check_rules(&mut self, changed: &BTreeSet<ContractId>) -> ControlFlow<EarlyEnd> {
        let Some(rules) = self.rules.take() else { return Continue(()) };
        let mut missing = rules.check_cached(self.campaign);
        loop {
            let resources = Resources {
                compiler: self.compiler,
                pool: &Pool::new(false),
                workers: self.campaign.options().workers,
                may_go_on: &|| self.check_time().is_continue(),
            };
            let notes = rules.check_next(&mut missing, self.campaign, &resources);
            self.outcome.unchecked_rules.extend(notes);
            let searched = self.search_rules(changed);
            if searched == Break(EarlyEnd::Time) {
                self.outcome.unchecked_rules.extend(rules.out_of_time(&missing));
            }
            if searched.is_break() || missing.is_empty() {
                return searched;
            }
        }
    }

    fn search_rules(&self, changed: &BTreeSet<ContractId>) -> ControlFlow<EarlyEnd> {
        self.check_time()?;
        // One broken rule does not end these rounds, so that the others are reported with it.
        for _ in 0..RULE_ROUNDS {
            if !self.work(Round::Rules, ROUND)? {
                break;
            }
            self.work(Round::Search(changed.clone()), ROUND / 2)?;
        }
        self.judge_changes()
    }

    /// Uses the rest of the time that the user has set.
    fn fuzz_on(&self) -> ControlFlow<EarlyEnd> {
        let changed = self.affected.changed(self.campaign);
        while self.round(Round::Search(changed.clone()), 4 * ROUND)? {
            self.round(Round::Diff, ROUND)?;
            self.round(Round::Rules, ROUND)?;
        }
        Continue(())
    }

    /// Runs a round, and returns whether it had anything to do.
    fn round(&self, round: Round, work: u64) -> ControlFlow<EarlyEnd, bool> {
        let has_worked = self.work(round, work)?;
        if has_worked {
            self.judge_changes()?;
        }
        Continue(has_worked)
    }

    /// The same, but no change in behaviour ends the search.
    fn work(&self, round: Round, work: u64) -> ControlFlow<EarlyEnd, bool> {
        if !self.campaign.start_round(round, work) {
            return Continue(false);
        }
        loop {
            let has_ended = self.campaign.ends_round_within(Deadline::TICK);
            // Shrinking can change a level, so only shrunk findings end the search.
            if self.campaign.findings().iter().any(|finding| finding.shrunk && self.breakage.counts(finding)) {
                return Break(EarlyEnd::Breakage);
            }
            self.check_time()?;
            if has_ended {
                return Continue(true);
            }
        }
    }

    fn judge_changes(&self) -> ControlFlow<EarlyEnd> {
        let changes = self.campaign.diff_report().changes;
        if changes.iter().any(|change| change.fails_check()) { Break(EarlyEnd::Breakage) } else { Continue(()) }
    }

    fn check_time(&self) -> ControlFlow<EarlyEnd> {
        if self.deadline.has_passed() || self.deadline.is_final() { Break(EarlyEnd::Time) } else { Continue(()) }
    }

    /// Shrinks the findings that would fail the check, and replays the stored ones that are left.
    fn judge_findings(&self) -> ControlFlow<EarlyEnd> {
        let has_candidate = || self.campaign.findings().iter().any(|finding| self.breakage.counts(finding));
        if has_candidate() || !self.campaign.unreplayed().is_empty() {
            self.round(Round::Findings, SHRINKING)?;
        }
        if has_candidate() { Break(EarlyEnd::Breakage) } else { Continue(()) }
    }

    fn suites_without_verdict(&self) -> BTreeSet<ContractId> {
        let changed = self.affected.changed(self.campaign);
        let is_due = |test: &&Test| {
            let is_affected = changed.contains(&test.contract) || self.affected.is_touched(test.contract);
            let has_only_rejects = test.verdict.gap().is_some_and(|skip| skip.kind == SkipKind::AllRejected);
            let has_run = test.verdict.runs > 0 && !test.is_invariant;
            has_only_rejects || test.is_pending() && (is_affected || !has_run)
        };
        self.campaign.tests().list.iter().filter(is_due).map(|test| test.contract).collect()
    }

    /// The changed suites with invariants that have had fewer calls than forge would make.
    fn short_invariant_suites(&self, changed: &BTreeSet<ContractId>) -> BTreeSet<ContractId> {
        let tests = self.campaign.tests().list;
        let mut suites = BTreeSet::new();
        for progress in self.campaign.progress() {
            let suite = progress.harness.contract;
            let invariants = tests.iter().filter(|test| test.contract == suite && test.is_invariant).count() as u64;
            let Some(chain) = progress.harness.world.genesis.chain() else { continue };
            // Each call is followed by the invariants.
            let calls = progress.executions / (invariants + 1);
            if invariants > 0
                && changed.contains(&suite)
                && calls < chain.invariant_runs.saturating_mul(chain.invariant_depth)
            {
                suites.insert(suite);
            }
        }
        suites
    }

    /// Whether more work may reach an edit, show its difference, or get a call through a function that has only reverted.
    fn is_comparison_open(&self) -> bool {
        let diff = self.campaign.diff_report();
        diff.edits.iter().any(|edit| !edit.is_conclusive && !edit.is_only_new())
            || !dead_functions(self.campaign, &diff.changes).is_empty()
    }

    /// Waits for the base's build, so that the diff starts after the same work on every machine.
    fn start_diff(&mut self) -> ControlFlow<EarlyEnd> {
        while let Some(base) = &self.base {
            match base.recv_timeout(Deadline::TICK) {
                Err(RecvTimeoutError::Timeout) => {
                    self.check_time()?;
                    continue;
                }
                Err(RecvTimeoutError::Disconnected) => {
                    self.outcome.base_error = Some("internal error; report it".to_owned());
                }
                Ok(Err(error)) => self.outcome.base_error = Some(format!("{error:#}")),
                Ok(Ok(Some((_, before)))) if self.affected.has_same_bytecode(&before) => {
                    self.outcome.has_same_bytecode = true;
                }
                Ok(Ok(Some((rules, before)))) => {
                    self.campaign.compare(before, self.build, || ());
                    self.rules = Some(rules);
                }
                Ok(Ok(None)) => {}
            }
            self.base = None;
        }
        Continue(())
    }
}
