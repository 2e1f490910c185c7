//! Gives each argument of a test's or recording's calls a few ordinary values, one at a time, and repairs the test's
//! later calls. A test's author chose one fee, one amount and one moment, and a bug is often a factor away.

use super::stage::Stage;
use crate::fuzzer::{budget::TransactionBudget, chain::Chain, context::Context};
use alloy_primitives::{U256, map::HashSet};
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::State;
use bellwether_world::{
    input::{CallId, Field, Generator, Transaction, Type},
    world::repair::{KnownCall, Path},
};
use std::sync::Arc;

/// The stage gets at most one in this many transactions. Heuristic.
const SHARE: u64 = 6;
/// The most words of a call that are swept, and the most later calls that are repeated. Heuristics.
const MAX_WORDS: usize = 12;
const MAX_LATER: usize = 12;
/// The delays that a call gets in addition to its own, in seconds: an hour, a day, a month and a year.
const DELAYS: [u64; 4] = [3_600, 86_400, 2_678_400, 31_622_400];

#[derive(Default)]
pub(super) struct Sweep {
    /// The steps of the current test from the swept one on, each with the state before it.
    steps: Vec<(Arc<State>, Arc<KnownCall>)>,
    /// The variants of the swept step that have not run.
    variants: Vec<Transaction>,
    /// Each function that was swept, with each function and path that followed it.
    swept: HashSet<(CallId, CallId, Path)>,
    spent: u64,
}

impl Stage for Sweep {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        self.spent * SHARE < cx.clock && self.prepare(cx)
    }

    fn share(&self) -> Option<u64> {
        Some(2)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let (Some(variant), [(before, step), later @ ..]) = (self.variants.pop(), &self.steps[..]) else { return };
        let left = budget.left();
        let mut chain = Chain::new(cx, executor, budget, before.clone());
        chain.keeps_delays = true;
        if chain.repeat_as(step, variant, &Path::default(), &[]) && chain.state.last_calls(1) != [&step.call] {
            chain.repeat_all(later.iter().take(MAX_LATER).map(|(_, step)| step));
        }
        self.spent += left - budget.left();
    }
}

impl Sweep {
    /// Moves on to a step with variants. Returns whether there is one.
    fn prepare(&mut self, cx: &mut Context) -> bool {
        while self.variants.is_empty() {
            if self.steps.len() > 1 {
                self.steps.remove(0);
            } else {
                self.steps = cx.leads.take_longest_test().iter().filter_map(|state| state.own_step()).collect();
            }
            let Some((_, first)) = self.steps.first() else { return false };
            let known = self.swept.len();
            let following = self.steps.iter().take(1 + MAX_LATER);
            self.swept.extend(following.map(|(_, step)| (first.call.call, step.call.call, step.path.clone())));
            if self.swept.len() > known {
                self.variants = variants(&cx.generator, &first.call);
            }
        }
        true
    }
}

fn variants(generator: &Generator, call: &Transaction) -> Vec<Transaction> {
    let (calls, mut variants) = (&generator.calls, Vec::new());
    let accounts = Vec::from_iter(
        [call.sender].iter().chain(&generator.senders).take(3).map(|account| U256::from_be_slice(account.as_slice())),
    );
    for (field, word) in call.words(calls).into_iter().take(MAX_WORDS) {
        let times = |factor: u64| word.saturating_mul(U256::from(factor));
        let values = match (&field, field.leaf(calls.function(call.call))) {
            (Field::Value, _) | (_, Some(Type::Uint(_) | Type::Int(_))) => {
                vec![
                    U256::ZERO,
                    U256::ONE,
                    word >> 1_usize,
                    word.wrapping_add(U256::ONE),
                    times(2),
                    times(3),
                    times(10),
                    times(1_000),
                ]
            }
            (_, Some(Type::Bool | Type::Enum { .. })) => (0..4_u8).map(U256::from).collect(),
            (Field::Sender, _) | (_, Some(Type::Address)) => [&accounts[..], &[U256::ZERO]].concat(),
            (Field::Seconds, _) if calls.block_reads.timestamp => DELAYS.map(|delay| word + U256::from(delay)).to_vec(),
            _ => Vec::new(),
        };
        for value in values {
            let mut variant = call.clone();
            if value != word && generator.set_word(&mut variant, &field, value) && !variants.contains(&variant) {
                variants.push(variant);
            }
        }
    }
    variants
}
