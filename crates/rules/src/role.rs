//! A [`Role`] is a variable that names the accounts which may make some calls.

use crate::{
    storage::Storage,
    terms::{Origin, Sort, TermId, Terms},
    values::{Values, amount},
};
use alloy_primitives::U256;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// An address that is the sender's, or a mapping of flags in which the sender's is set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Role(pub(crate) TermId);

impl Role {
    /// The roles of a call's sender, given the `values` before the call.
    pub(crate) fn of_sender(storage: &Storage<'_>, sender: U256, values: Option<&Values>) -> BTreeSet<Self> {
        let mut roles = BTreeSet::new();
        for cell in storage.read_cells() {
            let value = storage.value(cell);
            let is_role = match storage.terms.get(cell.term).sort() {
                Sort::Account => value == sender,
                Sort::Flag => !value.is_zero() && cell.keys.contains(&sender),
                _ => false,
            };
            roles.extend(is_role.then_some(Self(cell.term)));
        }
        // An immutable is not read from storage.
        for (term, value) in values.iter().flat_map(|values| values.nonzero()) {
            let getter = storage.terms.get(term);
            if getter.sort() == Sort::Account && matches!(getter.origin, Origin::View(_)) && value == amount(sender) {
                roles.insert(Self(term));
            }
        }
        roles
    }

    pub(crate) fn holders(self, terms: &Terms) -> String {
        let entry = terms.entry_text(self.0);
        match terms.get(self.0).sort() {
            Sort::Flag => format!("accounts in `{}`", entry.trim_end_matches("[…]")),
            _ => format!("`{}`", entry.trim_start_matches("this.")),
        }
    }

    pub(crate) fn condition(self, terms: &Terms) -> Option<String> {
        let term = terms.get(self.0);
        let name = &term.key.name;
        match (term.sort(), term.key.keys.len()) {
            (Sort::Account, 0) => Some(format!("msg.sender == old({name})")),
            (Sort::Flag, 1) => Some(format!("old({})", name.replace("[]", "[msg.sender]"))),
            _ => None,
        }
    }
}
