//! The [`Values`] of a contract's terms in one state.

use crate::terms::TermId;
use alloy_primitives::{U256, U512};
use bellwether_oracle::experiment::Amount;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Values {
    /// A term that is not listed is zero.
    numbers: BTreeMap<TermId, Amount>,
    /// The number of nonzero entries of each sum.
    entries: BTreeMap<TermId, usize>,
    /// The views that revert, and the tokens that are missing or only stand-ins.
    unknown: BTreeSet<TermId>,
    /// The number of distinct tokens that the contract names. It is lower in a world that uses one token in two roles.
    pub(crate) tokens: usize,
}

impl Values {
    pub(crate) fn get(&self, term: TermId) -> Option<Amount> {
        (!self.unknown.contains(&term)).then(|| self.numbers.get(&term).copied().unwrap_or_default())
    }

    pub(crate) fn total(&self, terms: &[TermId]) -> Option<Amount> {
        terms.iter().map(|term| self.get(*term)).sum()
    }

    pub(crate) fn entries(&self, term: TermId) -> usize {
        self.entries.get(&term).copied().unwrap_or_default()
    }

    pub(crate) fn nonzero(&self) -> impl ExactSizeIterator<Item = (TermId, Amount)> {
        self.numbers.iter().map(|(term, number)| (*term, *number))
    }

    pub(crate) fn set(&mut self, term: TermId, value: Option<U256>) {
        self.numbers.remove(&term);
        self.unknown.remove(&term);
        match value {
            Some(value) => self.add(term, amount(value)),
            None => drop(self.unknown.insert(term)),
        }
    }

    pub(crate) fn add(&mut self, term: TermId, change: Amount) {
        let number = self.numbers.remove(&term).unwrap_or_default() + change;
        if !number.is_zero() {
            self.numbers.insert(term, number);
        }
    }

    /// Follows a write to a number, or to an entry of a sum.
    pub(crate) fn write(&mut self, term: TermId, old: U256, new: U256) {
        self.add(term, amount(new) - amount(old));
        let entries = self.entries.entry(term).or_default();
        *entries = (*entries + usize::from(old.is_zero())).saturating_sub(usize::from(new.is_zero()));
    }

    /// The changes since an earlier state, of the terms that are known in both.
    pub(crate) fn since(&self, earlier: &Self) -> Self {
        let mut changes = Self { tokens: self.tokens, unknown: &self.unknown | &earlier.unknown, ..Self::default() };
        for term in BTreeSet::from_iter(self.numbers.keys().chain(earlier.numbers.keys()).copied()) {
            if let (Some(new), Some(old)) = (self.get(term), earlier.get(term)) {
                changes.add(term, new - old);
            }
        }
        changes
    }
}

pub(crate) fn amount(word: U256) -> Amount {
    Amount::from_raw(U512::from(word))
}
