//! Reads one Solidity source. For compiled code, a [`Tree`] is a typed view of solc's AST, and the analyses of a whole
//! file are kept with it in [`FileSemantics`]. Text without a build has comments, tokens and an outline. Nothing here runs a compiler or reads
//! a file.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod address_flow;

mod comments;
mod comparison;
mod decisions;
mod declarations;
pub mod edits;
pub mod file_semantics;
mod grammar;
pub mod hazards;
mod lexer;
mod nodes;
mod operations;
mod outline;
mod placements;
mod proxied;
mod slot_expression;
mod span;
pub mod storage_layout;
pub mod tokens;
pub mod tree;
mod uninitialized;
mod upgrade_calls;
mod wrapper;

pub use address_flow::indirect::Indirect;
pub use address_flow::indirect::TRANSFERRED_TOKEN;
pub use address_flow::indirect::used_indirectly;
pub use address_flow::{AddressFlow, Holder, Parameters, Uses, used_as};
pub use comments::{Comments, natspec_tag};
pub use comparison::BinaryComparison;
pub use decisions::{Decider, Decision};
pub use declarations::{BaseName, ContractDeclaration, Declarations, StructDeclaration, VariableDeclaration, is_gap};
pub use declarations::{INITIALIZERS, namespace};
pub use file_semantics::FileSemantics;
pub use grammar::parses;
pub use nodes::{Node, NodeKind};
pub use operations::{IntegerType, Operation, OperationKind};
pub use outline::{ContractOutline, has_exact_outline, outline};
pub use placements::{
    MemberWrite, Placements, PointerPlacement, RawAccess, SlotCall, SlotConstant, SlotMention, SlotParameter,
    StructUse, WrittenHash,
};
pub use proxied::{may_deploy_proxy, proxied_contracts};
pub use slot_expression::{SlotExpression, SlotOperator, SlotValue};
pub use span::{LineIndex, SourceId, SourceRange, Span};
pub use storage_layout::value_bytes;
pub use tree::{Call, CallKind};
pub use tree::{ContractKind, Syntax, SyntaxTree, Tree};
pub use upgrade_calls::upgrade_calls;
pub use wrapper::MADE_BY;
pub use wrapper::{Wrapper, wrappers};
