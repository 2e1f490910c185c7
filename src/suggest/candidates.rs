//! The [`Candidate`]s of a contract: which of its terms are related, and how.

use super::{
    terms::{Sort, Term, Terms},
    trial::{Place, Results, Tried},
};
use std::collections::BTreeSet;

const NUMBERS: &[Sort] = &[Sort::Number, Sort::Sum, Sort::Asset, Sort::View];
const SETTINGS: &[Sort] = &[Sort::Account, Sort::Setting];
/// The maximum number of terms whose pairwise sums are compared with an asset balance. Heuristic.
const MAX_PAIRED: usize = 4;

/// The kind of a suggestion. Between equally useful suggestions, the earlier kind wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Sum,
    Solvency,
    Quote,
    Access,
    Function,
    Bound,
    Monotonic,
}

impl Kind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Sum => "sum",
            Self::Solvency => "solvency",
            Self::Quote => "quote",
            Self::Access => "access",
            Self::Function => "function",
            Self::Bound => "bound",
            Self::Monotonic => "monotonic",
        }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Candidate {
    pub(super) kind: Kind,
    /// The grouping key. Among candidates with the same kind and subject, the first that holds implies or replaces the
    /// others.
    pub(super) subject: String,
    pub(super) tried: Tried,
    /// A probe that must be true at least once, or the candidate is trivial. For an inequality, it checks that the
    /// bound is tight.
    pub(super) witness: Option<Tried>,
}

/// The probes for an increase and a decrease of a numeric term. For other terms, both probes detect any change.
fn moves(terms: &Terms, term: &Term) -> Option<[Tried; 2]> {
    let (place, text) = (terms.home(&[term])?, &term.text);
    let operators = if NUMBERS.contains(&term.sort) { [">", "<"] } else { ["!="; 2] };
    Some(operators.map(|operator| Tried::probe(place, &format!("{text} {operator} old({text})"))))
}

/// The probes that show which terms change.
pub(super) fn movement_probes(terms: &Terms) -> BTreeSet<Tried> {
    terms.of_sorts(NUMBERS).chain(terms.of_sorts(SETTINGS)).filter_map(|term| moves(terms, term)).flatten().collect()
}

/// The candidates among the terms that changed, the stronger before the weaker.
pub(super) fn candidates(terms: &Terms, movement: &Results) -> Vec<Candidate> {
    let mut builder = Builder { terms, movement, all: Vec::new() };
    builder.sums();
    builder.solvency();
    builder.access();
    builder.bounds();
    builder.monotonic();
    builder.all
}

struct Builder<'a> {
    terms: &'a Terms,
    movement: &'a Results,
    all: Vec<Candidate>,
}

impl<'a> Builder<'a> {
    /// The numbers of calls after which a term had risen and had fallen.
    fn counts(&self, term: &Term) -> [u64; 2] {
        moves(self.terms, term).map(|probes| probes.map(|it| self.movement.count(&it))).unwrap_or_default()
    }

    fn changing(&self, sorts: &'a [Sort]) -> Vec<&'a Term> {
        self.terms.of_sorts(sorts).filter(|term| self.counts(term) != [0; 2]).collect()
    }

    fn relation(&mut self, kind: Kind, terms: &[&Term], tried: impl Fn(&Place) -> Tried, witness: Option<String>) {
        let Some(place) = self.terms.home(terms) else { return };
        let witness = witness.map(|it| Tried::probe(place, &it));
        self.all.push(Candidate { kind, subject: terms[0].text.clone(), tried: tried(place), witness });
    }

    fn invariant(&mut self, kind: Kind, terms: &[&Term], condition: &str, witness: Option<String>) {
        self.relation(kind, terms, |place| Tried::invariant(place, condition), witness);
    }

    /// Adds a postcondition. Terms with equal change counts share a subject, as a variable and its getter do.
    fn postcondition(&mut self, kind: Kind, terms: &[&Term], condition: &str) {
        let Some(place) = self.terms.home(terms) else { return };
        let subject = format!("{:?}", self.counts(terms[0]));
        self.all.push(Candidate { kind, subject, tried: Tried::postcondition(place, condition), witness: None });
    }

    fn sums(&mut self) {
        for sum in self.changing(&[Sort::Sum]) {
            let totals = self.changing(&[Sort::Number, Sort::View]);
            // If two terms are always equal, they rise and fall in the same calls.
            for total in &totals {
                if self.counts(total).map(|it| it > 0) == self.counts(sum).map(|it| it > 0) {
                    self.invariant(Kind::Sum, &[sum, total], &format!("{} == {}", sum.text, total.text), None);
                    // Where both sides can wrap around, `sum` reverts.
                    let wrapping = format!("unchecked_{} == {}", sum.text, total.text);
                    self.invariant(Kind::Sum, &[sum, total], &wrapping, None);
                }
            }
            for total in totals.iter().filter(|it| it.sort == Sort::Number) {
                let (left, right) = (&sum.text, &total.text);
                let witness = format!("{right} > 1 && {left} == {right}");
                self.invariant(Kind::Sum, &[sum, total], &format!("{left} <= {right}"), Some(witness));
            }
        }
    }

    fn solvency(&mut self) {
        let booked = self.changing(&[Sort::Number, Sort::Sum]);
        let paired = &booked[..booked.len().min(MAX_PAIRED)];
        let pairs =
            paired.iter().enumerate().flat_map(|(at, one)| paired[at + 1..].iter().map(move |it| vec![*one, it]));
        let debts = Vec::from_iter(pairs.chain(booked.iter().map(|it| vec![*it])));
        for asset in self.changing(&[Sort::Asset]) {
            for parts in &debts {
                let debt = Vec::from_iter(parts.iter().map(|it| it.text.as_str())).join(" + ");
                let are_real = String::from_iter(parts.iter().map(|it| format!("{} > 1 && ", it.text)));
                let (terms, witness) = ([&[asset], &parts[..]].concat(), format!("{are_real}{} == {debt}", asset.text));
                let covered = format!("{} >= {debt}", asset.text);
                // Stronger: no call changes the surplus. `old` sees the ether of the call as already paid.
                let less = String::from_iter(parts.iter().map(|it| format!(" - {}", it.text)));
                let paid = if asset.is_ether() { " - msg.value" } else { "" };
                let kept = format!("{covered} && {0}{less} == old({0}{paid}{less})", asset.text);
                self.relation(
                    Kind::Solvency,
                    &terms,
                    |place| Tried::postcondition(place, &kept),
                    Some(witness.clone()),
                );
                self.invariant(Kind::Solvency, &terms, &covered, Some(witness));
            }
        }
    }

    fn access(&mut self) {
        for changed in self.changing(&[Sort::Account, Sort::Setting, Sort::Number]) {
            for account in self.terms.of_sorts(&[Sort::Account]) {
                let condition = format!("{0} != old({0}) ==> msg.sender == old({1})", changed.text, account.text);
                self.postcondition(Kind::Access, &[changed, account], &condition);
            }
        }
    }

    fn bounds(&mut self) {
        for number in self.changing(&[Sort::Number]) {
            for (operator, limit) in self.terms.limits.iter().filter(|(_, limit)| limit.text != number.text) {
                let (left, right, less) = (&number.text, &limit.text, if *operator == "<" { " - 1" } else { "" });
                let witness = format!("{left} > 1 && {right} > 1 && {left} == {right}{less}");
                self.invariant(Kind::Bound, &[number, limit], &format!("{left} {operator} {right}"), Some(witness));
            }
        }
    }

    fn monotonic(&mut self) {
        for term in self.changing(&[Sort::Number, Sort::View, Sort::Sum]) {
            let operator = match self.counts(term) {
                [_, 0] => ">=",
                [0, _] => "<=",
                _ => continue,
            };
            self.postcondition(Kind::Monotonic, &[term], &format!("{0} {operator} old({0})", term.text));
        }
    }
}
