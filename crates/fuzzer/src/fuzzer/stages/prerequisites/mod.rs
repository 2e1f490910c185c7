//! Searches for the prerequisites of functions that random calls do not get through: a sender, a wait, a role, or earlier
//! calls whose arguments and ids must be repeated. Random sequences rarely get five such steps right.
//!
//! Each function is a [`Goal`], with a deterministic best-first search from the planned setup. One goal's solutions are the
//! building blocks of the others. The oracles see only the solutions, and the reverts that reach new code.

mod attempt;
mod borrow;
mod clues;
mod enablers;
mod formats;
mod forward;
mod goal;
mod step;
mod variations;

use super::stage::Stage;
use crate::fuzzer::{budget::TransactionBudget, context::Context};
use bellwether_evm::evm::Executor;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, CallRules, FunctionKind, InstanceId, SetupStep, Transaction},
};
use goal::Goal;
use std::{collections::VecDeque, sync::Arc};
use step::{Path, Runner};

/// The transactions that other stages get first. Heuristic.
const START: u64 = 1_500;
/// After those, the stage takes at most one transaction in this many. It gets fewer where the project's tests or recordings
/// show how its functions succeed. Heuristics.
const SHARE: u64 = 2;
const SHARE_BESIDE_TESTS: u64 = 16;
/// The most transactions of the stage in one session. Heuristic.
const MAX_RUNS: u64 = 20_000;

#[derive(Default)]
pub(super) struct Prerequisites {
    search: Option<Search>,
    spent: u64,
    is_done: bool,
}

impl Stage for Prerequisites {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        let has_tests = cx.session.harness.has_fixed_setup() || cx.session.has_other_world();
        let share = if has_tests { SHARE_BESIDE_TESTS } else { SHARE };
        // Other workers would repeat the same search.
        !self.is_done && cx.index == 0 && cx.clock >= START + share * self.spent
    }

    fn share(&self) -> Option<u64> {
        Some(2)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let (harness, left) = (&cx.session.harness, budget.left());
        let applies = harness.kind() == HarnessKind::Contract
            && *harness.calls.rules() == CallRules::default()
            && executor.forked_block().is_none();
        let goes_on =
            applies && self.search.get_or_insert_with(|| Search::new(cx, executor)).step(cx, executor, budget);
        self.spent += left - budget.left();
        if !goes_on || self.spent > MAX_RUNS {
            (self.search, self.is_done) = (None, true);
        }
    }
}

struct Search {
    root: Arc<State>,
    /// The goals, the next one first.
    goals: VecDeque<Goal>,
    solutions: Vec<Path>,
    /// The sequence that the corpus and the oracles get next.
    unshown: Vec<Transaction>,
}

impl Search {
    fn new(cx: &mut Context, executor: &mut Executor) -> Self {
        let (root, calls) = (planned_root(cx, executor).unwrap_or_else(|| cx.roots[0].clone()), &cx.generator.calls);
        let is_goal = |call: &&CallId| {
            let function = calls.function(**call);
            let can_forward = || !calls.is_created(call.target) && forward::places(function).is_some();
            function.kind == FunctionKind::Function && (call.target == InstanceId::MAIN || can_forward())
        };
        let goals = calls.state_changing().iter().filter(is_goal).map(|call| Goal::new(cx, *call)).collect();
        Self { root, goals, solutions: Vec::new(), unshown: Vec::new() }
    }

    /// Runs one sequence. Returns whether the search goes on.
    fn step(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> bool {
        if !self.unshown.is_empty() {
            self.show(cx, executor, budget);
            return true;
        }
        if !self.goals.iter().any(|goal| !goal.is_solved() && self.is_blocked(cx, goal.function)) {
            return false;
        }
        for _ in 0..self.goals.len() {
            self.goals.rotate_left(1);
            let goal = &mut self.goals[0];
            if !goal.prepare(cx, &self.solutions) {
                continue;
            }
            let mut runner = Runner { cx, executor, budget, root: &self.root.snapshot, cost: 0 };
            if let Some(found) = goal.advance(&mut runner) {
                self.unshown = found.path.iter().map(|step| step.call.clone()).collect();
                self.solutions.extend(found.is_solution.then_some(found.path));
            }
            return true;
        }
        false
    }

    /// Whether this is a function of the main instance that neither the setup nor the fuzzer has got through.
    fn is_blocked(&self, cx: &Context, call: CallId) -> bool {
        call.target == InstanceId::MAIN
            && !cx.successes.has(call)
            && !self.root.setup.steps().iter().any(|step| matches!(step, SetupStep::Call(it) if it.call == call))
    }

    fn show(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let mut state = self.root.clone();
        for call in &self.unshown {
            if budget.is_over() {
                return;
            }
            cx.cost.is_uncapped = true;
            state = cx.execute(executor, &state, call.clone(), KeepState::Yes, budget).next.unwrap_or(state);
            cx.cost.is_uncapped = false;
        }
        self.unshown.clear();
    }
}

/// The state after the planned setup. Other roots have random arguments, which may leave no account in charge.
fn planned_root(cx: &mut Context, executor: &mut Executor) -> Option<Arc<State>> {
    let setup = cx.session.harness.setup.clone();
    let kept = cx.roots.iter().find(|root| *root.setup == setup).cloned();
    kept.or_else(|| Some(Arc::new(State::root(cx.set_up(executor, &setup).1?, setup, &cx.session.meter))))
}
