//! The [`Stages`] of the fuzzing loop, in one table. The scheduler gives each step to one of those that claim it.
//! In a test contract, tests that have not run yet go before the table.

mod answer;
mod attack;
mod batch;
mod call_from_state;
mod confirm_states;
mod constructor;
mod counters;
mod deal;
mod deploy;
mod earnings;
mod extensions;
mod fast_loop;
mod first_runs;
mod funds;
mod goal_kind;
mod indirect;
mod invert;
mod low_gas;
mod migrate;
mod mutate_last;
mod pay_in;
mod reach;
mod real_runs;
mod recorded;
mod rehearsed;
mod repay;
mod replay;
mod scheduler;
mod search;
mod seed;
mod sign;
mod slice;
mod splice;
mod stage;
mod unblock;
mod uninitialized;
mod unit_tests;
mod unusual_tokens;
mod upgrade;
mod walk;

use super::{budget::TransactionBudget, context::Context};
use crate::{
    session::{Session, priority::Priority},
    work::Meter,
};
use bellwether_evm::evm::Executor;
use bellwether_world::harness::HarnessKind;
use scheduler::{Claim, Scheduler, Turn};
use stage::Stage;

const DEPLOY: &str = "deploy";
pub(super) const FROM_RECORDING: &str = "from-recording";
pub(super) const UNIT_TESTS: &str = "unit-tests";

/// The stages of one fuzzer.
pub(super) struct Stages {
    /// Each with the name that switches it off.
    table: Vec<(&'static str, Box<dyn Stage>)>,
    scheduler: Scheduler,
}

impl Stages {
    pub(super) fn new(cx: &Context) -> Self {
        let calls = &cx.session.harness.calls;
        let mut table: Vec<(_, Box<dyn Stage>)> = vec![
            ("migrate", Box::new(migrate::Migrate::default())),
            (FROM_RECORDING, Box::new(recorded::FromRecording::default())),
            ("replay", Box::new(replay::Replay)),
            (DEPLOY, Box::new(deploy::Deploy::default())),
            ("confirm-states", Box::new(confirm_states::ConfirmStates)),
            ("funds", Box::new(funds::Funds::default())),
            (UNIT_TESTS, Box::new(unit_tests::UnitTests::of(&cx.session))),
            ("first-runs", Box::new(first_runs::FirstRuns::of(calls))),
            ("seed", Box::new(seed::Seed::default())),
            ("uninitialized", Box::new(uninitialized::Uninitialized::default())),
            ("upgrade", Box::new(upgrade::Upgrade::default())),
            ("sign", Box::new(sign::Sign::of(cx))),
            ("attack", Box::new(attack::Attack)),
            ("deal", Box::new(deal::Deal)),
            ("counters", Box::new(counters::Counters::of(cx))),
            ("batch", Box::new(batch::Batch::of(cx))),
            ("unusual-tokens", Box::new(unusual_tokens::UnusualTokens::of(cx))),
            ("extensions", Box::new(extensions::Extensions::of(cx))),
            ("unblock", Box::new(unblock::Unblock::of(cx))),
            ("search", Box::new(search::JustMissed)),
            ("real-runs", Box::new(real_runs::RealRuns)),
            ("reach", Box::new(reach::ReachChecks)),
            ("reach", Box::new(reach::ReachBranches)),
            ("slice", Box::new(slice::Slice)),
            ("fast-loop", Box::new(fast_loop::FastLoop::of(cx))),
            ("splice", Box::new(splice::Splice)),
            ("mutate-last", Box::new(mutate_last::MutateLast)),
            ("walk", Box::new(walk::Walk::of(calls))),
        ];
        table.retain(|(name, _)| cx.uses(name));
        let scheduler = Scheduler::new(table.iter().map(|(_, stage)| stage.is_solver()));
        let mut stages = Self { table, scheduler };
        stages.join(&cx.session);
        stages
    }

    /// Whether the stage of this name holds tests that have not run yet.
    pub(super) fn has_unrun(&self, name: &str) -> bool {
        self.table.iter().any(|(own, stage)| *own == name && stage.has_unrun_tests())
    }

    /// Chooses a stage, and runs it.
    pub(super) fn step(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let Some(turn) = self.next_turn(cx) else {
            // Only a walk needs no corpus, so it runs even if it is switched off.
            return walk::Walk::default().run(cx, executor, budget);
        };
        let meter = Meter::start();
        let left = budget.left();
        let experiments = cx.judge.experiments.spent();
        let points = cx.progress.points();
        let (name, stage) = &mut self.table[turn.stage];
        tracing::trace!(stage = name);
        stage.run(cx, executor, budget);

        // The experiments have a share of their own.
        let work = meter.read(left - budget.left()).saturating_sub(cx.judge.experiments.spent() - experiments);
        let points = cx.progress.points() - points;
        tracing::trace!(target: "steps", stage = name, work, points);
        self.scheduler.charge(turn, work, points);
    }

    fn next_turn(&mut self, cx: &mut Context) -> Option<Turn> {
        if let Some(stage) = self.for_tests(cx) {
            return Some(Turn::outside_shares(stage));
        }
        let puts_check_first = cx.goals.puts_check_first;
        self.scheduler.next(self.table.iter_mut().map(|(_, stage)| stage.claim(cx)), puts_check_first)
    }

    /// The priority of the most urgent stage. Code of an earlier build has none.
    pub(super) fn priority(&self, cx: &Context) -> Priority {
        if cx.session.is_outdated || cx.session.settings.replays_only {
            return Priority::Search;
        }
        self.table.iter().map(|(_, stage)| stage.priority(cx)).min().unwrap_or(Priority::Search)
    }

    /// The index of the stage with the most urgent of the tests that have not run, or of the deployment that they need.
    fn for_tests(&mut self, cx: &mut Context) -> Option<usize> {
        let has_tests = cx.session.harness.kind() == HarnessKind::Test
            && (cx.runner.has_untried_tests || self.has_unrun(UNIT_TESTS));
        let priority = has_tests.then(|| self.priority(cx)).filter(|priority| *priority <= Priority::OtherTests)?;
        self.table.iter_mut().position(|(name, stage)| {
            *name == DEPLOY && stage.claim(cx) != Claim::None || stage.priority(cx) == priority
        })
    }

    /// Passes the current session to all stages.
    pub(super) fn join(&mut self, session: &Session) {
        self.table.iter_mut().for_each(|(_, stage)| stage.join(session));
    }
}
