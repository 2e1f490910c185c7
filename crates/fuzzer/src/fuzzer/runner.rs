//! Runs a transaction within its gas cap, and counts its cost. No oracle or feedback sees it here.

use super::{budget::TransactionBudget, context::Context};
use bellwether_evm::evm::{Executor, Outcome, Snapshot, Status};
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_world::{
    harness::{Action, HarnessKind},
    input::{PropertyKind, Transaction},
};

impl Context {
    /// Runs a transaction and counts its cost. Returns `None` if the run is inconclusive: it needed missing fork state,
    /// or hit its function's gas cap and could end differently with the full limit.
    pub(super) fn run_capped(
        &mut self,
        executor: &mut Executor,
        state: &Snapshot,
        transaction: &Transaction,
    ) -> Option<Outcome> {
        let harness = &self.session.harness;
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
        let is_test = self.session.harness.kind() != HarnessKind::Contract;
        let is_cut_short = |cap| executor.lacks_gas(&outcome, cap) || is_test && outcome.gas > cap / 2;
        (!cap.is_some_and(is_cut_short)).then_some(outcome)
    }

    /// Runs a call with detailed tracing. The call is charged to the budget, but only its observation is kept.
    pub(super) fn peek_in_detail(
        &mut self,
        executor: &mut Executor,
        snapshot: &Snapshot,
        transaction: &Transaction,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Outcome> {
        budget.spend();
        self.session.count();
        executor.set_detailed(true);
        let outcome = self.run_capped(executor, snapshot, transaction);
        executor.set_detailed(false);
        outcome
    }

    /// Like `run_capped`, with a light run where that is enough.
    pub(super) fn run_cheaply(
        &mut self,
        executor: &mut Executor,
        state: &Snapshot,
        transaction: &Transaction,
    ) -> Option<Outcome> {
        let is_invariant =
            self.session.harness.calls.property(transaction.call).is_some_and(|kind| kind.holds_in_all_states());
        if !self.light_runs.are_allowed || is_invariant {
            return self.run_capped(executor, state, transaction);
        }
        let is_light = !self.can_vary(transaction) || self.light_runs.is_next_light(transaction.call);
        executor.set_light(is_light);
        let outcome = self.run_capped(executor, state, transaction);
        executor.set_light(false);

        if self.needs_operands(executor, transaction, outcome.as_ref()?) {
            self.light_runs.count_news(transaction.call);
            if is_light {
                return self.run_capped(executor, state, transaction);
            }
        } else {
            self.light_runs.count_usual(transaction.call, executor.observation().length);
        }
        outcome
    }

    /// Whether an oracle, a report or the search may read the operands of the executor's last run.
    fn needs_operands(&self, executor: &Executor, transaction: &Transaction, outcome: &Outcome) -> bool {
        let observation = executor.observation();
        let is_test = self.session.harness.calls.property(transaction.call).is_some();
        let is_usual_revert = self.successes.has(transaction.call) && (!is_test || outcome.is_given_up());
        if !observation.failures.is_empty() || outcome.status != Status::Success && !is_usual_revert {
            return true;
        }
        if is_test {
            // Most inputs of a long test take a path of their own.
            return self.can_vary(transaction) && self.session.coverage.would_grow(observation);
        }
        !self.session.shared.knows_path(observation.path)
            && self.corpus.wants(observation.edges, observation.length, false)
    }
}
