//! A [`Fuzzer`] is one worker's part of a session: a table of stages, and the context that they share. A single fuzzer is
//! deterministic for a given seed.

use crate::{
    fuzzer::{
        budget::TransactionBudget,
        context::Context,
        effort::Effort,
        experience::{record_experience, resume_experience},
        properties::check_properties,
        receive,
        runner::InFlight,
        stages::{FROM_RECORDING, Stages, UNIT_TESTS},
    },
    session::{Session, Triage, priority::Priority},
    work::{Meter, SECOND},
};
use bellwether_evm::evm::Executor;
use bellwether_fork::budget::catch;
use bellwether_search::tuning::Tuning;
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, Sequence},
};
use std::sync::Arc;

/// The minimum search of a contract, in transactions for each of its state-changing functions. Heuristic.
const MINIMUM_PER_FUNCTION: u64 = 200;
/// The work after which a slow contract has had its minimum search too. Heuristic.
const MAX_MINIMUM_WORK: u64 = SECOND;
/// A contract with a function that has not succeeded backs off this many times more slowly. Heuristic.
const PATIENCE_WITH_FAILURES: u64 = 4;
/// A production contract with an open check gets this many times the work of one without. Heuristic.
const UNCHECKED_ROUNDS: u64 = 4;
/// The world of a project's tests gets this many times the work of the inferred one. Heuristic.
const GUESS_ROUNDS: u64 = 3;

/// One worker's part of a session.
pub struct Fuzzer {
    stages: Stages,
    cx: Context,
    /// Whether the contract is assigned to other machines of the fleet.
    is_assigned_elsewhere: bool,
}

impl std::fmt::Debug for Fuzzer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Fuzzer")
            .field("session", &self.cx.session)
            .field("index", &self.cx.store.index)
            .finish_non_exhaustive()
    }
}

impl Fuzzer {
    /// The fuzzer `index` of a session.
    pub fn new(session: Arc<Session>, index: usize) -> Self {
        let mut cx = Context::new(session, index);
        resume_experience(&mut cx);
        Self { stages: Stages::new(&cx), cx, is_assigned_elsewhere: false }
    }

    /// Fuzzes until `soft` transactions are spent or `stop` holds. The step that has begun by then is finished, with at most
    /// `hard` transactions in all. Returns the number of transactions spent.
    pub fn run(&mut self, executor: &mut Executor, soft: u64, hard: u64, stop: &dyn Fn() -> bool) -> u64 {
        self.cx.poll_shared();
        self.cx.goals.close_reported(&self.cx.session);
        self.is_assigned_elsewhere =
            self.cx.session.archive.exchange.as_ref().is_some_and(|handle| handle.is_assigned_elsewhere());
        self.cx.goals.puts_check_first = self.cx.session.puts_check_first();
        self.cx.judge.experiments.begin_slice(&self.cx.session, self.cx.goals.puts_check_first);
        receive::receive(&mut self.cx);
        executor.set_instruments(self.cx.judge.oracles.instruments());
        let hard = hard.max(soft);
        let mut budget = TransactionBudget::new(hard, stop);
        while hard - budget.left() < soft && !budget.is_spent() && !self.cx.session.is_over() {
            self.cx.follow_evictions();
            let (before, meter) = (budget.left(), Meter::start());
            let stepped = catch(|| {
                self.stages.step(&mut self.cx, executor, &mut budget);
                check_properties(&mut self.cx, executor, &mut budget);
                // A call whose experiments had to wait may be rare, so the search cannot be trusted to repeat it.
                while !budget.is_spent()
                    && let Some((state, call)) = self.cx.judge.experiments.take_due()
                {
                    budget.spend();
                    self.cx.run_and_judge(Effort::Usual, executor, &state, &call);
                }
            });
            let spent = before - budget.left();
            self.cx.progress.clock += spent;
            self.cx.judge.experiments.count_work(meter.read(spent));
            if stepped.is_err() {
                if let InFlight::Call(_, call) = &self.cx.runner.in_flight {
                    self.cx.runner.records.record_interrupted(call.call);
                }
                self.cx.recover(executor);
                break;
            }
        }
        self.cx.session.shared.merge_from(&mut self.cx.runner.records);
        if self.cx.goals.puts_check_first {
            self.cx.session.record_search_of_check(
                self.cx.judge.experiments.all_work(),
                self.cx.goals.frontier.has_way_to_new_check(),
            );
        }
        self.cx.feedbacks.credit.flush(&self.cx.session);
        // Nothing runs now, and the last call would keep the states that led to it alive.
        self.cx.runner.in_flight = InFlight::Nothing;
        self.follow_evictions();
        hard - budget.left()
    }

    /// Continues in the session of the next build, which runs the same code. Findings and coverage that came too late for the
    /// hand-over are merged into it.
    pub fn migrate_to(&mut self, session: Arc<Session>) {
        Triage::of(&session).catch_up(&self.cx.session);
        self.stages.join(&session);
        self.cx.migrate_to(session);
    }

    /// Switches off a stage, or `inversion` or `repayment`, for an ablation. Other names are ignored.
    #[must_use]
    pub fn without(mut self, stage: &str) -> Self {
        self.cx.without.push(stage.to_owned());
        self.stages = Stages::new(&self.cx);
        self
    }

    /// The number of transactions run so far.
    pub fn transactions(&self) -> u64 {
        self.cx.progress.clock
    }

    /// The gas spent so far, including triage and deployments.
    pub fn gas(&self) -> u64 {
        self.cx.runner.cost.total
    }

    /// All work so far, and the part of it that went to experiments.
    pub fn work(&self) -> (u64, u64) {
        (self.cx.judge.experiments.all_work(), self.cx.judge.experiments.spent_with_unsampled())
    }

    /// Whether a recorded test has yet to be repeated.
    pub fn has_recorded_tests(&self) -> bool {
        self.stages.has_unrun(FROM_RECORDING)
    }

    /// How urgent its next step is.
    pub fn priority(&self) -> Priority {
        self.stages.priority(&self.cx)
    }

    /// The rounds until its next turn.
    pub fn rounds(&self) -> u64 {
        let session = &self.cx.session;
        let Tuning { idle_after, most_rounds, elsewhere_rounds, .. } = *self.cx.tuning;
        let patience = if self.has_failing_function() { PATIENCE_WITH_FAILURES } else { 1 };
        let rounds = 1 + self.cx.progress.stale / (patience * idle_after).max(1);
        let rounds = if self.is_assigned_elsewhere { rounds.saturating_mul(elsewhere_rounds.max(1)) } else { rounds };
        let has_verdicts = !self.stages.has_unrun(UNIT_TESTS) && !self.cx.runner.has_untried_tests;
        let test_rounds = if has_verdicts { session.role.tests_per_product() } else { 1 };
        let is_guess = !session.harness.has_fixed_setup() && session.role.has_other_world();
        let guess_rounds = if is_guess { GUESS_ROUNDS } else { 1 };
        let is_unchecked = session.harness.kind() == HarnessKind::Contract && !self.has_open_check();
        let check_rounds = if is_unchecked { UNCHECKED_ROUNDS } else { 1 };
        check_rounds * guess_rounds * test_rounds * rounds.min(most_rounds.max(1))
    }

    /// Whether its contract has an assertion or an annotation that has not failed.
    pub fn has_open_check(&self) -> bool {
        self.cx.goals.frontier.has_open_check()
    }

    /// Whether it has yet to get the search that goes before any further search of fuzz tests, wrappers and mocks.
    pub fn lacks_minimum_search(&self) -> bool {
        let session = &self.cx.session;
        let harness = &session.harness;
        let functions = harness.calls.of_main(harness.calls.state_changing()).len().max(1) as u64;
        let is_production = harness.kind() == HarnessKind::Contract
            && !session.role.is_support()
            && !harness.build.is_wrapper(harness.contract);
        is_production
            && !self.is_assigned_elsewhere
            && session.executions() < MINIMUM_PER_FUNCTION * functions
            && self.cx.judge.experiments.all_work() < MAX_MINIMUM_WORK
    }

    /// Whether a state-changing function of a production contract has not succeeded. Those of the setup do not count.
    fn has_failing_function(&self) -> bool {
        let harness = &self.cx.session.harness;
        let is_in_setup = |call: &CallId| harness.setup.steps().iter().any(|step| step.call_id() == *call);
        let mut functions = harness.calls.of_main(harness.calls.state_changing()).iter();
        harness.kind() == HarnessKind::Contract
            && functions.any(|call| !self.cx.feedbacks.successes.has(*call) && !is_in_setup(call))
    }

    /// The session of the fuzzer.
    pub fn session(&self) -> &Arc<Session> {
        &self.cx.session
    }

    /// The sequence that was being run, for the report of a panic.
    pub fn in_flight(&self) -> Option<Sequence> {
        match &self.cx.runner.in_flight {
            InFlight::Nothing => None,
            InFlight::Setup(setup) => Some(Sequence { setup: setup.clone(), transactions: Vec::new() }),
            InFlight::Call(state, transaction) => Some(state.sequence_with(transaction)),
        }
    }

    /// Drops entries and states that the session has evicted.
    pub fn follow_evictions(&mut self) {
        self.cx.follow_evictions();
        record_experience(&self.cx);
    }
}
