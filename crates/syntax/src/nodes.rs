//! A [`Node`] is a definition, or an expression that can fail, with its span. A file's nodes are an index of its tree, by which a
//! program counter finds its place without unpacking the tree.

use super::{
    span::Span,
    tree::{CallKind, Syntax, Tree},
};
use alloy_primitives::keccak256;
use serde::{Deserialize, Serialize};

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
}

/// The nodes of a source, in pre-order.
pub(super) fn read(source: Tree<'_>) -> Vec<Node> {
    let mut nodes = Vec::new();
    for node in source.descendants() {
        let Some(span) = node.span() else { continue };
        let plain = |kind, name: &str| Node { kind, span, name: name.to_owned(), selector: None };
        if let Syntax::Assembly(block) = node.syntax()
            && CALLS.iter().any(|name| block.text().contains(&format!("{name}(")))
        {
            nodes.push(plain(NodeKind::Call, ""));
        }
        let Some((kind, name)) = classify(node) else { continue };
        if kind != NodeKind::Write && !node.written().is_empty() {
            nodes.push(plain(NodeKind::Write, name));
        }
        nodes.push(Node { selector: node.selector().or_else(|| selector_of(node)), ..plain(kind, name) });
    }
    nodes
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
    use crate::tree::SyntaxTree;
    use serde_json::{Value, json};

    fn nodes_of(json: &Value) -> Vec<Node> {
        read(Tree::new(&SyntaxTree::of_json(json)))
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
            let nodes = nodes_of(&json!({ "nodeType": "IndexAccess", "src": "1:2:0", "baseExpression": base }));
            assert_eq!(nodes.len(), usize::from(is_index), "{base}");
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
            nodes_of(&call).into_iter().map(|node| node.kind).collect::<Vec<_>>()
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
        let name = |json| nodes_of(&json)[0].name.clone();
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
