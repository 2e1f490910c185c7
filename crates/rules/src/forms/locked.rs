//! [`Locked`]: an outflow does not happen while a [`Lock`] is closed, such as a pause or an account's time lock.

use super::Verdict;
use crate::{
    call::{Effect, ObservedCall, Write},
    cells::Cell,
    reader::Reader,
    terms::{Sort, TermId, Terms},
};
use alloy_primitives::U256;
use bellwether_evm::evm::{Call, Snapshot};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

// These limits are heuristics.
/// The last reads of a reverted call that its failed check may have used.
const DECIDING_READS: usize = 3;
/// The last branches of a reverted call that may be that check. A check with a message ends in others.
const DECIDING_BRANCHES: usize = 2;
/// The most distinct keys of a call's writes under which locks are looked up.
const MAX_KEYS: usize = 8;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Locked {
    pub(crate) outflow: Effect,
    pub(crate) lock: Lock,
}

/// A variable in a state that may block a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Lock {
    pub(crate) term: TermId,
    entry: Entry,
    state: LockState,
}

/// Which entry of the variable counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Entry {
    /// The variable has none.
    Whole,
    /// One with the same keys as an entry that the call writes.
    Written,
    Sender,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum LockState {
    /// The value of a flag or an enum.
    Is(u8),
    /// A timestamp that is not before the block's: the start of a waiting period, or its end.
    NotPast,
    /// A timestamp that is after the block's.
    Future,
}

impl Lock {
    /// The locks that were closed before a call with these writes.
    pub(crate) fn closed(reader: &Reader<'_>, before: &Snapshot, call: &Call, writes: &[Write]) -> BTreeSet<Self> {
        let (terms, now) = (reader.terms, U256::from(call.moment.timestamp));
        let sender: [U256; 1] = [call.sender.into_word().into()];
        let written = writes.iter().map(|write| (&terms.get(write.cell.term).key.keys[..], &write.cell.keys[..]));
        let written = BTreeSet::from_iter(written.filter(|(_, keys)| !keys.is_empty()));

        let mut locks = BTreeSet::new();
        for (id, term) in terms.iter().filter(|(_, term)| term.is_stored()) {
            let key_types = &term.key.keys[..];
            let mut entries = Vec::new();
            if key_types.is_empty() {
                entries.push((Entry::Whole, &[][..]));
            } else if key_types == ["address"] {
                entries.push((Entry::Sender, &sender[..]));
            }
            // `locks[id]` also guards `shares[id][account]`.
            let fitting = written.iter().filter(|(types, _)| !key_types.is_empty() && types.starts_with(key_types));
            entries.extend(fitting.take(MAX_KEYS).map(|(_, keys)| (Entry::Written, &keys[..key_types.len()])));
            for (entry, keys) in entries {
                let cell = reader.cells.entry(id, keys);
                let value = cell.map_or(U256::ZERO, |cell| cell.read(before.slot(reader.account, cell.slot)));
                locks.extend(states(term.sort(), value, now).into_iter().map(|state| Self { term: id, entry, state }));
            }
        }
        locks
    }

    /// The locks that may have made the reader's last call revert.
    pub(crate) fn blocking(reader: &Reader<'_>, before: &Snapshot, call: &Call) -> Vec<Self> {
        let (observation, now) = (reader.executor.observation(), U256::from(call.moment.timestamp));
        let mut last_branches = observation.branches.iter().rev().filter(|it| it.in_source).take(DECIDING_BRANCHES);
        let compares_time = last_branches.any(|branch| branch.left == now || branch.right == now);
        let deciding_reads = if compares_time { DECIDING_READS } else { 1 };

        let mut locks = Vec::new();
        for slot in reader.read_slots().rev().take(deciding_reads) {
            for cell in Cell::all_in(reader.terms, slot, &observation.preimages) {
                let sort = reader.terms.get(cell.term).sort();
                if (sort == Sort::Number) != compares_time {
                    continue;
                }
                let entries = match cell.keys[..] {
                    [] => vec![Entry::Whole],
                    [key] if key == U256::from_be_slice(&call.sender[..]) => vec![Entry::Written, Entry::Sender],
                    _ => vec![Entry::Written],
                };
                for state in states(sort, cell.read(before.slot(reader.account, slot)), now) {
                    locks.extend(entries.iter().map(|entry| Self { term: cell.term, entry: *entry, state }));
                }
            }
        }
        locks
    }

    /// Whether a write may close a lock.
    pub(crate) fn may_close(terms: &Terms, write: &Write) -> bool {
        matches!(terms.get(write.cell.term).sort(), Sort::Flag | Sort::Enum)
    }

    fn variable(self, terms: &Terms) -> String {
        match self.entry {
            Entry::Sender => terms.get(self.term).key.name.replace("[]", "[msg.sender]"),
            Entry::Whole | Entry::Written => terms.entry_text(self.term),
        }
    }

    fn text(self, terms: &Terms) -> String {
        let variable = self.variable(terms);
        match (self.state, terms.get(self.term).sort()) {
            (LockState::Is(value), Sort::Flag) => format!("while `{variable}` is {}", value != 0),
            (LockState::Is(value), _) => format!("while `{variable}` is {value}"),
            (LockState::NotPast, _) => format!("until `{variable}` has passed"),
            (LockState::Future, _) => format!("before `{variable}`"),
        }
    }

    /// The condition under which it was open before a call.
    fn open_condition(self, terms: &Terms) -> Option<String> {
        let variable = self.variable(terms);
        Some(match (self.state, terms.get(self.term).sort()) {
            _ if self.entry == Entry::Written || !terms.get(self.term).fits_annotation => return None,
            (LockState::Is(0), Sort::Flag) => format!("old({variable})"),
            (LockState::Is(_), Sort::Flag) => format!("!old({variable})"),
            (LockState::Is(value), _) => format!("uint8(old({variable})) != {value}"),
            (LockState::NotPast, _) => format!("block.timestamp > old({variable})"),
            (LockState::Future, _) => format!("block.timestamp >= old({variable})"),
        })
    }
}

fn states(sort: Sort, value: U256, now: U256) -> Vec<LockState> {
    match sort {
        Sort::Flag | Sort::Enum => vec![LockState::Is(value.saturating_to())],
        Sort::Number if value > now => vec![LockState::NotPast, LockState::Future],
        Sort::Number if value == now => vec![LockState::NotPast],
        _ => Vec::new(),
    }
}

impl Locked {
    /// Pairs each outflow of a function with the locks at which that function has `reverted`.
    pub(crate) fn proposed_by(
        terms: &Terms,
        call: &ObservedCall,
        reverted: &BTreeMap<String, BTreeSet<Lock>>,
    ) -> Vec<Self> {
        let locks = reverted.get(&call.function).into_iter().flatten();
        let outflows = || call.effects.iter().filter(|effect| effect.is_outflow(terms));
        locks.flat_map(|lock| outflows().map(|outflow| Self { outflow: *outflow, lock: *lock })).collect()
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        if !call.effects.contains(&self.outflow) {
            return Verdict::Unaffected;
        }
        Verdict::of(!call.locks.contains(&self.lock))
    }

    /// Whether both are about the same outflow, and the same variable in the same kind of state. The earlier one is then stronger.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        let value = |lock: Lock| if let LockState::Is(value) = lock.state { Some(value) } else { None };
        self.outflow == other.outflow && self.lock.term == other.lock.term && value(self.lock) == value(other.lock)
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        format!("no call can {} {}", self.outflow.text(terms), self.lock.text(terms))
    }

    pub(crate) fn condition(&self, terms: &Terms) -> Option<String> {
        Some(format!("{} ==> {}", self.outflow.condition(terms)?, self.lock.open_condition(terms)?))
    }
}
