//! [`FileSemantics`] is the part of the semantic model that one file's AST gives: its tree, and the facts that are needed without
//! unpacking the tree. It refers to other files by name, since AST ids last only one compilation.

use super::{
    address_flow::AddressFlow,
    decisions::{self, Decision},
    declarations::{ContractDeclaration, Declarations},
    nodes::{self, Node, NodeKind},
    operations::{self, Operation},
    placements::Placements,
    span::Span,
    tree::{StoredTree, Syntax, Tree},
    uninitialized,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Empty where the compiler gives no AST.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct FileSemantics {
    pub tree: StoredTree,
    /// The index of the tree, in pre-order.
    pub nodes: Vec<Node>,
    pub imports: Vec<Import>,
    /// The names that it defines at file level.
    pub defined: Vec<String>,
    /// Its contracts and types.
    pub declarations: Declarations,
    /// String literals, for the dictionary.
    pub strings: Vec<String>,
    /// The data flow of addresses.
    pub addresses: AddressFlow,
    /// Arithmetic whose result may not fit its type, outer before inner.
    pub operations: Vec<Operation>,
    /// Explicit storage slots.
    pub placements: Placements,
    /// Branches, in pre-order.
    pub decisions: Vec<Decision>,
    /// The writes through local storage pointers that Solidity code has not assigned.
    pub uninitialized_writes: Vec<Span>,
    /// Whether it is known to have no variable of a function type.
    pub lacks_function_pointers: bool,
}

/// The names that an `import` brings from one file.
#[derive(Debug, Serialize, Deserialize)]
pub struct Import {
    /// The name of the imported source.
    pub file: String,
    pub binding: Binding,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Binding {
    /// `import "A.sol"`
    Everything,
    /// `import "A.sol" as Name`
    File(String),
    /// `import {Original as Local} from "A.sol"`
    Symbol { original: String, local: String },
}

impl FileSemantics {
    /// Reads the compact JSON tree that solc gives from 0.4.12 on.
    pub fn read(json: &Value) -> Self {
        let (unpacked, tree) = StoredTree::of_json(json);
        let source = Tree::new(&unpacked);
        let is_function_pointer = |node: Tree<'_>| node.as_variable().is_some() && node.ty().contains("function (");
        let names = source.definitions().map(|node| node.name()).filter(|name| !name.is_empty());
        Self {
            tree,
            nodes: nodes::read(source),
            imports: source.definitions().flat_map(imports).collect(),
            defined: names.map(str::to_owned).collect(),
            declarations: Declarations::read(source),
            strings: source.descendants().filter_map(string_literal).collect(),
            addresses: AddressFlow::of(source),
            operations: operations::read(source),
            placements: Placements::read(source),
            decisions: decisions::read(source),
            uninitialized_writes: uninitialized::writes(source),
            lacks_function_pointers: source.exists() && !source.descendants().any(is_function_pointer),
        }
    }

    /// The nodes of one kind, in pre-order.
    pub fn nodes_of(&self, kind: NodeKind) -> impl DoubleEndedIterator<Item = &Node> + Clone {
        self.nodes.iter().filter(move |node| node.kind == kind)
    }

    /// The functions and modifiers, in order.
    pub fn callables(&self) -> impl Iterator<Item = &Node> + Clone {
        self.nodes.iter().filter(|node| matches!(node.kind, NodeKind::Function | NodeKind::Modifier))
    }

    /// The smallest node that contains `span` and satisfies `wanted`.
    #[inline]
    pub fn smallest(&self, span: Span, wanted: impl Fn(&Node) -> bool) -> Option<&Node> {
        self.nodes.iter().filter(|node| node.span.contains(span) && wanted(node)).min_by_key(|node| node.span.len())
    }

    /// The function or modifier that contains `span`.
    #[inline]
    pub fn function_at(&self, span: Span) -> Option<&Node> {
        self.smallest(span, |node| matches!(node.kind, NodeKind::Function | NodeKind::Modifier | NodeKind::Getter))
    }

    /// The contract that contains `span`.
    pub fn contract_at(&self, span: Span) -> Option<&Node> {
        self.smallest(span, |node| node.kind == NodeKind::Contract)
    }

    /// The name of the function or modifier that contains `span`; empty outside of one.
    pub fn function_name_at(&self, span: Span) -> &str {
        self.function_at(span).map_or("", |node| &node.name)
    }

    /// The name of the contract that contains `span`; empty outside of one.
    pub fn contract_name_at(&self, span: Span) -> &str {
        self.contract_at(span).map_or("", |node| &node.name)
    }

    /// The declaration of one of its contracts.
    pub fn contract(&self, name: &str) -> Option<&ContractDeclaration> {
        self.declarations.contracts.iter().find(|contract| contract.name == name)
    }

    /// The name of the variable, struct member or constant declared at exactly `span`, and the name of its contract or
    /// struct.
    pub fn declared(&self, span: Span) -> Option<(&str, &str)> {
        let Declarations { contracts, structs, .. } = &self.declarations;
        let variables = contracts.iter().flat_map(|contract| {
            let of_contract = contract.variables.iter().chain(&contract.transient);
            of_contract.map(|variable| (variable, contract.name.as_str()))
        });
        let members = structs.iter().flat_map(|of| of.members.iter().map(|member| (member, of.name.as_str())));
        let mut declared = variables.chain(members).map(|(variable, of)| (variable.span, variable.name.as_str(), of));
        let constants = self.placements.constants.iter();
        let mut constants =
            constants.map(|constant| (constant.span, constant.name.as_str(), constant.contract.as_str()));
        let is_it = |(at, ..): &(Span, &str, &str)| *at == span;
        declared.find(is_it).or_else(|| constants.find(is_it)).map(|(_, name, of)| (name, of))
    }

    /// The decision whose whole span, or else whose condition, is `span`.
    pub fn decision_at(&self, span: Span) -> Option<&Decision> {
        let mut decisions = self.decisions.iter();
        let of_condition = || self.decisions.iter().rfind(|decision| decision.condition == span);
        decisions.find(|decision| decision.span == span).or_else(of_condition)
    }
}

fn imports(node: Tree<'_>) -> Vec<Import> {
    let Syntax::Import(import) = node.syntax() else { return Vec::new() };
    let bindings = match import.file_alias() {
        Some(alias) => vec![Binding::File(alias.to_owned())],
        // Before 0.6, solc does not give the listed names.
        None if import.has_symbols() && import.symbols().next().is_some() => import.symbols().map(symbol).collect(),
        None => vec![Binding::Everything],
    };
    bindings.into_iter().map(|binding| Import { file: import.file().to_owned(), binding }).collect()
}

fn string_literal(node: Tree<'_>) -> Option<String> {
    let Syntax::Literal(literal) = node.syntax() else { return None };
    literal.string().filter(|text| !text.is_empty() && node.span().is_some()).map(str::to_owned)
}

fn symbol((original, local): (&str, &str)) -> Binding {
    Binding::Symbol { original: original.to_owned(), local: local.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_smallest_node_of_a_kind_wins() {
        let file = FileSemantics::read(&json!({
            "nodeType": "IndexAccess", "src": "10:20:0", "baseExpression": {},
            "indexExpression": { "nodeType": "IndexAccess", "src": "14:5:0", "baseExpression": {} },
        }));
        let index = |span| file.smallest(span, |node| node.kind == NodeKind::Index).map(|node| node.span);
        assert_eq!(index(Span::new(14, 19)), Some(Span::new(14, 19)));
        assert_eq!(index(Span::new(12, 19)), Some(Span::new(10, 30)));
        assert_eq!(index(Span::new(0, 40)), None);
    }
}
