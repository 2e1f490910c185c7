//! An [`ObservedCall`] is all that a rule needs to know about a successful call, or about a deployment.

use crate::{
    effect::{Effect, Write},
    lock::Lock,
    role::Role,
    terms::{Sort, TermId, Terms},
    values::Values,
};
use alloy_primitives::U256;
use bellwether_oracle::experiment::{Access, Amount};
use std::{collections::BTreeSet, sync::Arc};

#[derive(Debug, Default)]
pub struct ObservedCall {
    /// The signature of the called function. That of another contract has the contract's name in front.
    pub(crate) function: String,
    /// `None` for a deployment.
    pub(crate) before: Option<Arc<Values>>,
    pub(crate) after: Arc<Values>,
    /// The terms whose values or entries it changed.
    pub(crate) changed: BTreeSet<TermId>,
    /// Sorted by term.
    pub(crate) writes: Vec<Write>,
    /// The changes of the slots that no variable names.
    pub(crate) unnamed: Vec<Amount>,
    /// Empty for a call with a callback or a signature, in which not only the sender acts.
    pub(crate) effects: BTreeSet<Effect>,
    /// The roles of the sender that the call looked up.
    pub(crate) roles: BTreeSet<Role>,
    /// The locks that were closed before it.
    pub(crate) locks: BTreeSet<Lock>,
    /// Whether a stranger sent it, and paid nothing.
    pub(crate) is_by_stranger: bool,
    /// `None` unless a stranger has tried the same call.
    pub access: Option<Access>,
}

impl ObservedCall {
    pub(crate) fn writes_of(&self, term: TermId) -> impl Iterator<Item = &Write> {
        let first = self.writes.partition_point(|write| write.cell.term < term);
        self.writes[first..].iter().take_while(move |write| write.cell.term == term)
    }

    /// Whether the contract has received an asset.
    pub(crate) fn is_paid(&self, terms: &Terms) -> bool {
        let has_risen =
            |term: TermId| self.before.as_ref().is_some_and(|before| self.after.get(term) > before.get(term));
        self.changed.iter().any(|term| terms.get(*term).sort() == Sort::Asset && has_risen(*term))
    }

    /// The slots that it changed.
    pub fn slots(&self) -> BTreeSet<U256> {
        self.writes.iter().map(|write| write.cell.slot).collect()
    }
}
