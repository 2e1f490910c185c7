//! [`Assignments`] say which of a contract's code writes each state variable or struct member.

use bellwether_source::compile::{Build, ContractId, ContractView, SourceRange};
use bellwether_syntax::{Syntax, Tree};
use std::collections::HashSet;

/// The code in which a write stands, or that calls it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Writer<'a> {
    /// A public or external function.
    Entry(Tree<'a>),
    /// The internal initializer of a base, if no such function of that base is ever called.
    UncalledInitializer(Tree<'a>),
}

/// One write of a variable.
#[derive(Debug, Clone, Copy)]
pub(super) struct Write<'a> {
    pub(super) writer: Writer<'a>,
    /// The declaration of the state variable or struct member.
    pub(super) variable: Tree<'a>,
    /// The assignment, or the call that gets the variable by reference.
    pub(super) operation: Tree<'a>,
}

/// All writes of a contract, except those of its constructors.
pub(super) struct Assignments<'a> {
    pub(super) view: ContractView<'a>,
    writes: Vec<Write<'a>>,
}

impl<'a> Assignments<'a> {
    pub(super) fn of(build: &'a Build, contract: ContractId) -> Self {
        let view = build.semantics().view(build.contract(contract));
        let functions = Vec::from_iter(view.members().filter(|member| matches!(member.syntax(), Syntax::Function(_))));
        let may_write = |function: &&Tree<'_>| !matches!(function.mutability(), "view" | "pure");
        let is_entry = |function: &&Tree<'_>| function.is_public() && !is_constructor(**function);
        let entries = Vec::from_iter(functions.iter().filter(may_write).filter(is_entry).copied());
        let called = HashSet::<Tree<'_>>::from_iter(view.reachable(entries.iter().copied()));
        let of_bases = Vec::from_iter(functions.iter().copied().filter(|function| is_base_initializer(*function)));
        let is_uncalled = |function: &Tree<'_>| {
            of_bases.iter().all(|other| other.parent() != function.parent() || !called.contains(other))
        };
        let uncalled = of_bases.iter().copied().filter(is_uncalled).map(Writer::UncalledInitializer);
        let mut writes = Vec::new();
        for writer in entries.iter().copied().map(Writer::Entry).chain(uncalled) {
            let operations = view.reachable([writer.function()]).into_iter().flat_map(Tree::descendants);
            for operation in operations {
                let variables = written_variables(&view, operation).into_iter();
                writes.extend(variables.map(|variable| Write { writer, variable, operation }));
            }
        }
        Self { view, writes }
    }

    pub(super) fn all(&self) -> &[Write<'a>] {
        &self.writes
    }

    /// The writes of the variable that is declared at a range.
    pub(super) fn of_variable(&self, declaration: SourceRange) -> Vec<Write<'a>> {
        self.writes.iter().filter(|write| declares(write.variable, declaration)).copied().collect()
    }

    /// Whether the contract takes another path if the variable is zero, and does not revert there.
    pub(super) fn handles_zero(&self, variable: Tree<'a>) -> bool {
        let is_it = |operand: Tree<'a>| {
            operand.bare().last_name() == variable.name()
                && self.view.semantics.definitions(operand.bare()).contains(&variable)
        };
        let compares_with_zero = |node: Tree<'a>| match node.syntax() {
            Syntax::Binary { operator: "==" | "!=" | ">", left, right } => is_it(left) && is_zero(right),
            _ => false,
        };
        self.view.members().flat_map(Tree::descendants).any(|node| match node.syntax() {
            Syntax::If { condition, then, .. } => {
                !then.descendants().take(2).any(Tree::is_revert) && condition.descendants().any(compares_with_zero)
            }
            Syntax::Conditional { condition, .. } => condition.descendants().any(compares_with_zero),
            _ => false,
        })
    }
}

impl<'a> Writer<'a> {
    pub(super) fn function(self) -> Tree<'a> {
        match self {
            Self::Entry(function) | Self::UncalledInitializer(function) => function,
        }
    }
}

impl<'a> Write<'a> {
    /// The value of a plain assignment.
    pub(super) fn value(&self) -> Option<Tree<'a>> {
        match self.operation.syntax() {
            Syntax::Assignment { operator: "=", right, .. } => Some(right),
            _ => None,
        }
    }

    /// Whether it leaves the variable as an empty proxy has it.
    pub(super) fn clears(&self) -> bool {
        self.operation.operator() == "delete" || self.value().is_some_and(is_zero)
    }

    /// Whether it stores what its function was passed.
    pub(super) fn stores_argument(&self) -> bool {
        let Some(function) = self.operation.enclosing_function().as_function() else { return false };
        let is_argument = |node: Tree<'_>| matches!(node.syntax(), Syntax::Identifier(name) if function.parameters().iter().any(|it| it.name() == name));
        (self.value().is_some() || self.operation.as_call().is_some()) && self.operation.descendants().any(is_argument)
    }

    /// Whether it assigns the variable, in a function that does not otherwise mention it.
    pub(super) fn overwrites(&self) -> bool {
        let nodes = self.operation.enclosing_function().descendants().filter(|node| node.is_expression());
        self.value().is_some() && nodes.filter(|node| node.last_name() == self.variable.name()).count() == 1
    }
}

/// Whether a declaration of the tree is the one that a layout has at this range.
pub(super) fn declares(variable: Tree<'_>, (source, span): SourceRange) -> bool {
    variable.range().is_some_and(|(own_source, own)| own_source == source && (own.contains(span) || span.contains(own)))
}

pub(super) fn is_constructor(member: Tree<'_>) -> bool {
    member.as_function().is_some_and(|function| function.is_constructor())
}

/// Whether a function is meant to be called by an heir's initializer.
pub(super) fn is_base_initializer(member: Tree<'_>) -> bool {
    let mut modifiers = member.as_function().into_iter().flat_map(|function| function.modifiers());
    !member.is_public()
        && !is_constructor(member)
        && modifiers.any(|modifier| matches!(modifier, "onlyInitializing" | "initializer"))
}

/// The state variables and struct members that an operation changes.
fn written_variables<'a>(view: &ContractView<'a>, operation: Tree<'a>) -> Vec<Tree<'a>> {
    let mut targets = operation.written();
    if let Some(call) = operation.as_call().filter(|call| call.may_change_state()) {
        let arguments = call.arguments.iter().chain(call.is_attached().then(|| call.function().receiver()));
        targets.extend(arguments.filter(|it| it.ty().contains(" storage ") || it.ty().starts_with("mapping(")));
    }
    let names = targets.into_iter().flat_map(Tree::access_path);
    let names = names.filter(|name| matches!(name.syntax(), Syntax::Identifier(_) | Syntax::Member { .. }));
    let is_stored = |definition: &Tree<'_>| {
        definition.as_variable().is_some_and(|variable| variable.is_state())
            || matches!(definition.parent().syntax(), Syntax::Struct { .. })
    };
    names.flat_map(|name| view.semantics.definitions(name)).filter(is_stored).collect()
}

/// Whether an expression is `0`, `false`, `""` or a conversion of one.
fn is_zero(expression: Tree<'_>) -> bool {
    match expression.bare().syntax() {
        Syntax::Literal(literal) => {
            literal.value() == "false" || literal.value().trim_start_matches("0x").bytes().all(|digit| digit == b'0')
        }
        Syntax::Call(call) => call.callee.ty().starts_with("type(") && call.arguments.only().is_some_and(is_zero),
        _ => false,
    }
}
