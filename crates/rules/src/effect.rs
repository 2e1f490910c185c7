//! A [`Write`] changes one cell. An [`Effect`] says what that does to its variable, without the values.

use crate::{
    cells::Cell,
    terms::{Sort, TermId, Terms},
};
use alloy_primitives::U256;
use serde::{Deserialize, Serialize};

/// A change of one cell.
#[derive(Debug, Clone)]
pub(crate) struct Write {
    pub(crate) cell: Cell,
    pub(crate) old: U256,
    pub(crate) new: U256,
    /// Whether the new value is the block's timestamp or number.
    pub(crate) is_clock: bool,
}

/// A value that a call stores in a cell, which may be the one that it has.
#[derive(Debug, Clone)]
pub(crate) struct Store {
    pub(crate) cell: Cell,
    pub(crate) value: U256,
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
