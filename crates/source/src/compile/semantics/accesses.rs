//! An [`Access`] is a read or a write of storage in the source: `positions[id].debt`.

use super::model::Semantics;
use bellwether_syntax::{Span, Syntax, Tree};
use std::collections::HashMap;

#[derive(Debug, Clone)]
pub struct Access<'a> {
    /// The state variable; `None` if the access starts at a storage pointer.
    pub variable: Option<Tree<'a>>,
    /// The index and member expressions that follow, from the inside out.
    pub steps: Vec<Tree<'a>>,
    /// The operation that writes it, if any. For `.slot` in assembly, that is the block, if the code stores anything.
    pub write: Option<Span>,
}

impl<'a> Semantics<'a> {
    /// The storage that some code reads and writes itself, without the functions that it calls.
    pub fn accesses(&self, code: Tree<'a>) -> Vec<Access<'a>> {
        let mut writes = HashMap::new();
        for operation in code.descendants() {
            let targets = operation.written().into_iter().flat_map(Tree::access_path);
            writes.extend(targets.map(|part| (part, operation.span())));
        }
        let mut found = self.slot_accesses(code);
        for node in code.descendants() {
            let variable = self.state_variable(node);
            let steps = steps_from(node);
            // An assignment to a pointer itself only moves it.
            if variable.is_some() || !steps.is_empty() && is_pointer(node) {
                found.push(Access { variable, steps, write: writes.get(&node).copied().flatten() });
            }
        }
        found
    }

    /// The contract's own variable that a node names, as `x`, `Base.x` or `this.x`.
    fn state_variable(&self, node: Tree<'a>) -> Option<Tree<'a>> {
        let is_own = match node.syntax() {
            Syntax::Identifier(_) => true,
            Syntax::Member { base, .. } => base.name() == "this" || base.ty().starts_with("type("),
            _ => false,
        };
        if !is_own || node.parent().last_name() == "selector" {
            return None;
        }
        self.definitions(node).into_iter().find(|definition| is_stored(*definition))
    }

    /// The variables whose `.slot` is used in assembly.
    fn slot_accesses(&self, code: Tree<'a>) -> Vec<Access<'a>> {
        let as_assembly =
            |node: Tree<'a>| if let Syntax::Assembly(block) = node.syntax() { Some((node, block)) } else { None };
        let blocks = Vec::from_iter(code.descendants().filter_map(as_assembly));
        let stores = blocks.iter().any(|(_, block)| block.uses("sstore") || block.uses("tstore"));
        let mut found = Vec::new();
        for (node, block) in blocks {
            for reference in block.references().into_iter().filter(|reference| reference.is_slot) {
                let variable =
                    self.in_assembly(node, reference.name, reference.id).filter(|definition| is_stored(*definition));
                found.push(Access { variable, steps: Vec::new(), write: node.span().filter(|_| stores) });
            }
        }
        found
    }
}

fn is_stored(definition: Tree<'_>) -> bool {
    definition.as_variable().is_some_and(|variable| variable.is_state() && variable.has_slot())
}

/// Whether a node is a local variable or a call that points into storage.
fn is_pointer(node: Tree<'_>) -> bool {
    let ty = node.ty();
    let is_in_storage = ty.ends_with(" storage pointer") || ty.starts_with("mapping(");
    is_in_storage && matches!(node.syntax(), Syntax::Identifier(_) | Syntax::Call(_))
}

fn steps_from(start: Tree<'_>) -> Vec<Tree<'_>> {
    let next = |inner: &Tree<'_>| match inner.parent().syntax() {
        Syntax::Member { base, .. } | Syntax::Index { base, .. } => base == *inner,
        _ => false,
    };
    start.ancestors().take_while(next).map(Tree::parent).collect()
}
