//! [`Paired`]: one effect comes with the update of another variable, as a payout comes with its debit.

use super::verdict::{MIN_CHECKS, MIN_WITNESSES, Verdict};
use crate::{
    call::ObservedCall,
    effect::{Action, Effect},
    terms::{Sort, TermId, Terms},
};
use bellwether_oracle::experiment::Amount;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The most changed terms of a call that are paired. Heuristic.
const MAX_CHANGED: usize = 32;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Paired {
    pub(crate) scope: Scope,
    pub(crate) cause: Effect,
    /// The variable that is updated.
    pub(crate) term: TermId,
}

/// Many functions lack an update that others make. A rule binds all of them only if both values move by the same amount.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Scope {
    Contract,
    /// A signature.
    Function(String),
}

/// What all calls with one cause have in common.
struct Common<'a> {
    terms: BTreeSet<TermId>,
    calls: Vec<&'a ObservedCall>,
}

impl Common<'_> {
    fn first(call: &ObservedCall) -> Self {
        let updated = call.writes.iter().filter(|_| call.changed.len() <= MAX_CHANGED);
        Self { terms: updated.map(|write| write.cell.term).collect(), calls: Vec::new() }
    }
}

impl Paired {
    /// The rules that all these calls keep, each with the calls that put it to the test.
    pub(crate) fn kept_by<'a>(terms: &Terms, calls: &'a [ObservedCall]) -> Vec<(Self, Vec<&'a ObservedCall>)> {
        let mut by_cause = BTreeMap::<(Option<&str>, Effect), Common<'a>>::new();
        for call in calls {
            // A copy of the clock changes in any call.
            let clocks =
                BTreeSet::from_iter(call.writes.iter().filter(|write| write.is_clock).map(|write| write.cell.term));
            for cause in
                call.effects.iter().filter(|effect| is_cause(**effect, terms) && !clocks.contains(&effect.term))
            {
                for function in [None, Some(call.function.as_str())] {
                    let common = by_cause.entry((function, *cause)).or_insert_with(|| Common::first(call));
                    common.terms.retain(|term| call.changed.contains(term));
                    common.calls.push(call);
                }
            }
        }

        let mut kept = Vec::new();
        for ((function, cause), common) in by_cause {
            let scope = function.map_or(Scope::Contract, |function| Scope::Function(function.to_owned()));
            for &term in common.terms.iter().filter(|term| **term != cause.term) {
                let rule = Self { scope: scope.clone(), cause, term };
                if common.calls.len() as u64 >= MIN_CHECKS && rule.is_convincing(terms, &common.calls) {
                    kept.push((rule, common.calls.clone()));
                }
            }
        }
        kept
    }

    fn is_convincing(&self, terms: &Terms, calls: &[&ObservedCall]) -> bool {
        if self.scope != Scope::Contract {
            return true;
        }
        let amounts = calls.iter().map(|call| self.common_amount(call)).collect::<Option<BTreeSet<_>>>();
        terms.get(self.term).sort() == Sort::Number && amounts.is_some_and(|amounts| amounts.len() >= MIN_WITNESSES)
    }

    /// The amount by which a call moves both values, if that is the same.
    fn common_amount(&self, call: &ObservedCall) -> Option<Amount> {
        let before = call.before.as_ref()?;
        let change = |term| Some((call.after.get(term)? - before.get(term)?).abs());
        change(self.cause.term).filter(|amount| Some(*amount) == change(self.term))
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        match &self.scope {
            _ if !call.effects.contains(&self.cause) => Verdict::Unaffected,
            Scope::Function(function) if *function != call.function => Verdict::Unaffected,
            // The update has run, with an amount of zero.
            Scope::Function(_) if !call.changed.contains(&self.term) && call.stores_unchanged(self.term) => {
                Verdict::Unaffected
            }
            Scope::Function(_) => Verdict::of(call.changed.contains(&self.term)),
            Scope::Contract => Verdict::of(self.common_amount(call).is_some()),
        }
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        let (cause, updated) = (self.cause.text(terms), terms.entry_text(self.term));
        match &self.scope {
            Scope::Contract => format!("no call can {cause} unless `{updated}` moves by the same amount"),
            Scope::Function(_) => format!("it cannot {cause} without updating `{updated}`"),
        }
    }
}

/// The sender's actions repeat others.
fn is_cause(effect: Effect, terms: &Terms) -> bool {
    match effect.action {
        Action::Sets | Action::Raises | Action::Lowers | Action::PaysOut => true,
        Action::Changes => terms.get(effect.term).sort() != Sort::Number,
        Action::CreditsSender | Action::PaysSender => false,
    }
}
