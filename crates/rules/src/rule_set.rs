//! A [`RuleSet`] holds the rules of one version of a contract, and carries them over to another.

use crate::{
    derivations::Derivations,
    forms::{Paired, Scope},
    lowered::Lowered,
    rule::{Form, Rule},
    terms::{TermId, TermKey, Terms},
};
use bellwether_source::compile::{Build, ContractId};
use serde::{Deserialize, Serialize};
use std::cell::LazyCell;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RuleSet {
    /// All terms of that version.
    terms: Vec<TermKey>,
    rules: Vec<Rule>,
    /// The comparisons that all functions but one keep. An edit that restores one is a fix.
    near_rules: Vec<Rule>,
    /// The errors and warnings of that version, as they are saved. A rule may hold only because of them.
    pub findings: Vec<serde_json::Value>,
}

impl RuleSet {
    pub(crate) fn new(terms: &Terms, rules: Vec<Rule>, near_rules: Vec<Rule>) -> Self {
        let terms = terms.iter().map(|(_, term)| term.key.clone()).collect();
        Self { terms, rules, near_rules, findings: Vec::new() }
    }

    /// The rules that apply to a version of the contract, in words. One that binds a single function starts with its name.
    pub fn texts(&self, build: &Build, contract: ContractId) -> Vec<String> {
        let terms = Terms::of(build, contract);
        let text = |rule: &Rule| match &rule.0 {
            Form::Paired(Paired { scope: Scope::Function(signature), .. }) => {
                format!("`{}` keeps {}", signature.split('(').next().unwrap_or_default(), rule.text(&terms))
            }
            _ => rule.text(&terms),
        };
        self.for_version(build, &terms).iter().flatten().map(text).collect()
    }

    /// Each rule in the terms of a version of the contract. A rule follows a variable that has moved or has another name.
    /// It is `None` if a variable is gone or has another kind of type, or if the code now subtracts from one that never fell
    /// or no longer computes one from the other.
    pub fn for_version(&self, build: &Build, terms: &Terms) -> Vec<Option<Rule>> {
        let view = build.semantics().view(build.contract(terms.contract));
        let functions = LazyCell::new(|| view.reachable_functions());
        let lowered = LazyCell::new(|| Lowered::in_functions(&view, &functions));
        let derivations = LazyCell::new(|| Derivations::in_functions(&view, &functions));
        let carry_over = |rule: &Rule| {
            let rule = self.in_terms(rule, terms)?;
            match &rule.0 {
                Form::NeverFalls(form) if lowered.contradicts(form, terms) => None,
                Form::Ordered(form) if !derivations.supports(form, terms) => None,
                _ => Some(rule),
            }
        };
        self.rules.iter().map(carry_over).collect()
    }

    /// The same for the comparisons that all functions but one keep.
    pub fn near_rules_for_version(&self, terms: &Terms) -> Vec<Option<Rule>> {
        self.near_rules.iter().map(|rule| self.in_terms(rule, terms)).collect()
    }

    fn in_terms(&self, rule: &Rule, terms: &Terms) -> Option<Rule> {
        let mut rule = rule.clone();
        for term in rule.terms_mut() {
            *term = self.successor(self.terms.get(*term)?, terms)?;
        }
        Some(rule)
    }

    fn successor(&self, old: &TermKey, terms: &Terms) -> Option<TermId> {
        let has_same_type = |new: &TermKey| new.sort == old.sort && new.keys == old.keys;
        if let Some(id) = terms.named(&old.name) {
            return has_same_type(&terms.get(id).key).then_some(id);
        }
        let is_renamed = |new: &TermKey| {
            !old.position.is_empty()
                && new.position == old.position
                && has_same_type(new)
                && self.terms.iter().all(|known| known.name != new.name)
        };
        terms.iter().find(|(_, term)| is_renamed(&term.key)).map(|(id, _)| id)
    }
}
