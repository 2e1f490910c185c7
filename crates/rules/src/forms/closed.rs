//! [`Closed`]: a stranger, alone and for free, cannot have some effect on a variable or an asset. The rule belongs to the
//! variable, so it also binds functions that are added later.

use super::verdict::Verdict;
use crate::{
    call::ObservedCall,
    effect::{Action, Effect},
    role::Role,
    terms::{TermId, Terms},
};
use bellwether_oracle::experiment::Access;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The fewest calls with the effect that a stranger must have tried to repeat. Heuristic.
const MIN_ATTEMPTS: usize = 3;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Closed {
    /// Whether each such call has an access check. Otherwise the stranger lacks only funds or a position.
    pub(crate) is_restricted: bool,
    pub(crate) effect: Effect,
    /// The role that every sender had, if the contract keeps it.
    pub(crate) role: Option<Role>,
}

impl Closed {
    /// The rules for the effects that strangers have tried in vain. `amounts` are the terms that count tokens or shares.
    pub(crate) fn proposed_by(terms: &Terms, calls: &[ObservedCall], amounts: &BTreeSet<TermId>) -> Vec<Self> {
        let mut causes = BTreeMap::<Effect, Vec<&ObservedCall>>::new();
        for call in calls {
            for effect in &call.effects {
                causes.entry(*effect).or_default().push(call);
            }
        }
        let mut found = Vec::new();
        for (effect, calls) in causes {
            let attempts = Vec::from_iter(calls.iter().filter_map(|call| call.access));
            let is_restricted = attempts.iter().all(|access| *access == Access::Restricted);
            if attempts.len() >= MIN_ATTEMPTS && (is_restricted || gives_away_value(terms, effect, amounts)) {
                let is_common = |role: &&Role| calls.iter().all(|call| call.roles.contains(role));
                let role = calls[0].roles.iter().find(is_common).copied().filter(|_| is_restricted);
                found.push(Self { is_restricted, effect, role });
            }
        }
        found
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        if !call.effects.contains(&self.effect) {
            return Verdict::Unaffected;
        }
        Verdict::of(!call.is_by_stranger)
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        let effect = self.effect.text(terms);
        match self.role {
            Some(role) => format!("only {} can {effect}", role.holders(terms)),
            None if self.is_restricted => format!("only privileged accounts can {effect}"),
            None if self.effect.action == Action::Lowers => format!("a stranger cannot {effect}"),
            None => format!("a stranger cannot {effect} for free"),
        }
    }

    pub(crate) fn condition(&self, terms: &Terms) -> Option<String> {
        Some(format!("{} ==> {}", self.effect.condition(terms)?, self.role?.condition(terms)?))
    }
}

/// Whether a stranger with this effect would gain something, or take it from another account. Anyone may update an index.
fn gives_away_value(terms: &Terms, effect: Effect, amounts: &BTreeSet<TermId>) -> bool {
    match effect.action {
        Action::PaysSender => true,
        Action::CreditsSender => amounts.contains(&effect.term),
        Action::Lowers => terms.get(effect.term).is_sum(),
        Action::Changes | Action::Sets | Action::Raises | Action::PaysOut => false,
    }
}
