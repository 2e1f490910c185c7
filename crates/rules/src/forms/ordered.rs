//! [`Ordered`]: a value that is computed from a number is stored whenever that number changes, and at the right moment.
//!
//! Rewards are settled before a balance changes, and a reward debt is computed anew after it. Storing the same value again counts,
//! so the rule is put to the test even in a world where no rewards flow.

use super::verdict::Verdict;
use crate::{
    call::ObservedCall,
    effect::Write,
    terms::{Sort, TermId, Terms},
};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Ordered {
    /// The variable with fewer keys, or the same ones, that depends on `source`.
    pub(crate) derived: TermId,
    pub(crate) order: Order,
    pub(crate) source: TermId,
}

/// When the derived value is stored, relative to the change of its source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Order {
    Before,
    After,
}

impl Ordered {
    /// The pairs of a number that a call has changed and one that it has stored under the same keys.
    pub(crate) fn proposed_by(terms: &Terms, call: &ObservedCall) -> Vec<Self> {
        let is_number = |term: TermId| terms.get(term).sort() == Sort::Number;
        let mut found = Vec::new();
        for write in call.writes.iter().filter(|write| is_number(write.cell.term) && !write.is_clock) {
            let source = write.cell.term;
            for store in &call.stores {
                let derived = store.cell.term;
                let has_same_keys = terms.get(source).key.keys.starts_with(&terms.get(derived).key.keys)
                    && write.cell.keys.starts_with(&store.cell.keys);
                if derived != source && has_same_keys {
                    found.extend([Order::Before, Order::After].map(|order| Self { derived, order, source }));
                }
            }
        }
        found
    }

    /// A change of the source for which the derived value is not stored in time.
    pub(crate) fn breach<'a>(&self, call: &'a ObservedCall) -> Option<&'a Write> {
        call.writes_of(self.source).find(|write| self.judge_write(call, write) == Verdict::Broken)
    }

    fn judge_write(&self, call: &ObservedCall, write: &Write) -> Verdict {
        let change = call.stores.iter().position(|store| store.cell == write.cell && store.value != write.old);
        let Some(change) = change else { return Verdict::Unaffected };
        let in_time = match self.order {
            Order::Before => &call.stores[..change],
            Order::After => &call.stores[change..],
        };
        let is_derived = |term: TermId, keys: &[_]| term == self.derived && write.cell.keys.starts_with(keys);
        // Two values in one slot are stored together, in no order.
        let shares_slot = call
            .stores
            .iter()
            .any(|store| store.cell.slot == write.cell.slot && is_derived(store.cell.term, &store.cell.keys));
        let is_up_to_date = call.current_clocks.iter().any(|cell| is_derived(cell.term, &cell.keys));
        if shares_slot || is_up_to_date {
            return Verdict::Unaffected;
        }
        Verdict::of(in_time.iter().any(|store| is_derived(store.cell.term, &store.cell.keys)))
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        let mut verdict = Verdict::Unaffected;
        for write in call.writes_of(self.source) {
            match self.judge_write(call, write) {
                Verdict::Broken => return Verdict::Broken,
                Verdict::Kept => verdict = Verdict::Kept,
                Verdict::Unaffected => {}
            }
        }
        verdict
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        let derived = terms.entry_text(self.derived);
        let source = terms.entry_text(self.source);
        format!("`{derived}` is updated {} each change of `{source}`", self.order.word())
    }
}

impl Order {
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Before => "before",
            Self::After => "after",
        }
    }
}
