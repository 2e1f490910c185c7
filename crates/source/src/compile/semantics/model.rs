//! The entry to the semantic model: the trees of a build, and its contracts with their bases.

use super::{
    hierarchy::Hierarchy,
    names::{self, ContractIndex},
};
use crate::compile::build::{Build, Contract, SourceId, SourceRange};
use bellwether_syntax::{BinaryComparison, ContractDeclaration, Syntax, Tree, tree::Function};
use std::sync::Arc;

/// A contract's declaration, with its source.
pub type DeclaredContract<'a> = (SourceId, &'a ContractDeclaration);

/// The semantic model of a build.
#[derive(Debug, Clone)]
pub struct Semantics<'a> {
    pub(super) build: &'a Build,
    hierarchy: Arc<Hierarchy>,
}

impl Build {
    /// The semantic model. It is computed once.
    pub fn semantics(&self) -> Semantics<'_> {
        Semantics { build: self, hierarchy: self.derived("hierarchy", || Arc::new(Hierarchy::of(self))) }
    }
}

impl<'a> Semantics<'a> {
    /// The root of a source.
    pub fn tree(&self, source: SourceId) -> Tree<'a> {
        let file = self.build.sources.get(source.0 as usize);
        file.map_or(Tree::EMPTY, |file| Tree::of_source(file.semantics.tree.get(), source))
    }

    /// The innermost node with exactly this range.
    pub fn at(&self, (source, span): SourceRange) -> Tree<'a> {
        self.tree(source).innermost_at(span)
    }

    /// The innermost node that contains a range.
    pub fn around(&self, (source, span): SourceRange) -> Tree<'a> {
        self.tree(source).innermost_around(span)
    }

    /// The function or modifier that contains a range.
    pub fn function_around(&self, range: SourceRange) -> Option<Function<'a>> {
        self.around(range).enclosing_function().as_function()
    }

    /// The source text of a node.
    pub fn text(&self, node: Tree<'_>) -> &'a str {
        node.span().map_or("", |span| span.text(&self.build.source(node.source()).text))
    }

    /// The condition at a range, if it is one comparison.
    pub fn comparison(&self, range: SourceRange) -> Option<BinaryComparison<'a>> {
        BinaryComparison::of(self.at(range), &self.build.source(range.0).text)
    }

    /// Whether the code at a range asks for the remaining gas.
    pub fn reads_gas(&self, range: SourceRange) -> bool {
        let node = self.around(range);
        match node.syntax() {
            // Assembly has no tree before solc 0.6.
            Syntax::Assembly(_) => range.1.text(&self.build.source(range.0).text) == "gas()",
            _ if node.range() != Some(range) => false,
            Syntax::Call(call) => call.callee.name() == "gasleft",
            Syntax::YulCall { name, .. } => name == "gas",
            _ => node.is_global("msg", "gas"),
        }
    }

    /// Whether any source calls a member with one of these names, as in `vm.createFork(url)`. One without a tree may.
    pub fn may_call_member(&self, names: &[&str]) -> bool {
        let is_such_call = |node: Tree<'_>| {
            node.is_callee() && matches!(node.syntax(), Syntax::Member { name, .. } if names.contains(&name))
        };
        // The text rules most sources out, so that their trees need not be loaded.
        let sources = (0..).map(SourceId).zip(&self.build.sources);
        let mentioning = sources.filter(|(_, source)| names.iter().any(|name| source.text.contains(name)));
        mentioning.map(|(id, _)| self.tree(id)).any(|tree| !tree.exists() || tree.descendants().any(is_such_call))
    }

    /// The definition of a compiled contract.
    pub fn definition_of(&self, contract: &Contract) -> Tree<'a> {
        names::contract(self.build, contract.source, &contract.name)
            .map_or(Tree::EMPTY, |index| self.contract_tree(index))
    }

    /// The contract that `name` stands for in a source, followed by all its bases in solc's order, the most derived first.
    /// Empty if there is no such contract.
    pub fn linearization(&self, source: SourceId, name: &str) -> Vec<DeclaredContract<'a>> {
        let Some(contract) = names::contract(self.build, source, name) else { return Vec::new() };
        self.hierarchy.linearization(contract).iter().map(|base| self.declared(*base)).collect()
    }

    /// The [linearization](Self::linearization) of a compiled contract, which comes first.
    pub fn bases_of(&self, contract: &Contract) -> Vec<DeclaredContract<'a>> {
        self.linearization(contract.source, &contract.name)
    }

    /// Whether a contract is the one that a source declares under this name, or inherits it.
    pub fn inherits(&self, contract: &Contract, source: SourceId, name: &str) -> bool {
        self.bases_of(contract).iter().any(|(of, base)| *of == source && base.name == name)
    }

    /// The definitions of a contract and of all its bases, the most derived first.
    pub fn with_bases(&self, contract: Tree<'a>) -> Vec<Tree<'a>> {
        let index =
            contract.exists().then(|| names::contract(self.build, contract.source(), contract.name())).flatten();
        let bases = index.map_or(&[][..], |index| self.hierarchy.linearization(index));
        bases.iter().map(|base| self.contract_tree(*base)).collect()
    }

    /// The contracts that list this one among their direct bases.
    pub fn heirs_of(&self, contract: &Contract) -> impl Iterator<Item = DeclaredContract<'a>> {
        let base = names::contract(self.build, contract.source, &contract.name);
        base.into_iter().flat_map(|base| self.hierarchy.heirs(base)).map(|heir| self.declared(heir))
    }

    /// Whether the function with this definition reverts on every path, as an override does that switches its base's off.
    pub fn is_disabled(&self, definition: SourceRange) -> bool {
        self.at(definition).as_function().is_some_and(Function::always_reverts)
    }

    pub(super) fn contract_tree(&self, index: ContractIndex) -> Tree<'a> {
        let (source, declared) = self.declared(index);
        let is_it = |node: &Tree<'_>| node.name() == declared.name && matches!(node.syntax(), Syntax::Contract(_));
        self.tree(source).definitions().find(is_it).unwrap_or(Tree::EMPTY)
    }

    fn declared(&self, (source, index): ContractIndex) -> DeclaredContract<'a> {
        (source, &self.build.source(source).semantics.declarations.contracts[index])
    }
}
