//! State access for cheatcodes. Changes go through the journal, so a reverting frame undoes them.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall},
    returns,
};
use crate::evm::{hooks::Machine, snapshot::Snapshot};
use alloy_primitives::{Address, U256};
use revm::{context::JournalTr, context_interface::journaled_state::account::JournaledAccount};
use std::collections::BTreeSet;

/// The gas charged per slot or account: the cost of a warm access.
pub(super) const SLOT_GAS: u64 = 100;

/// Loads an account through the journal.
pub(super) fn account(machine: &mut Machine, at: Address) -> JournaledAccount<'_, Snapshot> {
    let Ok(load) = machine.journaled_state.load_account_mut(at);
    load.data
}

/// Reads a storage slot.
pub(super) fn load(machine: &mut Machine, at: Address, slot: U256) -> U256 {
    let loaded = account(machine, at).sload_concrete_error(slot, false).map(|slot| slot.data.present_value());
    // Loading fails only if cold loads are skipped.
    loaded.unwrap_or_default()
}

/// Writes a storage slot.
pub(super) fn store(machine: &mut Machine, at: Address, slot: U256, word: U256) {
    let _ = account(machine, at).sstore_concrete_error(slot, word, false);
}

/// The slots of an account that may be nonzero, in order.
pub(super) fn slots(machine: &mut Machine, at: Address) -> BTreeSet<U256> {
    let journal = &machine.journaled_state;
    let is_created = journal.state.get(&at).is_some_and(revm::state::Account::is_created);
    let before = journal.database.accounts().get(&at).filter(|_| !is_created);
    let before = before.into_iter().flat_map(|account| account.storage.iter().map(|(slot, _)| *slot));
    let loaded = journal.state.get(&at).into_iter().flat_map(|account| account.storage.keys().copied());
    before.chain(loaded).collect()
}

/// A cheatcode that does nothing and returns nothing.
pub(super) fn nothing(_: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::nothing())
}
