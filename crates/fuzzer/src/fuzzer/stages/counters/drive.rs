//! A [`Drive`] is a loop under way. Only a call that takes new branches goes to the oracles and the corpus.

use crate::fuzzer::{budget::TransactionBudget, context::Context};
use alloy_primitives::map::HashSet;
use bellwether_evm::evm::{Executor, Status};
use bellwether_finding::Loop;
use bellwether_search::{
    corpus::{Keys, State},
    search::KeepState,
};
use bellwether_world::input::Transaction;
use std::{ops::ControlFlow, sync::Arc};

/// The calls in one step of the stage. Heuristic.
const BATCH: usize = 64;
/// The most sets of edges that one loop explores. Heuristic.
const MAX_EDGE_SETS: usize = 128;

pub(super) struct Drive {
    state: Arc<State>,
    round: Vec<Transaction>,
    probes: Vec<Transaction>,
    /// The rounds after which a limit is reached.
    stops: Vec<usize>,
    /// The calls of the loop so far, and in all.
    made: usize,
    length: usize,
    /// The hashes of the sets of edges that were taken.
    edges: HashSet<u64>,
    /// The indices of the probes that are still to run, each with its state.
    waiting: Vec<(Arc<State>, usize)>,
}

impl Drive {
    /// A loop that goes one round beyond the last stop; `None` without stops.
    pub(super) fn new(
        state: Arc<State>,
        round: Vec<Transaction>,
        probes: Vec<Transaction>,
        stops: Vec<usize>,
        edges: HashSet<u64>,
    ) -> Option<Self> {
        let length = (stops.iter().max()? + 1) * round.len();
        Some(Self { state, round, probes, stops, made: 0, length, edges, waiting: Vec::new() })
    }

    /// Makes some more calls. Breaks once none is left.
    pub(super) fn resume(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        budget: &mut TransactionBudget<'_>,
    ) -> ControlFlow<()> {
        for _ in 0..BATCH {
            if budget.is_spent() {
                break;
            }
            if let Some((state, probe)) = self.waiting.pop() {
                self.call(cx, executor, &state, self.probes[probe].clone(), budget);
                continue;
            }
            if self.made == self.length {
                return ControlFlow::Break(());
            }
            let (state, period) = (self.state.clone(), self.round.len());
            match self.call(cx, executor, &state, self.round[self.made % period].clone(), budget) {
                Some(next) => (self.state, self.made) = (next, self.made + 1),
                None => self.length = self.made,
            }
            if self.stops.iter().any(|stop| stop.abs_diff(self.made / period) <= 1) {
                self.probe(&self.state.clone());
            }
        }
        ControlFlow::Continue(())
    }

    /// Makes a call. If it takes new branches, it is judged and the probes follow it.
    fn call(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        state: &Arc<State>,
        call: Transaction,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Arc<State>> {
        let next = advance(cx, executor, state, &call, budget);
        let (edges, has_written) = (executor.observation().edges, !executor.observation().writes.is_empty());
        let is_new = self.edges.len() < MAX_EDGE_SETS && self.edges.insert(edges);
        if !budget.is_over() && (is_new || executor.exceeds_gas_cap()) {
            let changes_state = has_written && cx.session.harness.calls.can_change_state(call.call);
            cx.execute(executor, state, call, KeepState::IfNewPath, budget);
            next.iter().filter(|_| changes_state).for_each(|next| self.probe(next));
        }
        next
    }

    fn probe(&mut self, state: &Arc<State>) {
        if state.depth < Loop::MAX_CALLS {
            self.waiting.extend((0..self.probes.len()).map(|probe| (state.clone(), probe)));
        }
    }
}

/// The state after a call that no oracle sees; `None` if it reverts, or the budget is over.
pub(super) fn advance(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    call: &Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    (!budget.is_over()).then(|| budget.spend())?;
    cx.session.count();
    cx.runner
        .run(&cx.session.harness, executor, &state.snapshot, call)
        .filter(|outcome| outcome.status == Status::Success)?;
    Some(Arc::new(State::after(state, call.clone(), Keys::default(), executor.commit(), &cx.session.meter)))
}
