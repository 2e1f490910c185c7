//! Replaces the state in the middle of a transaction. The journal is committed to the state first, so, as in forge, a
//! later revert undoes only the changes made after the switch. If the whole transaction fails, the executor restores
//! the pre-transaction state.

use crate::evm::{
    cheatcode_state::CHEATCODE_ADDRESS,
    cheatcodes::{
        block::{moment, set_chain_env, set_moment},
        cheatcode::CheatCall,
        error::CheatError,
        journal::{self, SLOT_GAS},
    },
    snapshot::Snapshot,
};
use alloy_primitives::Address;
use revm::JournalEntry;

/// The journal's backing snapshot, for changes that do not affect accounts.
pub(super) fn state_mut<'a>(call: &'a mut CheatCall<'_>) -> &'a mut Snapshot {
    let state = &mut call.machine.journaled_state.database;
    call.machine.chain.replaced.get_or_insert_with(|| state.clone());
    state
}

/// Applies `change` to the current state and continues on the result. `change` also receives the contracts that this
/// transaction has created.
pub(in crate::evm::cheatcodes) fn change_state(
    call: &mut CheatCall<'_>,
    change: impl FnOnce(&mut Snapshot, &[Address]) -> Result<(), CheatError>,
) -> Result<(), CheatError> {
    let journal = &call.machine.journaled_state;
    let (before, mut loaded) = (&journal.database, journal.state.clone());
    call.cheats.created.extend(loaded.iter().filter(|(_, account)| account.is_created()).map(|(address, _)| *address));
    // A persistent remote account keeps its loaded slots across forks.
    for (_, account) in loaded.iter_mut().filter(|(address, _)| before.is_persistent(**address)) {
        account.mark_touch();
        account.storage.values_mut().for_each(|slot| slot.original_value = !slot.present_value);
    }
    let gas = SLOT_GAS * loaded.len() as u64 + journal.journal.len() as u64;
    let mut state = before.with(loaded, moment(call.machine));
    call.charge(gas)?;
    change(&mut state, &call.cheats.created)?;
    set_moment(call.machine, state.moment());
    let before = std::mem::replace(state_mut(call), state);
    let state = &call.machine.journaled_state.database;
    if (before.active_fork(), before.forked_block()) != (state.active_fork(), state.forked_block()) {
        let cheats = call.cheats.state_mut();
        (cheats.chain_id, cheats.excess_blob_gas) = (None, None);
        set_chain_env(call.machine, cheats);
    }

    let journal = &mut call.machine.journaled_state.inner;
    journal.state.clear();
    // The checkpoints of open frames are indices into the journal, so replace its entries with no-ops.
    journal.journal.fill(JournalEntry::AccountWarmed { address: CHEATCODE_ADDRESS });
    journal::account(call.machine, CHEATCODE_ADDRESS);
    Ok(())
}
