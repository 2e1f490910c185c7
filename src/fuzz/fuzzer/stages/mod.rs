//! The [`Stages`] of the fuzzing loop, in one table. Each step goes to the first stage that is due, or else to one drawn by weight.
//! In a test contract, tests that have not run yet go before the table.

mod aim;
mod answer;
mod backlog;
mod call_from_state;
mod counters;
mod crossover;
mod deploy;
mod exercise;
mod falsify;
mod finish;
mod first_runs;
mod invert;
mod live_values;
mod mutate_last;
mod mutate_sequence;
mod pay_in;
mod prerequisites;
mod proofs;
mod recombine;
mod recorded;
mod rehearsed;
mod repay;
mod replay;
mod search;
mod seed;
mod sign;
mod splice;
mod stage;
mod unblock;
mod uninitialized;
mod unit_tests;
mod walk;
mod withdraw;

use super::{budget::TransactionBudget, context::Context};
use crate::{
    evm::Executor,
    fuzz::session::{Session, priority::Priority},
    harness::HarnessKind,
};
use rand::RngExt;
use stage::Stage;

const DEPLOY: &str = "deploy";

/// The stages of one fuzzer, each with the name that switches it off.
pub(super) struct Stages(Vec<(&'static str, Box<dyn Stage>)>);

impl Stages {
    pub(super) fn new(cx: &Context) -> Self {
        let calls = &cx.session.harness.calls;
        let mut stages = Self(vec![
            ("from-recording", Box::new(recorded::FromRecording::default())),
            ("replay", Box::new(replay::Replay::default())),
            (DEPLOY, Box::new(deploy::Deploy::default())),
            ("unit-tests", Box::new(unit_tests::UnitTests::of(&cx.session))),
            ("first-runs", Box::new(first_runs::FirstRuns::of(calls))),
            ("rehearsed", Box::new(rehearsed::Rehearsed::default())),
            ("uninitialized", Box::new(uninitialized::Uninitialized::default())),
            ("sign", Box::new(sign::Sign::of(cx))),
            ("splice", Box::new(splice::Splice::default())),
            ("redeploy", Box::new(deploy::Redeploy)),
            ("answer", Box::new(answer::Answer)),
            ("pay-in", Box::new(pay_in::PayIn)),
            ("withdraw", Box::new(withdraw::Withdraw::AtOnce)),
            ("finish", Box::new(finish::Finish)),
            ("backlog", Box::new(backlog::Backlog)),
            ("counters", Box::new(counters::Counters::of(cx))),
            ("proofs", Box::new(proofs::Proofs)),
            ("aim", Box::new(aim::Aim::default())),
            ("prerequisites", Box::new(prerequisites::Prerequisites::default())),
            ("search", Box::new(search::JustMissed::new(cx.session.tuning.clone()))),
            ("withdraw", Box::new(withdraw::Withdraw::NowAndThen)),
            ("falsify", Box::new(falsify::Falsify)),
            ("from-tests", Box::new(seed::FromTests::default())),
            ("unblock", Box::new(unblock::Unblock::of(cx))),
            ("recombine", Box::new(recombine::Recombine)),
            ("exercise", Box::new(exercise::Exercise::default())),
            ("crossover", Box::new(crossover::Crossover)),
            ("live-values", Box::new(live_values::LiveValues)),
            ("mutate-last", Box::new(mutate_last::MutateLast)),
            ("mutate-sequence", Box::new(mutate_sequence::MutateSequence)),
            ("call-from-state", Box::new(call_from_state::CallFromState)),
            ("walk", Box::new(walk::Walk)),
        ]);
        stages.join(&cx.session);
        stages
    }

    /// Switches off the stages of this name.
    pub(super) fn remove(&mut self, name: &str) {
        self.0.retain(|(own, _)| *own != name);
    }

    /// Chooses a stage, and runs it.
    pub(super) fn step(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let due = self.for_tests(cx).or_else(|| self.0.iter_mut().position(|(_, stage)| stage.is_due(cx)));
        let at = due.unwrap_or_else(|| self.draw(cx));
        self.0[at].1.run(cx, executor, budget);
    }

    /// The priority of the most urgent stage. Code of an earlier build has none.
    pub(super) fn priority(&self, cx: &Context) -> Priority {
        let priorities = self.0.iter().map(|(_, stage)| stage.priority(cx));
        priorities.min().filter(|_| !cx.session.is_outdated && !cx.session.replays_only).unwrap_or(Priority::Search)
    }

    /// The index of the stage with the most urgent of the tests that have not run, or of the deployment that they need.
    fn for_tests(&mut self, cx: &mut Context) -> Option<usize> {
        let has_tests = (cx.has_unrun_tests || cx.has_untried_tests) && cx.session.harness.kind() == HarnessKind::Test;
        let priority = has_tests.then(|| self.priority(cx)).filter(|priority| *priority <= Priority::OtherTests)?;
        self.0
            .iter_mut()
            .position(|(name, stage)| *name == DEPLOY && stage.is_due(cx) || stage.priority(cx) == priority)
    }

    /// The index of a stage, drawn by weight. The last stage if all weights are zero.
    fn draw(&self, cx: &mut Context) -> usize {
        let total: u32 = self.0.iter().map(|(_, stage)| stage.weight(cx)).sum();
        let (drawn, mut sum) = (cx.rng.random_range(0..total.max(1)), 0);
        let at = self.0.iter().position(|(_, stage)| {
            sum += stage.weight(cx);
            drawn < sum
        });
        at.unwrap_or(self.0.len() - 1)
    }

    /// Passes a step's transaction count to all stages.
    pub(super) fn count(&mut self, transactions: u64) {
        self.0.iter_mut().for_each(|(_, stage)| stage.count(transactions));
    }

    /// Passes the current session to all stages.
    pub(super) fn join(&mut self, session: &Session) {
        self.0.iter_mut().for_each(|(_, stage)| stage.join(session));
    }
}
