//! A [`Lock`] is a variable in a state that blocks calls, such as a pause, an account's waiting period or a deadline.

use crate::{
    cells::Cell,
    effect::Write,
    storage::Storage,
    terms::{Sort, TermId, Terms},
};
use alloy_primitives::U256;
use bellwether_evm::evm::{Call, Moment};
use serde::{Deserialize, Serialize};
use std::{cmp::Ordering, collections::BTreeSet};

// These limits are heuristics.
/// The last reads of a reverted call that its failed check may have used.
const DECIDING_READS: usize = 3;
/// The last branches of a reverted call that may be that check. A check with a message ends in others.
const DECIDING_BRANCHES: usize = 4;
/// The most distinct keys of a call's writes under which locks are looked up.
const MAX_KEYS: usize = 8;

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

/// Of two states that differ only in their boundary, the stronger comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum LockState {
    /// The value of a flag or an enum.
    Is(u8),
    /// A time that is not before the block's: the start of a waiting period, or its end.
    NotPast(Clock),
    Future(Clock),
    /// A deadline that is not after the block's time.
    Reached(Clock),
    Past(Clock),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Clock {
    Timestamp,
    Number,
}

impl Clock {
    const ALL: [Self; 2] = [Self::Timestamp, Self::Number];

    fn read(self, moment: Moment) -> U256 {
        U256::from(match self {
            Self::Timestamp => moment.timestamp,
            Self::Number => moment.number,
        })
    }

    fn name(self) -> &'static str {
        match self {
            Self::Timestamp => "block.timestamp",
            Self::Number => "block.number",
        }
    }
}

impl Lock {
    /// The locks that were closed before a call with these writes.
    pub(crate) fn closed(storage: &Storage<'_>, call: &Call, writes: &[Write]) -> BTreeSet<Self> {
        let terms = storage.terms;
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
                let cell = storage.cells.entry(id, keys);
                let value = cell.map_or(U256::ZERO, |cell| storage.value(cell));
                let states = states(term.sort(), value, call.moment, &Clock::ALL);
                locks.extend(states.into_iter().map(|state| Self { term: id, entry, state }));
            }
        }
        locks
    }

    /// The locks that may have made a call revert.
    pub(crate) fn blocking(storage: &Storage<'_>, call: &Call) -> Vec<Self> {
        let observation = storage.observation;
        let last_branches = observation.branches.iter().rev().filter(|branch| branch.in_source).take(DECIDING_BRANCHES);
        let compared = Vec::from_iter(last_branches.map(|branch| [branch.left, branch.right]));

        let mut locks = Vec::new();
        for (from_end, slot) in storage.read_slots().rev().take(DECIDING_READS).enumerate() {
            for cell in Cell::all_in(storage.terms, slot, &observation.preimages) {
                let (sort, value) = (storage.terms.get(cell.term).sort(), storage.value(&cell));
                let is_senders = cell.keys.contains(&call.sender.into_word().into());
                // A flag that the sender lacks is a role.
                if sort != Sort::Number && (from_end > 0 || is_senders && value.is_zero()) {
                    continue;
                }
                let entries = match cell.keys.len() {
                    0 => vec![Entry::Whole],
                    1 if is_senders => vec![Entry::Written, Entry::Sender],
                    _ => vec![Entry::Written],
                };
                // A time is compared as it is, or it is the start of a waiting period.
                let is_time = |clock: &Clock| {
                    let now = clock.read(call.moment);
                    let mut with_clock = compared.iter().filter(|operands| operands.contains(&now));
                    with_clock.any(|operands| operands.contains(&value) || (now >> 1..=now).contains(&value))
                };
                let clocks = Vec::from_iter(Clock::ALL.into_iter().filter(is_time));
                for state in states(sort, value, call.moment, &clocks) {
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

    /// Whether both are the same variable in the same state, but for a boundary.
    pub(crate) fn overlaps(self, other: Self) -> bool {
        let weakest = |lock: Self| match lock.state {
            LockState::NotPast(clock) => LockState::Future(clock),
            LockState::Reached(clock) => LockState::Past(clock),
            state => state,
        };
        self.term == other.term && weakest(self) == weakest(other)
    }

    fn variable(self, terms: &Terms) -> String {
        match self.entry {
            Entry::Sender => terms.get(self.term).key.name.replace("[]", "[msg.sender]"),
            Entry::Whole | Entry::Written => terms.entry_text(self.term),
        }
    }

    pub(crate) fn text(self, terms: &Terms) -> String {
        let variable = self.variable(terms);
        match (self.state, terms.get(self.term).sort()) {
            (LockState::Is(value), Sort::Flag) => format!("while `{variable}` is {}", value != 0),
            (LockState::Is(value), _) => {
                format!("while `{variable}` is {}", terms.get(self.term).number_text(U256::from(value)))
            }
            (LockState::NotPast(_), _) => format!("until `{variable}` has passed"),
            (LockState::Future(_), _) => format!("before `{variable}`"),
            (LockState::Reached(_), _) => format!("from `{variable}` on"),
            (LockState::Past(_), _) => format!("after `{variable}`"),
        }
    }

    /// The condition under which it was open before a call.
    pub(crate) fn open_condition(self, terms: &Terms) -> Option<String> {
        let variable = self.variable(terms);
        let unset = format!("old({variable}) == 0");
        Some(match (self.state, terms.get(self.term).sort()) {
            _ if self.entry == Entry::Written || !terms.get(self.term).fits_annotation => return None,
            (LockState::Is(0), Sort::Flag) => format!("old({variable})"),
            (LockState::Is(_), Sort::Flag) => format!("!old({variable})"),
            (LockState::Is(value), _) => format!("uint8(old({variable})) != {value}"),
            (LockState::NotPast(clock), _) => format!("{} > old({variable})", clock.name()),
            (LockState::Future(clock), _) => format!("{} >= old({variable})", clock.name()),
            (LockState::Reached(clock), _) => format!("{unset} || {} < old({variable})", clock.name()),
            (LockState::Past(clock), _) => format!("{unset} || {} <= old({variable})", clock.name()),
        })
    }
}

/// The states that a value is in. A time of zero is not set.
fn states(sort: Sort, value: U256, moment: Moment, clocks: &[Clock]) -> Vec<LockState> {
    let of_time = |clock: &Clock| match value.cmp(&clock.read(moment)) {
        Ordering::Greater => [LockState::NotPast(*clock), LockState::Future(*clock)],
        Ordering::Equal => [LockState::NotPast(*clock), LockState::Reached(*clock)],
        Ordering::Less => [LockState::Reached(*clock), LockState::Past(*clock)],
    };
    match sort {
        Sort::Flag | Sort::Enum => vec![LockState::Is(value.saturating_to())],
        Sort::Number if !value.is_zero() => clocks.iter().flat_map(of_time).collect(),
        _ => Vec::new(),
    }
}
