//! A [`Replayer`] runs lines in the world of a test contract, and says whether they show a finding.

use super::{
    line::{Line, completed, sequence, transactions},
    recorded::Suite,
};
use crate::script::Script;
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_finding::{Finding, shows, triage};
use bellwether_oracle::oracle::{self, OracleSet, traits};
use bellwether_world::{
    harness::{Action, Harness},
    input::Transaction,
};
use std::sync::Arc;

// These limits are heuristics.
/// The gas of all runs in one test contract.
pub(super) const MAX_GAS: u64 = 1_800_000_000;
/// The least that a call and a judgement count for.
const GAS_OF_CALL: u64 = 100_000;
const GAS_OF_JUDGEMENT: u64 = 8_000_000;

pub(super) struct Replayer<'a> {
    suite: &'a Suite,
    world: &'a Arc<Harness>,
    finding: &'a Finding,
    /// Whether the oracle sees the violation in a replay.
    is_seen: bool,
    /// Whether that is proof enough.
    pub(super) is_evident: bool,
    executor: Executor,
    oracles: OracleSet,
    /// The calls of the latest run, each with the state after it.
    latest: Vec<(Transaction, Snapshot)>,
    /// The gas of all runs so far.
    pub(super) gas: u64,
}

/// How the last call of some lines ends, if the others succeed.
#[derive(PartialEq, Eq)]
pub(super) enum End {
    Violates,
    Succeeds,
    Fails,
}

impl<'a> Replayer<'a> {
    pub(super) fn new(suite: &'a Suite, finding: &'a Finding) -> Self {
        let world = &suite.world;
        let from = &finding.harness;
        let of = |harness| OracleSet::of(harness, oracle::find(finding.violation.oracle).into_iter());
        let oracles = of(world);
        let mut executor = world.executor();
        executor.set_instruments(oracles.instruments());
        let is_seen = shows(from, &mut from.executor(), &mut of(from), &finding.sequence, &finding.violation);
        let is_evident = is_seen && traits(finding.violation.oracle).user_check.is_some();
        Self { suite, world, finding, is_seen, is_evident, executor, oracles, latest: Vec::new(), gas: 0 }
    }

    /// The lines that succeed, up to the first that has the violation. `None` if no line has it.
    pub(super) fn up_to_violation(&mut self, lines: Vec<Line>) -> Option<Vec<Line>> {
        let mut kept = Vec::new();
        for line in lines {
            kept.push(line);
            match self.end(&kept) {
                Some(End::Violates) => return sequence(self.suite, &kept).map(|_| kept),
                Some(End::Succeeds) => {}
                Some(End::Fails) | None => drop(kept.pop()),
            }
        }
        None
    }

    /// The last earlier line without which the last one has no violation. A line that only lets the last one succeed does not count.
    pub(super) fn cause<'l>(&mut self, lines: &'l [Line]) -> Option<&'l Line> {
        if !self.is_evident {
            return None;
        }
        let succeeds = !self.finding.story.steps.last()?.failed;
        let mut earlier = (0..lines.len() - 1).rev().filter(|at| lines[*at].function(self.world).is_some());
        let at = earlier.find(|at| match self.end(&[&lines[..*at], &lines[at + 1..]].concat()) {
            Some(End::Succeeds) => true,
            Some(End::Fails) => !succeeds && self.finding.proof.annotation().is_some(),
            Some(End::Violates) | None => false,
        })?;
        Some(&lines[at])
    }

    pub(super) fn shows(&mut self, lines: &[Line]) -> bool {
        let is_candidate = match self.end(lines) {
            Some(End::Violates) => true,
            Some(_) => !self.is_seen,
            None => false,
        };
        if !is_candidate || sequence(self.suite, lines).is_none() {
            return false;
        }
        self.is_evident || self.gas < MAX_GAS && self.judged(lines).is_some()
    }

    /// The finding with the calls of some lines, if its oracle says the same of them.
    pub(super) fn judged(&mut self, lines: &[Line]) -> Option<Finding> {
        let (finding, sequence) = (self.finding, sequence(self.suite, lines)?);
        self.gas += GAS_OF_JUDGEMENT;
        let same = self.oracles.without_search(|oracles| {
            let confirmed = triage(self.world, oracles, sequence.clone(), finding.violation).ok();
            tracing::debug!(is_confirmed = confirmed.is_some(), calls = %sequence.to_json(&self.world.calls), "an edit is judged");
            let confirmed = confirmed?;
            let [ours, theirs] = [&sequence, &confirmed.sequence].map(|it| Script::of(self.world, it).steps);
            (ours == theirs).then(|| confirmed.into_finding(oracles, finding.level, finding.discovery))
        })?;
        (same.what == finding.what).then(|| Finding { id: finding.id.clone(), ..same })
    }

    pub(super) fn state_after(&mut self, lines: &[Line]) -> Option<Snapshot> {
        self.replay(&transactions(lines, self.suite.start.moment().timestamp))
    }

    /// `None` if an earlier call fails, or a statement lacks one that it needs.
    pub(super) fn end(&mut self, lines: &[Line]) -> Option<End> {
        completed(self.suite, lines)?;
        let mut calls = transactions(lines, self.suite.start.moment().timestamp);
        let Some(last) = calls.pop() else { return Some(End::Succeeds) };
        let state = self.replay(&calls)?;
        let (succeeded, violates, _) = self.run(&state, &last);
        Some(match (violates && !lines.last()?.calls().is_empty(), succeeded) {
            (true, _) => End::Violates,
            (false, true) => End::Succeeds,
            (false, false) => End::Fails,
        })
    }

    /// The state after calls that all succeed. A prefix of the latest ones runs once.
    fn replay(&mut self, calls: &[Transaction]) -> Option<Snapshot> {
        let common = self.latest.iter().zip(calls).take_while(|((known, _), call)| known == *call).count();
        self.latest.truncate(common);
        let mut state = self.latest.last().map_or(&self.suite.start, |(_, state)| state).clone();
        for call in &calls[common..] {
            let (succeeded, violates, after) = self.run(&state, call);
            // A test ends at its first failing check.
            state = (succeeded && !(violates && self.is_evident)).then_some(after)?;
            self.latest.push((call.clone(), state.clone()));
        }
        Some(state)
    }

    /// Whether a call succeeds, whether it has the violation, and the state after it.
    fn run(&mut self, state: &Snapshot, call: &Transaction) -> (bool, bool, Snapshot) {
        let world = self.world;
        let (outcome, after) = world.world.act(&mut self.executor, &world.calls, Action::Call(call), state);
        self.gas += outcome.gas.max(GAS_OF_CALL);
        let has_code = call.at.is_none_or(|at| state.has_code(at));
        let violates = self.oracles.judge(&self.executor, &outcome).contains(&self.finding.violation);
        (has_code && outcome.status == Status::Success, violates, after)
    }
}
