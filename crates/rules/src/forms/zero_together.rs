//! [`ZeroTogether`]: two variables, or two entries under the same keys, are set in one call and cleared in one call.

use super::verdict::Verdict;
use crate::{
    call::ObservedCall,
    effect::Write,
    terms::{Sort, TermId, Terms},
};
use serde::{Deserialize, Serialize};

/// The fewest calls that set both, and the fewest that clear both. Heuristic.
const MIN_TOGGLES: usize = 3;
/// The most cleared cells of a call that are paired. Heuristic.
const MAX_PAIRED: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct ZeroTogether(pub(crate) [TermId; 2]);

impl ZeroTogether {
    pub(crate) fn proposed_by(terms: &Terms, call: &ObservedCall) -> Vec<Self> {
        let cleared = Vec::from_iter(call.writes.iter().filter(|write| write.new.is_zero()).take(MAX_PAIRED));
        let key_types = |write: &Write| &terms.get(write.cell.term).key.keys;
        let mut found = Vec::new();
        for one in &cleared {
            let partners = cleared.iter().filter(|other| {
                one.cell.term < other.cell.term
                    && one.cell.keys == other.cell.keys
                    && key_types(one) == key_types(other)
            });
            found.extend(partners.map(|other| Self([one.cell.term, other.cell.term])));
        }
        found
    }

    /// The writes that set or clear one of the two, each with the other term.
    fn toggles<'a>(&self, call: &'a ObservedCall) -> impl Iterator<Item = (&'a Write, TermId)> {
        let [one, other] = self.0;
        let writes = call.writes_of(one).map(move |write| (write, other));
        let writes = writes.chain(call.writes_of(other).map(move |write| (write, one)));
        writes.filter(|(write, _)| write.old.is_zero() != write.new.is_zero())
    }

    /// A write that the other term does not follow.
    pub(crate) fn breach<'a>(&self, call: &'a ObservedCall) -> Option<(&'a Write, TermId)> {
        self.toggles(call).find(|(write, other)| {
            !call.writes_of(*other).any(|partner| {
                partner.cell.keys == write.cell.keys
                    && partner.old.is_zero() == write.old.is_zero()
                    && partner.new.is_zero() == write.new.is_zero()
            })
        })
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        if self.toggles(call).next().is_none() {
            return Verdict::Unaffected;
        }
        Verdict::of(self.breach(call).is_none())
    }

    pub(crate) fn is_convincing(&self, calls: &[&ObservedCall]) -> bool {
        [false, true].into_iter().all(|clears| {
            let toggles =
                calls.iter().filter(|call| self.toggles(call).any(|(write, _)| write.new.is_zero() == clears));
            toggles.count() >= MIN_TOGGLES
        })
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        let [one, other] = self.0.map(|term| terms.entry_text(term));
        format!("`{one}` and `{other}` are zero together")
    }

    pub(crate) fn condition(&self, terms: &Terms) -> Option<String> {
        let [one, other] = self.0.map(|term| is_zero(terms, term));
        Some(format!("({}) == ({})", one?, other?))
    }
}

fn is_zero(terms: &Terms, id: TermId) -> Option<String> {
    let term = terms.get(id);
    let name = &term.key.name;
    match term.sort() {
        _ if term.is_keyed() || !term.fits_annotation => None,
        Sort::Number => Some(format!("{name} == 0")),
        Sort::Account => Some(format!("address({name}) == address(0)")),
        Sort::Flag => Some(format!("!{name}")),
        Sort::Enum => Some(format!("uint8({name}) == 0")),
        _ => None,
    }
}
