//! The [`Judge`] shows a transaction to the oracles whose turn it is, and passes their violations to triage.

pub(super) mod experiments;
mod fingerprint;
mod histories;
pub(super) mod isolation;
mod sampling;

use crate::{
    fuzzer::{
        effort::Effort,
        progress::{Gain, Progress},
        runner::CallRunner,
    },
    session::{
        Session, Triage,
        call_records::CallRecords,
        expression,
        rejections::{Rejected, Subject, account_of},
    },
    work::Meter,
};
use bellwether_evm::evm::{Executor, Outcome, Status};
use bellwether_finding::{Unproven, finding_id};
use bellwether_fork::fork::reads;
use bellwether_oracle::{
    oracle::{OracleSet, Rejection, SAMPLED, Violation, is_stated, sample_index, traits},
    proof::Checked,
};
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction};
use experiments::{Experiments, Room};
use fingerprint::fingerprint;
use sampling::{SampleGroup, Sampling};
use std::{
    cell::LazyCell,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

/// The maximum gas charged for one run of an oracle's experiment. Heuristic.
const TRIAL_GAS: u64 = 200_000;

pub(super) struct Judge {
    pub(super) oracles: OracleSet,
    pub(super) experiments: Experiments,
    sampling: Sampling,
}

/// The executor's last transaction.
#[derive(Clone, Copy)]
pub(super) struct JudgedCall<'a> {
    pub(super) session: &'a Session,
    pub(super) executor: &'a Executor,
    /// The state before the transaction.
    pub(super) state: &'a Arc<State>,
    pub(super) transaction: &'a Transaction,
    pub(super) outcome: &'a Outcome,
    pub(super) effort: Effort,
    /// The fuzzer's transactions so far.
    pub(super) clock: u64,
}

impl Judge {
    pub(super) fn new(session: &Session) -> Self {
        let mut experiments = Experiments::default();
        experiments.join(session);
        Self { oracles: session.oracles(), experiments, sampling: Sampling::default() }
    }

    /// Continues in the session of the next build, which runs the same code.
    pub(super) fn migrate_to(&mut self, session: &Session) {
        self.oracles = session.oracles().in_place_of(&mut self.oracles);
        self.experiments.join(session);
    }

    /// The violations of a call. Each has been through triage, or waits for it. The `runner` gets their records and their cost.
    pub(super) fn judge(
        &mut self,
        call: JudgedCall<'_>,
        runner: &mut CallRunner,
        progress: &mut Progress,
    ) -> Vec<Violation> {
        let JudgedCall { session, executor, state, transaction, outcome, effort, clock } = call;
        let is_sampled = self.oracles.samples() && !session.role.is_support();
        let group = is_sampled.then(|| SampleGroup::of(transaction, executor, outcome)).flatten();
        if is_sampled && outcome.status == Status::Success {
            Arc::make_mut(&mut self.oracles.roles).learn(&session.harness.calls, transaction, executor, outcome);
        }
        let mut skipped =
            group.map_or([true; SAMPLED], |group| self.sampling.skipped(group, effort, clock, &self.experiments));
        let revisiting = group.and_then(|group| self.sampling.revisit(group, skipped, state, clock, &self.experiments));
        if let Some(oracle) = revisiting {
            skipped[oracle] = false;
        }
        let (mut violations, missing) =
            reads::with_last_miss(|| self.oracles.judge_without(skipped, executor, outcome));
        if let Some(missing) = missing {
            runner.records.record_missing(transaction.call, missing);
        }
        let harness = &session.harness;
        // Only the user's own checks count after a test's cheatcodes, force-sent ether or a gas limit.
        let is_artificial = LazyCell::new(|| {
            let mut calls = state.ancestors().filter_map(|state| Some(&state.from.as_ref()?.1)).chain([transaction]);
            calls.any(|call| harness.is_test_call(call.call) || harness.is_forced(call))
        });
        violations
            .retain(|violation| harness.calls.allows(transaction) && (is_stated(violation.oracle) || !*is_artificial));
        for &violation in &violations {
            if traits(violation.oracle).fails_tests() {
                let id = || finding_id(harness, &violation);
                runner.records.record_violation(transaction.call, violation, executor.observation(), id);
            }
            let runs = self.triage(call, violation, group, &mut runner.records, progress);
            if is_stated(violation.oracle) {
                runner.records.record_failing_run(transaction.call, violation, || state.sequence_with(transaction));
            }
            runner.cost.total += runs * outcome.gas.min(TRIAL_GAS);
            if revisiting.is_some() && revisiting == sample_index(violation.oracle) {
                self.sampling.count_revisit(runs);
            } else if let Some((group, oracle)) = group.zip(sample_index(violation.oracle)) {
                self.sampling.count(group, oracle, effort, runs, clock);
            }
        }
        violations
    }

    /// Tries to confirm a violation of the executor's last call, or records why it could not be judged. Returns the number of
    /// runs that this took.
    fn triage(
        &mut self,
        judged: JudgedCall<'_>,
        violation: Violation,
        group: Option<SampleGroup>,
        records: &mut CallRecords,
        progress: &mut Progress,
    ) -> u64 {
        let JudgedCall { session, executor, state, transaction, effort, .. } = judged;
        let call = transaction.call;
        let account = account_of(violation.oracle);
        // The user's own checks are always triaged.
        let is_limited = !is_stated(violation.oracle) && effort != Effort::AllOracles;
        let subject = || subject(session, &violation, call, group);
        if is_limited
            && self.experiments.has_rejections()
            && let Some(result) = self.experiments.standing_rejection(&subject()).cloned()
        {
            record_rejected(records, call, violation.oracle, result);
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
            let confirmed = Triage::of(session).confirm_call(&mut self.oracles, state, transaction, violation);
            matches!(result.insert(confirmed), Ok(true))
        };
        let last = Some((&**state, transaction));
        let (is_new, missing) =
            reads::with_last_miss(|| Triage::of(session).claim(violation, last, may_retry, fingerprint, confirm));
        let Some(result) = result else { return 0 };
        let runs = self.oracles.runs() - runs_before;
        if effort == Effort::AllOracles {
            self.experiments.charge_in_full(meter.read(0));
        } else {
            self.experiments.charge(session, account, meter.read(0), is_new);
        }

        if is_new {
            session.refresh();
            progress.add(Gain::Failure);
        } else if let Some(missing) = missing {
            records.record_missing(call, missing);
        } else if let Err(Unproven::Rejected(rejection)) = result {
            let Rejection { result, entered: mut code, .. } = *rejection;
            code.add(&executor.observation().blocks);
            session.shared.rejections().add(subject(), session.generation, result.clone(), &code);
            record_rejected(records, call, violation.oracle, result);
        }
        runs
    }
}

/// Records what an experiment without a finding says about a function.
fn record_rejected(records: &mut CallRecords, call: CallId, oracle: &'static str, result: Rejected) {
    match result {
        Checked::Skipped(skip) => records.record_unjudged(call, oracle, skip),
        Checked::Held(()) if traits(oracle).checks_conformance => records.record_held_standard(call),
        _ => {}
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
