//! A [`Statement`] is the code of one step, with what it does to the variables of its function. solc's legacy code generator puts a
//! new variable on top of the stack, and leaves it there to the end of its scope.

use super::condition::Condition;
use crate::{
    data::DataLocation,
    definition::{Definition, DefinitionKind, assigned_names},
};
use bellwether_source::compile::{SourceRange, Span};
use bellwether_syntax::{Syntax, Tree};
use std::rc::Rc;

#[derive(Debug)]
pub(super) struct Statement {
    pub(super) range: SourceRange,
    pub(super) is_revert: bool,
    pub(super) condition: Option<Rc<Condition>>,
    /// The variables that are on top of the stack when it starts, the lowest first.
    pub(super) on_top: Vec<usize>,
    /// The variables that it pushes before anything else.
    pub(super) declares: Vec<usize>,
    /// The variables whose values are shown after it.
    pub(super) changes: Vec<usize>,
}

impl Statement {
    pub(super) fn of(node: Tree<'_>, definition: &Definition) -> Option<Self> {
        let range = node.range()?;
        let declares = indices(node.declares(), definition);
        let assigned = assigned_names(node).into_iter().filter_map(|name| definition.variable_named(name, range.1));
        // A write through a storage pointer is shown as a write.
        let is_copy = |index: &usize| definition.variables[*index].location != DataLocation::Storage;
        let changes = declares.iter().copied().chain(assigned).filter(is_copy);
        let changes = changes.filter(|index| outlives(definition, *index, node)).collect();
        Some(Self {
            range,
            is_revert: node.is_revert(),
            condition: Condition::of(node).map(Rc::new),
            on_top: on_top(node, definition),
            declares,
            changes,
        })
    }
}

fn indices<'a>(variables: impl Iterator<Item = Tree<'a>>, definition: &Definition) -> Vec<usize> {
    variables.filter_map(|variable| definition.variable_declared_at(variable.span()?)).collect()
}

/// Whether a variable can be read after a statement. Even without the optimizer, the compiler drops a last assignment.
fn outlives(definition: &Definition, variable: usize, statement: Tree<'_>) -> bool {
    let scope = definition.variables[variable].scope;
    let end = statement.span().map_or(u32::MAX, |span| span.end);
    let is_later_step = |node: Tree<'_>| {
        node.span().is_some_and(|span| span.start >= end && scope.contains(span))
            && (node.is_statement() || node.is_step())
    };
    let is_loop_in_scope = |node: Tree<'_>| node.is_loop() && node.span().is_some_and(|span| span.end <= scope.end);
    definition.returns.contains(&variable)
        || statement.ancestors().any(|outer| is_loop_in_scope(outer) || outer.children().any(is_later_step))
}

/// The parameters of the `try` clause, modifier or constructor that a statement is the first of.
fn on_top(statement: Tree<'_>, definition: &Definition) -> Vec<usize> {
    // A constant's code has the range of its declaration, so it may have pushed a value before the statement seems to start.
    if statement.descendants().any(may_name_constant) {
        return Vec::new();
    }
    for block in statement.ancestors().filter(|node| node.is_block()) {
        let owner = block.parent();
        let variables = if owner.as_function().is_some() {
            let has_modifiers = !definition.modifiers.is_empty();
            match definition.kind {
                DefinitionKind::Modifier | DefinitionKind::Special if !has_modifiers => {
                    (0..definition.returns.end).collect()
                }
                _ => Vec::new(),
            }
        } else if matches!(owner.parent().syntax(), Syntax::Try { .. }) {
            indices(owner.children().flat_map(Tree::declares), definition)
        } else {
            Vec::new()
        };
        if !variables.is_empty() {
            return if first_step(block) == statement.span() { variables } else { Vec::new() };
        }
    }
    Vec::new()
}

/// Any value that another file declares may be a constant. Built-in names have negative ids.
fn may_name_constant(node: Tree<'_>) -> bool {
    let Some(id) = node.referenced().filter(|id| i32::try_from(*id).is_ok_and(|id| id >= 0)) else { return false };
    match node.declaration(id) {
        Some(declaration) => declaration.as_variable().is_some_and(|variable| variable.is_constant()),
        None => !["function", "type("].iter().any(|start| node.ty().starts_with(start)),
    }
}

/// `None` if that is in a function of Yul, which runs only when it is called.
fn first_step(block: Tree<'_>) -> Option<Span> {
    let first = block.descendants().filter(|node| node.is_step()).min_by_key(|node| node.span())?;
    let mut between = first.ancestors().skip(1).take_while(|outer| *outer != block);
    if between.any(|outer| !outer.name().is_empty()) { None } else { first.span() }
}
