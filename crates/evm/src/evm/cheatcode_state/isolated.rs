//! An [`Isolated`] call runs as a transaction of its own, as under forge's `isolate`: accounts and slots start cold, transient
//! storage starts empty, and it pays intrinsic gas.

use alloy_primitives::{Address, U256};
use revm::{
    JournalEntry,
    context::JournalInner,
    interpreter::{Gas, InitialAndFloorGas},
    state::{AccountStatus, TransientStorage},
};

type Journal = JournalInner<JournalEntry>;

/// The parts of the test's own transaction that are hidden from an isolated call.
#[derive(Debug)]
pub(in crate::evm) struct Isolated {
    transient: TransientStorage,
    warm_accounts: Vec<Address>,
    /// Each loaded slot with its original value, and whether it was cold.
    slots: Vec<(Address, U256, U256, bool)>,
    intrinsic: InitialAndFloorGas,
}

impl Isolated {
    /// Starts the call.
    pub(in crate::evm) fn begin(journal: &mut Journal, intrinsic: InitialAndFloorGas) -> Self {
        let (mut warm_accounts, mut slots) = (Vec::new(), Vec::new());
        for (address, account) in &mut journal.state {
            if !account.status.contains(AccountStatus::Cold) {
                warm_accounts.push(*address);
            }
            for (key, slot) in &mut account.storage {
                slots.push((*address, *key, slot.original_value, slot.is_cold));
                slot.original_value = slot.present_value;
            }
        }
        Self::cool(journal);
        Self { transient: std::mem::take(&mut journal.transient_storage), warm_accounts, slots, intrinsic }
    }

    /// Marks all accounts and slots cold, except the accounts that are pre-warmed in every transaction.
    pub(in crate::evm) fn cool(journal: &mut Journal) {
        for (address, account) in &mut journal.state {
            if journal.warm_addresses.is_cold(address) {
                account.mark_cold();
            }
            account.storage.values_mut().for_each(|slot| slot.mark_cold());
        }
    }

    /// Ends the call, and charges its gas as for a whole transaction.
    pub(in crate::evm) fn end(self, journal: &mut Journal, gas: &mut Gas, succeeded: bool) {
        journal.transient_storage = self.transient;
        for address in self.warm_accounts {
            journal.state.entry(address).and_modify(|account| account.status -= AccountStatus::Cold);
        }
        for (address, key, original, was_cold) in self.slots {
            if let Some(slot) = journal.state.get_mut(&address).and_then(|account| account.storage.get_mut(&key)) {
                slot.original_value = original;
                slot.is_cold &= was_cold;
            }
        }
        let spent = gas.total_gas_spent().saturating_add(self.intrinsic.initial_total_gas());
        // EIP-3529 caps the refund at a fifth.
        let refund = if succeeded { u64::try_from(gas.refunded()).unwrap_or(0).min(spent / 5) } else { 0 };
        gas.set_spent((spent - refund).max(self.intrinsic.floor_gas));
        gas.set_refund(refund as i64);
    }
}
