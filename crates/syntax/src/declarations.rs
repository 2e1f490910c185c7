//! [`Declarations`] supplement solc's storage layout: state variables with their spans and annotations, structs and
//! enums with their members, base contracts, and whether a contract is upgradeable. Names are left unresolved, since
//! AST ids are valid only within one compilation.

use super::{
    span::Span,
    tree::{Contract, ContractKind, Syntax, Tree, Variable},
};
use serde::{Deserialize, Serialize};

/// The declarations of one source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Declarations {
    /// Its contracts, in order.
    pub contracts: Vec<ContractDeclaration>,
    /// Its structs, those of contracts included.
    pub structs: Vec<StructDeclaration>,
    /// Its enums, with the names of their members.
    pub enums: Vec<(String, Vec<String>)>,
    /// Its user-defined value types, with their underlying types.
    pub value_types: Vec<(String, String)>,
}

/// A contract.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContractDeclaration {
    /// Its name.
    pub name: String,
    pub kind: ContractKind,
    /// The whole definition.
    pub span: Span,
    /// Its direct bases, in order.
    pub bases: Vec<BaseName>,
    /// The variables that it keeps in storage, in order.
    pub variables: Vec<VariableDeclaration>,
    /// The variables that it keeps in transient storage, in order.
    pub transient: Vec<VariableDeclaration>,
    /// Whether an initializer, a gap, a namespace, its name or an annotation marks it as upgradeable.
    pub is_upgradeable: bool,
}

/// A base in a contract's header.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BaseName {
    /// As it is written: `Module.Base`.
    pub path: String,
    /// The name of its definition before solc 0.8, and else the end of its path.
    pub name: String,
}

/// A state variable, or a member of a struct.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariableDeclaration {
    /// Its name.
    pub name: String,
    /// Its type, as the compiler writes it.
    pub ty: String,
    /// The whole declaration.
    pub span: Span,
    /// The name that it had before, by `@custom:oz-renamed-from`.
    pub renamed_from: Option<String>,
    /// The type that it had before, by `@custom:oz-retyped-from`.
    pub retyped_from: Option<String>,
}

/// A struct.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StructDeclaration {
    /// Its qualified name: `Vault.Position`.
    pub name: String,
    /// Its namespace, from `@custom:storage-location`: `erc7201:vault.main`.
    pub namespace: Option<String>,
    /// Its members, in order.
    pub members: Vec<VariableDeclaration>,
    /// The whole definition.
    pub span: Span,
}

/// Modifiers of initializers, which replace the constructor behind a proxy.
pub const INITIALIZERS: [&str; 3] = ["initializer", "reinitializer", "onlyInitializing"];
/// Bases that mark a contract as upgradeable.
const UPGRADEABLE: [&str; 2] = ["Initializable", "UUPSUpgradeable"];

/// Whether a variable reserves storage for later versions.
pub fn is_gap(name: &str, ty: &str) -> bool {
    (name == "__gap" || name.starts_with("__gap_")) && ty.ends_with(']')
}

impl Declarations {
    /// Reads the compact JSON tree.
    pub(super) fn read(source: Tree<'_>) -> Self {
        let mut declarations = Self::default();
        for node in source.definitions() {
            declarations.record(node);
        }
        declarations
    }

    fn record(&mut self, node: Tree<'_>) {
        let name = node.canonical_name().to_owned();
        match node.syntax() {
            Syntax::Contract(definition) => {
                node.definitions().for_each(|member| self.record(member));
                self.contracts.push(contract(node, definition));
            }
            Syntax::Struct { members } => self.structs.push(StructDeclaration {
                name,
                namespace: namespace(node),
                members: members.iter().map(variable).collect(),
                span: node.span().unwrap_or_default(),
            }),
            Syntax::Enum { members } => {
                self.enums.push((name, members.iter().map(|member| member.name().to_owned()).collect()));
            }
            Syntax::ValueType { underlying } => self.value_types.push((name, underlying.ty().to_owned())),
            _ => {}
        }
    }
}

fn contract(node: Tree<'_>, header: Contract<'_>) -> ContractDeclaration {
    let name = node.name().to_owned();
    let stored = node.definitions().filter(|member| member.as_variable().is_some_and(Variable::has_slot));
    let (transient, variables): (Vec<_>, Vec<_>) =
        stored.partition(|member| member.as_variable().is_some_and(Variable::is_transient));
    let [transient, variables] =
        [transient, variables].map(|members| members.into_iter().map(variable).collect::<Vec<_>>());
    let is_upgradeable = UPGRADEABLE.iter().any(|known| name == *known || header.bases().any(|base| base == *known))
        || variables.iter().any(|variable| is_gap(&variable.name, &variable.ty))
        || std::iter::once(node).chain(node.definitions()).any(is_mark);
    let bases = header.base_names().map(base_name).collect();
    ContractDeclaration {
        name,
        kind: header.kind(),
        span: node.span().unwrap_or_default(),
        bases,
        variables,
        transient,
        is_upgradeable,
    }
}

fn base_name(base: Tree<'_>) -> BaseName {
    let path = base.name();
    let name = base.ty().strip_prefix("contract ").or(path.rsplit('.').next()).unwrap_or(path);
    BaseName { path: path.to_owned(), name: name.to_owned() }
}

/// Whether this contract or member carries a mark of upgradeability.
fn is_mark(node: Tree<'_>) -> bool {
    // OpenZeppelin's plain contracts allow immutables and `delegatecall` too, among them the base of `ERC20Permit`.
    let is_marking = |line: &str| {
        line.contains("@custom:oz-upgrades") && (!line.contains("-unsafe-allow") || line.contains("constructor"))
    };
    node.documentation().lines().any(is_marking)
        || namespace(node).is_some()
        || matches!(node.syntax(), Syntax::Function(it) if it.modifiers().any(|name| INITIALIZERS.contains(&name)))
}

/// The namespace of a struct: `erc7201:vault.main`.
pub fn namespace(node: Tree<'_>) -> Option<String> {
    annotation(node, "storage-location")
}

fn variable(node: Tree<'_>) -> VariableDeclaration {
    VariableDeclaration {
        name: node.name().to_owned(),
        ty: node.ty().to_owned(),
        span: node.span().unwrap_or_default(),
        renamed_from: annotation(node, "oz-renamed-from"),
        retyped_from: annotation(node, "oz-retyped-from"),
    }
}

/// The words after `@custom:` and this tag, up to the next tag.
fn annotation(node: Tree<'_>, tag: &str) -> Option<String> {
    let documentation = node.documentation();
    let of_tag = |rest: &str| {
        let rest = rest.strip_prefix(tag)?;
        (rest.is_empty() || rest.starts_with(char::is_whitespace)).then(|| rest.to_owned())
    };
    let rest = documentation.split("@custom:").skip(1).find_map(of_tag)?;
    let words = rest.split("\n @").next().unwrap_or("").split("\n@").next().unwrap_or("");
    Some(words.split_whitespace().collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::SyntaxTree;
    use serde_json::{Value, json};

    fn contract(node: &Value) -> ContractDeclaration {
        let mut source = json!({ "nodes": [node] });
        source["nodes"][0]["nodeType"] = "ContractDefinition".into();
        Declarations::read(Tree::new(&SyntaxTree::of_json(&source))).contracts.remove(0)
    }

    #[test]
    fn annotations_end_at_the_next_tag() {
        let node = |text: &str| json!({ "documentation": { "text": text } });
        for (text, renamed) in [
            ("@custom:oz-renamed-from owner", Some("owner")),
            ("The fee.\n @custom:oz-renamed-from  owner \n @custom:oz-retyped-from bool", Some("owner")),
            ("@custom:oz-renamed-from owner\n@dev more", Some("owner")),
            ("@custom:oz-renamed-from-something owner", None),
            ("renamed from owner", None),
        ] {
            assert_eq!(
                annotation(Tree::new(&SyntaxTree::of_json(&node(text))), "oz-renamed-from").as_deref(),
                renamed,
                "{text:?}"
            );
        }
        let old = json!({ "documentation": " @custom:oz-retyped-from uint8" });
        assert_eq!(
            annotation(Tree::new(&SyntaxTree::of_json(&old)), "oz-retyped-from").as_deref(),
            Some("uint8"),
            "a text before 0.6.3"
        );
    }

    #[test]
    fn upgradeable_contracts_are_recognised() {
        let contract_with = |member: Value| contract(&json!({ "name": "Vault", "nodes": [member] })).is_upgradeable;
        let gap = json!({ "nodeType": "VariableDeclaration", "name": "__gap", "typeDescriptions": { "typeString": "uint256[50]" } });
        let initializer = |name: &str| json!({ "nodeType": "FunctionDefinition", "modifiers": [{ "modifierName": { "name": name } }] });
        let documented = |text: &str| json!({ "documentation": { "text": text } });
        for (member, is_upgradeable) in [
            (gap, true),
            (initializer("initializer"), true),
            (initializer("onlyOwner"), false),
            (documented("@custom:oz-upgrades-unsafe-allow constructor"), true),
            (documented("@custom:oz-upgrades-unsafe-allow state-variable-immutable"), false),
            (documented("@custom:storage-location erc7201:vault.main"), true),
            (documented("Is upgraded by nobody."), false),
        ] {
            assert_eq!(contract_with(member.clone()), is_upgradeable, "{member}");
        }
        let derived = |base: &str| json!({ "name": "Vault", "baseContracts": [{ "baseName": { "name": base } }] });
        assert!(contract(&derived("Initializable")).is_upgradeable);
        assert!(contract(&derived("oz.UUPSUpgradeable")).is_upgradeable);
        assert!(!contract(&derived("Ownable")).is_upgradeable);
    }

    #[test]
    fn variables_are_kept_in_storage_or_in_transient_storage() {
        let variable = |name: &str, more: Value| {
            let mut node = json!({ "nodeType": "VariableDeclaration", "name": name, "src": "1:2:0" });
            node.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
            node
        };
        let node = json!({ "name": "Vault", "nodes": [
            variable("kept", json!({})),
            variable("constant", json!({ "constant": true })),
            variable("immutable", json!({ "mutability": "immutable" })),
            variable("transient", json!({ "storageLocation": "transient" })),
        ] });
        let names = |variables: Vec<VariableDeclaration>| -> Vec<String> {
            variables.into_iter().map(|variable| variable.name).collect()
        };
        let ContractDeclaration { variables, transient, .. } = contract(&node);
        assert_eq!((names(variables), names(transient)), (vec!["kept".to_owned()], vec!["transient".to_owned()]));
    }
}
