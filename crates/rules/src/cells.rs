//! A [`Cell`] is a state variable, or one entry of it. [`Cells`] remembers those that were written, since a slot means the same
//! in every state. An entry that was never written is zero.

use crate::terms::{TermId, Terms};
use alloy_primitives::{U256, keccak256};
use bellwether_evm::{
    code::{PathStep, StoredValue},
    evm::Preimage,
};
use bellwether_oracle::experiment::values_at;
use std::collections::{BTreeMap, HashMap};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Cell {
    pub(crate) term: TermId,
    /// The keys and indices that lead to it. A key that is no word is hashed.
    pub(crate) keys: Vec<U256>,
    pub(crate) slot: U256,
    pub(crate) mask: U256,
}

#[derive(Debug, Default)]
pub struct Cells {
    by_slot: HashMap<U256, Vec<Cell>>,
    by_term: BTreeMap<TermId, BTreeMap<Vec<U256>, Cell>>,
}

impl Cell {
    /// The cells in a slot.
    pub(crate) fn all_in(terms: &Terms, slot: U256, preimages: &[Preimage]) -> Vec<Self> {
        let values = values_at(&terms.names.layout, slot, preimages);
        values.iter().filter_map(|value| Self::of(terms, slot, value)).collect()
    }

    fn of(terms: &Terms, slot: U256, value: &StoredValue<'_>) -> Option<Self> {
        let keys = value.path.iter().filter_map(|step| match step {
            PathStep::Member { .. } => None,
            PathStep::Index(index) => Some(*index),
            PathStep::Key { key, .. } if key.len() == 32 => Some(U256::from_be_slice(key)),
            PathStep::Key { key, .. } => Some(keccak256(key).into()),
        });
        Some(Self { term: terms.of_value(value)?, keys: keys.collect(), slot, mask: value.mask() })
    }

    /// Its value in a slot that holds `word`.
    pub(crate) fn read(&self, word: U256) -> U256 {
        (word & self.mask) >> self.mask.trailing_zeros()
    }
}

impl Cells {
    /// The cells in a slot that a call has written. There are none if no variable leads to it.
    pub(crate) fn written(&mut self, terms: &Terms, slot: U256, preimages: &[Preimage]) -> &[Cell] {
        if !self.by_slot.contains_key(&slot) {
            let cells = Cell::all_in(terms, slot, preimages);
            for cell in &cells {
                self.by_term.entry(cell.term).or_default().insert(cell.keys.clone(), cell.clone());
            }
            if !cells.is_empty() {
                self.by_slot.insert(slot, cells);
            }
        }
        self.in_slot(slot)
    }

    pub(crate) fn in_slot(&self, slot: U256) -> &[Cell] {
        self.by_slot.get(&slot).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn entry(&self, term: TermId, keys: &[U256]) -> Option<&Cell> {
        self.by_term.get(&term)?.get(keys)
    }

    pub(crate) fn of_term(&self, term: TermId) -> impl Iterator<Item = &Cell> {
        self.by_term.get(&term).into_iter().flat_map(BTreeMap::values)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Cell> {
        self.by_term.values().flat_map(BTreeMap::values)
    }
}
