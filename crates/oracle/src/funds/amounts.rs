//! Raises the tiny amounts that the fuzzer prefers, whose loss could be taken for rounding.

use super::history::{History, Step};
use crate::{
    attack::{Lab, calls::sized},
    experiment::{Asset, magnitude, map_amounts},
};
use alloy_primitives::U256;
use bellwether_world::input::Transaction;
use std::collections::BTreeSet;

/// An amount of fewer bits is tiny. Heuristic.
const MIN_BITS: usize = 20;
/// Raises one unit to that many bits. An account can afford this of a token with six decimals.
const FACTOR: u64 = 1_000_000;

/// The tiny amounts of ether and fungible tokens that a step moves for its sender.
pub(super) fn tiny_amounts(step: &Step) -> impl Iterator<Item = U256> {
    let own = step.ledger.entries().filter(|entry| entry.1 == step.call.sender);
    let fungible = own.filter(|entry| matches!(entry.0, Asset::Ether | Asset::Erc20(_)));
    fungible.map(|entry| magnitude(entry.2)).filter(|amount| amount.bit_len() < MIN_BITS)
}

/// The history of some calls, with each tiny amount raised by the same factor wherever a call allows that.
pub(crate) fn enlarged(lab: &mut Lab<'_>, start: &History, calls: &[Transaction]) -> Option<History> {
    let original = start.replay(lab, calls)?;
    let steps = &original.steps[start.steps.len()..];
    let tiny = BTreeSet::from_iter(steps.iter().flat_map(|step| tiny_amounts(step)));
    if tiny.is_empty() {
        return Some(original);
    }
    let raised = |amount: U256| if tiny.contains(&amount) { amount * U256::from(FACTOR) } else { amount };
    let mut history = start.clone();
    for step in steps {
        let mut everywhere = Transaction { value: raised(step.call.value), ..step.call.clone() };
        map_amounts(&lab.harness.calls, &mut everywhere, raised);
        if !step.succeeded {
            history = history.replay(lab, &[everywhere])?;
            continue;
        }
        // An id may equal an amount.
        let only_amount = tiny_amounts(step).next().map(|amount| sized(lab, &step.call, raised(amount)));
        let next = [everywhere].into_iter().chain(only_amount).find_map(|call| history.then(lab, call));
        history = next.or_else(|| history.replay(lab, std::slice::from_ref(&step.call)))?;
    }
    Some(history)
}

/// Whether an amount is not tiny, and has at most three significant digits.
pub(crate) fn is_round(amount: U256) -> bool {
    amount.bit_len() >= MIN_BITS && amount.to_string().trim_end_matches('0').len() <= 3
}
