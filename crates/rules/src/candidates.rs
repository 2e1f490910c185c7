//! The [`Candidate`]s of a contract: which of its terms are related, and the evidence for each relation.

use super::{
    limits::Limit,
    reader::Value,
    terms::{Sort, Term},
};
use alloy_primitives::U512;
use std::collections::BTreeSet;

// These limits are heuristics.
/// The most terms of one sort. The number of candidates grows with its square.
const MAX_TERMS: usize = 32;
/// The most terms whose pairwise sums are compared with an asset.
const MAX_PAIRED: usize = 12;
/// The fewest checks that count as evidence.
pub(super) const MIN_CHECKS: u64 = 10;
/// The fewest distinct values that show a relation between numbers to be no coincidence.
pub(super) const MIN_WITNESSES: usize = 3;

/// How a candidate's first term relates to the sum of the others, the most useful first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Relation {
    /// A sum equals its total.
    Total,
    /// An asset covers debts.
    Covers,
    /// A price or a number never falls.
    Rises,
    /// A sum is at most its total.
    PartOf,
    /// A number is at most its limit.
    AtMost,
    /// Only an account changes a variable.
    ChangedBy,
}

#[derive(Debug)]
pub(super) struct Candidate {
    pub(super) relation: Relation,
    /// Indices of terms.
    pub(super) terms: Vec<usize>,
    /// The calls that changed its terms.
    pub(super) checks: u64,
    /// The signatures of the functions of those calls.
    writers: BTreeSet<String>,
    witnesses: BTreeSet<U512>,
}

/// A successful call of the contract.
pub(super) struct Change<'a> {
    /// Its signature and sender; `None` if it came through another contract.
    pub(super) call: Option<(&'a str, U512)>,
    /// The values of the terms, by index.
    pub(super) before: &'a [Option<Value>],
    pub(super) after: &'a [Option<Value>],
}

/// All candidates. Among those with the same first term, an earlier one is stronger.
pub(super) fn candidates(terms: &[Term], limits: &BTreeSet<Limit>, lowered: &BTreeSet<&str>) -> Vec<Candidate> {
    let of = |sorts: &[Sort]| {
        Vec::from_iter(
            sorts.iter().flat_map(|sort| (0..terms.len()).filter(|at| terms[*at].sort == *sort).take(MAX_TERMS)),
        )
    };
    let mut all = Vec::new();
    let mut add = |relation, terms: &[usize]| {
        all.push(Candidate {
            relation,
            terms: terms.to_vec(),
            checks: 0,
            writers: BTreeSet::new(),
            witnesses: BTreeSet::new(),
        });
    };
    let booked = of(&[Sort::Number, Sort::Sum]);
    let paired = &booked[..booked.len().min(MAX_PAIRED)];
    let pairs =
        || paired.iter().enumerate().flat_map(|(at, one)| paired[at + 1..].iter().map(move |other| (*one, *other)));
    for sum in of(&[Sort::Sum]) {
        booked.iter().filter(|it| **it != sum).for_each(|total| add(Relation::Total, &[sum, *total]));
        for total in of(&[Sort::Number]) {
            add(Relation::PartOf, &[sum, total]);
        }
    }
    for asset in of(&[Sort::Asset]) {
        pairs().for_each(|(one, other)| add(Relation::Covers, &[asset, one, other]));
        booked.iter().for_each(|debt| add(Relation::Covers, &[asset, *debt]));
    }
    // The corpus may lack the call that lowers a variable.
    let is_lowered = |at: usize| terms[at].text.rsplit('.').next().is_some_and(|name| lowered.contains(name));
    of(&[Sort::Price, Sort::Number])
        .into_iter()
        .filter(|it| !is_lowered(*it))
        .for_each(|it| add(Relation::Rises, &[it]));
    limits.iter().for_each(|limit| add(Relation::AtMost, &[limit.number, limit.most]));
    for changed in of(&[Sort::Account, Sort::Setting, Sort::Number]) {
        for account in of(&[Sort::Account]) {
            add(Relation::ChangedBy, &[changed, account]);
        }
    }
    all.sort_by_key(|it| it.relation);
    all
}

impl Candidate {
    /// Whether it is an invariant that is false for these values.
    pub(super) fn is_false(&self, values: &[Option<Value>]) -> bool {
        self.sides(values).is_some_and(|(left, right)| match self.relation {
            Relation::Total => left != right,
            Relation::Covers => left < right,
            Relation::PartOf | Relation::AtMost => left > right,
            Relation::Rises | Relation::ChangedBy => false,
        })
    }

    /// Adds the evidence of a call. Returns whether the candidate survives it.
    pub(super) fn survives(&mut self, Change { call, before, after }: &Change<'_>) -> bool {
        // As for an annotation, a call is not blamed for what a cheatcode or another contract broke.
        let Some((old_left, old_right)) = self.sides(before).filter(|_| !self.is_false(before)) else { return true };
        let Some((left, right)) = self.sides(after) else { return false };
        let entries = |at: usize| after[self.terms[at]].map_or(0, |it| it.entries);
        let has_changed = |at: &usize| before[*at] != after[*at];
        let (is_check, is_witness) = match self.relation {
            _ if self.is_false(after) => return false,
            Relation::Rises if left < old_left => return false,
            Relation::ChangedBy if left != old_left && call.is_none_or(|call| call.1 != old_right) => return false,
            Relation::Rises | Relation::ChangedBy => (left != old_left, true),
            // One entry may be a copy of the variable, as a checkpoint of an index is. Several that add up to it are amounts.
            Relation::Total | Relation::PartOf => {
                (self.terms.iter().any(has_changed), left == right && entries(0) > entries(1).max(1))
            }
            // Shares start at one for each asset, and part from it later.
            Relation::Covers if right != old_right && left.abs_diff(old_left) > right.abs_diff(old_right) => {
                return false;
            }
            Relation::Covers => {
                let are_real = self.terms.iter().all(|at| after[*at].is_some_and(|it| it.number > U512::ONE));
                let moves_alike = left != old_left && left + old_right == old_left + right;
                (self.terms[1..].iter().any(has_changed), are_real && left == right && moves_alike)
            }
            Relation::AtMost => (self.terms.iter().any(has_changed), left == right && left > U512::ONE),
        };
        if is_check {
            self.checks += 1;
            self.writers.extend(call.filter(|_| self.writers.len() < 2).map(|it| it.0.to_owned()));
            self.witnesses.extend((is_witness && self.witnesses.len() < MIN_WITNESSES).then_some(left));
        }
        true
    }

    /// Whether it held often and tightly enough. A rule about what only one function writes would restate that function.
    pub(super) fn is_supported(&self) -> bool {
        let needed = if matches!(self.relation, Relation::AtMost | Relation::ChangedBy) { 1 } else { MIN_WITNESSES };
        self.checks >= MIN_CHECKS && self.writers.len() > 1 && self.witnesses.len() >= needed
    }

    /// Its kind in reports, its keyword and its condition.
    pub(super) fn text(&self, terms: &[Term]) -> (&'static str, &'static str, String) {
        let left = &terms[self.terms[0]].text;
        let right = Vec::from_iter(self.terms[1..].iter().map(|at| terms[*at].text.as_str())).join(" + ");
        match self.relation {
            Relation::Total => ("sum", "invariant", format!("{left} == {right}")),
            Relation::PartOf => ("sum", "invariant", format!("{left} <= {right}")),
            Relation::Covers => ("solvency", "invariant", format!("{left} >= {right}")),
            Relation::AtMost => ("bound", "invariant", format!("{left} <= {right}")),
            Relation::Rises => ("monotonic", "if_succeeds", format!("{left} >= old({left})")),
            Relation::ChangedBy => {
                ("access", "if_succeeds", format!("{left} != old({left}) ==> msg.sender == old({right})"))
            }
        }
    }

    fn sides(&self, values: &[Option<Value>]) -> Option<(U512, U512)> {
        let mut numbers = self.terms.iter().map(|at| values[*at].map(|it| it.number));
        Some((numbers.next()??, numbers.sum::<Option<U512>>()?))
    }
}
