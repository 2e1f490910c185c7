//! [`Lowered`] lists the variables that a contract's source lowers on purpose. A corpus may lack the call that does so.

use crate::{forms::NeverFalls, terms::Terms};
use bellwether_oracle::experiment::StateNames;
use bellwether_source::compile::Build;
use bellwether_syntax::{Syntax, Tree};
use std::collections::BTreeSet;

/// Identifiers of variables and struct members.
#[derive(Debug, Default)]
pub(crate) struct Lowered<'a> {
    subtracted_from: BTreeSet<&'a str>,
    cleared: BTreeSet<&'a str>,
}

impl<'a> Lowered<'a> {
    pub(crate) fn in_contract(build: &'a Build, names: &StateNames) -> Self {
        let semantics = build.semantics();
        let mut lowered = Self::default();
        for operation in names.bases.iter().flat_map(|base| semantics.at(*base).descendants()) {
            let list = match () {
                () if subtracts(operation) => &mut lowered.subtracted_from,
                () if clears(operation) => &mut lowered.cleared,
                () => continue,
            };
            for target in operation.written() {
                list.extend(target.access_path().map(Tree::last_name).find(|name| !name.is_empty()));
            }
        }
        lowered
    }

    pub(crate) fn contradicts(&self, rule: &NeverFalls, terms: &Terms) -> bool {
        let term = terms.get(rule.term);
        // `pop` lowers a length without an operator.
        term.key.name.ends_with(".length")
            || self.subtracted_from.contains(term.identifier())
            || !rule.may_be_cleared && self.cleared.contains(term.identifier())
    }
}

fn subtracts(operation: Tree<'_>) -> bool {
    match operation.syntax() {
        Syntax::Unary { operator: "--", .. } | Syntax::Assignment { operator: "-=", .. } => true,
        Syntax::Assignment { operator: "=", right, .. } => match right.bare().syntax() {
            Syntax::Call(call) => call.callee.last_name() == "sub",
            _ => right.bare().operator() == "-",
        },
        _ => false,
    }
}

fn clears(operation: Tree<'_>) -> bool {
    match operation.syntax() {
        Syntax::Unary { operator: "delete", .. } => true,
        Syntax::Assignment { operator: "=", right, .. } => {
            right.bare().as_literal().is_some_and(|literal| literal.value() == "0")
        }
        _ => false,
    }
}
