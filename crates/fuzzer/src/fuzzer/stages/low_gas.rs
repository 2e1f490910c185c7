//! Looks for a gas limit with which a call still succeeds, but on another path: because it ignores an inner call that ran
//! out of gas, or compares `gasleft()`.

use crate::fuzzer::{budget::TransactionBudget, context::Context};
use alloy_primitives::U256;
use bellwether_evm::evm::{Executor, Status};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::Transaction;
use std::sync::Arc;

/// The gas that a transaction costs before any code runs.
const INTRINSIC: u64 = 21_000;
/// The parts of a call's gas that are tried, in sixteenths. The middle comes first, since it also works under forge, where
/// storage is warm.
const PARTS: [u64; 4] = [8, 4, 12, 15];
/// The most comparisons of `gasleft()` that are solved. Heuristic.
const MAX_COMPARISONS: usize = 2;

pub(super) fn limit_gas(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    call: &Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Option<()> {
    let mut run = |cx: &mut Context, executor: &mut Executor, call: &Transaction| {
        if budget.left() < 2 {
            None
        } else {
            cx.runner.peek_in_detail(&cx.session, executor, &state.snapshot, call, budget)
        }
    };
    let used = run(cx, executor, call)?.gas;
    let full = executor.observation();
    let (edges, branches, has_inner_call) =
        (full.edges, full.branches.clone(), full.calls.nodes().iter().any(|node| node.depth > 0));

    // A distance that falls with the limit belongs to a comparison of the gas that is left.
    let ample = (4 * used).max(5_000_000);
    run(cx, executor, &call.clone().with_gas_limit(ample))?;
    let pairs = branches.iter().zip(&executor.observation().branches).take_while(|(full, less)| full.pc == less.pc);
    let compared = pairs.filter(|(full, less)| less.cost() < full.cost() && less.cost() < U256::from(ample));
    let bounds =
        compared.map(|(full, less)| if full.taken == less.taken { ample - less.cost().to::<u64>() } else { ample });
    // Forge does not charge a test's call the intrinsic gas, so the first limit is that much lower.
    let mut limits = Vec::from_iter(
        bounds.take(MAX_COMPARISONS).flat_map(|bound| [bound.saturating_sub(INTRINSIC + bound / 8), bound]),
    );
    if has_inner_call {
        limits.extend(PARTS.map(|part| INTRINSIC + used.saturating_sub(INTRINSIC) * part / 16));
    }
    let limited =
        limits.into_iter().map(|limit| call.clone().with_gas_limit(limit - limit % 1_000)).find(|limited| {
            let status = run(cx, executor, limited).map(|outcome| outcome.status);
            let observation = executor.observation();
            observation.edges != edges && (status == Some(Status::Success) || !observation.failures.is_empty())
        })?;
    cx.execute(executor, state, limited, KeepState::Yes, budget);
    Some(())
}
