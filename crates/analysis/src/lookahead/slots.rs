//! [`AbstractStorage`] models storage or transient storage: the values of tracked slots, and whether all other slots
//! are unchanged since the frame started.

use super::domain::{Inputs, Word, Words};

/// The most slots tracked per state. Heuristic.
const MAX_TRACKED_SLOTS: usize = 64;

/// The storage of the account that a frame works on.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct AbstractStorage {
    /// Whether unlisted constant slots still hold their values from the start of the frame.
    fresh: bool,
    /// Slots and their values, sorted by slot. A symbolic slot is dropped on any write that may alias it.
    words: Vec<(Word, Word)>,
}

impl AbstractStorage {
    /// The storage at the beginning of a frame: no word is known, but two reads of the same slot are equal.
    pub(super) fn fresh() -> Self {
        Self { fresh: true, words: Vec::new() }
    }

    /// Words that are known, by slot.
    pub(super) fn words(&self) -> &[(Word, Word)] {
        &self.words
    }

    /// The value of a slot, or `None` if unknown; [`AbstractStorage::name`] can then bind a symbol to it. `byte` is
    /// SLOAD or TLOAD.
    pub(super) fn read(&self, words: &mut Words, byte: u8, slot: Word) -> Option<Word> {
        if let Ok(at) = self.words.binary_search_by_key(&slot, |(slot, _)| *slot) {
            return Some(self.words[at].1);
        }
        // A symbolic slot may alias any written slot.
        let untouched = self.fresh && (words.value(slot).is_some() || self.words.is_empty());
        if untouched { words.made(byte, Inputs::One(slot)) } else { None }
    }

    /// Binds a symbol to the value read from a slot.
    pub(super) fn name(&mut self, slot: Word, word: Word) {
        if self.words.len() < MAX_TRACKED_SLOTS
            && let Err(at) = self.words.binary_search_by_key(&slot, |(slot, _)| *slot)
        {
            self.words.insert(at, (slot, word));
        }
    }

    /// Writes a word. A symbolic slot may alias any slot.
    pub(super) fn write(&mut self, words: &Words, slot: Word, word: Word) {
        if words.value(slot).is_none() {
            self.forget();
        } else {
            self.words.retain(|(other, _)| words.value(*other).is_some() && *other != slot);
            if self.words.len() >= MAX_TRACKED_SLOTS {
                self.forget();
            }
        }
        self.name(slot, word);
    }

    /// Forgets everything: any slot may have been written.
    pub(super) fn forget(&mut self) {
        (self.fresh, self.words) = (false, Vec::new());
    }

    /// Keeps the slots that satisfy `keep`, and applies `f` to their values.
    pub(super) fn map(&self, mut keep: impl FnMut(Word) -> bool, mut f: impl FnMut(Word) -> Word) -> Self {
        let kept = self.words.iter().filter(|(slot, _)| keep(*slot));
        Self { fresh: self.fresh, words: kept.map(|(slot, word)| (*slot, f(*word))).collect() }
    }

    /// The join of two storages that have only constant slots.
    pub(super) fn join(
        &self,
        other: &Self,
        words: &mut Words,
        byte: u8,
        mut join: impl FnMut(&mut Words, Word, Word) -> Word,
    ) -> Self {
        let mut slots: Vec<Word> = self.words.iter().chain(&other.words).map(|(slot, _)| *slot).collect();
        slots.sort_unstable();
        slots.dedup();
        let mut joined = Self { fresh: self.fresh && other.fresh, words: Vec::new() };
        for slot in slots {
            let (a, b) = (self.read(words, byte, slot), other.read(words, byte, slot));
            if let (Some(a), Some(b)) = (a, b) {
                let word = join(words, a, b);
                joined.words.push((slot, word));
            }
            // If one side does not know the slot, the join is not fresh, so omitting the slot is sound.
        }
        joined
    }
}
