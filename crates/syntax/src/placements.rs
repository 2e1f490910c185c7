//! [`Placements`] are the explicit storage slots of a source: pointers set in assembly (`x.slot := POSITION`), raw
//! loads and stores, functions that take a slot for either, and the constants involved. They also record writes to
//! struct members and reads of `x.slot`. Names from other sources are not resolved here.
//!
//! Before 0.6 the AST has assembly as text, so an access gets the span of its whole block, and pointers cannot be
//! moved.

mod read;

use super::{slot_expression::SlotExpression, span::Span};
use serde::{Deserialize, Serialize};

/// The placements of one source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placements {
    /// Constants, and functions that return one.
    pub constants: Vec<SlotConstant>,
    /// Storage pointers whose slot is set in assembly.
    pub pointers: Vec<PointerPlacement>,
    /// Loads and stores in assembly, except those of a variable's `.slot`.
    pub accesses: Vec<RawAccess>,
    /// Parameters that supply the slot of a pointer or access.
    pub parameters: Vec<SlotParameter>,
    /// Calls that pass a constant which may be a slot.
    pub calls: Vec<SlotCall>,
    /// Writes to members of structs through pointers.
    pub members: Vec<MemberWrite>,
    /// The structs in storage that each function reads or writes members of.
    pub uses: Vec<StructUse>,
    /// Reads of a variable's `.slot`.
    pub mentions: Vec<SlotMention>,
    /// Explicit `keccak256` calls.
    pub hashes: Vec<WrittenHash>,
}

/// A constant, or a function that returns one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlotConstant {
    /// Its contract; empty outside of contracts.
    pub contract: String,
    /// Its name, followed by `()` for a function.
    pub name: String,
    /// The whole declaration.
    pub span: Span,
    /// Its value.
    pub value: SlotExpression,
}

/// A struct pointer whose slot is set in assembly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PointerPlacement {
    /// The qualified name of the struct.
    pub structure: String,
    /// The assigned slot.
    pub slot: SlotExpression,
    /// The assignment.
    pub span: Span,
}

/// An `sstore`, a `tstore`, an `sload` or a `tload`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RawAccess {
    /// The call; before 0.6 the block of assembly.
    pub span: Span,
    /// The block of assembly.
    pub block: Span,
    /// The slot.
    pub slot: SlotExpression,
    /// The span of the slot expression, or of its initializer if it is a local variable.
    pub written: Span,
    /// Whether the access is a store.
    pub stores: bool,
    /// Whether it is in transient storage.
    pub is_transient: bool,
}

/// A parameter that a function uses as the slot of a store, a load or a pointer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlotParameter {
    /// The name of the function.
    pub function: String,
    /// The number of its parameters.
    pub count: u32,
    /// The index of this parameter.
    pub index: u32,
    /// Whether the slot may be written.
    pub stores: bool,
    /// Whether it is in transient storage.
    pub is_transient: bool,
}

/// A call that passes constants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlotCall {
    /// The call.
    pub span: Span,
    /// The name of the function.
    pub function: String,
    /// The receiver, if any, followed by the arguments.
    pub arguments: Vec<SlotExpression>,
}

/// A write to a member of a struct, or to a part of one, through a pointer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberWrite {
    /// The write.
    pub span: Span,
    /// The lvalue.
    pub target: Span,
    /// The qualified name of the innermost struct.
    pub structure: String,
    /// The member.
    pub member: String,
}

/// A function that reads or writes members of a struct in storage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StructUse {
    /// The function.
    pub function: Span,
    /// The qualified name of the struct.
    pub structure: String,
}

/// A read of `x.slot`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlotMention {
    /// Its span; before 0.6 that of the assembly block.
    pub span: Span,
    /// The state variable; `None` for a parameter or local pointer, which may refer to any variable.
    pub variable: Option<String>,
}

/// An explicit `keccak256` call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenHash {
    /// The call, or the block of assembly.
    pub span: Span,
    /// Whether the span is an assembly block, which may compute several hashes.
    pub is_block: bool,
}
