//! A [`ContractView`] is the code of one deployed contract. It follows internal calls, with the contract's overrides.

use super::model::Semantics;
use crate::compile::build::{Contract, SourceRange};
use bellwether_syntax::{NodeKind, Syntax, Tree};
use std::collections::{HashMap, HashSet};

#[derive(Debug, Clone)]
pub struct ContractView<'a> {
    pub semantics: Semantics<'a>,
    /// The definitions of the contract and its bases, the most derived first.
    pub bases: Vec<Tree<'a>>,
    contract: &'a Contract,
}

impl<'a> Semantics<'a> {
    pub fn view(&self, contract: &'a Contract) -> ContractView<'a> {
        ContractView { semantics: self.clone(), bases: self.with_bases(self.definition_of(contract)), contract }
    }
}

impl<'a> ContractView<'a> {
    /// The definitions in the contract and its bases, the most derived first.
    pub fn members(&self) -> impl Iterator<Item = Tree<'a>> {
        self.bases.iter().copied().flat_map(Tree::definitions)
    }

    /// The functions and public variables with a selector, the most derived first.
    pub fn selected(&self, selector: [u8; 4]) -> Vec<SourceRange> {
        let in_abi = self.contract.abi.functions().find(|function| function.selector() == selector);
        let Some(function) = in_abi else { return Vec::new() };
        let has_selector = |member: &Tree<'_>| {
            let Some((source, span)) = member.range() else { return false };
            let nodes = &self.semantics.build.source(source).semantics.nodes;
            let node = nodes
                .iter()
                .find(|node| node.span == span && matches!(node.kind, NodeKind::Function | NodeKind::Getter));
            // Before 0.6, the selector of a function that takes a struct is not known.
            node.is_some_and(|node| node.selector.is_none_or(|own| own == selector))
        };
        let named = self.members().filter(|member| member.name() == function.name && member.is_public());
        named.filter(has_selector).filter_map(Tree::range).collect()
    }

    /// The `fallback` or `receive` function that the contract runs.
    pub fn special_function(&self, label: &str) -> Option<Tree<'a>> {
        self.members().find(|member| member.as_function().is_some_and(|function| function.label() == label))
    }

    /// The `fallback` and `receive` functions, and the functions that these selectors call, each with its selector.
    pub fn entry_points(
        &self,
        selectors: impl IntoIterator<Item = [u8; 4]>,
    ) -> impl Iterator<Item = (Option<[u8; 4]>, Tree<'a>)> {
        let special =
            ["fallback", "receive"].into_iter().filter_map(|label| Some((None, self.special_function(label)?)));
        let selected = |selector| Some((Some(selector), self.semantics.at(*self.selected(selector).first()?)));
        special.chain(selectors.into_iter().filter_map(selected))
    }

    /// The functions or modifiers that a name, an invocation or a user-defined operator runs on the contract's storage. Empty for
    /// any other node, and for a function of another contract.
    pub fn targets(&self, node: Tree<'a>) -> Vec<Tree<'a>> {
        let name = match node.syntax() {
            Syntax::Invocation { modifier, .. } => modifier,
            Syntax::Identifier(_) | Syntax::Member { .. } if runs_in_place(node) => node,
            Syntax::Binary { left: operand, .. } | Syntax::Unary { operand, .. } if node.is_user_operator() => {
                return self.operator_functions(node, operand.ty());
            }
            _ => return Vec::new(),
        };
        let functions =
            self.semantics.definitions(name).into_iter().filter(|definition| definition.as_function().is_some());
        functions.map(|function| self.dispatch(name, function)).collect()
    }

    /// `roots`, followed by the functions and modifiers that they call or take a pointer to, directly or not.
    pub fn reachable(&self, roots: impl IntoIterator<Item = Tree<'a>>) -> Vec<Tree<'a>> {
        self.reachable_with(roots, &mut HashMap::new())
    }

    /// Like `reachable`, but a call through a pointer may run any function that the contract takes a pointer to, since an earlier
    /// transaction may have stored it.
    pub fn may_run(&self, roots: impl IntoIterator<Item = Tree<'a>>) -> Vec<Tree<'a>> {
        let reached = self.reachable(roots);
        let is_pointer_call = |node: Tree<'a>| node.is_callee() && runs_in_place(node) && self.targets(node).is_empty();
        if !reached.iter().flat_map(|code| code.descendants()).any(is_pointer_call) {
            return reached;
        }
        self.reachable(reached.into_iter().chain(self.pointer_targets(&self.reachable_functions())))
    }

    /// The contract's functions, and all that they reach.
    pub fn reachable_functions(&self) -> Vec<Tree<'a>> {
        self.reachable(self.members().filter(|member| member.as_function().is_some()))
    }

    /// Like `reachable`, with a cache of each function's callees.
    pub fn reachable_with(
        &self,
        roots: impl IntoIterator<Item = Tree<'a>>,
        callees: &mut HashMap<Tree<'a>, Vec<Tree<'a>>>,
    ) -> Vec<Tree<'a>> {
        let mut seen = HashSet::new();
        let mut reached = Vec::from_iter(roots.into_iter().filter(|root| seen.insert(*root)));
        let mut next = 0;
        while let Some(code) = reached.get(next).copied() {
            let called = callees.entry(code).or_insert_with(|| self.callees(code).collect());
            reached.extend(called.iter().copied().filter(|callee| seen.insert(*callee)));
            next += 1;
        }
        reached
    }

    /// The functions and modifiers that some code calls or takes a pointer to.
    pub fn callees(&self, code: Tree<'a>) -> impl Iterator<Item = Tree<'a>> {
        code.descendants().flat_map(|node| self.targets(node))
    }

    /// Whether the contract or some other code takes a pointer to a function.
    pub fn takes_pointer_to(&self, function: Tree<'a>, other_code: &[Tree<'a>]) -> bool {
        self.pointer_targets(other_code).contains(&function)
    }

    fn pointer_targets(&self, other_code: &[Tree<'a>]) -> Vec<Tree<'a>> {
        let nodes = self.bases.iter().chain(other_code).flat_map(|code| code.descendants());
        nodes.filter(|node| runs_in_place(*node) && !node.is_callee()).flat_map(|value| self.targets(value)).collect()
    }

    /// The override that runs where `name` refers to `function`.
    fn dispatch(&self, name: Tree<'a>, function: Tree<'a>) -> Tree<'a> {
        if function.is_private() || !self.bases.contains(&function.parent()) {
            return function;
        }
        let skipped = match name.dotted_name().rsplit_once('.') {
            None | Some(("this", _)) => 0,
            Some(("super", _)) => {
                self.bases.iter().position(|base| *base == name.enclosing_contract()).map_or(0, |own| own + 1)
            }
            Some(_) => return function,
        };
        let overrides = |other: &Tree<'_>| {
            other.name() == function.name()
                && other.body().exists()
                && other.parameter_types() == function.parameter_types()
        };
        self.bases[skipped..].iter().copied().flat_map(Tree::definitions).find(overrides).unwrap_or(function)
    }

    /// An operator is bound in the file that defines its type.
    fn operator_functions(&self, operation: Tree<'a>, ty: &str) -> Vec<Tree<'a>> {
        let build = self.semantics.build;
        let mut files = build.nearest_imports(operation.source());
        files.retain(|file| build.source(*file).semantics.declarations.value_types.iter().any(|(name, _)| name == ty));
        let directives = files.into_iter().flat_map(|file| self.semantics.tree(file).definitions());
        let names = directives
            .filter(|directive| directive.type_name().ty() == ty)
            .flat_map(|directive| directive.bound_to(operation.operator()));
        names.flat_map(|name| self.semantics.definitions(name)).collect()
    }
}

/// Whether a node names a function that runs on the storage of the calling contract.
fn runs_in_place(name: Tree<'_>) -> bool {
    let Some(kind) = name.type_identifier().strip_prefix("t_function_") else { return false };
    let is_own_external = kind.starts_with("external") && name.receiver().name() == "this";
    let is_for_selector = matches!(name.parent().syntax(), Syntax::Member { name: "selector", .. });
    (kind.starts_with("internal") || kind.starts_with("delegatecall") || is_own_external) && !is_for_selector
}
