//! Judges whether a call depends on a variable that was never set in a proxy's storage. The call runs twice, as it is
//! and with the variable set, and the results, the storage and the ether balances are compared.

use crate::proof::{CallResult, UnsetEffect};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Snapshot};
use bellwether_world::{
    harness::{Action, Harness},
    input::{Function, Transaction},
    world::{World, proxied::UnsetVariable},
};

/// The effect that a call has because a variable is zero; `None` if it behaves the same with the variable set.
pub(crate) fn effect(
    harness: &Harness,
    executor: &mut Executor,
    (before, call): (&Snapshot, &Transaction),
    variable: &UnsetVariable,
) -> Option<UnsetEffect> {
    let table = &harness.calls;
    let proxy = table.main().address;
    let before_if_set = variable.set_in(before, proxy);
    let (outcome, after) = harness.world.act(executor, table, Action::Call(call), before);
    let (outcome_if_set, after_if_set) = harness.world.act(executor, table, Action::Call(call), &before_if_set);

    let actual = CallResult::of(&outcome);
    let if_set = CallResult::of(&outcome_if_set);
    if actual != if_set {
        if is_harmless(variable, table.function(call.call), &actual, &if_set) {
            return None;
        }
        return Some(UnsetEffect::Ends { actual, if_set });
    }

    for (account, slot, word, word_if_set) in after.changes(&after_if_set) {
        // The variable itself differs between the runs, of course. Others may be packed into its slot.
        let ignored_bits = if account == proxy { bits_in_slot(variable, slot) } else { U256::ZERO };
        let differing_bits = (word ^ word_if_set) & !ignored_bits;
        if !differing_bits.is_zero() {
            return Some(UnsetEffect::Stores { account, slot, word });
        }
    }
    differing_balance(proxy, &after, &after_if_set)
}

/// Whether two different results are to be expected of a variable that ordinary calls keep up to date.
fn is_harmless(variable: &UnsetVariable, function: &Function, actual: &CallResult, if_set: &CallResult) -> bool {
    let is_getter = !function.can_change_state() && function.inputs.is_empty() && actual.succeeded();
    // If the time of the last change is zero, that only ends a waiting period.
    let has_waited = variable.is_moment() && !if_set.succeeded();
    variable.is_maintained && (is_getter || has_waited)
}

/// The mask of the bits that a variable occupies in a slot of the proxy.
fn bits_in_slot(variable: &UnsetVariable, slot: U256) -> U256 {
    let word = variable.words.iter().find(|word| word.slot == slot);
    word.map_or(U256::ZERO, |word| word.mask)
}

/// The first sender, or else the proxy, whose ether balance differs between the two runs.
fn differing_balance(proxy: Address, after: &Snapshot, after_if_set: &Snapshot) -> Option<UnsetEffect> {
    for account in World::senders().into_iter().chain([proxy]) {
        let balance = after.balance(account);
        if balance != after_if_set.balance(account) {
            return Some(UnsetEffect::Pays { account, balance });
        }
    }
    None
}
