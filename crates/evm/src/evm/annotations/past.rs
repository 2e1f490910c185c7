//! Rewinds the state to a mark, for an `old()` whose keys are known only after the call. The values are exchanged behind the
//! journal's back, so the state must be switched back before the evaluation's fork closes.

use crate::evm::{
    checker::{Checker, Mark, Past},
    hooks::Machine,
};
use alloy_primitives::{Address, U256};
use bellwether_source::spec::AnnotationId;
use revm::JournalEntry;
use std::mem::swap;

impl Checker {
    /// The point at which an annotation's old values were last saved.
    pub(super) fn mark(&self, id: AnnotationId) -> Option<Mark> {
        self.calls.last()?.saved.iter().rfind(|it| it.hook.id == id).map(|it| it.mark)
    }

    /// Switches between the present state and that at the mark.
    pub(super) fn rewind(&mut self, machine: &mut Machine, mark: Mark) {
        self.evaluation.past.get_or_insert_with(|| Past::at(machine, mark)).switch(machine);
    }
}

impl Past {
    fn at(machine: &Machine, mark: Mark) -> Self {
        let (journal, mut past) = (&machine.journaled_state.inner, Self::default());
        let add = |past: &mut Self, account: Address, wei: U256| {
            let present = || journal.state.get(&account).map(|it| it.info.balance).unwrap_or_default();
            let balance = past.balances.entry(account).or_insert_with(present);
            *balance = balance.wrapping_add(wei);
        };
        for entry in journal.journal.iter().skip(mark.journal).rev() {
            match *entry {
                JournalEntry::StorageChanged { address, key, had_value } => {
                    past.storage.insert((address, key), had_value);
                }
                JournalEntry::TransientStorageChange { address, key, had_value } => {
                    past.transient.insert((address, key), had_value);
                }
                JournalEntry::BalanceChange { address, old_balance } => {
                    past.balances.insert(address, old_balance);
                }
                JournalEntry::AccountDestroyed { address, target, had_balance, .. } if address == target => {
                    add(&mut past, address, had_balance);
                }
                JournalEntry::BalanceTransfer { from, to, balance }
                | JournalEntry::AccountDestroyed { address: from, target: to, had_balance: balance, .. } => {
                    add(&mut past, from, balance);
                    add(&mut past, to, balance.wrapping_neg());
                }
                JournalEntry::CodeChange { address, had_code_hash, ref had_code } => {
                    past.code.insert(address, (had_code_hash, had_code.clone()));
                }
                _ => {}
            }
        }
        past
    }

    pub(super) fn switch(&mut self, machine: &mut Machine) {
        let journal = &mut machine.journaled_state.inner;
        self.is_rewound = !self.is_rewound;
        for ((account, slot), word) in &mut self.storage {
            if let Some(slot) = journal.state.get_mut(account).and_then(|it| it.storage.get_mut(slot)) {
                swap(&mut slot.present_value, word);
            }
        }
        for ((account, slot), word) in &mut self.transient {
            swap(journal.transient_storage.entry(*account).or_default().entry(*slot).or_default(), word);
        }
        for (account, balance) in &mut self.balances {
            if let Some(account) = journal.state.get_mut(account) {
                swap(&mut account.info.balance, balance);
            }
        }
        for (account, (hash, code)) in &mut self.code {
            if let Some(account) = journal.state.get_mut(account) {
                swap(&mut account.info.code_hash, hash);
                swap(&mut account.info.code, code);
            }
        }
    }
}
