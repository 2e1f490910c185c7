//! Builds new sequences from known steps, with no branch in view: chains examples, crosses two sequences, edits one, or
//! finds the calls that a function needs for its first success.

use super::{
    indirect::{forwarded, routed},
    stage::Stage,
};
use crate::fuzzer::{budget::TransactionBudget, chain::Chain, context::Context};
use bellwether_evm::evm::Executor;
use bellwether_repair::Path;
use bellwether_world::input::{CallId, EnvStep, InstanceId, Transaction};
use rand::{RngExt, seq::IndexedRandom};

/// The nesting of the writers before a function's first success. Heuristic.
const DEPTH: u32 = 3;
/// The attempts for each blocked function after which they become rarer. Heuristic.
const PATIENCE: usize = 32;
/// The least transactions of one attempt, so that a function which reverts at once gets its share too. Heuristic.
const TURN: u64 = 8;

pub(super) struct Splice {
    /// The main instance's functions that have not succeeded. Dependencies have their own sessions.
    blocked: Vec<CallId>,
    /// The attempts since one of them last succeeded.
    failures: usize,
}

impl Splice {
    pub(super) fn of(cx: &Context) -> Self {
        let calls = &cx.session.harness.calls;
        let is_wanted =
            |call: &CallId| call.target == InstanceId::MAIN && calls.property(*call).is_none() && !calls.has_handlers();
        Self { blocked: calls.calls().iter().copied().filter(is_wanted).collect(), failures: 0 }
    }
}

impl Stage for Splice {
    fn weight(&self, cx: &Context) -> u32 {
        if cx.corpus.entries.is_empty() { 0 } else { cx.tuning.mutate_sequence_weight }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.blocked.retain(|call| !cx.successes.has(*call));
        let start = cx
            .any_example()
            .filter(|_| cx.rng.random_ratio(2, 3))
            .map_or_else(|| cx.pick_state(), |example| example.after);
        if let Some(&function) = self.blocked.choose(&mut cx.rng)
            && cx.rng.random_ratio(1, 3 << (self.failures / (PATIENCE * self.blocked.len())).min(3))
        {
            let end = budget.left().saturating_sub(TURN);
            while budget.left() > end && !budget.is_spent() && !cx.successes.has(function) {
                unblock(&mut Chain::new(cx, executor, budget, start.clone()), function);
            }
            self.failures = if cx.successes.has(function) { 0 } else { self.failures + 1 };
        } else if cx.rng.random() && !cx.examples.is_empty() {
            let mut chain = Chain::new(cx, executor, budget, start);
            for _ in 0..chain.cx.rng.random_range(1..=chain.cx.tuning.max_walk) {
                chain.append_example();
            }
        } else if let Some(entry) = cx.next_entry(executor, budget) {
            let mut chain = Chain::new(cx, executor, budget, entry.state.clone());
            if chain.cx.rng.random_ratio(1, 3) {
                // Crossover (sFuzz, Algorithm 1).
                let tail = chain.rewind();
                chain.state = start;
                chain.repeat_missing(&tail);
            } else {
                chain.edit();
            }
            chain.end_with(&entry.transaction);
        }
    }
}

fn unblock(chain: &mut Chain<'_, '_>, function: CallId) {
    let cx = &mut *chain.cx;
    let mut call = match cx.successes.furthest(function).filter(|_| cx.rng.random()) {
        Some(furthest) => {
            if cx.rng.random() {
                chain.state = furthest.state.clone();
            }
            cx.again(furthest.transaction.clone())
        }
        None => Transaction { env: EnvStep::default(), ..cx.generator.transaction(&mut cx.rng, function) },
    };
    match cx.rng.random_range(0..8_u32) {
        0 => call = routed(cx, &call).unwrap_or(call),
        1 => (chain.state, call) = forwarded(cx, &call).unwrap_or((chain.state.clone(), call)),
        2 => chain.vary(&mut call),
        3..6 => chain.follow_last_step(&mut call),
        _ => cx.reuse_arguments(&chain.state, &mut call),
    }
    chain.achieve(call, &Path::default(), &[], DEPTH);
}
