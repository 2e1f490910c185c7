//! [`Semantics`] answers what the compiled code of a build means: bases, references, types, calls, reads and writes. It is the
//! only place that resolves a name.
//!
//! Within a file it follows solc's ids. They last only one compilation, and a build joins the output of several, so a name from
//! another file is resolved through imports and bases, as solc resolves it. A file without an AST has an empty tree.

mod accesses;
mod calls;
mod hierarchy;
mod model;
mod names;
mod passed_slots;
mod references;

pub use accesses::Access;
pub use calls::ContractView;
pub use model::{DeclaredContract, Semantics};
pub use references::Reference;
