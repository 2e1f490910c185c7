//! Passes values of the current state as arguments: the words that the call reads, balances, getter results, and their
//! neighbours. These are the amounts at which a debt is repaid exactly or a limit is just met.

use super::stage::Stage;
use crate::{
    corpus::State,
    evm::{Executor, Status},
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    input::{Field, Transaction, Type, Value},
    search::KeepState,
};
use alloy_primitives::U256;
use rand::{RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// Values that are tried for one call. Heuristic.
const TRIES: usize = 3;
/// The maximum number of words taken from one run. Heuristic.
const MAX_WORDS: usize = 32;

pub(super) struct LiveValues;

impl Stage for LiveValues {
    fn weight(&self, cx: &Context) -> u32 {
        cx.tuning.call_from_state_weight
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let (state, calls) = (cx.pick_state(), cx.generator.calls.clone());
        let Some(mut call) = cx.state_changing() else { return };
        cx.reuse_arguments(&state, &mut call);
        let function = calls.function(call.call);
        let mut fields = call.words(&calls);
        fields.retain(|(field, _)| *field == Field::Value || matches!(field.leaf(function), Some(Type::Uint(_))));
        if fields.is_empty() {
            return;
        }
        cx.execute(executor, &state, call.clone(), KeepState::IfNewPath, budget);
        let reads = executor.observation().reads.iter().rev().take(MAX_WORDS);
        let mut words: Vec<U256> = reads.map(|it| state.snapshot.slot(it.address, it.slot)).collect();
        words.push(state.snapshot.balance(calls.instance(call.call.target).address));
        words.extend(ask_getter(cx, executor, &state, &call, budget));
        // A slot often packs two amounts.
        let halves = words.into_iter().flat_map(|word| [word >> 128_usize, word & U256::from(u128::MAX)]);
        let words: Vec<U256> = halves.filter(|word| !word.is_zero()).collect();
        for _ in 0..TRIES {
            let (Some(&word), Some((field, _))) = (words.choose(&mut cx.rng), fields.choose(&mut cx.rng)) else {
                return;
            };
            let near = [word, word, word, word + U256::ONE, word - U256::ONE, word >> 1_usize];
            let mut changed = call.clone();
            if !budget.is_spent()
                && cx.generator.set_word(&mut changed, field, near[cx.rng.random_range(0..near.len())])
            {
                cx.execute(executor, &state, changed, KeepState::IfNewPath, budget);
            }
        }
    }
}

/// The words that a random view function returns about the sender of a call.
fn ask_getter(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    about: &Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Vec<U256> {
    let calls = cx.generator.calls.clone();
    let drawn = calls.calls().choose(&mut cx.rng).filter(|it| {
        !calls.function(**it).can_change_state() && !calls.is_created(it.target) && calls.property(**it).is_none()
    });
    let Some(&getter) = drawn.filter(|_| !budget.is_spent()) else { return Vec::new() };
    let mut question = Transaction::with_nothing(getter, about.sender, &calls);
    cx.reuse_arguments(state, &mut question);
    if let Some(account) = question.arguments.iter_mut().find(|it| it.as_address().is_some()) {
        *account = Value::Address(about.sender);
    }
    budget.spend();
    let outcome = cx.run_and_judge(executor, state, &question);
    let words = outcome.output.chunks_exact(32).take(MAX_WORDS).map(U256::from_be_slice);
    words.filter(|_| outcome.status == Status::Success).collect()
}
