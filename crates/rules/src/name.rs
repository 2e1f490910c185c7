//! The name of a [`Rule`] is its form and its subject: `sum-held-total`, or `lock-paused`. Rules with one name are one rule to the
//! user, such as those for each effect behind a lock. Acceptance comments hold these names, so they must not change.

use crate::{
    forms::{Operator, Scope},
    rule::{Form, Rule},
    terms::{Origin, TermId, Terms},
};

impl Rule {
    /// The name of its form.
    pub fn form(&self) -> &'static str {
        match &self.0 {
            Form::Comparison(form) if form.operator == Operator::AtLeast => "solvency",
            Form::Comparison(_) => "sum",
            Form::PerKey(_) => "per-key",
            Form::Closed(form) if form.is_restricted => "access",
            Form::Closed(_) => "stranger",
            Form::Locked(_) => "lock",
            Form::ZeroTogether(_) => "zero-together",
            Form::NeverFalls(_) => "never-falls",
            Form::Paired(form) if form.scope == Scope::Contract => "same-amount",
            Form::Paired(_) => "update",
            Form::Ordered(_) => "order",
        }
    }

    /// It has no character that a shell or a suppression comment would read as syntax.
    pub fn name(&self, terms: &Terms) -> String {
        let subjects = match &self.0 {
            Form::Comparison(form) if form.operator == Operator::AtLeast => vec![form.left],
            Form::Closed(form) => vec![form.effect.term],
            Form::Locked(form) => vec![form.lock.term],
            Form::Paired(form) => vec![form.term],
            Form::Ordered(form) => vec![form.derived],
            Form::Comparison(_) | Form::PerKey(_) | Form::ZeroTogether(_) | Form::NeverFalls(_) => self.terms(),
        };
        // The order of terms follows the declarations.
        let mut words = Vec::from_iter(subjects.into_iter().map(|term| word(terms, term)));
        words.sort();
        format!("{}-{}", self.form(), words.join("-"))
    }
}

/// `positions.debt` for `positions[].debt`.
fn word(terms: &Terms, id: TermId) -> String {
    let term = terms.get(id);
    let text = match term.origin {
        Origin::Ether => "ether",
        Origin::OtherTokens => "tokens",
        _ => term.key.name.trim_end_matches(".balanceOf(address(this))"),
    };
    let parts = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    Vec::from_iter(parts.filter(|part| !part.is_empty())).join(".")
}
