//! Passes a transaction to the oracles, and their violations to triage.

use super::{
    context::{Context, InFlight},
    experiments::Room,
    fingerprint::fingerprint,
    sampling::SampleGroup,
};
use crate::{
    session::{
        Session, expression,
        rejections::{Rejected, Subject, account_of},
    },
    work::Meter,
};
use alloy_primitives::Bytes;
use bellwether_evm::evm::{Executor, Outcome, Status};
use bellwether_finding::{Unproven, finding_id};
use bellwether_fork::fork::reads;
use bellwether_oracle::{
    oracle::{Rejection, SAMPLED, Violation, is_stated, sample_index, traits},
    proof::Checked,
};
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction};
use std::{
    cell::LazyCell,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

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
        if let Some(edit) = &session.edit {
            edit.log_first_transaction();
        }
        self.in_flight = InFlight::Call(state.clone(), transaction.clone());
        let Some(outcome) = self.run_cheaply(executor, &state.snapshot, transaction) else {
            return Outcome::failed(Status::Refused, Bytes::new(), 1);
        };
        if outcome.status == Status::Success {
            session.shared.count_success();
            self.credit.add_changes(&session.harness, &state.setup, transaction.call, executor);
        }
        self.generator.count_svm_draws(transaction, executor.observation());
        self.credit.add_code(&session, transaction.call, executor.observation());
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
        let mut skipped =
            group.map_or([true; SAMPLED], |group| self.sampling.skipped(group, self.clock, &self.experiments));
        let revisiting =
            group.and_then(|group| self.sampling.revisit(group, skipped, state, self.clock, &self.experiments));
        if let Some(oracle) = revisiting {
            skipped[oracle] = false;
        }
        let (violations, missing) = reads::with_last_miss(|| self.oracles.judge_without(skipped, executor, outcome));
        if let Some(missing) = missing {
            self.records.record_missing(transaction.call, missing);
        }
        let harness = &session.harness;
        // Only the user's own checks count after a test's cheatcodes, force-sent ether or a gas limit.
        let is_artificial = LazyCell::new(|| {
            let mut calls = state.ancestors().filter_map(|state| Some(&state.from.as_ref()?.1)).chain([transaction]);
            calls.any(|call| harness.is_test_call(call.call) || harness.is_forced(call))
        });
        for violation in violations {
            if !harness.calls.allows(transaction) || !is_stated(violation.oracle) && *is_artificial {
                continue;
            }
            if traits(violation.oracle).fails_tests() {
                let id = || finding_id(harness, &violation);
                self.records.record_violation(transaction.call, violation, executor.observation(), id);
                self.invariants.record_violation(transaction.call, violation);
                self.frontier.open_checks.add_failure(transaction.call, executor.observation());
            }
            let runs = self.triage(violation, group, (state, transaction), executor);
            if is_stated(violation.oracle) {
                self.records.record_failing_run(transaction.call, violation, || state.sequence_with(transaction));
                self.frontier.keep_open(session, violation, executor.observation());
                if session.findings.settles(&violation) {
                    self.evaluations.close_broken(executor);
                }
            }
            self.cost.total += runs * outcome.gas.min(TRIAL_GAS);
            if revisiting.is_some() && revisiting == sample_index(violation.oracle) {
                self.sampling.count_revisit(runs);
            } else if let Some((group, oracle)) = group.zip(sample_index(violation.oracle)) {
                self.sampling.count(group, oracle, runs, self.clock);
            }
        }
    }

    /// Tries to confirm a violation of the executor's last call, or records why it could not be judged. Returns the number of
    /// runs that this took.
    fn triage(
        &mut self,
        violation: Violation,
        group: Option<SampleGroup>,
        (state, transaction): (&Arc<State>, &Transaction),
        executor: &Executor,
    ) -> u64 {
        let (session, call, account) = (&self.session.clone(), transaction.call, account_of(violation.oracle));
        // The user's own checks are always triaged.
        let is_limited = !is_stated(violation.oracle) && !self.sampling.takes_all;
        let subject = || subject(session, &violation, call, group);
        if is_limited
            && self.experiments.has_rejections()
            && let Some(result) = self.experiments.standing_rejection(&subject()).cloned()
        {
            self.record_rejected(call, violation.oracle, result);
            return 0;
        }
        if is_limited && self.experiments.is_closed() && !traits(violation.oracle).is_sampled {
            self.experiments.postpone(violation, state, transaction);
            return 0;
        }

        let (meter, runs_before) = (Meter::start(), self.oracles.runs());
        let may_retry = !is_limited || self.experiments.room(account) == Room::ForAll;
        let fingerprint = || fingerprint(state, transaction, executor.observation().path, &session.harness.calls);
        let mut result = None;
        let confirm = || {
            let _phase = if is_stated(violation.oracle) {
                tracing::trace_span!(target: "phase", "findings")
            } else {
                tracing::trace_span!(target: "phase", "experiments")
            }
            .entered();
            let confirmed = session.confirm_call(&mut self.oracles, state, transaction, violation);
            matches!(result.insert(confirmed), Ok(true))
        };
        let last = Some((&**state, transaction));
        let (is_new, missing) =
            reads::with_last_miss(|| session.claim(violation, last, may_retry, fingerprint, confirm));
        let Some(result) = result else { return 0 };
        let runs = self.oracles.runs() - runs_before;
        match self.sampling.takes_all {
            true => self.experiments.charge_in_full(meter.read(0)),
            false => self.experiments.charge(session, account, meter.read(0), is_new),
        }

        if is_new {
            session.refresh();
        } else if let Some(missing) = missing {
            self.records.record_missing(call, missing);
        } else if let Err(Unproven::Rejected(rejection)) = result {
            let Rejection { result, entered: mut code, .. } = *rejection;
            code.add(&executor.observation().blocks);
            session.shared.rejections().add(subject(), session.generation, result.clone(), &code);
            self.record_rejected(call, violation.oracle, result);
        }
        runs
    }

    /// Records what an experiment without a finding says about a function.
    fn record_rejected(&mut self, call: CallId, oracle: &'static str, result: Rejected) {
        match result {
            Checked::Skipped(skip) => self.records.record_unjudged(call, oracle, skip),
            Checked::Held(()) if traits(oracle).checks_conformance => self.records.record_held_standard(call),
            _ => {}
        }
    }
}

/// The experiment that a violation leads to. A sampled oracle has one for each kind of call.
fn subject(session: &Session, violation: &Violation, call: CallId, group: Option<SampleGroup>) -> Subject {
    let mut hasher = DefaultHasher::new();
    expression(&session.harness, violation).hash(&mut hasher);
    violation.cause.describe().hash(&mut hasher);
    group.filter(|_| traits(violation.oracle).is_sampled).map(SampleGroup::detail).hash(&mut hasher);
    Subject { oracle: violation.oracle, call, detail: hasher.finish() }
}
