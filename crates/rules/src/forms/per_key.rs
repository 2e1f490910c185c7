//! [`PerKey`]: two mappings whose sums are equal also agree for each account or id, as a balance does with its owner's positions.

use super::{
    comparison::{Comparison, Operator},
    verdict::Verdict,
};
use crate::{
    call::ObservedCall,
    terms::{TermId, Terms},
    values::amount,
};
use alloy_primitives::U256;
use bellwether_oracle::experiment::Amount;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The fewest distinct keys whose entries must have changed. Heuristic.
const MIN_KEYS: usize = 2;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct PerKey(pub(crate) [TermId; 2]);

impl PerKey {
    /// The stronger form of an equality of two sums, if both mappings start with the same type of key.
    pub(crate) fn proposed_by(terms: &Terms, comparison: &Comparison) -> Option<Self> {
        let [right] = comparison.right[..] else { return None };
        let left = comparison.left;
        let first_key = |term: TermId| terms.get(term).key.keys.first().filter(|key_type| *key_type != "index");
        let is_same_key = first_key(left)? == first_key(right)?;
        (comparison.operator == Operator::Equal && is_same_key).then(|| Self([left.min(right), left.max(right)]))
    }

    /// For each first key that a call has written, by how much more the first sum has risen than the second.
    fn gaps(&self, call: &ObservedCall) -> BTreeMap<U256, Amount> {
        let [one, other] = self.0;
        let mut gaps = BTreeMap::<U256, Amount>::new();
        for write in call.writes_of(one) {
            *gaps.entry(write.cell.keys[0]).or_default() += amount(write.new) - amount(write.old);
        }
        for write in call.writes_of(other) {
            *gaps.entry(write.cell.keys[0]).or_default() -= amount(write.new) - amount(write.old);
        }
        gaps
    }

    /// A key under which the two have moved by different amounts.
    pub(crate) fn breach(&self, call: &ObservedCall) -> Option<U256> {
        self.gaps(call).into_iter().find(|(_, gap)| !gap.is_zero()).map(|(key, _)| key)
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        // A slot that no variable names may be the missing entry.
        if self.gaps(call).is_empty() || !call.unnamed.is_empty() {
            return Verdict::Unaffected;
        }
        Verdict::of(self.breach(call).is_none())
    }

    pub(crate) fn is_convincing(&self, calls: &[&ObservedCall]) -> bool {
        let keys = BTreeSet::from_iter(calls.iter().flat_map(|call| self.gaps(call).into_keys()));
        keys.len() >= MIN_KEYS
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        let [one, other] = self.0.map(|term| terms.entry_text(term));
        let key = if terms.get(self.0[0]).key.keys[0] == "address" { "account" } else { "key" };
        format!("`{one}` and `{other}` move by the same amount for each {key}")
    }
}
