//! The `assert`s of a contract, and the code from which each computes its condition.

use bellwether_source::compile::SourceRange;
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::harness::{Harness, HarnessKind};
use std::collections::BTreeSet;

/// The assertions in a contract's runtime code, apart from those of dependencies. `assert(false)` is left out, since it
/// states that its line is never reached.
pub(super) fn assertions(harness: &Harness) -> Vec<SourceRange> {
    // The verdict on a test contract is that of its tests.
    if harness.kind() == HarnessKind::Test {
        return Vec::new();
    }
    let mut found = Vec::new();
    for range in harness.own_assertions() {
        let condition = harness.build.semantics().at(range).as_call().map(|call| call.arguments.get(0));
        if condition.is_some_and(|condition| condition.as_literal().is_none()) {
            found.push(range);
        }
    }
    found
}

/// An assertion, and the values that its function gives to the local variables in it, directly or not.
pub(super) fn operands(assertion: Tree<'_>) -> Vec<Tree<'_>> {
    let mut operands = vec![assertion];
    let mut next = 0;
    while let Some(operand) = operands.get(next) {
        let used = BTreeSet::from_iter(operand.descendants().filter_map(Tree::referenced));
        for node in assertion.enclosing_function().descendants() {
            let (defined, value) = match node.syntax() {
                Syntax::Let { variables, value } => (Vec::from_iter(variables.iter().filter_map(Tree::id)), value),
                Syntax::Assignment { left, right, .. } if is_local(left) => (Vec::from_iter(left.referenced()), right),
                _ => continue,
            };
            if defined.iter().any(|id| used.contains(id)) && !operands.contains(&value) {
                operands.push(value);
            }
        }
        next += 1;
    }
    operands
}

fn is_local(name: Tree<'_>) -> bool {
    let declaration = name.referenced().and_then(|id| name.declaration(id));
    declaration.is_some_and(|declaration| declaration.enclosing_function().exists())
}
