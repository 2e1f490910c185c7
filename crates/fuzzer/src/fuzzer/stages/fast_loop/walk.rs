//! A [`Walk`] makes fast calls until one of them has to run in full.

use super::{
    call::{count_uneventful, reaches_new_code, run_call},
    corpus::Start,
    functions::walks_handlers,
    knowledge::Knowledge,
    plan::{Plan, PlannedCall},
    suspects::has_failure_flag,
};
use crate::fuzzer::{budget::TransactionBudget, context::Context};
use bellwether_evm::evm::{FastRun, Outcome, Status};
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction};
use rand::RngExt;
use std::{collections::BTreeSet, ops::ControlFlow, sync::Arc};

pub(super) struct Walk<'a, 'b> {
    pub(super) cx: &'a mut Context,
    pub(super) knowledge: &'a mut Knowledge,
    pub(super) budget: &'a mut TransactionBudget<'b>,
    pub(super) run: FastRun<'a>,
    /// The last state that a full run has made.
    pub(super) origin: &'a Arc<State>,
    /// The calls since then that had an effect.
    pub(super) calls: Vec<Transaction>,
    /// The invariants that may end differently than when they were last called.
    pub(super) unchecked: BTreeSet<CallId>,
}

impl Walk<'_, '_> {
    /// Returns the calls from the origin up to one that has to run in full, or `None` at the end of the walk.
    pub(super) fn follow(mut self, plan: &mut Plan) -> Option<Vec<Transaction>> {
        while self.has_budget() && self.origin.depth + self.calls.len() < self.cx.store.max_depth {
            let call = plan.next_call(self.cx, self.knowledge, self.origin, &self.calls)?;
            if let ControlFlow::Break(last) = self.step(call, plan) {
                self.calls.push(last);
                return Some(self.calls);
            }
        }
        None
    }

    /// Whether there are transactions left for another call, and for a full run of the sequence with it.
    fn has_budget(&self) -> bool {
        !self.budget.is_spent() && self.budget.left() > self.calls.len() as u64 + 1
    }

    /// Makes a call, and after an effect checks the invariants. Breaks with a call that has to run in full.
    fn step(&mut self, mut call: PlannedCall, plan: &mut Plan) -> ControlFlow<Transaction> {
        if !self.cx.session.harness.calls.restrict(&mut call.transaction) {
            return ControlFlow::Continue(());
        }
        if !walks_handlers(&self.cx.session.harness) {
            // Callbacks, gas limits and batches are left to the stages that make them.
            call.transaction.callback = None;
            call.transaction.gas_limit = None;
            call.transaction.env.is_batched = false;
        }
        let outcome = self.call(&call)?;
        let transaction = call.transaction;
        if self.run.add_writes() || !self.run.new_edges().is_empty() {
            let start = Start { origin: self.origin.clone(), calls: self.calls.clone(), snapshot: self.run.snapshot() };
            self.knowledge.corpus.add(self.cx, start, transaction.clone());
        }
        if outcome.status == Status::Success {
            self.knowledge.values.learn(self.run.executor(), &outcome);
        }
        let may_keep =
            self.cx.session.harness.calls.can_change_state(transaction.call) && !has_failure_flag(self.run.executor());
        if !may_keep {
            return ControlFlow::Continue(());
        }
        let Some(changes) = self.run.effect() else { return ControlFlow::Continue(()) };

        self.run.keep();
        if self.knowledge.functions.count_effect(transaction.call) {
            plan.follow_rare_effect(self.cx, &transaction);
        }
        self.calls.push(transaction);
        let affected =
            self.knowledge.invariants.all().filter(|call| self.cx.goals.invariants.is_affected(*call, &changes));
        self.unchecked.extend(affected);
        self.check_invariants()
    }

    fn check_invariants(&mut self) -> ControlFlow<Transaction> {
        while let Some(invariant) = self.knowledge.invariants.next(&self.unchecked)
            && self.has_budget()
        {
            self.unchecked.remove(&invariant);
            let Context { goals, session, generator, rng, tuning, .. } = self.cx;
            if goals.invariants.is_skipped(invariant, session, rng) {
                self.knowledge.invariants.skip(invariant);
                continue;
            }
            let mut transaction = generator.transaction(rng, invariant);
            session.harness.calls.restrict(&mut transaction);
            let is_measured = rng.random_ratio(tuning.measured_percent, 100);
            self.call(&PlannedCall { transaction, is_measured })?;
            self.cx.goals.invariants.learn_fast(invariant, &self.run);
        }
        ControlFlow::Continue(())
    }

    /// Runs a call and counts it. Breaks if it has to run in full.
    fn call(&mut self, PlannedCall { transaction, is_measured }: &PlannedCall) -> ControlFlow<Transaction, Outcome> {
        let function = transaction.call;
        let (outcome, work) = run_call(self.cx, &mut self.run, transaction, *is_measured, self.budget);
        self.knowledge.functions.charge(function, work);
        self.knowledge.invariants.charge(function, work);
        if self.needs_full_run(transaction, &outcome, *is_measured) {
            return ControlFlow::Break(transaction.clone());
        }
        count_uneventful(self.cx, function, &outcome);
        ControlFlow::Continue(outcome)
    }

    fn needs_full_run(&mut self, transaction: &Transaction, outcome: &Outcome, is_measured: bool) -> bool {
        let Context { session, goals, .. } = &*self.cx;
        let executor = self.run.executor();
        let is_new = if is_measured {
            session.coverage.would_grow(executor.observation())
                || goals.frontier.is_nearer_to_check(transaction.call, executor.observation())
        } else {
            reaches_new_code(session, &self.run)
        };
        is_new || self.knowledge.suspects.admit(&session.harness, transaction.call, executor, outcome)
    }
}
