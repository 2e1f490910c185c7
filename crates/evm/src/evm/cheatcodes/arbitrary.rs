//! `setArbitraryStorage`: an empty slot gets a random value when it is first read.

use super::{
    cheatcode::{Answer, CheatCall},
    error::{CheatError, ensure},
    journal, random, returns,
};
use crate::evm::{
    cheatcode_state::{Arbitrary, Cheats},
    hooks::Machine,
};
use alloy_primitives::{Address, U256};
use std::sync::Arc;

pub(super) fn set(call: &mut CheatCall<'_>, account: Address, overwrites: bool) -> Answer {
    let arbitrary = Arbitrary { source: account, overwrites };
    Arc::make_mut(&mut call.cheats.state_mut().arbitrary).insert(account, arbitrary);
    Ok(returns::nothing())
}

/// A copy of arbitrary storage draws the same values as its source.
pub(super) fn copy(cheats: &mut Cheats, from: Address, to: Address) -> Result<(), CheatError> {
    let accounts = &cheats.state().arbitrary;
    ensure(
        accounts.get(&to).is_none_or(|account| account.source != to),
        "target address cannot have arbitrary storage",
    )?;
    if let Some(&original) = accounts.get(&from) {
        Arc::make_mut(&mut cheats.state_mut().arbitrary).insert(to, Arbitrary { overwrites: false, ..original });
    }
    Ok(())
}

/// Assigns a slot its random value before a read. A zero that the transaction wrote is preserved.
pub(super) fn fill(machine: &mut Machine, cheats: &mut Cheats, account: Address, slot: U256) {
    let Some(&Arbitrary { source, overwrites }) = cheats.state().arbitrary.get(&account) else { return };
    let loaded = journal::account(machine, account)
        .sload_concrete_error(slot, false)
        .map(|it| it.is_cold && it.data.present_value().is_zero());
    let drawn = cheats.state().arbitrary_values.get(&(source, slot)).copied();
    if loaded.unwrap_or(false) || (overwrites && drawn.is_none()) {
        // forge advances the RNG even if the source account already has a value.
        let word = drawn.unwrap_or(random::next_word(machine, cheats));
        Arc::make_mut(&mut cheats.state_mut().arbitrary_values).insert((source, slot), word);
        journal::store(machine, account, slot, word);
    }
}
