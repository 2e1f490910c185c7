//! Gets a real run of each function that a check depends on. A call with a zero amount or an empty list passes most guards, and then
//! proves little. This stage fills one such argument of the function's fullest success, and has the call repaired around it.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget,
    chain::Chain,
    context::Context,
    feedbacks::fullest_calls::empty_arguments,
    pick::{self, state_to_extend},
};
use alloy_primitives::U256;
use bellwether_evm::evm::Executor;
use bellwether_world::{
    input::{Field, Transaction, Value},
    world::repair::Path,
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};

/// The transactions in which functions get their first successes. Heuristic, as are the following.
const START: u64 = 256;
/// The nesting of the writers that a filled call may need.
const DEPTH: u32 = 2;
/// The amounts that are tried beside stored ones: the least, a count, and one token of six and of eighteen decimals.
const AMOUNTS: [u64; 4] = [1, 100, 1_000_000, 10_u64.pow(18)];

pub(super) struct RealRuns;

impl Stage for RealRuns {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let frontier = &cx.goals.frontier;
        let has_work = frontier.has_open_check()
            && cx.feedbacks.fullest_calls.unfilled(&frontier.checked_functions).next().is_some();
        Claim::For(GoalKind::Checks).when(has_work && cx.progress.clock >= START)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let unfilled = cx.feedbacks.fullest_calls.unfilled(&cx.goals.frontier.checked_functions);
        let Some(fullest) = unfilled.choose(&mut cx.rng).cloned() else { return };
        // The state of an empty call often has nothing to work on.
        let start = if cx.rng.random() { fullest.state } else { state_to_extend(cx) };
        let mut call = pick::again(fullest.call, &mut cx.rng);
        let mut chain = Chain::new(cx, executor, budget, start);
        if chain.cx.rng.random() {
            chain.follow_last_step(&mut call);
        }
        if let Some(pinned) = fill_argument(&mut chain, &mut call) {
            chain.achieve(call, &Path::default(), &pinned, DEPTH);
        }
    }
}

/// Fills one empty argument. Returns the fields that repair has to leave as they are, since it would find the zero again.
fn fill_argument(chain: &mut Chain<'_, '_>, call: &mut Transaction) -> Option<Vec<Field>> {
    let stored = chain.stored_words();
    let Context { generator, rng, .. } = &mut *chain.cx;
    let index = empty_arguments(call).choose(rng)?;
    let Value::Uint(word, bits) = &mut call.arguments[index] else {
        let length = rng.random_range(1..=2);
        generator.resize_arrays(rng, call, index, length);
        return Some(Vec::new());
    };
    let amounts = if rng.random() { stored } else { AMOUNTS.map(U256::from).to_vec() };
    let fitting = Vec::from_iter(amounts.into_iter().filter(|amount| (1..=*bits).contains(&amount.bit_len())));
    *word = fitting.choose(rng).copied().unwrap_or(U256::ONE);

    let mut fields = call.argument_fields(&generator.calls);
    fields.retain(|field| matches!(field, Field::Argument { index: own, .. } if usize::from(*own) == index));
    Some(fields)
}
