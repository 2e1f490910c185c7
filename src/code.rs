//! Basic blocks, source lines, build diffs and storage layouts.

pub use crate::compat::code::*;
pub use bellwether_evm::code::{
    Arithmetic, ArithmeticSite, Block, BlockId, ChangeKind, Clash, CodeChange, Conditions, Contests, ContractLineage,
    ContractTypes, Definitions, Derivation, DerivationStep, Exit, FunctionOutline, GetterArgument, HashedSlot,
    Instruction, Kept, Layout, LayoutChange, Leaf, Line, Lines, Namespace, Numbering, OwnerKind, Part, Program,
    ProgramArithmetic, ProgramClaims, ProgramId, ProgramOutline, Programs, RawSlot, SlotOwner, SlotWatch, StackEffect,
    Stage, StatedSlot, StorageType, Test, WordOrigin, derivation_of, disassemble,
};
