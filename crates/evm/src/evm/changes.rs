//! [`Changes`] is the state that calls wrote, and [`ReadSet`] is the state that calls read. Both come from the journal,
//! so they include accesses by cheatcodes.

use super::snapshot::Snapshot;
use alloy_primitives::{Address, U256, map::HashSet};
use revm::{JournalEntry, state::EvmState};

/// The most slots and accounts in a read set. A larger set counts as affected by every change. Heuristic.
const MAX_READS: usize = 4096;

/// The state changed by one or more calls.
#[derive(Debug, Clone, Default)]
pub struct Changes {
    slots: Vec<(Address, U256)>,
    balances: Vec<Address>,
    code: Vec<Address>,
    /// Whether the block environment changed.
    block: bool,
    /// Whether cheatcode state, such as a mocked call, changed.
    cheats: bool,
}

impl Changes {
    pub(super) fn of(before: &Snapshot, journal: &EvmState, block: bool, cheats: bool) -> Self {
        let mut changes = Self { block, cheats, ..Self::default() };
        for (&address, account) in journal.iter().filter(|(_, account)| account.is_touched()) {
            let slots = account.storage.iter().filter(|(_, slot)| slot.is_changed());
            changes.slots.extend(slots.map(|(slot, _)| (address, *slot)));
            if account.info.balance != before.balance(address) {
                changes.balances.push(address);
            }
            if account.is_selfdestructed() || account.info.code_hash != before.code_hash(address) {
                changes.code.push(address);
            }
        }
        changes
    }

    /// The same from the entries of one call, for a journal that holds the accounts of earlier calls too.
    pub(super) fn of_entries(entries: &[JournalEntry], journal: &EvmState, block: bool, cheats: bool) -> Self {
        let mut changes = Self { block, cheats, ..Self::default() };
        for entry in entries {
            match *entry {
                JournalEntry::StorageChanged { address, key, .. } => {
                    let slot = journal.get(&address).and_then(|account| account.storage.get(&key));
                    changes.slots.extend(slot.filter(|slot| slot.is_changed()).map(|_| (address, key)));
                }
                JournalEntry::BalanceChange { address, old_balance } => {
                    let changed = journal.get(&address).filter(|account| account.info.balance != old_balance);
                    changes.balances.extend(changed.map(|_| address));
                }
                JournalEntry::BalanceTransfer { from, to, .. } => changes.balances.extend([from, to]),
                JournalEntry::AccountCreated { address, .. } | JournalEntry::CodeChange { address, .. } => {
                    changes.code.push(address);
                }
                JournalEntry::AccountDestroyed { address, target, .. } => {
                    changes.code.push(address);
                    changes.balances.push(target);
                }
                _ => {}
            }
        }
        changes
    }

    /// Whether an account or the state of a cheatcode has changed.
    pub(super) fn goes_beyond_block(&self) -> bool {
        self.cheats || !self.slots.is_empty() || !self.balances.is_empty() || !self.code.is_empty()
    }

    /// Adds the changes of another call.
    pub fn extend(&mut self, other: Self) {
        self.slots.extend(other.slots);
        self.balances.extend(other.balances);
        self.code.extend(other.code);
        self.block |= other.block;
        self.cheats |= other.cheats;
    }
}

/// The state that the calls to a function have read so far.
#[derive(Debug, Default)]
pub struct ReadSet {
    slots: HashSet<(Address, U256)>,
    accounts: HashSet<Address>,
    pub reads_balances: bool,
    pub reads_block: bool,
    /// Whether a call switched forks, which drops earlier reads from the journal.
    pub(super) changes_fork: bool,
}

impl ReadSet {
    pub(super) fn add(&mut self, journal: &EvmState) {
        if self.is_full() {
            return;
        }
        for (&address, account) in journal {
            self.accounts.insert(address);
            self.slots.extend(account.storage.keys().map(|slot| (address, *slot)));
        }
    }

    /// The same from the entries of one call.
    pub(super) fn add_entries(&mut self, entries: &[JournalEntry]) {
        if self.is_full() {
            return;
        }
        for entry in entries {
            match *entry {
                JournalEntry::AccountWarmed { address } => self.accounts.extend([address]),
                JournalEntry::StorageWarmed { address, key } => self.slots.extend([(address, key)]),
                _ => {}
            }
        }
    }

    fn is_full(&self) -> bool {
        self.slots.len() + self.accounts.len() > MAX_READS
    }

    /// Whether the calls used an account.
    pub fn has_account(&self, address: Address) -> bool {
        self.accounts.contains(&address)
    }

    /// Whether a call may end differently after these changes.
    pub fn is_affected_by(&self, changes: &Changes) -> bool {
        let has_any = |accounts: &[Address]| accounts.iter().any(|account| self.has_account(*account));
        changes.cheats
            || self.changes_fork
            || self.is_full()
            || self.reads_block && changes.block
            || self.reads_balances && has_any(&changes.balances)
            || has_any(&changes.code)
            || changes.slots.iter().any(|slot| self.slots.contains(slot))
    }
}
