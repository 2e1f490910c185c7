//! The search stage: one attempt at an objective that was just missed. Once most reachable code has run, it tries
//! to prove the rest unreachable.

use super::{goal_kind::GoalKind, invert::invert, scheduler::Claim, stage::Stage};
use crate::{
    coverage::survey::prove_unreachable,
    fuzzer::{
        budget::TransactionBudget,
        chain::Chain,
        context::Context,
        deployments::{keep_root, try_setup},
        runner::cost::gas_of,
    },
};
use alloy_primitives::U256;
use bellwether_evm::evm::{Executor, Observation, Preimage, SlotAccess, Snapshot};
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_search::{
    corpus::{Objective, State, exchange::GoalPart},
    search::{self, KeepState, Reached, Runner, RunnerParts},
};
use bellwether_world::{
    harness::Action,
    input::{Setup, Transaction},
};
use std::sync::Arc;

/// This many first attempts at a branch begin with an inversion; later attempts do so only at powers of two. Heuristic.
const EAGER_INVERSIONS: u32 = 6;

pub(super) struct JustMissed;

impl Stage for JustMissed {
    fn is_solver(&self) -> bool {
        true
    }

    fn claim(&mut self, cx: &mut Context) -> Claim {
        cx.goals.sync_targets(&cx.session);
        if are_proofs_due(cx) {
            return Claim::Next;
        }
        let queue = &cx.goals.search.queue;
        let has_objective = cx.session.settings.techniques.just_missed && queue.has_due(cx.progress.clock);
        if has_objective && queue.is_near_target() {
            Claim::For(if cx.goals.puts_check_first { GoalKind::NewCheck } else { GoalKind::Target })
        } else {
            Claim::For(GoalKind::Coverage).when(has_objective && cx.progress.stale >= cx.tuning.stale_after)
        }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let session = cx.session.clone();
        if are_proofs_due(cx) {
            return prove_unreachable(&session, &|| budget.is_stopped());
        }
        let (goals, programs) = (session.archive.goals_here(), &session.harness.programs);
        let falls_here = |goal: Objective| goals == GoalPart::ALL || goals.has(goal.number(programs));
        let picked = cx.goals.search.queue.pick(&session.coverage, cx.progress.clock, falls_here, &mut cx.rng);
        let Some(candidate) = picked else { return };
        let (objective, before) = (candidate.objective, budget.left());
        if let Objective::Edge(edge) = objective
            && (candidate.attempt < EAGER_INVERSIONS || candidate.attempt.is_power_of_two())
        {
            let state = candidate.state.as_ref().unwrap_or(&candidate.entry.state);
            invert(cx, executor, (state, &candidate.entry.transaction), (Some(edge), candidate.attempt), budget);
            if !objective.is_open(&session.coverage) {
                return;
            }
        }
        let reached = search::attempt(&mut Running { cx, executor, budget }, candidate);
        let cost = before - budget.left();
        if !matches!(reached, Reached::Yes) {
            cx.goals.search.queue.record_cost(objective, cost);
        }
    }
}

fn are_proofs_due(Context { session, .. }: &Context) -> bool {
    session.settings.techniques.lookahead
        && session.shared.unreachable().is_none()
        && session.executions() > session.steering.proofs_due_after(&session.settings.tuning)
        && !session.defers_analysis()
}

/// Runs the transactions of the search on a fuzzer.
struct Running<'a, 'b> {
    cx: &'a mut Context,
    executor: &'a mut Executor,
    budget: &'a mut TransactionBudget<'b>,
}

impl Runner for Running<'_, '_> {
    fn parts(&mut self) -> RunnerParts<'_> {
        let Context { rng, generator, goals, .. } = &mut *self.cx;
        RunnerParts { rng, generator, search: &mut goals.search }
    }

    fn observation(&self) -> &Observation {
        self.executor.observation()
    }

    fn store(&mut self, start: Arc<State>, reader: &Transaction, slot: SlotAccess, word: U256) -> Arc<State> {
        let mut chain = Chain::new(self.cx, self.executor, self.budget, start);
        chain.store(reader, slot, word);
        chain.state
    }

    fn may_run(&self) -> bool {
        !self.budget.is_spent()
    }

    fn run(&mut self, state: &Arc<State>, transaction: Transaction, keep: KeepState) -> Option<Arc<State>> {
        self.cx.execute(self.executor, state, transaction, keep, self.budget).next
    }

    fn peek(&mut self, snapshot: &Snapshot, transaction: &Transaction) {
        self.budget.spend();
        self.cx.session.count();
        let session = &self.cx.session;
        let cost = &mut self.cx.runner.cost;
        let call = session.harness.call(Action::Call(transaction), snapshot.moment());
        // A probe also mutates stored addresses. No real input needs those accounts, so do not fetch them from the
        // fork.
        let run = || self.executor.run_with_gas(snapshot, &call, cost.probe_cap(transaction.call));
        let (outcome, _) = reads::with_policy(OnMiss::Drop, run);
        cost.total += gas_of(&outcome, self.executor.observation());
    }

    fn peek_preimages(&mut self, snapshot: &Snapshot, transaction: &Transaction) -> Vec<Preimage> {
        self.cx.runner.peek_in_detail(&self.cx.session, self.executor, snapshot, transaction, self.budget);
        self.executor.observation().preimages.clone()
    }

    fn set_up(&mut self, setup: Setup) -> Option<Arc<State>> {
        if self.cx.session.harness.has_fixed_setup() || self.budget.left() <= setup.steps().len() as u64 {
            return None;
        }
        for _ in setup.steps() {
            self.budget.spend();
            self.cx.session.count();
        }
        let (_, snapshot) = try_setup(self.cx, self.executor, &setup);
        Some(Arc::new(State::root(snapshot?, setup, &self.cx.session.meter)))
    }

    fn roots(&self) -> &[Arc<State>] {
        &self.cx.store.roots
    }

    fn keep_root(&mut self, root: Arc<State>) {
        keep_root(self.cx, root);
    }

    fn fixed_steps(&self) -> usize {
        self.cx.session.harness.configured_calls
    }

    fn states(&self) -> &[Arc<State>] {
        &self.cx.store.corpus.states
    }

    fn max_depth(&self) -> usize {
        self.cx.store.max_depth
    }
}
