//! Passes a transaction to the oracles, and their violations to triage.

use super::{
    context::{Context, InFlight},
    fingerprint::fingerprint,
    sampling::SampleGroup,
};
use crate::{
    corpus::State,
    evm::{Executor, Outcome, Status},
    finding::finding_id,
    fork::reads,
    fuzz::session::Session,
    input::Transaction,
    oracle::{SAMPLED, Violation, checks_conformance, fails_tests, is_stated},
    witness::Checked,
};
use alloy_primitives::Bytes;
use std::sync::Arc;

/// The maximum gas charged for one run of an oracle's experiment. Heuristic.
const TRIAL_GAS: u64 = 200_000;

impl Context {
    /// Runs a transaction on a state and passes it to the oracles. A transaction that hits a gas cap ends as
    /// `Status::Refused` with nonzero gas.
    pub(super) fn run_and_judge(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: &Transaction,
    ) -> Outcome {
        let session = self.session.clone();
        session.count();
        self.in_flight = InFlight::Call(state.clone(), transaction.clone());
        let Some(outcome) = self.run_capped(executor, &state.snapshot, transaction) else {
            return Outcome::failed(Status::Refused, Bytes::new(), 1);
        };
        if outcome.status == Status::Success {
            session.shared.count_success();
            self.credit.add_changes(&session.harness, &state.setup, transaction.call, executor);
        }
        self.credit.add(&session, executor, Some(transaction), &outcome);
        self.judge(&session, executor, state, transaction, &outcome);
        outcome
    }

    /// Shows the executor's last call to the oracles whose turn it is.
    fn judge(
        &mut self,
        session: &Session,
        executor: &Executor,
        state: &Arc<State>,
        transaction: &Transaction,
        outcome: &Outcome,
    ) {
        let is_sampled = self.oracles.samples() && !session.is_support();
        let group = is_sampled.then(|| SampleGroup::of(transaction, executor, outcome)).flatten();
        if is_sampled && outcome.status == Status::Success {
            Arc::make_mut(&mut self.oracles.roles).learn(&session.harness.calls, transaction, executor, outcome);
        }
        let mut skipped = group.map_or(SAMPLED.map(|_| true), |group| self.sampling.skipped(group, self.clock));
        let revisiting = group.and_then(|group| self.sampling.revisit(group, skipped, state, self.clock));
        if let Some(oracle) = revisiting {
            skipped[oracle] = false;
        }
        self.sampling.postpone(group, skipped, state, transaction);
        let (violations, missing) = reads::with_last_miss(|| self.oracles.judge_without(skipped, executor, outcome));
        missing.into_iter().for_each(|missing| self.records.record_missing(transaction.call, missing));
        for violation in violations {
            // Other oracles would mistake a test's cheatcodes, force-sent ether or a gas limit for an exploit.
            let mut calls = state.ancestors().filter_map(|state| Some(&state.from.as_ref()?.1)).chain([transaction]);
            let is_test = |it: &Transaction| session.harness.is_test_call(it.call);
            if !is_stated(violation.oracle)
                && calls.any(|call| is_test(call) || session.harness.forces_ether(call) || call.gas_limit().is_some())
            {
                continue;
            }
            if !session.harness.calls.allows(transaction) {
                continue;
            }
            if fails_tests(violation.oracle) {
                let id = || finding_id(&session.harness, &violation);
                self.records.record_violation(transaction.call, violation, executor.observation(), id);
                self.invariants.record_violation(transaction.call, violation);
            }
            let runs = self.triage(violation, state, transaction, executor.observation().path);
            if is_stated(violation.oracle) {
                self.frontier.keep_open(session, violation, executor.observation());
            }
            self.cost.total += runs * outcome.gas.min(TRIAL_GAS);
            if revisiting.is_some_and(|oracle| SAMPLED[oracle] == violation.oracle) {
                self.sampling.count_revisit(runs);
            } else if let Some((group, oracle)) = group.zip(SAMPLED.iter().position(|id| *id == violation.oracle)) {
                self.sampling.count(group, oracle, runs, self.clock);
            }
        }
    }

    /// Tries to confirm a violation, or records why it could not be judged. Returns the number of runs that this took.
    fn triage(&mut self, violation: Violation, state: &Arc<State>, transaction: &Transaction, path: u64) -> u64 {
        let session = &self.session;
        let fingerprint = || fingerprint(state, transaction, path, &session.harness.calls);
        let before = self.oracles.runs();
        // Discard the result of an earlier violation.
        self.oracles.take_triage();
        let confirm = || session.confirm_call(&mut self.oracles, state, transaction, violation);
        match reads::with_last_miss(|| session.claim(violation, Some((state, transaction)), fingerprint, confirm)) {
            (true, _) => session.refresh(),
            (false, Some(missing)) => self.records.record_missing(transaction.call, missing),
            (false, None) => match self.oracles.take_triage() {
                Checked::Skipped(skip) => self.records.record_unjudged(transaction.call, violation.oracle, skip),
                Checked::Held(()) if checks_conformance(violation.oracle) => {
                    self.records.record_held_standard(transaction.call)
                }
                _ => {}
            },
        }
        self.oracles.runs() - before
    }
}
