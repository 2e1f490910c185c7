//! Cheatcodes that snapshot the state and revert to it. Restoring is journaled account by account and slot by slot, so
//! it is undone if the frame later reverts.

use super::{
    arguments::Arguments,
    block::{moment, set_moment},
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::CheatError,
    fork::change_state,
    journal::{self, account},
    returns,
};
use crate::evm::{
    account_state::AccountState,
    cheatcode_state::{CHEATCODE_ADDRESS, FAILED_SLOT, StateSnapshot},
    hooks::Machine,
    shared_map::SharedMap,
};
use alloy_primitives::{Address, U256};
use revm::context_interface::journaled_state::account::JournaledAccountTr;
use std::{collections::BTreeSet, sync::Arc};

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Snapshots of the state",
    about: "A snapshot holds accounts and the block environment, but not mocks, pranks or labels. At most 64 \
            exist at once. Reverting to one does not clear a recorded test failure.",
    cheatcodes: &[
        supported("snapshotState()", "uint256", keep, "Takes a snapshot and returns its id."),
        supported("revertToState(uint256)", "bool", revert_to_state, "Reverts to a snapshot."),
        supported("revertToStateAndDelete(uint256)", "bool", revert_and_delete, "The same, and deletes it."),
        supported("deleteStateSnapshot(uint256)", "bool", delete, "Deletes a snapshot."),
        supported("deleteStateSnapshots()", "", delete_all, "Deletes all snapshots."),
        supported("snapshot()", "uint256", keep, "The older name of `snapshotState`."),
        supported("revertTo(uint256)", "bool", revert_to_state, "The older name of `revertToState`."),
        supported(
            "revertToAndDelete(uint256)",
            "bool",
            revert_and_delete,
            "The older name of `revertToStateAndDelete`.",
        ),
        supported("deleteSnapshot(uint256)", "bool", delete, "The older name of `deleteStateSnapshot`."),
        supported("deleteSnapshots()", "", delete_all, "The older name of `deleteStateSnapshots`."),
    ],
};

fn keep(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let loaded = call.machine.journaled_state.state.values().map(|account| 1 + account.storage.len() as u64);
    let loaded: u64 = loaded.sum();
    call.charge(journal::SLOT_GAS * loaded)?;
    let moment = moment(call.machine);
    let journal = &call.machine.journaled_state;
    let now = journal.database.with(journal.state.clone(), moment);
    let bytes = now.bytes_beside(Some(&journal.database));
    let id = call.cheats.state_mut().keep(StateSnapshot {
        accounts: now.accounts().share(),
        moment,
        forks: now.forks().cloned(),
        bytes,
    });
    let id = id.ok_or(CheatError::new("there are already 64 snapshots; revert to one of them, or delete some"))?;
    Ok(returns::word(U256::from(id)))
}

/// The snapshot id in the first argument, if that snapshot exists.
fn known(call: &CheatCall<'_>, arguments: Arguments<'_>) -> Result<Option<u64>, CheatError> {
    let id = u64::try_from(arguments.word(0)?).ok();
    Ok(id.filter(|id| call.cheats.state().kept.contains_key(id)))
}

fn revert_to_state(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let id = known(call, arguments)?;
    let state = id.and_then(|id| call.cheats.state().kept.get(&id).cloned());
    if let Some(state) = &state {
        restore(call, state)?;
    }
    Ok(returns::boolean(state.is_some()))
}

fn revert_and_delete(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let answer = revert_to_state(call, arguments)?;
    delete(call, arguments)?;
    Ok(answer)
}

fn delete(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let id = known(call, arguments)?;
    if let Some(id) = id {
        Arc::make_mut(&mut call.cheats.state_mut().kept).remove(&id);
    }
    Ok(returns::boolean(id.is_some()))
}

fn delete_all(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    if !call.cheats.state().kept.is_empty() {
        call.cheats.state_mut().kept = Arc::default();
    }
    Ok(returns::nothing())
}

/// Restores a snapshot.
fn restore(call: &mut CheatCall<'_>, kept: &StateSnapshot) -> Result<(), CheatError> {
    if call.machine.journaled_state.database.forks().is_some_and(|forks| !forks.list.is_empty()) {
        return change_state(call, |state, _| {
            let failed = state.slot(CHEATCODE_ADDRESS, FAILED_SLOT);
            state.revert_to(kept);
            if !failed.is_zero() {
                *state = state.with_slot(CHEATCODE_ADDRESS, FAILED_SLOT, failed);
            }
            Ok(())
        });
    }
    let mut slots_of = Vec::new();
    for at in changed(call.machine, &kept.accounts) {
        let account = kept.accounts.get(&at).map(Arc::as_ref);
        let mut slots = journal::slots(call.machine, at);
        slots.extend(account.into_iter().flat_map(|account| account.storage.iter().map(|(slot, _)| *slot)));
        call.charge(journal::SLOT_GAS * (1 + slots.len() as u64))?;
        slots_of.push((at, account, slots));
    }
    for (at, account, slots) in slots_of {
        restore_account(call.machine, at, account, slots);
    }
    set_moment(call.machine, kept.moment);
    Ok(())
}

/// The accounts that may differ from the snapshot.
fn changed(machine: &Machine, kept: &SharedMap<Address, Arc<AccountState>>) -> BTreeSet<Address> {
    let now = machine.journaled_state.database.accounts();
    let differs = |(at, _): &(&Address, &Arc<AccountState>)| match (now.get(at), kept.get(at)) {
        (Some(now), Some(kept)) => !Arc::ptr_eq(now, kept),
        _ => true,
    };
    let committed = now.iter().chain(kept.iter()).filter(differs).map(|(at, _)| *at);
    committed.chain(machine.journaled_state.state.keys().copied()).collect()
}

/// Restores one account. `slots` must include all that may differ.
fn restore_account(machine: &mut Machine, at: Address, kept: Option<&AccountState>, slots: BTreeSet<U256>) {
    let empty = AccountState::default();
    let kept = kept.unwrap_or(&empty);
    let mut now = account(machine, at);
    if *now.balance() != kept.info.balance {
        now.set_balance(kept.info.balance);
    }
    if now.nonce() != kept.info.nonce {
        now.set_nonce(kept.info.nonce);
    }
    if *now.code_hash() != kept.info.code_hash {
        now.set_code(kept.info.code_hash, kept.info.code.clone().unwrap_or_default());
    }
    for slot in slots {
        let (now, word) = (journal::load(machine, at, slot), kept.storage.get(&slot).copied().unwrap_or_default());
        let is_failure = (at, slot) == (CHEATCODE_ADDRESS, FAILED_SLOT) && !now.is_zero();
        if now != word && !is_failure {
            journal::store(machine, at, slot, word);
        }
    }
    if let Some(account) = machine.journaled_state.state.get_mut(&at)
        && account.is_selfdestructed()
    {
        account.unmark_selfdestruct();
        account.unmark_selfdestructed_locally();
    }
}
