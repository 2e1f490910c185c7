//! An [`Ast`] is the part of solc's AST that findings need: definitions, and expressions that can fail, each with its
//! span.

use super::{
    address_flow::AddressFlow,
    decisions::{self, Decision},
    declarations::Declarations,
    operations::{self, Operation},
    placements::Placements,
    span::Span,
    tree::{CallKind, ContractKind, Syntax, SyntaxTree, Tree},
    uninitialized,
};
use alloy_primitives::keccak256;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The kind of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum NodeKind {
    /// A contract, interface or library.
    Contract,
    /// A function, constructor, `receive` or `fallback`.
    Function,
    /// A modifier.
    Modifier,
    /// A state variable with a getter.
    Getter,
    /// `assert(...)`.
    Assert,
    /// `/`, `%`, `/=`, `%=`, `addmod`, `mulmod`.
    Division,
    /// `+`, `-`, `*`, `**`, `++`, `--` and their assignments.
    Arithmetic,
    /// `a[i]` on an array or bytes. Mapping accesses are excluded, since no key is out of bounds.
    Index,
    /// `State(x)`, and every other conversion to or from an enum.
    Conversion,
    /// `a.pop()`, and `a.length--` before 0.6.
    Pop,
    /// Any other call.
    Call,
    /// `only(owner)` in a function header: a modifier or a base constructor.
    Invocation,
    /// `emit E(...)`.
    Emit,
    /// An operation that can write to storage: an assignment, `++`, `--`, `delete`, `push`, `pop`, and `sstore` of assembly.
    Write,
}

/// One node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Node {
    /// Its kind.
    pub kind: NodeKind,
    /// Its range in the source.
    pub span: Span,
    /// The name of the definition or callee; empty if it has none.
    pub name: String,
    /// Four-byte selector of an external function.
    pub selector: Option<[u8; 4]>,
    /// The AST id of the definition or callee, valid within one compilation. For a write through an uninitialized
    /// storage pointer, the id of that pointer.
    pub declaration: Option<i64>,
}

/// The name and size of an enum.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enum {
    /// As the ABI's `internalType` names it, without `enum `: `Vault.State`.
    pub name: String,
    /// The number of its members.
    pub members: u16,
}

/// The nodes of one source.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Ast {
    /// The nodes in pre-order.
    pub nodes: Vec<Node>,
    /// Enums that the source defines.
    pub enums: Vec<Enum>,
    /// String literals, for the dictionary.
    pub strings: Vec<String>,
    /// The AST id of each contract, with its linearized bases, itself included.
    pub bases: Vec<(i64, Vec<i64>)>,
    /// The name and kind of each contract.
    pub contract_kinds: Vec<(String, ContractKind)>,
    /// The data flow of addresses.
    pub addresses: AddressFlow,
    /// The declarations that determine storage layouts.
    pub declarations: Declarations,
    /// Arithmetic whose result may not fit its type, outer before inner.
    pub operations: Vec<Operation>,
    /// Explicit storage slots.
    pub placements: Placements,
    /// Branches, in pre-order.
    pub decisions: Vec<Decision>,
}

impl Ast {
    /// Reads the compact JSON tree that solc gives from 0.4.12 on.
    pub fn read(json: &Value) -> Self {
        Self::of(Tree::new(&SyntaxTree::of_json(json)))
    }

    pub fn of(tree: Tree<'_>) -> Self {
        let mut ast = Self {
            addresses: AddressFlow::of(tree),
            declarations: Declarations::read(tree),
            operations: operations::read(tree),
            placements: Placements::read(tree),
            decisions: decisions::read(tree),
            ..Self::default()
        };
        tree.descendants().for_each(|node| ast.record(node));
        let pointers = uninitialized::writes(tree);
        for write in ast.nodes.iter_mut().filter(|node| node.kind == NodeKind::Write) {
            write.declaration = pointers.get(&write.span).copied();
        }
        ast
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

    /// The writes through local storage pointers that Solidity code has not assigned.
    pub fn uninitialized_writes(&self) -> impl Iterator<Item = Span> {
        self.nodes
            .iter()
            .filter(|node| node.kind == NodeKind::Write && node.declaration.is_some())
            .map(|node| node.span)
    }

    /// The contract that contains `span`.
    pub fn contract_at(&self, span: Span) -> Option<&Node> {
        self.smallest(span, |node| node.kind == NodeKind::Contract)
    }

    fn record(&mut self, node: Tree<'_>) {
        let (syntax, Some(span)) = (node.syntax(), node.span()) else { return };
        let plain = |kind, name: &str| Node { kind, span, name: name.to_owned(), selector: None, declaration: None };
        match syntax {
            Syntax::Contract(contract) => {
                self.contract_kinds.push((node.name().to_owned(), contract.kind()));
                self.bases.extend(node.id().map(|id| (id, contract.linearized().collect())));
            }
            Syntax::Enum { members } => {
                self.enums.push(Enum { name: node.canonical_name().to_owned(), members: members.count() as u16 });
            }
            Syntax::Literal(literal) => {
                self.strings.extend(literal.string().filter(|text| !text.is_empty()).map(str::to_owned));
            }
            Syntax::Assembly(block) if CALLS.iter().any(|name| block.text().contains(&format!("{name}("))) => {
                self.nodes.push(plain(NodeKind::Call, ""));
            }
            _ => {}
        }
        let Some((kind, name)) = classify(node) else { return };
        if kind != NodeKind::Write && !node.written().is_empty() {
            self.nodes.push(plain(NodeKind::Write, name));
        }
        let declaration = match syntax {
            Syntax::Contract(_) | Syntax::Function(_) | Syntax::Modifier(_) => node.id(),
            Syntax::Call(call) if kind == NodeKind::Call => call.callee.referenced(),
            Syntax::Invocation { modifier, .. } => modifier.referenced(),
            _ => None,
        };
        self.nodes.push(Node {
            selector: node.selector().or_else(|| selector_of(node)),
            declaration,
            ..plain(kind, name)
        });
    }
}

/// The kind and name of a node that findings may refer to.
fn classify(node: Tree<'_>) -> Option<(NodeKind, &str)> {
    Some(match node.syntax() {
        Syntax::Contract(_) => (NodeKind::Contract, node.name()),
        Syntax::Function(function) => (NodeKind::Function, function.label()),
        Syntax::Modifier(_) => (NodeKind::Modifier, node.name()),
        Syntax::Variable(_) if node.selector().is_some() => (NodeKind::Getter, node.name()),
        Syntax::Emit => (NodeKind::Emit, ""),
        Syntax::Index { base, .. } if has_bounds(base) => (NodeKind::Index, ""),
        Syntax::Invocation { modifier, .. } => (NodeKind::Invocation, modifier.name()),
        // Before 0.6, and with via-IR, the block is the smallest known location.
        Syntax::Assembly(block) if block.uses("sstore") => (NodeKind::Write, ""),
        Syntax::YulCall { name: name @ "sstore", .. } => (NodeKind::Write, name),
        Syntax::YulCall { name, .. } if CALLS.contains(&name) => (NodeKind::Call, name),
        // `a.length--` shrinks an array before 0.6, and fails on an empty one.
        Syntax::Unary { operator: "--", operand }
            if matches!(operand.syntax(), Syntax::Member { name: "length", .. }) =>
        {
            (NodeKind::Pop, "length--")
        }
        Syntax::Binary { operator: "/" | "%", .. } | Syntax::Assignment { operator: "/=" | "%=", .. } => {
            (NodeKind::Division, "")
        }
        Syntax::Binary { operator: "+" | "-" | "*" | "**", .. }
        | Syntax::Unary { operator: "++" | "--" | "-", .. }
        | Syntax::Assignment { operator: "+=" | "-=" | "*=", .. } => (NodeKind::Arithmetic, ""),
        Syntax::Unary { operator: "delete", .. } | Syntax::Assignment { .. } => (NodeKind::Write, ""),
        Syntax::Call(call) => {
            let kind = match (call.kind, call.callee.syntax()) {
                (CallKind::Conversion, _) if is_enum(node) || is_enum(call.arguments.get(0)) => NodeKind::Conversion,
                (CallKind::Conversion, _) => return None,
                (_, Syntax::Identifier("assert")) => NodeKind::Assert,
                (_, Syntax::Identifier("addmod" | "mulmod")) => NodeKind::Division,
                (_, Syntax::Member { name: "pop", .. }) => NodeKind::Pop,
                _ => NodeKind::Call,
            };
            (kind, call.callee.last_name())
        }
        _ => return None,
    })
}

/// Computes the selector of a public or external function, which the AST lacks before 0.6. `None` if a parameter's ABI
/// type does not follow from its type name, as for a struct.
fn selector_of(node: Tree<'_>) -> Option<[u8; 4]> {
    let Syntax::Function(function) = node.syntax() else { return None };
    if node.name().is_empty() || function.is_constructor() || !node.is_public() {
        return None;
    }
    let types = function.parameters().iter().map(|parameter| {
        let ty = parameter.ty();
        let ty = ["storage", "function", "struct"].iter().all(|word| !ty.contains(word)).then_some(ty)?;
        let ty = ty.trim_end_matches(" memory").trim_end_matches(" calldata");
        let (base, dimensions) = ty.split_at(ty.find('[').unwrap_or(ty.len()));
        let base = match base.split(' ').next()? {
            "contract" => "address",
            "enum" => "uint8",
            base => base,
        };
        let dimensions = dimensions.replace(" memory", "").replace(" calldata", "");
        Some(format!("{base}{dimensions}"))
    });
    let types = types.collect::<Option<Vec<String>>>()?.join(",");
    keccak256(format!("{}({types})", node.name())).first_chunk().copied()
}

/// The Yul builtins that call other code or self-destruct.
const CALLS: [&str; 6] = ["call", "callcode", "delegatecall", "staticcall", "selfdestruct", "suicide"];

fn is_enum(node: Tree<'_>) -> bool {
    node.ty().starts_with("enum ")
}

/// Whether indexing this expression can be out of bounds. False for a mapping, and for a type as in `uint256[3]`.
fn has_bounds(base: Tree<'_>) -> bool {
    let name = base.ty();
    // The type of an array of mappings does not end in `)`.
    let is_mapping = name.starts_with("mapping(") && name.ends_with(')');
    !is_mapping && !name.starts_with("type(")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_smallest_node_of_a_kind_wins() {
        let ast = Ast::read(&json!({
            "nodeType": "IndexAccess", "src": "10:20:0", "baseExpression": {},
            "indexExpression": { "nodeType": "IndexAccess", "src": "14:5:0", "baseExpression": {} },
        }));
        let index = |span| ast.smallest(span, |node| node.kind == NodeKind::Index).map(|node| node.span);
        assert_eq!(index(Span::new(14, 19)), Some(Span::new(14, 19)));
        assert_eq!(index(Span::new(12, 19)), Some(Span::new(10, 30)));
        assert_eq!(index(Span::new(0, 40)), None);
    }

    #[test]
    fn only_bounded_accesses_are_index_nodes() {
        for (base, is_index) in [
            ("uint256[] storage ref", true),
            ("bytes32", true),
            ("mapping(address => uint256)[3] storage ref", true),
            ("mapping(address => uint256[])", false),
            ("type(uint256)", false),
        ] {
            let base = json!({ "typeDescriptions": { "typeString": base } });
            let ast = Ast::read(&json!({ "nodeType": "IndexAccess", "src": "1:2:0", "baseExpression": base }));
            assert_eq!(ast.nodes.len(), usize::from(is_index), "{base}");
        }
    }

    #[test]
    fn only_enum_conversions_are_recorded() {
        let of = |name: &str| json!({ "typeDescriptions": { "typeString": name } });
        let kinds = |to: &str, from: &str| {
            let mut call = of(to);
            call["nodeType"] = "FunctionCall".into();
            call["kind"] = "typeConversion".into();
            call["src"] = "1:2:0".into();
            call["arguments"] = json!([of(from)]);
            Ast::read(&call).nodes.into_iter().map(|node| node.kind).collect::<Vec<_>>()
        };
        assert_eq!(kinds("enum Vault.State", "uint256"), [NodeKind::Conversion]);
        assert_eq!(kinds("uint256", "enum Vault.State"), [NodeKind::Conversion]);
        assert_eq!(kinds("uint256", "int256"), []);
    }

    #[test]
    fn missing_selectors_are_computed() {
        let selector = |visibility: &str, types: &[&str]| {
            let parameter = |name: &&str| json!({ "typeDescriptions": { "typeString": name } });
            let parameters: Vec<Value> = types.iter().map(parameter).collect();
            let selector = selector_of(Tree::new(&SyntaxTree::of_json(&json!({
                "nodeType": "FunctionDefinition", "src": "0:1:0", "name": "transfer", "visibility": visibility,
                "parameters": { "parameters": parameters },
            }))));
            selector.map(alloy_primitives::hex::encode)
        };
        let of = |signature: &str| Some(alloy_primitives::hex::encode(&keccak256(signature)[..4]));
        assert_eq!(selector("public", &["address payable", "uint256"]), Some("a9059cbb".to_owned()));
        assert_eq!(selector("external", &["contract Token", "enum A.B"]), of("transfer(address,uint8)"));
        assert_eq!(selector("public", &["bytes memory", "uint256[3][] calldata"]), of("transfer(bytes,uint256[3][])"));
        assert_eq!(selector("internal", &["uint256"]), None);
        assert_eq!(selector("public", &["struct A.S memory"]), None);
        assert_eq!(selector("public", &["mapping(address => uint256) storage"]), None);
    }

    #[test]
    fn constructors_and_fallbacks_without_a_name_get_one() {
        let name = |json| Ast::read(&json).nodes[0].name.clone();
        assert_eq!(
            name(json!({"nodeType": "FunctionDefinition", "src": "0:1:0", "name": "", "kind": "receive"})),
            "receive"
        );
        assert_eq!(
            name(json!({"nodeType": "FunctionDefinition", "src": "0:1:0", "name": "", "isConstructor": true})),
            "constructor"
        );
        assert_eq!(
            name(json!({"nodeType": "FunctionDefinition", "src": "0:1:0", "name": "", "isConstructor": false})),
            "fallback"
        );
    }
}
