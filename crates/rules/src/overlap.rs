//! Rules overlap. One forgotten update breaks a sum and each weaker rule about that variable, and the fix of such an update breaks
//! the rules that held only because it was missing. This module tells those breaches from the ones that are news.

use crate::{
    call::ObservedCall,
    forms::{Comparison, Operator, Paired, Scope},
    rule::{Form, Rule},
    terms::TermId,
};

impl Rule {
    /// Whether its breach by a call only repeats that of a stronger one among the `rules`.
    pub fn repeats_breach(&self, rules: &[&Self], call: &ObservedCall) -> bool {
        let broken = rules.iter().filter(|rule| rule.is_false_after(call));
        match &self.0 {
            Form::Comparison(own) if own.operator == Operator::AtLeast => {
                broken.filter_map(|rule| rule.as_equality()).any(|equality| is_miscounted(own, equality, rules, call))
            }
            Form::PerKey(own) => broken
                .filter_map(|rule| rule.as_equality())
                .any(|equality| own.0.iter().all(|term| has_term(equality, *term))),
            Form::Paired(own) => broken.clone().any(|rule| rule.says_more_than(own)) || blames_partner(own, broken),
            _ => false,
        }
    }

    /// Whether it is a comparison, and the changes of a call alone break it.
    pub fn is_upset_by(&self, call: &ObservedCall) -> bool {
        self.as_comparison().is_some_and(|own| own.holds_for_changes(call) == Some(false))
    }

    /// Whether it is a comparison, and a call changes its values so that they keep it.
    pub fn is_balanced_by(&self, call: &ObservedCall) -> bool {
        self.as_comparison().is_some_and(|own| {
            own.holds_for_changes(call) == Some(true) && own.terms().any(|term| call.changed.contains(&term))
        })
    }

    /// Whether it is a comparison that shares a variable with another rule. If that is a comparison too, this one has fewer
    /// terms, or it is about solvency and that one is not.
    pub fn is_simpler_than(&self, other: &Self) -> bool {
        let rank = |comparison: &Comparison| (comparison.operator == Operator::Equal, comparison.right.len());
        self.as_comparison().is_some_and(|own| {
            other.terms().into_iter().any(|term| has_term(own, term))
                && other.as_comparison().is_none_or(|other| rank(own) < rank(other))
        })
    }

    /// Whether it is a sum or a solvency rule.
    pub fn is_comparison(&self) -> bool {
        self.as_comparison().is_some()
    }

    /// A comparison is broken only by the first call, and stays false.
    fn is_false_after(&self, call: &ObservedCall) -> bool {
        match self.as_comparison() {
            Some(own) => call.after.tokens >= own.tokens && own.holds(&call.after) == Some(false),
            None => self.is_broken_by(call),
        }
    }

    /// Whether it says more about the variable that a rule wants updated.
    fn says_more_than(&self, update: &Paired) -> bool {
        match &self.0 {
            Form::Comparison(_) | Form::PerKey(_) | Form::ZeroTogether(_) | Form::NeverFalls(_) => {
                // Either of two values that move together may be the wrong one.
                let is_about =
                    |term| term == update.term || update.scope == Scope::Contract && term == update.cause.term;
                self.terms().into_iter().any(is_about)
            }
            Form::Paired(own) => own.term == update.term && own.scope == Scope::Contract && own.scope != update.scope,
            Form::Ordered(own) => own.derived == update.term,
            Form::Closed(_) | Form::Locked(_) => false,
        }
    }

    fn as_comparison(&self) -> Option<&Comparison> {
        match &self.0 {
            Form::Comparison(comparison) => Some(comparison),
            _ => None,
        }
    }

    fn as_equality(&self) -> Option<&Comparison> {
        self.as_comparison().filter(|comparison| comparison.operator == Operator::Equal)
    }
}

/// Whether a debt is counted in two ways that now disagree, and the asset still covers the other count.
fn is_miscounted(solvency: &Comparison, equality: &Comparison, rules: &[&Rule], call: &ObservedCall) -> bool {
    let counts_debt = |rule: &Comparison| rule.right.iter().any(|debt| has_term(equality, *debt));
    let mut comparisons = rules.iter().filter_map(|rule| rule.as_comparison());
    counts_debt(solvency)
        && comparisons
            .any(|other| other.left == solvency.left && counts_debt(other) && other.holds(&call.after) == Some(true))
}

/// Whether the cause of a rule is the wrong value. Two values that should move by the same amount have a rule each, and the wrong one
/// also disagrees with more others.
fn blames_partner<'a>(own: &Paired, broken: impl Iterator<Item = &'a &'a Rule>) -> bool {
    let blamed = Vec::from_iter(broken.filter_map(|rule| match &rule.0 {
        Form::Paired(rule) if rule.scope == Scope::Contract => Some(rule.term),
        _ => None,
    }));
    let rank = |term: TermId| (blamed.iter().filter(|other| **other == term).count(), term);
    own.scope == Scope::Contract && rank(own.cause.term) > rank(own.term)
}

fn has_term(comparison: &Comparison, wanted: TermId) -> bool {
    comparison.terms().any(|term| term == wanted)
}
