//! [`Differences`] tells whether a value in a contract's source may be the result of a subtraction. It follows the value back
//! through local variables, parameters and internal calls.

use bellwether_source::compile::ContractView;
use bellwether_syntax::{Call, CallKind, Syntax, Tree};
use std::collections::{HashMap, HashSet};

pub(crate) struct Differences<'a> {
    view: ContractView<'a>,
    /// The values that each local variable or parameter is given.
    values: HashMap<Tree<'a>, Vec<Tree<'a>>>,
}

impl<'a> Differences<'a> {
    pub(crate) fn in_functions(view: ContractView<'a>, functions: &[Tree<'a>]) -> Self {
        let mut differences = Self { view, values: HashMap::new() };
        for node in functions.iter().flat_map(|function| function.descendants()) {
            for (variable, value) in differences.bindings(node) {
                differences.values.entry(variable).or_default().push(value);
            }
        }
        differences
    }

    pub(crate) fn may_give(&self, value: Tree<'a>) -> bool {
        let mut seen = HashSet::new();
        let mut waiting = vec![value];
        while let Some(value) = waiting.pop().map(Tree::bare) {
            if self.subtracts(value) {
                return true;
            }
            if seen.insert(value) {
                waiting.extend(self.origins(value));
            }
        }
        false
    }

    /// The local variables and parameters to which a node gives a value, each with that value.
    fn bindings(&self, node: Tree<'a>) -> Vec<(Tree<'a>, Tree<'a>)> {
        match node.syntax() {
            Syntax::Let { variables, value } => variables.iter().map(|variable| (variable, value)).collect(),
            Syntax::Assignment { .. } | Syntax::Unary { operator: "--", .. } => {
                let locals = node.written().into_iter().filter_map(|target| self.local(target));
                locals.map(|local| (local, node)).collect()
            }
            Syntax::Call(call) => {
                let functions = self.view.targets(call.callee).into_iter().filter_map(Tree::as_function);
                functions.flat_map(|function| function.parameters().iter().zip(arguments(call))).collect()
            }
            _ => Vec::new(),
        }
    }

    /// A function pointer may stand for a subtraction.
    fn subtracts(&self, value: Tree<'a>) -> bool {
        match value.syntax() {
            Syntax::Call(call) => call.callee.last_name() == "sub" || self.local(call.callee).is_some(),
            _ => matches!(value.operator(), "-" | "-=" | "--"),
        }
    }

    /// The expressions whose value this one passes on.
    fn origins(&self, value: Tree<'a>) -> Vec<Tree<'a>> {
        match value.syntax() {
            Syntax::Assignment { operator: "=", right, .. } => vec![right],
            Syntax::Conditional { then, otherwise, .. } => vec![then, otherwise],
            Syntax::Call(call) if call.kind == CallKind::Conversion => call.arguments.iter().collect(),
            Syntax::Call(call) => self.view.targets(call.callee).into_iter().flat_map(results).collect(),
            Syntax::Variable(_) => self.values.get(&value).cloned().unwrap_or_default(),
            _ => self.local(value).into_iter().collect(),
        }
    }

    /// The local variable or parameter that an expression names.
    fn local(&self, name: Tree<'a>) -> Option<Tree<'a>> {
        let Syntax::Identifier(_) = name.syntax() else { return None };
        let mut definitions = self.view.semantics.definitions(name).into_iter();
        definitions.find(|definition| definition.as_variable().is_some_and(|variable| !variable.is_state()))
    }
}

/// The arguments of a call, starting with the receiver of an attached function.
fn arguments(call: Call<'_>) -> impl Iterator<Item = Tree<'_>> {
    call.is_attached().then(|| call.callee.receiver()).into_iter().chain(call.arguments.iter())
}

/// The expressions and variables that a function returns.
fn results(function: Tree<'_>) -> Vec<Tree<'_>> {
    let mut results = Vec::from_iter(function.as_function().into_iter().flat_map(|it| it.returns().iter()));
    for statement in function.descendants() {
        if let Syntax::Return(value) = statement.syntax() {
            results.push(value);
        }
    }
    results
}
