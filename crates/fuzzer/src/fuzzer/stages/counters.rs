//! Drives a counter to its limit. A hundredth call lies beyond the length of other sequences, and the calls before it add
//! no coverage. Three rounds of a few calls show which comparisons approach steadily, and how many rounds they need.
//! A count that rises once for each sender is driven with new accounts. The stage runs only on code with annotations or assertions.

mod crowd;
mod drive;
mod limits;

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{budget::TransactionBudget, context::Context, reuse::scale_amount};
use alloy_primitives::map::HashMap;
use bellwether_evm::evm::Executor;
use bellwether_finding::Loop;
use bellwether_search::corpus::State;
use bellwether_world::{
    input::{CallId, EnvStep, Transaction},
    world::{is_deployer, users},
};
use crowd::Gathering;
use drive::Drive;
use limits::{Limit, Measured};
use rand::{RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// The transactions before the first attempt, in which functions get their first successes. Heuristic.
const START: u64 = 1_000;
/// The most loops that aim at one limit. Heuristic: a loop may end early, or reach it in an unsuitable state.
const MAX_DRIVES: u8 = 3;
/// The most functions that are called between rounds. Heuristic.
const MAX_PROBES: usize = 12;
/// The seconds between rounds that are tried for a cooldown: over an hour, a day, a week and a month.
const PAUSES: [u64; 4] = [7_200, 172_800, 1_209_600, 5_184_000];

#[derive(Default)]
pub(super) struct Counters {
    is_on: bool,
    /// The number of loops that have aimed at each limit.
    drives: HashMap<Limit, u8>,
    current: Option<Drive>,
    /// The number of crowds that have called each function.
    gatherings: HashMap<CallId, u8>,
    gathering: Option<Gathering>,
}

impl Counters {
    pub(super) fn of(cx: &Context) -> Self {
        Self { is_on: Loop::is_allowed(&cx.session.harness), ..Self::default() }
    }

    /// Starts a crowd with a random call, if that counts its senders.
    fn gather(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Gathering> {
        // A harness names its senders.
        let example =
            cx.feedbacks.successes.any_writer(&mut cx.rng).filter(|_| cx.generator.calls.test_rules().is_none())?;
        let mut call = example.transaction.clone();
        if is_deployer(call.sender) {
            call.put_in_place(call.sender, users().next()?, &cx.generator.calls);
        }
        let gatherings = self.gatherings.entry(call.call).or_default();
        if *gatherings >= MAX_DRIVES || !call.is_plain() || example.state.depth > cx.store.max_depth {
            return None;
        }
        let probes = pick_probes(cx, &call);
        let mut gathering = Gathering::start(cx, executor, (&example.state, &call), probes, budget)?;
        gathering.grow(cx, executor, budget)?;
        *gatherings += 1;
        Some(gathering)
    }

    /// Measures a random round, and plans a loop if it approaches a limit.
    fn plan(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) -> Option<Drive> {
        let (start, round) = pick_round(cx)?;
        let mut measured = Measured::of(cx, executor, start, &round, budget)?;
        let probes = pick_probes(cx, round.last()?);
        probes.iter().for_each(|probe| measured.add_probe(cx, executor, probe, budget));
        let room = Loop::MAX_CALLS.saturating_sub(measured.state().depth) / round.len();
        let stops = measured.limits.iter().filter(|(_, rounds)| *rounds < room).filter_map(|(limit, rounds)| {
            let drives = self.drives.entry(*limit).or_default();
            // Any number has a low byte, so a wrap is seldom a real limit.
            let most = if matches!(limit, Limit::Wrap(..)) { 1 } else { MAX_DRIVES };
            (*drives < most).then(|| *drives += 1).map(|()| *rounds)
        });
        Drive::new(measured.state().clone(), round, probes, stops.collect(), measured.edges)
    }
}

impl Stage for Counters {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        // A loop or a crowd goes on only while it approaches a limit.
        let is_under_way = self.current.is_some() || self.gathering.is_some();
        let goal =
            if is_under_way && cx.goals.frontier.has_open_check() { GoalKind::Limit } else { GoalKind::Coverage };
        Claim::For(goal).when(self.is_on && cx.store.max_depth > 0 && cx.progress.clock >= START)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if let Some(mut gathering) = self.gathering.take() {
            self.gathering = gathering.grow(cx, executor, budget).map(|()| gathering);
        } else if let Some(drive) = &mut self.current {
            if drive.resume(cx, executor, budget).is_break() {
                self.current = None;
            }
        } else if cx.rng.random_ratio(1, 3) {
            self.gathering = self.gather(cx, executor, budget);
        } else {
            self.current = self.plan(cx, executor, budget);
        }
    }
}

/// A successful call, sometimes with the calls that led to it, and the state before them.
fn pick_round(cx: &mut Context) -> Option<(Arc<State>, Vec<Transaction>)> {
    let example = cx.feedbacks.successes.any_writer(&mut cx.rng).filter(|it| it.state.depth <= cx.store.max_depth)?;
    let earlier = if cx.rng.random() { 0 } else { cx.rng.random_range(1..Loop::MAX_PERIOD) };
    let earlier = example.state.last_calls(earlier);
    let start = example.state.ancestor(example.state.depth - earlier.len());
    let calls = earlier.into_iter().chain([&example.transaction]);
    let mut round = Vec::from_iter(calls.map(|call| Transaction { gas_limit: None, callback: None, ..call.clone() }));
    match cx.rng.random_range(0..4_u32) {
        0 => round[0].env = EnvStep::of_seconds(*PAUSES.choose(&mut cx.rng)?),
        1 => scale_amount(&cx.generator, &mut cx.rng, round.last_mut()?),
        _ => {}
    }
    let harness = &cx.session.harness;
    let is_allowed = |call: &mut Transaction| {
        !harness.is_test_call(call.call) && harness.calls.restrict(call) && cx.generator.allows(call)
    };
    round.iter_mut().all(is_allowed).then_some((start, round))
}

/// Calls of several functions, which may compare the counter that `writer` moves.
fn pick_probes(cx: &mut Context, writer: &Transaction) -> Vec<Transaction> {
    let harness = cx.session.harness.clone();
    let functions = Vec::from_iter(harness.calls.calls().sample(&mut cx.rng, MAX_PROBES).copied());
    let is_stateful = |call| harness.calls.property(call).is_none_or(|kind| kind.holds_in_all_states());
    let functions = functions.into_iter().filter(|call| is_stateful(*call) && !harness.is_test_call(*call));
    let probes = functions.filter_map(|call| {
        let example =
            cx.feedbacks.successes.example_of(call, &mut cx.rng).or_else(|| cx.feedbacks.successes.furthest(call))?;
        // The counter may be the sender's own.
        let sender = if cx.rng.random() { writer.sender } else { example.transaction.sender };
        let mut probe = Transaction { sender, gas_limit: None, callback: None, ..example.transaction.clone() };
        harness.calls.restrict(&mut probe).then_some(probe)
    });
    probes.collect()
}
