//! An [`ObservedCall`] is all that a rule needs to know about a successful call, or about a deployment.

use crate::{
    cells::Cell,
    forms::{Lock, Role},
    terms::{Sort, TermId, Terms},
    values::Values,
};
use alloy_primitives::U256;
use bellwether_oracle::experiment::{Access, Amount};
use serde::{Deserialize, Serialize};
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

/// A change of one cell.
#[derive(Debug, Clone)]
pub(crate) struct Write {
    pub(crate) cell: Cell,
    pub(crate) old: U256,
    pub(crate) new: U256,
    /// Whether the new value is the block's timestamp or number.
    pub(crate) is_clock: bool,
}

/// What a call does to one term.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Effect {
    pub(crate) term: TermId,
    pub(crate) action: Action,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Action {
    /// Any change of a variable without entries, or the change of a nonzero entry that is no number.
    Changes,
    /// An entry that was zero gets a value. Many records are created by anyone, and changed only by their owner.
    Sets,
    Raises,
    Lowers,
    /// An entry under the sender's address rises.
    CreditsSender,
    /// The contract's balance of an asset falls.
    PaysOut,
    /// The sender receives that asset.
    PaysSender,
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

impl Write {
    pub(crate) fn effects(&self, terms: &Terms, sender: U256) -> Vec<Effect> {
        let term = terms.get(self.cell.term);
        let is_number = term.sort() == Sort::Number;
        let mut actions = Vec::new();
        if !term.is_keyed() {
            actions.push(Action::Changes);
        }
        if term.is_keyed() && self.old.is_zero() {
            actions.push(Action::Sets);
        } else if is_number {
            actions.push(if self.new > self.old { Action::Raises } else { Action::Lowers });
        } else if term.is_keyed() {
            actions.push(Action::Changes);
        }
        if is_number && self.new > self.old && self.cell.keys.contains(&sender) {
            actions.push(Action::CreditsSender);
        }
        actions.into_iter().map(|action| Effect { term: self.cell.term, action }).collect()
    }
}

impl Effect {
    /// Whether value leaves the contract, or an account's entry.
    pub(crate) fn is_outflow(self, terms: &Terms) -> bool {
        self.action == Action::PaysOut || self.action == Action::Lowers && terms.get(self.term).is_sum()
    }

    /// The effect as a verb with its object: "raise `totalSupply`".
    pub(crate) fn text(self, terms: &Terms) -> String {
        let entry = terms.entry_text(self.term);
        let asset = match entry.strip_suffix(".balanceOf(address(this))") {
            Some(token) => format!("`{token}`"),
            None if terms.get(self.term).fits_annotation => "ether".to_owned(),
            None => "tokens".to_owned(),
        };
        match self.action {
            Action::Changes => format!("change `{entry}`"),
            Action::Sets => format!("set `{entry}`"),
            Action::Raises => format!("raise `{entry}`"),
            Action::Lowers => format!("lower `{entry}`"),
            Action::CreditsSender => format!("raise its own `{entry}`"),
            Action::PaysOut => format!("pay out {asset}"),
            Action::PaysSender => format!("take {asset} from the contract"),
        }
    }

    /// The effect as a condition of an annotation; `None` if it is about one entry or about the sender.
    pub(crate) fn condition(self, terms: &Terms) -> Option<String> {
        let term = terms.get(self.term);
        if term.is_keyed() || !term.fits_annotation {
            return None;
        }
        let operator = match self.action {
            Action::Changes => "!=",
            Action::Raises => ">",
            Action::Lowers | Action::PaysOut => "<",
            Action::Sets | Action::CreditsSender | Action::PaysSender => return None,
        };
        Some(format!("{name} {operator} old({name})", name = term.key.name))
    }
}
