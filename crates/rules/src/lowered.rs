//! [`Lowered`] lists the variables that a contract's source lowers on purpose. A corpus may lack the call that does so.

use crate::{differences::Differences, forms::NeverFalls, terms::Terms};
use bellwether_source::compile::ContractView;
use bellwether_syntax::{Syntax, Tree};
use std::collections::BTreeSet;

/// Identifiers of variables and struct members.
#[derive(Debug, Default)]
pub(crate) struct Lowered<'a> {
    subtracted_from: BTreeSet<&'a str>,
    cleared: BTreeSet<&'a str>,
}

impl<'a> Lowered<'a> {
    /// `functions` are all that the contract can run.
    pub(crate) fn in_functions(view: &ContractView<'a>, functions: &[Tree<'a>]) -> Self {
        let differences = Differences::in_functions(view.clone(), functions);
        let operations = functions.iter().flat_map(|function| function.descendants());

        let mut lowered = Self::default();
        for operation in operations.filter(|operation| !operation.written().is_empty()) {
            let list = if differences.may_give(operation) {
                &mut lowered.subtracted_from
            } else if clears(operation) {
                &mut lowered.cleared
            } else {
                continue;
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

fn clears(operation: Tree<'_>) -> bool {
    match operation.syntax() {
        Syntax::Unary { operator: "delete", .. } => true,
        Syntax::Assignment { operator: "=", right, .. } => {
            right.bare().as_literal().is_some_and(|literal| literal.value() == "0")
        }
        _ => false,
    }
}
