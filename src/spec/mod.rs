//! `spec` is the language of annotations: comments in Scribble's syntax that say what must hold. It parses them, and instruments a
//! copy of the source so that the EVM can evaluate them. It runs no compiler.

mod annotation;
mod comments;
mod completion;
mod expression;
pub(crate) mod hook;
mod instrument;
mod lexer;
mod macros;
mod parser;
mod standard;
mod types;

pub(crate) use annotation::{Annotation, AnnotationId, Kind};
pub(crate) use comments::read;
pub use completion::annotation_completions;
pub(crate) use expression::Expression;
pub(crate) use instrument::{AFTER, BEFORE, Instrumenter, Location, Operand, Rewritten, Role, SourceFile};
pub(crate) use macros::Macros;
pub(crate) use parser::parse_expression;
pub(crate) use standard::{Demand, FunctionRules, Rule, STANDARDS, Standard};
pub(crate) use types::Class;
