//! A [`Tree`] is a typed view of a node of solc's AST, Yul included. It is the only reader of that format, and hides the
//! differences between compiler versions. A missing child is an empty tree, so an unexpected shape never fails an analysis.
//! It knows one source: `Semantics` follows names into others.

mod arena;
mod kinds;
mod node;
mod queries;
mod stored;
mod views;

pub use arena::SyntaxTree;
pub use kinds::Syntax;
pub use node::{Tree, Trees};
pub use queries::without_locations;
pub use stored::StoredTree;
pub use views::{
    Assembly, AssemblyReference, Call, CallKind, Contract, ContractKind, Function, Import, Literal, Variable,
};
