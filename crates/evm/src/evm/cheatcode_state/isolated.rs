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
    accounts: Vec<HiddenAccount>,
    intrinsic: InitialAndFloorGas,
}

#[derive(Debug)]
struct HiddenAccount {
    address: Address,
    was_warm: bool,
    /// The slots that were warm or changed.
    slots: Vec<HiddenSlot>,
}

#[derive(Debug)]
struct HiddenSlot {
    key: U256,
    original: U256,
    was_cold: bool,
}

impl Isolated {
    /// Starts the call.
    pub(in crate::evm) fn begin(journal: &mut Journal, intrinsic: InitialAndFloorGas) -> Self {
        let mut accounts = Vec::with_capacity(journal.state.len());
        for (address, account) in &mut journal.state {
            let mut slots = Vec::with_capacity(account.storage.len());
            for (key, slot) in account.storage.iter_mut().filter(|(_, slot)| !slot.is_cold || slot.is_changed()) {
                slots.push(HiddenSlot { key: *key, original: slot.original_value, was_cold: slot.is_cold });
                slot.original_value = slot.present_value;
            }
            accounts.push(HiddenAccount {
                address: *address,
                was_warm: !account.status.contains(AccountStatus::Cold),
                slots,
            });
        }
        Self::cool(journal);
        Self { transient: std::mem::take(&mut journal.transient_storage), accounts, intrinsic }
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
        for HiddenAccount { address, was_warm, slots } in self.accounts {
            let Some(account) = journal.state.get_mut(&address) else { continue };
            if was_warm {
                account.status -= AccountStatus::Cold;
            }
            for hidden in slots {
                if let Some(slot) = account.storage.get_mut(&hidden.key) {
                    slot.original_value = hidden.original;
                    slot.is_cold &= hidden.was_cold;
                }
            }
        }
        let spent = gas.total_gas_spent().saturating_add(self.intrinsic.initial_total_gas());
        // EIP-3529 caps the refund at a fifth.
        let refund = if succeeded { u64::try_from(gas.refunded()).unwrap_or(0).min(spent / 5) } else { 0 };
        gas.set_spent((spent - refund).max(self.intrinsic.floor_gas));
        gas.set_refund(refund as i64);
    }
}
