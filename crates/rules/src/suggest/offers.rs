//! An [`Offer`] is a rule on a whole contract that is worth an annotation. One that another implies is left out.

use super::prices::Price;
use crate::{
    effect::Action,
    forms::{Comparison, MIN_CHECKS, Operator},
    learn::{Learned, Log},
    rule::Form,
    terms::{Sort, TermId, Terms},
};
use bellwether_source::compile::Build;
use std::collections::BTreeSet;

/// The kinds of rules on a whole contract, the most useful first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Total,
    Solvency,
    Monotonic,
    PartOfTotal,
    Bound,
    Access,
}

pub(super) struct Offer {
    pub(super) kind: Kind,
    /// The term that it is mainly about; `None` for a price.
    subject: Option<TermId>,
    pub(super) keyword: &'static str,
    pub(super) condition: String,
    pub(super) checks: u64,
}

/// The strongest rules that held, the most useful first. `inequalities` are proposed bounds.
pub(super) fn offers(
    build: &Build,
    terms: &Terms,
    log: &Log,
    prices: &[Price],
    mut inequalities: BTreeSet<Comparison>,
) -> Vec<Offer> {
    let totals = log.proposed_comparisons(terms).into_iter().filter(|total| is_sum_and_variable(total, terms));
    inequalities.extend(totals.map(|total| Comparison { operator: Operator::AtMost, ..total }));
    let mut learned = log.rules(build, terms);
    learned.extend(log.comparisons(terms, inequalities));
    learned.retain(|learned| log.is_always_readable(terms, &learned.rule));
    // Two debts say more than one, and a variable is cheaper to read than a sum.
    learned.sort_by_key(|learned| match &learned.rule.0 {
        Form::Comparison(comparison) => {
            let sums = comparison.right.iter().filter(|term| terms.get(**term).is_sum()).count();
            (comparison.left, comparison.right.len() == 1, sums)
        }
        _ => (0, false, 0),
    });

    let prices = prices.iter().filter(|price| price.is_supported());
    let mut offers = Vec::from_iter(prices.map(|price| Offer {
        kind: Kind::Monotonic,
        subject: None,
        keyword: "if_succeeds",
        condition: price.condition.clone(),
        checks: price.checks,
    }));
    offers.extend(learned.iter().filter_map(|learned| Offer::of(learned, terms)));
    offers.sort_by_key(|offer| offer.kind);
    strongest(offers, terms)
}

fn is_sum_and_variable(comparison: &Comparison, terms: &Terms) -> bool {
    terms.get(comparison.left).is_sum() && matches!(comparison.right[..], [total] if !terms.get(total).is_sum())
}

impl Offer {
    fn of(learned: &Learned<'_>, terms: &Terms) -> Option<Self> {
        let (kind, subject) = match &learned.rule.0 {
            Form::Comparison(comparison) => {
                let kind = match (comparison.operator, terms.get(comparison.left).is_sum()) {
                    (Operator::Equal, _) => Kind::Total,
                    (Operator::AtLeast, _) => Kind::Solvency,
                    (Operator::AtMost, true) => Kind::PartOfTotal,
                    (Operator::AtMost, false) => Kind::Bound,
                };
                (kind, comparison.left)
            }
            Form::NeverFalls(rule) if !rule.may_be_cleared => (Kind::Monotonic, rule.term),
            Form::Closed(rule)
                if rule.effect.action == Action::Changes
                    && rule.role.is_some_and(|role| terms.get(role.0).sort() == Sort::Account) =>
            {
                (Kind::Access, rule.effect.term)
            }
            _ => return None,
        };
        // A rule about what only one function writes would restate that function.
        let calls = Vec::from_iter(learned.calls.iter().filter(|call| call.before.is_some()));
        let functions = BTreeSet::from_iter(calls.iter().map(|call| &call.function));
        let (keyword, condition) = learned.rule.clause(terms)?;
        let checks = calls.len() as u64;
        (functions.len() > 1 && checks >= MIN_CHECKS).then_some(Self {
            kind,
            subject: Some(subject),
            keyword,
            condition,
            checks,
        })
    }

    /// Whether it implies or repeats a later offer.
    fn replaces(&self, later: &Self, terms: &Terms) -> bool {
        match (self.kind, later.kind) {
            (Kind::Total, Kind::PartOfTotal) => self.subject == later.subject,
            (own, other) if own != other => false,
            (Kind::Monotonic, _) => true,
            // Two sums may be compared either way round.
            (Kind::Total, _) if self.condition.split(" == ").eq(later.condition.rsplit(" == ")) => true,
            // A getter changes in the same calls as its variable.
            _ if later.subject.is_some_and(|term| !terms.get(term).is_stored()) && self.checks == later.checks => true,
            _ => self.subject == later.subject,
        }
    }
}

impl Kind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Total | Self::PartOfTotal => "sum",
            Self::Solvency => "solvency",
            Self::Monotonic => "monotonic",
            Self::Bound => "bound",
            Self::Access => "access",
        }
    }
}

fn strongest(offers: Vec<Offer>, terms: &Terms) -> Vec<Offer> {
    let mut chosen = Vec::<Offer>::new();
    for offer in offers {
        if !chosen.iter().any(|earlier| earlier.replaces(&offer, terms)) {
            chosen.push(offer);
        }
    }
    chosen
}
