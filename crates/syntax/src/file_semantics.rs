//! [`FileSemantics`] is the part of the semantic model that one file's AST gives: its tree, and its imports and bases, which are
//! needed without unpacking the tree. It refers to other files by name, since AST ids last only one compilation.

use super::tree::{StoredTree, Syntax, Tree};
use serde::{Deserialize, Serialize};

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct FileSemantics {
    pub imports: Vec<Import>,
    /// The direct bases of each contract, by the contract's name, in the order of the source.
    pub bases: Vec<(String, Vec<BaseName>)>,
    /// The names that it defines at file level.
    pub defined: Vec<String>,
    pub may_have_function_pointers: bool,
    pub tree: StoredTree,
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

/// A base in a contract's header.
#[derive(Debug, Serialize, Deserialize)]
pub struct BaseName {
    /// As it is written: `Module.Base`.
    pub path: String,
    /// The name of its definition before solc 0.8, and else the end of its path.
    pub name: String,
}

impl FileSemantics {
    pub fn read(source: Tree<'_>, tree: StoredTree) -> Self {
        let is_function_pointer = |node: Tree<'_>| node.as_variable().is_some() && node.ty().contains("function (");
        let may_have_function_pointers = !source.exists() || source.descendants().any(is_function_pointer);
        let mut semantics = Self { tree, may_have_function_pointers, ..Self::default() };
        for node in source.definitions() {
            if !node.name().is_empty() {
                semantics.defined.push(node.name().to_owned());
            }
            match node.syntax() {
                Syntax::Import(import) => {
                    let bindings = match (import.file_alias(), import.has_symbols()) {
                        (Some(alias), _) => vec![Binding::File(alias.to_owned())],
                        // Before 0.6, solc does not give the listed names.
                        (None, true) if import.symbols().next().is_none() => vec![Binding::Everything],
                        (None, true) => import.symbols().map(symbol).collect(),
                        (None, false) => vec![Binding::Everything],
                    };
                    let file = import.file();
                    semantics
                        .imports
                        .extend(bindings.into_iter().map(|binding| Import { file: file.to_owned(), binding }));
                }
                Syntax::Contract(contract) => {
                    semantics.bases.push((node.name().to_owned(), contract.base_names().map(base_name).collect()));
                }
                _ => {}
            }
        }
        semantics
    }
}

fn symbol((original, local): (&str, &str)) -> Binding {
    Binding::Symbol { original: original.to_owned(), local: local.to_owned() }
}

fn base_name(base: Tree<'_>) -> BaseName {
    let path = base.name();
    let name = base.ty().strip_prefix("contract ").or(path.rsplit('.').next()).unwrap_or(path);
    BaseName { path: path.to_owned(), name: name.to_owned() }
}
