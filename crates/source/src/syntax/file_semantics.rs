//! [`FileSemantics`] is the part of the semantic model that one file's AST gives. It is stored with the compiled file, so it
//! refers to other files by name: AST ids last only one compilation.

use super::{
    span::Span,
    tree::{Syntax, Tree},
};
use serde::{Deserialize, Serialize};

/// What the names of a file stand for, and what its functions do.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct FileSemantics {
    pub(crate) imports: Vec<Import>,
    /// The direct bases of each contract, by the contract's name, in the order of the source.
    pub(crate) bases: Vec<(String, Vec<BaseName>)>,
    /// The functions that revert on every path.
    pub(crate) disabled: Vec<Span>,
}

/// The names that an `import` brings from one file.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Import {
    /// The name of the imported source.
    pub(crate) file: String,
    pub(crate) binding: Binding,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Binding {
    /// `import "A.sol"`
    Everything,
    /// `import "A.sol" as Name`
    File(String),
    /// `import {Original as Local} from "A.sol"`
    Symbol { original: String, local: String },
}

/// A base in a contract's header.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct BaseName {
    /// As it is written: `Module.Base`.
    pub(crate) path: String,
    /// The name of its definition before solc 0.8, and else the end of its path.
    pub(crate) name: String,
}

impl FileSemantics {
    pub(crate) fn read(source: Tree<'_>) -> Self {
        let mut semantics = Self::default();
        for node in source.definitions() {
            match node.syntax() {
                Syntax::Import(import) => {
                    let bindings = match (import.file_alias(), import.has_symbols()) {
                        (Some(alias), _) => vec![Binding::File(alias.to_owned())],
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
                    semantics
                        .disabled
                        .extend(node.definitions().filter(|member| is_disabled(*member)).filter_map(Tree::span));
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

/// Whether it is a function whose body reverts unconditionally, before any statement that may return.
fn is_disabled(node: Tree<'_>) -> bool {
    let Syntax::Function(function) = node.syntax() else { return false };
    let may_return = |statement: &Tree<'_>| {
        statement.descendants().any(|part| matches!(part.syntax(), Syntax::Return(_) | Syntax::Assembly(_)))
    };
    function.statements().iter().take_while(|statement| !may_return(statement)).any(Tree::is_revert)
}
