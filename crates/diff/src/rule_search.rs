//! A [`RuleSearch`] looks for calls that break the baseline's rules, in one world of the current build. It attacks the fuzzer's
//! corpus as the rules were attacked on the baseline, and prefers the calls that run an edit.

use super::{
    breach::{Breach, Replayer, has_consent},
    builds::{BuildPair, Reached},
    change::Change,
    report::Diff,
    rules::{ContractRules, RuleId},
};
use bellwether_evm::evm::Observation;
use bellwether_finding::Shrinker;
use bellwether_fork::{
    budget::{catch, check},
    fork::reads::{self, OnMiss},
};
use bellwether_oracle::experiment::Access;
use bellwether_rules::{Observer, Reader, Step, TURN_GAS, Trial};
use bellwether_search::corpus::Shared;
use bellwether_world::{
    harness::Harness,
    input::{Adaptation, CallId, Sequence},
};
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

// These limits are heuristics.
/// The gas after which a search ends, which also bounds its memory.
const MAX_GAS: u64 = 6_000_000_000;
/// The most replays that try to confirm one breach.
const MAX_ATTEMPTS: u32 = 8;
/// A longer setup is not shrunk.
const SHORT_SETUP: usize = 6;

pub struct RuleSearch {
    diff: Arc<Diff>,
    harness: Arc<Harness>,
    trial: Trial,
    breaches: Breaches,
    shrinking: Option<(Breach, Shrinker)>,
    /// The examples of the diff that the trial has been given.
    examples: Vec<Arc<Change>>,
    /// Turns since the last change.
    pub stale_turns: u64,
}

struct Breaches {
    rules: Arc<ContractRules>,
    /// Those that a trial has seen, and that wait for their replay.
    unconfirmed: VecDeque<(Breach, Sequence)>,
    attempts: BTreeMap<Breach, u32>,
    /// The rule that each function was reported for.
    reported: BTreeMap<Option<CallId>, RuleId>,
}

impl Breaches {
    /// Each function gets one change, and another only if the baseline turns out to break that rule too.
    fn has_report(&self, function: Option<CallId>) -> bool {
        self.reported.get(&function).is_some_and(|rule| !self.rules.is_refuted(*rule))
    }
}

/// Checks the calls of one turn.
struct Checker<'a> {
    builds: &'a BuildPair,
    harness: &'a Harness,
    breaches: &'a mut Breaches,
}

impl RuleSearch {
    /// `None` if the diff has no rules for the world's contract. The `seeds` should reach the edits.
    pub fn new(diff: Arc<Diff>, harness: Arc<Harness>, seed: u64, seeds: Vec<Sequence>) -> Option<Self> {
        if !diff.applies_to(&harness) {
            return None;
        }
        let rules = diff.rules_of(harness.contract)?;
        let mut trial = Trial::new(harness.clone(), rules.terms[1].clone(), seed);
        trial.add(seeds);
        let breaches =
            Breaches { rules, unconfirmed: VecDeque::new(), attempts: BTreeMap::new(), reported: BTreeMap::new() };
        Some(Self { diff, harness, trial, breaches, shrinking: None, examples: Vec::new(), stale_turns: 0 })
    }

    /// Receives the fuzzers' new corpus entries and states. Those that end in an edited function go first.
    pub fn receive(&mut self, new_entries: Vec<Shared>) {
        let sequences = new_entries.into_iter().map(|shared| match shared {
            Shared::Entry(entry) => entry.state.sequence_with(&entry.transaction),
            Shared::State(state) => state.sequence(),
        });
        let (at_edit, others): (Vec<_>, Vec<_>) = sequences.partition(|sequence| {
            let definition = sequence.transactions.last().and_then(|last| self.harness.definition(last.call));
            definition.is_some_and(|definition| self.diff.builds.is_edited_function(definition))
        });
        self.trial.add_urgent(at_edit);
        self.trial.add(others);
        self.take_examples();
    }

    /// The calls on which the two builds differ are the most likely to break a rule.
    fn take_examples(&mut self) {
        for example in self.diff.examples() {
            if self.examples.iter().any(|known| Arc::ptr_eq(known, &example)) {
                continue;
            }
            if example.harness.key() == self.harness.key() {
                let adaptation = Adaptation::between(&example.harness.calls, &self.harness.calls);
                self.trial.add_urgent([adaptation.sequence(&example.sequence)]);
            }
            self.examples.push(example);
        }
    }

    pub fn has_backlog(&self) -> bool {
        self.is_shrinking() || self.trial.has_backlog() && !self.is_spent()
    }

    /// Whether a breach is not confirmed or not shrunk yet.
    pub fn is_shrinking(&self) -> bool {
        self.shrinking.is_some() || !self.breaches.unconfirmed.is_empty()
    }

    /// Whether it has had all its work.
    pub fn is_spent(&self) -> bool {
        self.trial.gas() >= MAX_GAS && !self.is_shrinking()
    }

    /// Works for one turn. Returns the transactions and the gas that it took.
    pub fn run(&mut self, stop: &dyn Fn() -> bool) -> (u64, u64) {
        self.stale_turns += 1;
        let diff = self.diff.clone();
        let harness = self.harness.clone();
        if self.is_shrinking() {
            let rules = self.breaches.rules.clone();
            let mut replayer = Replayer { builds: &diff.builds, harness: &harness, rules: &rules, runs: 0, gas: 0 };
            if self.shrinking.is_some() {
                self.shrink(&mut replayer, stop);
            } else {
                self.confirm_next(&mut replayer);
            }
            return (replayer.runs, replayer.gas);
        }
        let gas = self.trial.gas();
        let mut checker = Checker { builds: &diff.builds, harness: &harness, breaches: &mut self.breaches };
        let (runs, _) = reads::with_policy(OnMiss::Drop, || self.trial.run(TURN_GAS, &mut checker, stop));
        (runs, self.trial.gas() - gas)
    }

    fn confirm_next(&mut self, replayer: &mut Replayer<'_>) {
        let Some((breach, sequence)) = self.breaches.unconfirmed.front() else { return };
        let is_open = !self.breaches.has_report(breach.function) && !replayer.rules.is_refuted(breach.rule);
        if is_open && replayer.confirm(*breach, sequence).is_some() {
            self.shrinking = Some((*breach, Shrinker::of(sequence.clone())));
        }
        // An interruption leaves it in the queue.
        self.breaches.unconfirmed.pop_front();
    }

    /// A change is published only once it is shrunk, since the shorter calls may also break the rule on the baseline.
    fn shrink(&mut self, replayer: &mut Replayer<'_>, stop: &dyn Fn() -> bool) {
        let Some((breach, shrinker)) = &mut self.shrinking else { return };
        let setup = shrinker.best().setup.clone();
        let is_done = shrinker.run(&self.harness, |candidate| {
            if setup.steps().len() > SHORT_SETUP && candidate.setup != setup {
                return Some(false);
            }
            if replayer.gas >= TURN_GAS || stop() {
                return None;
            }
            catch(|| replayer.shows(*breach, candidate)).ok()
        });
        check();
        if !is_done {
            return;
        }
        if let Some((group, change)) = replayer.confirm(*breach, shrinker.best()) {
            self.breaches.reported.insert(breach.function, breach.rule);
            self.diff.publish(group, change);
            self.stale_turns = 0;
        }
        self.shrinking = None;
    }
}

impl Observer for Checker<'_> {
    fn favours(&self, observation: &Observation) -> bool {
        !self.builds.touched(&observation.blocks, &mut Reached::default()).is_empty()
    }

    fn observe(&mut self, step: Step<'_>, _: &mut Reader<'_>) {
        let Some(call) = &step.observed else { return };
        let function = step.transaction().map(|transaction| transaction.call);
        if self.breaches.has_report(function) {
            return;
        }
        let Breaches { rules, unconfirmed, attempts, .. } = &mut *self.breaches;
        for (id, [_, rule]) in rules.rules.iter().enumerate().filter(|(_, [_, rule])| rule.is_broken_by(call)) {
            let is_new = step.transaction().is_some_and(|last| self.builds.calls_new_function(self.harness, last));
            let is_overridden = is_new && rule.yields_to_privilege() && call.access != Some(Access::Public);
            let breach = Breach { rule: id, function };
            let attempts = attempts.entry(breach).or_default();
            if is_overridden || *attempts >= MAX_ATTEMPTS || unconfirmed.iter().any(|(known, _)| *known == breach) {
                continue;
            }
            let sequence = step.sequence();
            if rule.is_about_access() && has_consent(self.builds, self.harness, &sequence, call) {
                continue;
            }
            *attempts += 1;
            unconfirmed.push_back((breach, sequence));
        }
    }
}
