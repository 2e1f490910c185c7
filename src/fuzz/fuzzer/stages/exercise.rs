//! Calls an annotated function after other writers and for other accounts. A broken annotation often takes only covered
//! branches, as when a delegate acts on its own position instead of the owner's, so coverage does not lead there.

use super::stage::Stage;
use crate::{
    corpus::State,
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    input::{CallId, Transaction, Value},
    search::KeepState,
};
use alloy_primitives::{Address, U256};
use rand::{RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// The weight of the stage. Heuristic.
const WEIGHT: u32 = 20;
/// The variants of a call in one step. Heuristic.
const VARIANTS: usize = 3;
/// The number of earlier calls whose accounts are used. Heuristic.
const RECENT_CALLS: usize = 3;

#[derive(Default)]
pub(super) struct Exercise {
    /// The functions in which an annotation was checked.
    annotated: Vec<CallId>,
}

impl Stage for Exercise {
    fn weight(&self, cx: &Context) -> u32 {
        if cx.session.harness.programs.annotations().all.is_empty() { 0 } else { WEIGHT }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.exercise(cx, executor, budget);
    }
}

impl Exercise {
    fn exercise(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<()> {
        let calls = cx.session.harness.calls.clone();
        let pool = if cx.rng.random_ratio(1, 4) { calls.calls() } else { &self.annotated[..] };
        let function = *pool.choose(&mut cx.rng).filter(|it| calls.property(**it).is_none())?;
        let example = cx.successes.example_of(function, &mut cx.rng)?;
        let (mut state, example) = (example.state.clone(), cx.again(example.transaction.clone()));
        if !self.annotated.contains(&function) {
            call(cx, executor, &state, example, budget);
            self.annotated.extend((!executor.checks().is_empty()).then_some(function));
            return Some(());
        }
        if !calls.can_change_state(function) || cx.rng.random_ratio(1, 3) {
            let writer = cx.successes.any_writer(&mut cx.rng)?;
            state = call(cx, executor, &writer.state, writer.transaction.clone(), budget)?;
        }
        for _ in 0..VARIANTS {
            let variant = Some(varied(cx, &state, example.clone())).filter(|_| !budget.is_spent())?;
            if !cx.execute(executor, &state, variant.clone(), KeepState::IfNewPath, budget).succeeded
                && let Some(enabler) = writer_of_last_read(cx, executor)
                && let Some(enabled) = call(cx, executor, &state, enabler, budget)
            {
                call(cx, executor, &enabled, variant, budget);
            }
        }
        Some(())
    }
}

/// The state after a call, if the budget allows it and it succeeds.
fn call(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    call: Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    let call = Some(cx.again(call)).filter(|_| !budget.is_spent())?;
    cx.execute(executor, state, call, KeepState::Yes, budget).next
}

/// The call with some accounts replaced, half of them by those of the last calls, and some numbers by 0 or 1.
fn varied(cx: &mut Context, state: &State, mut call: Transaction) -> Transaction {
    let recent = state.last_calls(RECENT_CALLS).into_iter();
    let recent: Vec<Address> =
        recent.flat_map(|it| it.arguments.iter().filter_map(Value::as_address).chain([it.sender])).collect();
    let (senders, rng) = (&cx.generator.senders[..], &mut cx.rng);
    for argument in &mut call.arguments {
        match argument {
            Value::Address(account) if rng.random() => {
                let accounts = if rng.random() { &recent[..] } else { senders };
                *account = accounts.choose(rng).copied().unwrap_or(*account);
            }
            Value::Uint(number, _) if rng.random_ratio(1, 4) => *number = U256::from(rng.random_range(0..2_u8)),
            _ => {}
        }
    }
    if call.reaction.is_none() && rng.random_ratio(1, 4) {
        call.sender = senders.choose(rng).copied().unwrap_or(call.sender);
    }
    call
}

/// A call that changes the slot which was read last before a revert, such as an allowance.
fn writer_of_last_read(cx: &mut Context, executor: &Executor) -> Option<Transaction> {
    let read = executor.observation().reads.last()?;
    Some(cx.search.writers.of(&(read.address, read.slot)).choose(&mut cx.rng)?.transaction().clone())
}
