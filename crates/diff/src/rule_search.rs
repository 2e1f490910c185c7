//! A [`RuleSearch`] looks for calls that break the baseline's rules, in one world of the current build. It attacks the fuzzer's
//! corpus as the rules were attacked on the baseline, and prefers the calls that run an edit.

use super::{
    breach::{Breach, Replayer},
    builds::{BuildPair, Reached},
    change::Change,
    consent::without_consent,
    fixes::refute_by_cleared_findings,
    report::Diff,
    rules::ContractRules,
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
    input::{Adaptation, Sequence},
};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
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
    /// Those that the diff has a change for.
    reported: BTreeSet<Breach>,
}

impl Breaches {
    /// A function gets one change for all rules with the same name, and another only if that rule is refuted.
    fn is_open(&self, breach: Breach) -> bool {
        let rules = &self.rules;
        let stands_for_it = |other: &Breach| {
            other.function == breach.function
                && rules.names[other.rule] == rules.names[breach.rule]
                && !rules.is_refuted(other.rule)
        };
        !rules.is_refuted(breach.rule) && !self.reported.iter().any(stands_for_it)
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
        refute_by_cleared_findings(&rules, &harness);
        let mut trial = Trial::new(harness.clone(), rules.terms[1].clone(), seed);
        trial.add(seeds);
        let breaches =
            Breaches { rules, unconfirmed: VecDeque::new(), attempts: BTreeMap::new(), reported: BTreeSet::new() };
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
        if self.breaches.is_open(*breach)
            && let Some(change) = replayer.confirm(*breach, sequence)
        {
            if self.diff.wants_breach(&change) {
                self.shrinking = Some((*breach, Shrinker::of(sequence.clone())));
            } else {
                self.breaches.reported.insert(*breach);
            }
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
        if let Some(change) = replayer.confirm(*breach, shrinker.best()) {
            self.breaches.reported.insert(*breach);
            self.diff.publish_breach(change);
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
        for id in self.breaches.rules.broken_by(call) {
            let breach = Breach { rule: id, function };
            if !self.breaches.is_open(breach) {
                continue;
            }
            let Breaches { rules, unconfirmed, attempts, .. } = &mut *self.breaches;
            let [_, rule] = &rules.rules[id];
            let is_new = step.transaction().is_some_and(|last| self.builds.calls_new_function(self.harness, last));
            let is_overridden = is_new && rule.yields_to_privilege() && call.access != Some(Access::Public);
            let attempts = attempts.entry(breach).or_default();
            if is_overridden || *attempts >= MAX_ATTEMPTS || unconfirmed.iter().any(|(known, _)| *known == breach) {
                continue;
            }
            let sequence = if rule.is_about_access() {
                without_consent(self.builds, self.harness, step.sequence(), call)
            } else {
                Some(step.sequence())
            };
            let Some(sequence) = sequence else { continue };
            *attempts += 1;
            unconfirmed.push_back((breach, sequence));
        }
    }
}
