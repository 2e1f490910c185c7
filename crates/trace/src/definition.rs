//! A [`Definition`] is a function, a modifier or a state variable with code of its own, as far as a trace needs it: its variables
//! and what it calls. It is read from the syntax tree, and says nothing about a run.

use crate::data::{Data, DataLocation};
use alloy_primitives::U256;
use bellwether_evm::code::Layout;
use bellwether_source::compile::{Build, SourceId, SourceRange, Span};
use bellwether_syntax::{Syntax, Tree};
use std::{
    collections::BTreeSet,
    ops::Range,
    sync::{Arc, OnceLock},
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DefinitionKind {
    Function,
    /// A constructor, `fallback` or `receive`, which the code enters without a call.
    Special,
    Modifier,
    /// A getter, or the initializer of a state variable.
    StateVariable,
}

#[derive(Debug)]
pub struct Definition {
    pub kind: DefinitionKind,
    pub name: String,
    /// The name of its contract; empty for a free function.
    pub contract: String,
    pub range: SourceRange,
    /// The parameters, then the return variables, then the other locals in source order.
    pub(crate) variables: Vec<Local>,
    pub(crate) parameters: Range<usize>,
    pub(crate) returns: Range<usize>,
    pub(crate) modifiers: Vec<String>,
    /// The names of the functions that it calls.
    pub(crate) callees: BTreeSet<String>,
}

/// A parameter or a local variable.
#[derive(Debug)]
pub(crate) struct Local {
    pub(crate) name: String,
    pub(crate) ty: String,
    pub(crate) declaration: Span,
    /// The code in which it is visible.
    pub(crate) scope: Span,
    pub(crate) location: DataLocation,
    /// The stack slots that it takes.
    pub(crate) size: usize,
    /// Whether any statement may change it.
    pub(crate) is_assigned: bool,
    source: SourceId,
    layout: OnceLock<Option<Arc<Layout>>>,
}

impl Definition {
    pub(crate) fn of(build: &Build, node: Tree<'_>) -> Option<Self> {
        let mut definition = Self {
            kind: DefinitionKind::StateVariable,
            name: node.name().to_owned(),
            contract: node.enclosing_contract().name().to_owned(),
            range: node.range()?,
            variables: Vec::new(),
            parameters: 0..0,
            returns: 0..0,
            modifiers: Vec::new(),
            callees: node
                .descendants()
                .filter(|part| part.is_callee())
                .map(|part| part.last_name().to_owned())
                .collect(),
        };
        let Some(function) = node.as_function() else { return Some(definition) };
        function.label().clone_into(&mut definition.name);
        definition.kind = match node.syntax() {
            Syntax::Modifier(_) => DefinitionKind::Modifier,
            _ if function.is_constructor() || node.name().is_empty() => DefinitionKind::Special,
            _ => DefinitionKind::Function,
        };
        // The calls of base constructors look like modifiers.
        let is_contract = |name: &&str| {
            let found = build.semantics().lookup(node, name);
            found.first().is_some_and(|found| matches!(found.syntax(), Syntax::Contract(_)))
        };
        let modifiers = function.modifiers().filter(|name| !(function.is_constructor() && is_contract(name)));
        definition.modifiers = modifiers.filter_map(|name| name.rsplit('.').next()).map(str::to_owned).collect();

        let assigned = assigned_names(node);
        let header = function.parameters().iter().chain(function.returns().iter());
        let mut locals = Vec::from_iter(node.body().descendants().filter(|part| part.as_variable().is_some()));
        locals.sort_by_key(|local| local.span());
        definition.variables = header.chain(locals).map(|local| Local::of(local, &assigned)).collect::<Option<_>>()?;
        let count = function.parameters().count();
        definition.parameters = 0..count;
        definition.returns = count..count + function.returns().count();
        Some(definition)
    }

    /// The names of its parameters; empty for one without a name.
    pub fn parameter_names(&self) -> impl Iterator<Item = &str> {
        self.variables[self.parameters.clone()].iter().map(|parameter| parameter.name.as_str())
    }

    /// The variable that a name stands for in some code.
    pub(crate) fn variable_named(&self, name: &str, code: Span) -> Option<usize> {
        self.variables.iter().rposition(|local| local.name == name && local.scope.contains(code))
    }

    pub(crate) fn variable_declared_at(&self, declaration: Span) -> Option<usize> {
        self.variables.iter().position(|local| local.declaration == declaration)
    }

    /// The stack slots that some of its variables take together.
    pub(crate) fn size_of(&self, variables: impl IntoIterator<Item = usize>) -> usize {
        variables.into_iter().map(|index| self.variables[index].size).sum()
    }
}

impl Local {
    fn of(node: Tree<'_>, assigned: &BTreeSet<&str>) -> Option<Self> {
        let identifier = node.type_identifier();
        let location = if identifier.ends_with("_memory_ptr") {
            DataLocation::Memory
        } else if identifier.ends_with("_calldata_ptr") {
            DataLocation::Calldata
        } else if identifier.ends_with("_storage_ptr") || identifier.starts_with("t_mapping") {
            DataLocation::Storage
        } else {
            DataLocation::Stack
        };
        let has_length = ["t_bytes_calldata", "t_string_calldata"].iter().any(|start| identifier.starts_with(start))
            || identifier.ends_with("$dyn_calldata_ptr");
        let has_selector = identifier.starts_with("t_function_external");

        // A statement's variables live to the end of its block, and a list's in the function or the `catch` that has it.
        let holder = node.parent();
        let around = holder.parent().span()?;
        let start = if holder.is_statement() { holder.span()?.end } else { around.start };
        Some(Self {
            name: node.name().to_owned(),
            ty: node.ty().to_owned(),
            declaration: node.span()?,
            scope: Span::new(start, around.end),
            location,
            size: if has_length || has_selector { 2 } else { 1 },
            is_assigned: assigned.contains(node.name()),
            source: node.source(),
            layout: OnceLock::new(),
        })
    }

    /// A layout whose only field has its type.
    pub(crate) fn layout(&self, build: &Build) -> Option<Arc<Layout>> {
        self.layout.get_or_init(|| Layout::of_variable(build, self.source, &self.ty).map(Arc::new)).clone()
    }

    /// The variable, if its first slot has this position in the stack.
    pub(crate) fn on_stack(&self, build: &Build, stack: &[U256], position: usize) -> Option<Data> {
        Data::on_stack(self.layout(build)?, self.location, stack.get(position..position + self.size)?)
    }
}

/// The names of the variables that some code assigns to, in whole or in part.
pub(crate) fn assigned_names(code: Tree<'_>) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    for node in code.descendants() {
        match node.syntax() {
            Syntax::YulAssignment { variables, .. } => {
                names.extend(variables.iter().filter_map(|variable| variable.name().split('.').next()));
            }
            Syntax::Assembly(block) if !block.yul().exists() => {
                names.extend(block.references().iter().map(|reference| reference.name));
            }
            _ => names.extend(node.written().into_iter().filter_map(|part| Some(part.access_path().last()?.name()))),
        }
    }
    names
}
