//! [`NeverFalls`]: a number, or each entry of a mapping, only grows until it is cleared.

use super::verdict::{MIN_WITNESSES, Verdict};
use crate::{
    call::ObservedCall,
    effect::Write,
    terms::{Sort, TermId, Terms},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct NeverFalls {
    pub(crate) term: TermId,
    pub(crate) may_be_cleared: bool,
}

impl NeverFalls {
    pub(crate) fn proposed_by(terms: &Terms, call: &ObservedCall) -> Vec<Self> {
        let grown =
            call.writes.iter().filter(|write| grows(write) && terms.get(write.cell.term).sort() == Sort::Number);
        grown
            .flat_map(|write| [false, true].map(|may_be_cleared| Self { term: write.cell.term, may_be_cleared }))
            .collect()
    }

    pub(crate) fn breach<'a>(&self, call: &'a ObservedCall) -> Option<&'a Write> {
        call.writes_of(self.term).find(|write| write.new < write.old && !(self.may_be_cleared && write.new.is_zero()))
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        if call.writes_of(self.term).next().is_none() {
            return Verdict::Unaffected;
        }
        Verdict::of(self.breach(call).is_none())
    }

    /// That a copy of the clock never falls says nothing about the contract.
    pub(crate) fn is_convincing(&self, calls: &[&ObservedCall]) -> bool {
        let writes = || calls.iter().flat_map(|call| call.writes_of(self.term));
        let values = BTreeSet::from_iter(writes().filter(|write| grows(write)).map(|write| write.new));
        values.len() >= MIN_WITNESSES
            && !writes().any(|write| write.is_clock)
            && self.may_be_cleared == writes().any(|write| write.new.is_zero())
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        let exception = if self.may_be_cleared { ", except to zero" } else { "" };
        format!("`{}` never falls{exception}", terms.entry_text(self.term))
    }

    pub(crate) fn condition(&self, terms: &Terms) -> Option<String> {
        let term = terms.get(self.term);
        let name = &term.key.name;
        let exception = if self.may_be_cleared { format!(" || {name} == 0") } else { String::new() };
        (term.fits_annotation && !term.is_keyed()).then(|| format!("{name} >= old({name}){exception}"))
    }
}

/// A first value shows nothing.
fn grows(write: &Write) -> bool {
    write.new > write.old && !write.old.is_zero()
}
