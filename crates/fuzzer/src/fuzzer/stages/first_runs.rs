//! Runs the fuzz tests round-robin until each has run on all its fixture values and has had the project's number of runs.

use super::{fast_loop::inputs::FastInputs, goal_kind::GoalKind, invert::invert, scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context, effort::Effort},
    session::{fuzz_runs::MAX_REJECTS, priority::Priority},
};
use bellwether_evm::evm::Executor;
use bellwether_search::search::KeepState;
use bellwether_world::input::{CallId, CallTable};
use std::collections::VecDeque;

/// The inputs that each fuzz test gets before another test of its contract may run long. Heuristic.
const FIRST_INPUTS: u32 = 4;
/// The fewest accepted inputs that a test gets. Heuristic.
const RUNS: u32 = 8;
/// The rejection limit for a symbolic test, whose `require`s the search solves. Heuristic.
const MAX_SYMBOLIC_REJECTS: u32 = 256;
/// A test loses its priority once it has this many rejected or capped inputs for each accepted one. Heuristic.
const MAX_WASTED: u32 = 8;
/// The transactions without new coverage after which tests get a larger share for their remaining runs. Heuristic.
const PLATEAU: u64 = 128;
/// Calls in one step, about as many as another stage makes.
const BATCH: usize = 8;
/// One in this many rejected inputs is solved for its assumption. Heuristic.
const INVERSION_INTERVAL: u32 = 8;

/// The fuzz tests that have had too few inputs.
pub(super) struct FirstRuns {
    due: VecDeque<Inputs>,
    /// The tests that lack only the project's number of runs. The runs of the search count too.
    later: Vec<Inputs>,
    fast: FastInputs,
}

/// The inputs that a fuzz test has had.
#[derive(Clone, Copy)]
struct Inputs {
    test: CallId,
    accepted: u32,
    rejected: u32,
    /// Inputs that hit the gas cap, so that the oracles skipped them.
    capped: u32,
}

impl Inputs {
    fn count(self) -> u32 {
        self.accepted + self.rejected + self.capped
    }

    /// Whether the test may run edited code, and lacks its first inputs.
    fn is_urgent(&self, cx: &Context) -> bool {
        self.count() < FIRST_INPUTS && cx.session.relevance.affects(self.test)
    }

    /// Whether enough of its inputs count as runs.
    fn advances(&self) -> bool {
        self.rejected + self.capped < MAX_WASTED * (self.accepted + 1)
    }
}

impl FirstRuns {
    pub(super) fn of(calls: &CallTable) -> Self {
        let tests = calls.rules().properties.iter().filter(|property| property.kind.is_drawn());
        Self {
            due: tests.map(|it| Inputs { test: it.call, accepted: 0, rejected: 0, capped: 0 }).collect(),
            later: Vec::new(),
            fast: FastInputs::default(),
        }
    }
}

impl Stage for FirstRuns {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        // A test that rejects most inputs must not hold up the others.
        if self.due.iter().all(|inputs| inputs.rejected > inputs.accepted) {
            self.due.extend(self.later.drain(..).filter(|inputs| cx.session.lacks_runs(inputs.test)));
        }
        match self.due.front() {
            None => Claim::None,
            Some(inputs) if inputs.count() == 0 => Claim::Next,
            Some(_) if cx.progress.stale >= PLATEAU && self.due.iter().any(Inputs::advances) => {
                Claim::For(GoalKind::LastTestRuns)
            }
            Some(_) => Claim::For(GoalKind::TestRuns),
        }
    }

    fn priority(&self, cx: &Context) -> Priority {
        if cx.runner.has_untried_tests && self.due.iter().any(|inputs| inputs.is_urgent(cx)) {
            Priority::FuzzTests
        } else if self.due.iter().chain(&self.later).any(Inputs::advances) {
            Priority::FuzzRuns
        } else {
            Priority::Search
        }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let _phase = tracing::trace_span!(target: "phase", "tests").entered();
        let is_urgent = self.priority(cx) == Priority::FuzzTests;
        for _ in 0..BATCH {
            if is_urgent {
                let Some(at) = self.due.iter().position(|inputs| inputs.is_urgent(cx)) else { return };
                self.due.rotate_left(at);
            }
            let Some(inputs) = self.due.front_mut().filter(|_| !budget.is_spent()) else { return };
            // An input that is interrupted counts as capped, and its test goes to the back.
            let before = *inputs;
            inputs.capped += 1;
            self.due.rotate_left(1);
            let fast = run_fast(cx, executor, &mut self.fast, before, budget);
            let (after, is_due) = fast.map_or_else(|| run_next(cx, executor, before, budget), |after| (after, false));
            self.due.pop_back();
            if is_due {
                self.due.push_back(after);
            } else if after.capped <= after.accepted && after.rejected < MAX_REJECTS {
                self.later.push(after);
            }
            cx.runner.has_untried_tests = self.due.iter().any(|inputs| inputs.count() < FIRST_INPUTS);
        }
    }
}

/// Whether a test has had its first runs and fixture values in full, and needs no more full runs. A test needs them if its
/// assumptions have to be solved, under a gas cap, and with calls between `setUp()` and itself.
fn may_run_fast(cx: &Context, inputs: &Inputs) -> bool {
    let (calls, test) = (&cx.session.harness.calls, inputs.test);
    let has_had_rows = (inputs.accepted + inputs.rejected) as usize >= calls.fixture_rows(test);
    let is_easy = inputs.accepted >= RUNS.max(inputs.rejected) && !calls.is_symbolic_test(test);
    let is_capped = inputs.capped > 0 || cx.runner.cost.cap(test).is_some();
    has_had_rows && is_easy && !is_capped && !calls.has_prelude(test) && cx.uses("fast-inputs")
}

/// Runs a test on a batch of fast inputs. `None` for a test that needs full runs.
fn run_fast(
    cx: &mut Context,
    executor: &mut Executor,
    fast: &mut FastInputs,
    mut inputs: Inputs,
    budget: &mut TransactionBudget<'_>,
) -> Option<Inputs> {
    if !may_run_fast(cx, &inputs) {
        return None;
    }
    let batch = fast.run(cx, executor, inputs.test, budget)?;
    inputs.accepted += batch.accepted;
    inputs.rejected += batch.rejected;
    if let Some(input) = batch.eventful {
        let root = cx.store.roots[0].clone();
        inputs.capped += u32::from(cx.execute(executor, &root, input, KeepState::IfNewPath, budget).is_capped);
    }
    Some(inputs)
}

/// Runs a test on one more input. Returns the updated counts, and whether the test needs another input at once.
fn run_next(
    cx: &mut Context,
    executor: &mut Executor,
    mut inputs: Inputs,
    budget: &mut TransactionBudget<'_>,
) -> (Inputs, bool) {
    let (root, calls, test) = (cx.store.roots[0].clone(), cx.session.harness.calls.clone(), inputs.test);
    let mut transaction = cx.generator.transaction(&mut cx.rng, test);
    let (row, rows) = ((inputs.accepted + inputs.rejected) as usize, calls.fixture_rows(test));
    if row < rows {
        calls.set_fixture_row(&mut transaction, row);
    } else {
        calls.draw_fixtures(&mut cx.rng, &mut transaction);
    }
    let rejected = cx.runner.records.rejected(test);
    // The test's author chose the fixture values, so they run without a gas cap.
    cx.runner.cost.is_uncapped = row < rows && !cx.runner.has_untried_tests;
    let executed = cx.execute_with(Effort::Light, executor, &root, transaction.clone(), KeepState::IfNewPath, budget);
    cx.runner.cost.is_uncapped = false;
    let is_symbolic = calls.is_symbolic_test(test);
    let is_rejected = if cx.runner.records.rejected(test) > rejected {
        let is_stuck = inputs.rejected % INVERSION_INTERVAL == INVERSION_INTERVAL - 1;
        !(is_stuck && invert(cx, executor, (&root, &transaction), (None, 0), budget))
    } else {
        is_symbolic && !executed.succeeded
    };
    match () {
        () if executed.is_capped => inputs.capped += 1,
        () if is_rejected => inputs.rejected += 1,
        () => inputs.accepted += 1,
    }
    let max_rejects = if is_symbolic { MAX_SYMBOLIC_REJECTS } else { MAX_REJECTS };
    let has_rows = ((inputs.accepted + inputs.rejected) as usize) < rows;
    (inputs, has_rows || inputs.accepted + inputs.capped < RUNS && inputs.rejected < max_rejects)
}
