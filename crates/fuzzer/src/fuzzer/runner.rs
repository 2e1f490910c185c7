//! The [`CallRunner`] runs a transaction within its gas cap, and counts its cost. No oracle or feedback sees it here.

pub(super) mod cost;
mod light_runs;
mod patience;

use crate::{
    fuzzer::{budget::TransactionBudget, facts::can_vary},
    session::{Session, call_records::CallRecords},
};
use bellwether_evm::evm::{Executor, Outcome, Snapshot};
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::{Action, Harness, HarnessKind},
    input::{PropertyKind, Setup, Transaction},
};
use cost::Cost;
use light_runs::LightRuns;
use std::sync::Arc;

/// The setup or call that a fuzzer is running. The whole sequence is built from it only on request.
#[expect(clippy::large_enum_variant, reason = "a box would cost an allocation for each call")]
pub(super) enum InFlight {
    Nothing,
    Setup(Setup),
    Call(Arc<State>, Transaction),
}

pub(super) struct CallRunner {
    pub(super) cost: Cost,
    /// The call outcomes since the last slice.
    pub(super) records: CallRecords,
    /// Whether a fuzz test has not had its first inputs. Until then, slow unit tests wait and other fuzz tests have a gas cap.
    pub(super) has_untried_tests: bool,
    /// It is reported if it panics.
    pub(super) in_flight: InFlight,
    light_runs: LightRuns,
}

impl CallRunner {
    pub(super) fn new(harness: &Harness) -> Self {
        Self {
            cost: Cost::of(harness.kind()),
            records: CallRecords::default(),
            has_untried_tests: harness.calls.rules().properties.iter().any(|property| property.kind.is_drawn()),
            in_flight: InFlight::Nothing,
            light_runs: LightRuns::default(),
        }
    }

    /// Runs a transaction and counts its cost. Returns `None` if the run is inconclusive: it needed missing fork state,
    /// or hit its function's gas cap and could end differently with the full limit.
    pub(super) fn run(
        &mut self,
        harness: &Harness,
        executor: &mut Executor,
        state: &Snapshot,
        transaction: &Transaction,
    ) -> Option<Outcome> {
        let call = harness.call(Action::Call(transaction), state.moment());
        // A unit test or an invariant has only one possible input.
        let has_other_inputs = harness.calls.property(transaction.call).is_none_or(PropertyKind::is_drawn);
        let may_cap =
            !self.cost.is_uncapped && (transaction.is_plain() || transaction.has_svm_words()) && has_other_inputs;
        let cap = self.cost.cap(transaction.call).or(self.has_untried_tests.then(|| self.cost.heavy_above()));
        let cap = cap.filter(|_| may_cap);
        let run = || match cap {
            Some(cap) => executor.run_with_gas(state, &call, cap),
            None => executor.execute(state, &call),
        };
        let is_generated = has_other_inputs && !self.cost.is_uncapped && state.chain().is_some();
        let policy = if is_generated { self.cost.patience.next(transaction.call) } else { OnMiss::Wait };
        let (ran, has_waited) = reads::with_policy(policy, || reads::all_ran(run));
        if has_waited {
            self.cost.patience.count_wait(transaction.call);
        }
        let outcome = ran.map_err(|missing| self.records.record_missing(transaction.call, missing)).ok()?;
        self.cost.count(transaction.call, &outcome, executor.observation());
        // A test continues after a subcall burns its gas, so burnt gas counts too.
        let is_test = harness.kind() != HarnessKind::Contract;
        let is_cut_short = |cap| executor.lacks_gas(&outcome, cap) || is_test && outcome.gas > cap / 2;
        (!cap.is_some_and(is_cut_short)).then_some(outcome)
    }

    /// Runs a call with detailed tracing. The call is charged to the budget, but only its observation is kept.
    pub(super) fn peek_in_detail(
        &mut self,
        session: &Session,
        executor: &mut Executor,
        snapshot: &Snapshot,
        transaction: &Transaction,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Outcome> {
        budget.spend();
        session.count();
        executor.set_detailed(true);
        let outcome = self.run(&session.harness, executor, snapshot, transaction);
        executor.set_detailed(false);
        outcome
    }

    /// Like `run`, with a light run where that is enough. `needs_operands` says whether anything may read the operands of a run.
    pub(super) fn run_lightly(
        &mut self,
        harness: &Harness,
        executor: &mut Executor,
        state: &Snapshot,
        transaction: &Transaction,
        needs_operands: impl FnOnce(&Executor, &Outcome) -> bool,
    ) -> Option<Outcome> {
        if harness.calls.property(transaction.call).is_some_and(PropertyKind::holds_in_all_states) {
            return self.run(harness, executor, state, transaction);
        }
        let is_light = !can_vary(&harness.calls, transaction) || self.light_runs.is_next_light(transaction.call);
        executor.set_light(is_light);
        let outcome = self.run(harness, executor, state, transaction);
        executor.set_light(false);

        if needs_operands(executor, outcome.as_ref()?) {
            self.light_runs.count_news(transaction.call);
            if is_light {
                return self.run(harness, executor, state, transaction);
            }
        } else {
            self.light_runs.count_usual(transaction.call, executor.observation().length);
        }
        outcome
    }
}
