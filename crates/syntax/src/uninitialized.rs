//! Finds writes through local storage pointers that were never assigned. Before 0.5 they compile, and point at slot 0.

use super::{
    span::Span,
    tree::{Syntax, Tree},
};
use std::collections::BTreeSet;

/// Each such write in a source, in order. A pointer counts as initialised from its first assignment in the text.
pub(super) fn writes(source: Tree<'_>) -> Vec<Span> {
    let (mut declared, mut uses) = (BTreeSet::new(), Vec::new());
    for node in source.descendants() {
        match node.syntax() {
            Syntax::Let { variables, value } if !value.exists() => {
                declared.extend(variables.iter().filter_map(Tree::id));
            }
            _ => uses.extend(node.written().into_iter().map(|target| (node, target))),
        }
    }
    uses.sort_by_cached_key(|(node, _)| node.span());
    let mut found = Vec::new();
    for (node, target) in uses {
        let root = target.access_path().last().filter(|root| root.ty().ends_with(" storage pointer"));
        let Some(pointer) = root.and_then(Tree::referenced).filter(|id| declared.contains(id)) else { continue };
        match (node.syntax(), target.syntax()) {
            (Syntax::Assignment { .. }, Syntax::Identifier(_)) => drop(declared.remove(&pointer)),
            _ => found.extend(node.span()),
        }
    }
    found
}
