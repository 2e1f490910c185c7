//! The state of a [`Chain`], and the calls that advance it.

use crate::fuzzer::{budget::TransactionBudget, context::Context, pick, reentrant::run_reentrant};
use bellwether_evm::evm::{Executor, Outcome};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    input::{EnvStep, Field, Transaction},
    world::repair::{Blocked, KnownCall, Path, Renaming, Repairer, Runner, RunnerParts, Trace, repair, repeat_as},
};
use rand::RngExt;
use std::sync::Arc;

/// The most transactions of one chain. Heuristic.
const MAX_RUNS: u64 = 192;
/// The most gas of one chain, in heavy calls. Heuristic.
const MAX_HEAVY_CALLS: u64 = 32;
/// The most steps that are solved together. Heuristic.
pub(crate) const MAX_SOLVED: usize = 12;

pub(in crate::fuzzer) struct Chain<'a, 'b> {
    pub(crate) cx: &'a mut Context,
    pub(crate) executor: &'a mut Executor,
    budget: &'a mut TransactionBudget<'b>,
    /// The state after the calls so far.
    pub(crate) state: Arc<State>,
    pub(crate) renaming: Renaming,
    /// Whether repeated steps wait as long as they did, or only as long as their guards demand.
    pub(crate) keeps_delays: bool,
    /// The budget that is left when this chain has had its share.
    ends_at: u64,
    /// The fuzzer's gas at which it has had its share, if its calls are expensive.
    ends_at_gas: u64,
}

impl<'a, 'b> Chain<'a, 'b> {
    pub(crate) fn new(
        cx: &'a mut Context,
        executor: &'a mut Executor,
        budget: &'a mut TransactionBudget<'b>,
        state: Arc<State>,
    ) -> Self {
        let (keeps_delays, ends_at) = (cx.rng.random(), budget.left().saturating_sub(MAX_RUNS));
        let ends_at_gas = cx.runner.cost.total + MAX_HEAVY_CALLS * cx.runner.cost.heavy_above();
        Self { cx, executor, budget, state, renaming: Renaming::default(), keeps_delays, ends_at, ends_at_gas }
    }

    /// Repairs a call, and goes on from the state after it.
    pub(crate) fn call(&mut self, call: Transaction, path: &Path, pinned: &[Field]) -> Result<(), Box<Blocked>> {
        let run = repair(self, call, path, pinned)?;
        self.append(run);
        Ok(())
    }

    /// The variant of a call that gets furthest. No oracle sees the runs, so its sender may be one that cannot send.
    pub(crate) fn repaired_unseen(&mut self, call: Transaction) -> Transaction {
        if !self.pay_for_trace() {
            return call;
        }
        let Context { session, generator, .. } = &*self.cx;
        let mut repairer = Repairer::new(&session.harness.world, generator, self.executor, self.state.snapshot.clone());
        match repair(&mut repairer, call.clone(), &Path::default(), &[Field::Sender]) {
            Ok(point) => point.last_step().map_or(call, |step| step.call.clone()),
            Err(blocked) => blocked.call,
        }
    }

    /// The call of a step, with this chain's ids and dates.
    pub(crate) fn call_of(&mut self, step: &KnownCall) -> Transaction {
        let call = self.renaming.call_of(
            step,
            self.state.snapshot.moment().timestamp,
            &self.cx.generator,
            &self.cx.feedbacks.guards,
        );
        let call = pick::again(call, &mut self.cx.rng);
        if self.keeps_delays || call.env.block != Default::default() {
            call
        } else {
            Transaction { env: EnvStep::default(), ..call }
        }
    }

    /// Repeats a step. Returns whether it succeeded.
    pub(crate) fn repeat(&mut self, step: &KnownCall) -> bool {
        let call = self.call_of(step);
        repeat_as(self, step, call, &step.path, &[])
    }

    /// Repeats steps, and leaves out those that cannot be repaired.
    pub(crate) fn repeat_all<'s>(&mut self, steps: impl IntoIterator<Item = &'s Arc<KnownCall>>) {
        for step in steps {
            if !self.is_spent() {
                self.repeat(step);
            }
        }
    }

    /// Repeats those of the steps that this chain's sequence does not have yet.
    pub(crate) fn repeat_missing(&mut self, steps: &[Arc<KnownCall>]) {
        let own = Vec::from_iter(self.state.last_step.iter().flat_map(KnownCall::history).map(Arc::as_ptr));
        self.repeat_all(steps.iter().filter(|step| !own.contains(&Arc::as_ptr(step))));
    }

    /// Makes the last call of the sequence that this chain has changed.
    pub(crate) fn end_with(&mut self, last: &Transaction) {
        let last = self.renaming.apply(last, &self.cx.generator, &self.cx.feedbacks.guards);
        let last = pick::again(last, &mut self.cx.rng);
        let _ = self.call(last, &Path::default(), &[]);
    }

    /// Repeats the last step without its wait, for as long as it changes something and at most this often.
    pub(crate) fn repeat_last_step(&mut self, times: usize) {
        let Some((_, last)) = self.state.own_step() else { return };
        let call = Transaction { env: EnvStep::default(), ..last.call.clone() };
        for _ in 0..times {
            let Some((true, Some(next))) = self.run(&call) else { return };
            if next.own_step().is_none_or(|(_, step)| step.writes.is_empty()) {
                return;
            }
            self.state = next;
        }
    }

    /// Runs a call with a callback. The chain stays where it is.
    pub(super) fn try_reentrant(&mut self, call: Transaction) {
        if !self.is_spent() {
            run_reentrant(self.cx, self.executor, &self.state, call, self.budget);
        }
    }

    /// Runs a call in detail, only for the executor's observation.
    pub(super) fn peek(&mut self, call: &Transaction) -> Option<Outcome> {
        if self.is_spent() {
            return None;
        }
        self.cx.runner.peek_in_detail(&self.cx.session, self.executor, &self.state.snapshot, call, self.budget)
    }

    /// Traces a call on a state, without a judgement.
    pub(crate) fn trace(&mut self, state: &State, call: &Transaction) -> Option<Trace> {
        if !self.pay_for_trace() {
            return None;
        }
        let trace = Trace::of_call(self.cx.session.harness.scope(), self.executor, &state.snapshot, call);
        self.cx.feedbacks.guards.learn_keys(call.call, &trace);
        Some(trace)
    }
}

impl Runner for Chain<'_, '_> {
    type Run = Option<Arc<State>>;
    type Position = Arc<State>;

    fn append(&mut self, run: Self::Run) {
        if let Some(next) = run {
            self.state = next;
        }
    }

    fn position(&self) -> Arc<State> {
        self.state.clone()
    }

    fn go_to(&mut self, state: Arc<State>) {
        self.state = state;
    }

    fn steps(&self) -> Vec<(Arc<State>, Arc<KnownCall>)> {
        self.state.steps()
    }

    fn solves_sequences(&self) -> bool {
        self.cx.session.settings.techniques.prediction
    }

    fn is_spent(&self) -> bool {
        self.budget.left() <= self.ends_at || self.cx.runner.cost.total >= self.ends_at_gas || self.budget.is_spent()
    }

    fn tries_fixes(&self) -> bool {
        self.cx.uses("repair")
    }

    fn run(&mut self, call: &Transaction) -> Option<(bool, Self::Run)> {
        if self.is_spent() {
            return None;
        }
        let executed = self.cx.execute(self.executor, &self.state, call.clone(), KeepState::Yes, self.budget);
        executed.is_observed.then_some((executed.succeeded, executed.next))
    }

    fn pay_for_trace(&mut self) -> bool {
        if self.is_spent() {
            return false;
        }
        self.budget.spend();
        self.cx.session.count();
        self.cx.runner.cost.count_trace();
        true
    }

    fn parts(&mut self) -> RunnerParts<'_> {
        let Context { session, generator, rng, feedbacks, .. } = &mut *self.cx;
        let (state, last_step) = (&self.state.snapshot, self.state.last_step.as_ref());
        RunnerParts {
            scope: session.harness.scope(),
            executor: self.executor,
            generator,
            rng,
            guards: &mut feedbacks.guards,
            renaming: &mut self.renaming,
            state,
            last_step,
        }
    }
}
