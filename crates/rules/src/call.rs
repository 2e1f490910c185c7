//! An [`ObservedCall`] is all that a rule needs to know about a successful call, or about a deployment.

use crate::{
    cells::Cell,
    effect::{Effect, Store, Write},
    lock::Lock,
    role::Role,
    terms::{Sort, TermId, Terms},
    values::Values,
};
use alloy_primitives::{Address, U256};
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
    /// The stores of numbers, in their order. Empty if there are too many.
    pub(crate) stores: Vec<Store>,
    /// The cells that it read, and that already held the block's time. An update of such a checkpoint may return early.
    pub(crate) current_clocks: Vec<Cell>,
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

    /// Whether it has stored a number in a slot whose value stayed the same. A slot that changed may have been stored for
    /// another variable.
    pub(crate) fn stores_unchanged(&self, term: TermId) -> bool {
        let mut stores = self.stores.iter().filter(|store| store.cell.term == term);
        stores.any(|store| self.writes.iter().all(|write| write.cell.slot != store.cell.slot))
    }

    /// Whether the contract has received an asset.
    pub(crate) fn is_paid(&self, terms: &Terms) -> bool {
        let has_risen =
            |term: TermId| self.before.as_ref().is_some_and(|before| self.after.get(term) > before.get(term));
        self.changed.iter().any(|term| terms.get(*term).sort() == Sort::Asset && has_risen(*term))
    }

    /// Whether it has raised an entry of this account by all that it took from another entry of the same variable.
    pub fn moves_entry_to(&self, account: Address) -> bool {
        let key: U256 = account.into_word().into();
        let mut gains = self.writes.iter().filter(|write| write.cell.keys.contains(&key) && write.new > write.old);
        gains.any(|gain| {
            let mut losses = self.writes_of(gain.cell.term).filter(|write| !write.cell.keys.contains(&key));
            losses.any(|loss| loss.old.checked_sub(loss.new) == Some(gain.new - gain.old))
        })
    }

    /// The slots that it changed.
    pub fn slots(&self) -> BTreeSet<U256> {
        self.writes.iter().map(|write| write.cell.slot).collect()
    }
}
