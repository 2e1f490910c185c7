//! [`Locked`]: no call has some effect while a [`Lock`] is closed.

use super::verdict::Verdict;
use crate::{
    call::ObservedCall,
    effect::{Action, Effect},
    lock::Lock,
    terms::Terms,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Locked {
    pub(crate) effect: Effect,
    pub(crate) lock: Lock,
}

impl Locked {
    /// Pairs each effect of a function with the locks at which that function has `reverted`.
    pub(crate) fn proposed_by(call: &ObservedCall, reverted: &BTreeMap<String, BTreeSet<Lock>>) -> Vec<Self> {
        let locks = reverted.get(&call.function).into_iter().flatten();
        let rules = locks.flat_map(|lock| call.effects.iter().map(|effect| Self { effect: *effect, lock: *lock }));
        rules.filter(Self::says_something).collect()
    }

    /// The sender's effects repeat others, and an entry is always zero before it is set.
    fn says_something(&self) -> bool {
        match self.effect.action {
            Action::CreditsSender | Action::PaysSender => false,
            Action::Sets => self.effect.term != self.lock.term,
            Action::Changes | Action::Raises | Action::Lowers | Action::PaysOut => true,
        }
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        if !call.effects.contains(&self.effect) {
            return Verdict::Unaffected;
        }
        Verdict::of(!call.locks.contains(&self.lock))
    }

    /// Whether both are about the same effect, and nearly the same lock. The earlier one is then stronger.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.effect == other.effect && self.lock.overlaps(other.lock)
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        format!("no call can {} {}", self.effect.text(terms), self.lock.text(terms))
    }

    pub(crate) fn condition(&self, terms: &Terms) -> Option<String> {
        Some(format!("{} ==> {}", self.effect.condition(terms)?, self.lock.open_condition(terms)?))
    }
}
