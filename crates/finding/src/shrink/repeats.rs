//! Merges repeated calls: eight times `mint(vault, 1)` becomes `mint(vault, 8)`.

use alloy_primitives::U256;
use bellwether_world::{
    harness::Harness,
    input::{EnvStep, Sequence, Transaction, Type},
};

/// Merges each run of three or more identical calls into one call with the total amount; `None` if nothing merges. The
/// last call is unchanged.
pub(crate) fn merged_repeats(harness: &Harness, sequence: &Sequence) -> Option<Sequence> {
    let (last, earlier) = sequence.transactions.split_last()?;
    let merge = |run: &[Transaction]| {
        total(harness, run).filter(|call| call.call != last.call).map_or_else(|| run.to_vec(), |call| vec![call])
    };
    let transactions: Vec<Transaction> =
        earlier.chunk_by(PartialEq::eq).flat_map(merge).chain([last.clone()]).collect();
    (transactions.len() < sequence.transactions.len()).then(|| Sequence { transactions, setup: sequence.setup.clone() })
}

/// Merges a run of calls, treating the last unsigned argument as the amount.
fn total(harness: &Harness, run: &[Transaction]) -> Option<Transaction> {
    let mut call = run.get(2).filter(|call| call.value.is_zero() && call.env == EnvStep::default())?.clone();
    let function = harness.calls.function(call.call);
    let mut words = call.words(&harness.calls).into_iter();
    let (field, amount) = words.rfind(|(field, _)| matches!(field.leaf(function), Some(Type::Uint(_))))?;
    call.set_word(function, &field, amount.checked_mul(U256::from(run.len()))?).then_some(call)
}
