//! `spec` is the language of annotations: comments in Scribble's syntax that say what must hold. It parses them, and instruments a
//! copy of the source so that the EVM can evaluate them. It runs no compiler.

mod annotation;
mod comment_blocks;
mod comments;
mod completion;
mod expression;
mod fixes;
pub mod hook;
mod instrument;
mod keywords;
mod lexer;
mod macros;
mod mistakes;
mod near_miss;
mod parser;
mod standard;
mod types;
pub(crate) mod unknown_name;
mod visible;

pub use annotation::{Annotation, AnnotationId, Kind, RevertKeyword};
pub(crate) use comments::read;
pub use completion::{annotation_completions, annotation_snippets, annotation_word};
pub use expression::{Expression, Quantifier};
pub use fixes::AnnotationFix;
pub(crate) use instrument::{AFTER, BEFORE, Instrumenter, Location, Rewritten, SourceFile};
pub use instrument::{Operand, Role};
pub(crate) use macros::Macros;
pub use mistakes::{annotation_mistakes, wrong_word};
pub use parser::parse_expression;
pub use standard::{Demand, FunctionRules, Rule, STANDARDS, Standard};
pub use types::Class;
pub(crate) use visible::Visible;
pub use visible::{NameKind, VisibleName};
