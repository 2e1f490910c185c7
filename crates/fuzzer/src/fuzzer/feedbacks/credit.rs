//! [`Credit`] attributes calls to the fuzzer, excluding calls copied from a test.

use crate::session::{Session, tallies::Tallies, visits::Visits};
use alloy_primitives::map::HashSet;
use bellwether_evm::{
    code::Stage,
    evm::{Executor, Observation, Outcome, Status, spread},
};
use bellwether_search::corpus::PrefixHash;
use bellwether_world::input::{CallId, Setup, Transaction};

/// The most hashes in each set. Heuristic.
const MAX_HASHES: usize = 1 << 15;

#[derive(Default)]
pub(crate) struct Credit {
    /// The hashes of calls that tests make.
    copied: HashSet<u64>,
    /// The sets of edges that were credited.
    known: HashSet<u64>,
    /// The functions and sets of edges whose code was recorded.
    recorded_code: HashSet<u64>,
    /// The edges of the last call that was copied from a test.
    last_copy: Option<u64>,
    /// The results of annotations that the session has not received yet.
    tallies: Tallies,
    visits: Visits,
}

impl Credit {
    /// Excludes a call that was copied from a test.
    pub(crate) fn exclude(&mut self, transaction: &Transaction) {
        insert(&mut self.copied, hash(transaction));
        self.last_copy = None;
    }

    /// Whether no call of the fuzzer has taken the branches of the test's last call.
    pub(crate) fn lacks_last_copy(&self) -> bool {
        self.last_copy.is_some_and(|edges| !self.known.contains(&edges))
    }

    /// Records the executor's last call, which ran after this setup.
    pub(crate) fn add_call(
        &mut self,
        session: &Session,
        setup: &Setup,
        transaction: &Transaction,
        executor: &Executor,
        outcome: &Outcome,
    ) {
        let harness = &session.harness;
        if outcome.status == Status::Success {
            session.shared.count_success();
            if !harness.programs.annotations().all.is_empty() {
                self.tallies.variables.add(harness, setup, transaction.call, executor);
            }
        }
        self.add_code(session, transaction.call, executor.observation());
        self.add(session, executor, Some(transaction), outcome);
    }

    /// Records the code that a call of a function ran. The function need not run again after an edit of other code.
    pub(crate) fn add_code(&mut self, session: &Session, function: CallId, observation: &Observation) {
        let key = observation.edges ^ spread(function.number());
        if session.settings.keeps_states && !self.recorded_code.contains(&key) {
            insert(&mut self.recorded_code, key);
            session.shared.kept_states().function_code.entry(function).or_default().add(&observation.blocks);
        }
    }

    /// Hands the tallies and visits to the session, whose locks are thus taken once in a slice.
    pub(crate) fn flush(&mut self, session: &Session) {
        session.shared.tallies().merge(&self.tallies);
        // Merging the variables again changes nothing, and they cache the layouts' answers.
        self.tallies.checks.clear();
        session.shared.visits().merge_from(&mut self.visits);
    }

    /// Credits the executor's last call, which was this transaction or else a step of a setup.
    pub(crate) fn add(
        &mut self,
        session: &Session,
        executor: &Executor,
        transaction: Option<&Transaction>,
        outcome: &Outcome,
    ) {
        let harness = &session.harness;
        self.visits.add(harness.programs.id(harness.contract, Stage::Runtime), executor.observation());
        self.tallies.writes.add(executor);
        self.tallies.add_arguments(executor);
        if !executor.checks().is_empty() {
            self.tallies.add(executor.checks(), outcome.status == Status::Success);
        }
        if transaction.is_none() && !harness.programs.annotations().all.is_empty() {
            self.tallies.variables.add_setup(executor);
        }
        let is_test = transaction.is_some_and(|transaction| harness.calls.property(transaction.call).is_some());
        let is_own_success = outcome.status == Status::Success && !is_test;
        // The same edges may be kept in one call and rolled back in another.
        let kept = (executor.kept_blocks().len() as u64) << 32 | (executor.returned().len() as u64) << 1;
        let edges = executor.observation().edges ^ kept ^ u64::from(is_own_success);
        if self.known.contains(&edges) {
            return;
        }
        if transaction.is_some_and(|transaction| self.copied.contains(&hash(transaction))) {
            self.last_copy = Some(edges);
        } else {
            insert(&mut self.known, edges);
            session.credit(executor);
            if is_own_success {
                session.shared.successes().own.add(executor);
            }
        }
    }
}

fn hash(transaction: &Transaction) -> u64 {
    PrefixHash::default().then(transaction).0
}

fn insert(hashes: &mut HashSet<u64>, hash: u64) {
    if hashes.len() >= MAX_HASHES {
        hashes.clear();
    }
    hashes.insert(hash);
}
