//! Follows the slot of a storage pointer back to the callers that pass it, as in `layout(POSITION)`.

use super::calls::ContractView;
use crate::compile::build::SourceId;
use bellwether_syntax::{Call, CallKind, PointerPlacement, SlotExpression, Syntax, Tree};
use std::{
    cell::LazyCell,
    collections::{HashMap, HashSet},
};

/// A struct that one function places at a slot which another one chooses.
#[derive(Debug, Clone)]
pub struct PassedSlot<'a> {
    /// The qualified name of the struct.
    pub structure: &'a str,
    /// The file that places it.
    pub placed_in: SourceId,
    /// The expression that chooses the slot. The names in `slot` are in its scope.
    pub origin: Tree<'a>,
    pub slot: SlotExpression,
}

impl<'a> ContractView<'a> {
    /// The structs that the contract's functions place at a slot which is passed as an argument.
    pub fn passed_slots(&self) -> Vec<PassedSlot<'a>> {
        let entries = self.members().filter(|member| member.as_function().is_some() && member.is_public());
        let code = self.reachable(entries);
        let flow = LazyCell::new(|| Flow::of(self, &code));
        let mut passed = Vec::new();
        for function in code.iter().copied() {
            for pointer in &self.semantics.build.source(function.source()).semantics.placements.pointers {
                let Some(variable) = slot_variable(function, pointer) else { continue };
                passed.extend(flow.origins(variable).into_iter().map(|origin| PassedSlot {
                    structure: &pointer.structure,
                    placed_in: function.source(),
                    origin,
                    slot: slot_expression(origin),
                }));
            }
        }
        passed
    }
}

/// The flow of values through the internal calls of a contract.
struct Flow<'v, 'a> {
    view: &'v ContractView<'a>,
    /// The calls of each function.
    calls: HashMap<Tree<'a>, Vec<Call<'a>>>,
}

impl<'v, 'a> Flow<'v, 'a> {
    fn of(view: &'v ContractView<'a>, code: &[Tree<'a>]) -> Self {
        let mut calls: HashMap<_, Vec<_>> = HashMap::new();
        for call in code.iter().flat_map(|function| function.descendants()).filter_map(Tree::as_call) {
            for target in view.targets(call.function()) {
                calls.entry(target).or_default().push(call);
            }
        }
        Self { view, calls }
    }

    /// The expressions that a variable gets its value from, through any number of other variables.
    fn origins(&self, variable: Tree<'a>) -> Vec<Tree<'a>> {
        let (mut open, mut seen, mut origins) = (self.values_of(variable), HashSet::from([variable]), Vec::new());
        while let Some(value) = open.pop().map(unconverted) {
            if let Some(variable) = named_variable(value) {
                if seen.insert(variable) {
                    open.extend(self.values_of(variable));
                }
            } else if let Some(argument) = value.as_call().and_then(|call| self.returned_argument(call)) {
                open.push(argument);
            } else {
                origins.push(value);
            }
        }
        origins
    }

    /// The initial value of a local variable, or the arguments for a parameter. Empty if it is assigned to.
    fn values_of(&self, variable: Tree<'a>) -> Vec<Tree<'a>> {
        if is_assigned(variable) {
            return Vec::new();
        }
        if let Syntax::Let { value, .. } = variable.parent().syntax() {
            return vec![value];
        }
        let calls = self.calls.get(&variable.enclosing_function()).into_iter().flatten();
        calls.filter_map(|call| argument_for(*call, variable)).collect()
    }

    /// The argument that a call only converts and returns, as a function that wraps a slot in a value type does.
    fn returned_argument(&self, call: Call<'a>) -> Option<Tree<'a>> {
        let function = *self.view.targets(call.function()).first()?;
        let Syntax::Return(value) = function.as_function()?.statements().only()?.syntax() else { return None };
        argument_for(call, named_variable(unconverted(value))?)
    }
}

/// The variable of a function that `pointer` takes its slot from, unless that slot is known without the callers.
fn slot_variable<'a>(function: Tree<'a>, pointer: &PointerPlacement) -> Option<Tree<'a>> {
    if pointer.slot != SlotExpression::Unknown || !function.span()?.contains(pointer.span) {
        return None;
    }
    let mut assignments = function.descendants().filter(|node| node.span() == Some(pointer.span));
    assignments.find_map(|node| match node.syntax() {
        Syntax::YulAssignment { value, .. } => local_variable(function, value.name()),
        _ => None,
    })
}

/// The local variable or parameter that an identifier refers to. Only one of Yul has to be found by its name.
fn named_variable(identifier: Tree<'_>) -> Option<Tree<'_>> {
    let function = identifier.enclosing_function();
    match identifier.referenced() {
        Some(id) => function.descendants().find(|node| node.as_variable().is_some() && node.id() == Some(id)),
        None => local_variable(function, identifier.name()),
    }
}

fn local_variable<'a>(function: Tree<'a>, name: &str) -> Option<Tree<'a>> {
    let mut variables = function.descendants().filter(|node| node.as_variable().is_some());
    variables.find(|variable| !name.is_empty() && variable.name() == name)
}

/// Whether its function assigns to a variable, in Solidity or in assembly.
fn is_assigned(variable: Tree<'_>) -> bool {
    variable.enclosing_function().descendants().any(|node| match node.syntax() {
        Syntax::YulAssignment { variables, .. } => variables.iter().any(|target| target.name() == variable.name()),
        _ => node.written().iter().any(|target| target.referenced() == variable.id()),
    })
}

/// What a call passes for a parameter of the function that it calls.
fn argument_for<'a>(call: Call<'a>, parameter: Tree<'a>) -> Option<Tree<'a>> {
    if let Some((_, argument)) = call.named_arguments().find(|(name, _)| *name == parameter.name()) {
        return Some(argument);
    }
    let position =
        parameter.enclosing_function().as_function()?.parameters().iter().position(|own| own == parameter)?;
    let receiver = call.is_attached().then(|| call.callee.receiver());
    receiver.into_iter().chain(call.arguments.iter()).nth(position)
}

/// An expression without the parentheses and the conversions between word types around it.
fn unconverted(value: Tree<'_>) -> Tree<'_> {
    let mut value = value.bare();
    while let Some(call) = value.as_call() {
        let is_word_conversion = call.kind == CallKind::Conversion && matches!(value.ty(), "bytes32" | "uint256");
        let is_wrapping =
            ["t_function_wrap", "t_function_unwrap"].iter().any(|kind| call.callee.type_identifier().starts_with(kind));
        if !is_word_conversion && !is_wrapping {
            break;
        }
        value = call.arguments.get(0).bare();
    }
    value
}

fn slot_expression(origin: Tree<'_>) -> SlotExpression {
    let local = |name: &str| local_variable(origin.enclosing_function(), name).map(|_| SlotExpression::Unknown);
    SlotExpression::of_solidity(origin, &local)
}
