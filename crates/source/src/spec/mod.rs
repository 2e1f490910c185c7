//! `spec` is the language of annotations: comments in Scribble's syntax that say what must hold. It parses them, and instruments a
//! copy of the source so that the EVM can evaluate them. It runs no compiler.

mod annotation;
mod comments;
mod completion;
mod expression;
pub mod hook;
mod instrument;
mod lexer;
mod macros;
mod parser;
mod standard;
mod types;

pub use annotation::{Annotation, AnnotationId, Kind};
pub(crate) use comments::read;
pub use completion::annotation_completions;
pub use expression::Expression;
pub(crate) use instrument::{AFTER, BEFORE, Instrumenter, Location, Rewritten, SourceFile};
pub use instrument::{Operand, Role};
pub(crate) use macros::Macros;
pub use parser::parse_expression;
pub use standard::{Demand, FunctionRules, Rule, STANDARDS, Standard};
pub use types::Class;
