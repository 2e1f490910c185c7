//! A [`Comparison`] relates numbers in every state: a sum equals its total, or an asset covers what is owed.

use super::verdict::{MIN_WITNESSES, Verdict};
use crate::{
    call::ObservedCall,
    terms::{Origin, Sort, TermId, Terms},
    values::Values,
};
use bellwether_oracle::experiment::Amount;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The most nonzero numbers in a state whose pairs are added up. Heuristic.
const MAX_PAIRED: usize = 64;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Comparison {
    pub(crate) operator: Operator,
    pub(crate) left: TermId,
    /// One or two terms, which are added up.
    pub(crate) right: Vec<TermId>,
    /// It applies only where the contract names this many distinct tokens. One token in two roles refutes true rules.
    pub(crate) tokens: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Operator {
    Equal,
    AtLeast,
    AtMost,
}

impl Comparison {
    /// The relations of two terms whose values are equal, and not zero. A left side is a sum or an asset.
    pub(crate) fn of_equal_pairs(terms: &Terms, values: &Values) -> Vec<Self> {
        let mut found = Vec::new();
        for equal in by_value(terms, values).values() {
            for &left in equal.iter().filter(|left| terms.get(**left).is_sum() || is_asset(terms, **left)) {
                let others = equal.iter().filter(|right| **right != left && !is_asset(terms, **right));
                found.extend(others.map(|right| Self::new(terms, left, vec![*right])));
            }
        }
        found
    }

    /// The relations in which one term is the total of two others, at least one of which the call has changed.
    pub(crate) fn of_totals(terms: &Terms, call: &ObservedCall) -> Vec<Self> {
        let by_value = by_value(terms, &call.after);
        let is_part = |(term, _): &(TermId, Amount)| terms.get(*term).sort() == Sort::Number;
        let mut parts = Vec::from_iter(call.after.nonzero().filter(is_part));
        parts.sort_by_key(|(term, _)| !call.changed.contains(term));
        parts.truncate(MAX_PAIRED);

        let mut found = Vec::new();
        for (at, (one, first)) in parts.iter().enumerate().take_while(|(_, (term, _))| call.changed.contains(term)) {
            for (other, second) in &parts[at + 1..] {
                let totals = by_value.get(&(*first + *second)).into_iter().flatten();
                found.extend(totals.map(|total| Self::new(terms, *total, vec![*one.min(other), *one.max(other)])));
            }
        }
        found
    }

    fn new(terms: &Terms, left: TermId, right: Vec<TermId>) -> Self {
        let operator = if is_asset(terms, left) { Operator::AtLeast } else { Operator::Equal };
        Self { operator, left, right, tokens: 0 }
    }

    pub(crate) fn terms(&self) -> impl Iterator<Item = TermId> {
        [self.left].into_iter().chain(self.right.iter().copied())
    }

    fn sides(&self, values: &Values) -> Option<(Amount, Amount)> {
        Some((values.get(self.left)?, values.total(&self.right)?))
    }

    /// `None` if a value is unknown.
    pub(crate) fn holds(&self, values: &Values) -> Option<bool> {
        let (left, right) = self.sides(values)?;
        Some(match self.operator {
            Operator::Equal => left == right,
            Operator::AtLeast => left >= right,
            Operator::AtMost => left <= right,
        })
    }

    pub(crate) fn judge(&self, call: &ObservedCall) -> Verdict {
        if call.after.tokens < self.tokens || !self.terms().any(|term| call.changed.contains(&term)) {
            return Verdict::Unaffected;
        }
        // As for an annotation, a call is not blamed for what a cheatcode or another contract broke.
        if call.before.as_ref().is_some_and(|before| self.holds(before) != Some(true)) {
            return Verdict::Unaffected;
        }
        match self.holds(&call.after) {
            Some(true) => Verdict::Kept,
            Some(false) if !self.is_explained_by_unnamed_write(call) => Verdict::Broken,
            _ => Verdict::Unaffected,
        }
    }

    /// The optimizer computes the slot of a constant key itself, so a sum misses the write to that entry.
    fn is_explained_by_unnamed_write(&self, call: &ObservedCall) -> bool {
        let gap = self.sides(&call.after).map(|(left, right)| (left - right).unsigned_abs());
        call.unnamed.iter().any(|change| Some(change.unsigned_abs()) == gap)
    }

    /// Whether the calls that kept it show that it is no coincidence.
    pub(crate) fn is_convincing(&self, terms: &Terms, calls: &[&ObservedCall]) -> bool {
        if self.operator == Operator::AtLeast && calls.iter().any(|call| self.outpaces_debt(terms, call)) {
            return false;
        }
        let witnesses = calls.iter().filter(|call| self.is_witness(terms, call));
        let values = BTreeSet::from_iter(witnesses.filter_map(|call| call.after.get(self.left)));
        let is_bound = self.operator == Operator::AtMost && !terms.get(self.left).is_sum();
        values.len() >= if is_bound { 1 } else { MIN_WITNESSES }
    }

    /// Shares start at one for each asset, and part from it later. Ether that comes in while a debt falls shows nothing of that,
    /// since a payable function takes any amount.
    fn outpaces_debt(&self, terms: &Terms, call: &ObservedCall) -> bool {
        let Some((asset, debt)) = self.changes(call) else { return false };
        let is_ether = matches!(terms.get(self.left).origin, Origin::Ether);
        let is_stray_ether = is_ether && asset.is_positive() && debt.is_negative();
        !is_stray_ether && !debt.is_zero() && asset.unsigned_abs() > debt.unsigned_abs()
    }

    /// Whether the changes of a call alone keep it, whatever the state was before. `None` for a deployment.
    pub(crate) fn holds_for_changes(&self, call: &ObservedCall) -> Option<bool> {
        self.holds(&call.after.since(call.before.as_ref()?))
    }

    pub(crate) fn changes(&self, call: &ObservedCall) -> Option<(Amount, Amount)> {
        let (old_left, old_right) = self.sides(call.before.as_ref()?)?;
        let (left, right) = self.sides(&call.after)?;
        Some((left - old_left, right - old_right))
    }

    fn is_witness(&self, terms: &Terms, call: &ObservedCall) -> bool {
        let values = &call.after;
        let is_tight = self.sides(values).is_some_and(|(left, right)| left == right);
        if !is_tight || self.terms().any(|term| values.get(term) <= Some(Amount::ONE)) {
            return false;
        }
        if self.operator == Operator::AtLeast {
            return self.changes(call).is_some_and(|(asset, debt)| asset == debt && !debt.is_zero());
        }
        // One entry may be a copy of the variable, as a checkpoint of an index is. Several that add up to it are amounts.
        let mut sums = self.terms().filter(|term| terms.get(*term).is_sum()).peekable();
        sums.peek().is_none() || sums.any(|sum| values.entries(sum) > 1)
    }

    pub(crate) fn text(&self, terms: &Terms) -> String {
        let operator = match self.operator {
            Operator::Equal => "==",
            Operator::AtLeast => ">=",
            Operator::AtMost => "<=",
        };
        let left = terms.text(self.left);
        let right = Vec::from_iter(self.right.iter().map(|term| terms.text(*term))).join(" + ");
        if self.operator == Operator::Equal && self.right.len() > 1 {
            format!("{right} == {left}")
        } else {
            format!("{left} {operator} {right}")
        }
    }
}

fn is_asset(terms: &Terms, term: TermId) -> bool {
    terms.get(term).sort() == Sort::Asset
}

/// The numbers and assets that are not zero, grouped by their value.
fn by_value(terms: &Terms, values: &Values) -> BTreeMap<Amount, Vec<TermId>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (term, value) in
        values.nonzero().filter(|(term, _)| matches!(terms.get(*term).sort(), Sort::Number | Sort::Asset))
    {
        groups.entry(value).or_default().push(term);
    }
    groups
}
