//! `code` decodes bytecode into instructions and basic blocks with source locations. It never runs code.

mod arithmetic;
mod block;
mod change;
mod claims;
mod condition;
mod contract_types;
mod definitions;
mod delegates;
mod disassembly;
mod embedded;
mod entries;
mod facet_layout;
mod forwarding;
mod instruction;
mod layout;
mod lines;
mod memo;
mod namespace_faults;
mod numbering;
mod offset_index;
mod outline;
mod packed_store;
mod predecessor;
mod prefixes;
mod program;
mod programs;
mod proxied;
mod recognition;
mod selectors;
mod sides;
mod used_layout;

pub use arithmetic::{Arithmetic, ArithmeticSite, ProgramArithmetic};
pub use block::{Block, BlockId, Exit};
pub use change::{CodeChange, ContractLineage};
pub use claims::{
    Contests, HashedSlot, Namespace, OwnerKind, ProgramClaims, RawSlot, SlotOwner, SlotWatch, StatedSlot, derivation_of,
};
pub use condition::{Conditions, StackEffect, Test, WordOrigin};
pub use contract_types::{ContractTypes, Kept};
pub use definitions::Definitions;
pub use delegates::may_be_upgraded;
pub use delegates::{Delegates, Diamond};
pub use disassembly::Disassembly;
pub use facet_layout::facet_layout;
pub use forwarding::forwards_calls;
pub use instruction::{Instruction, disassemble};
pub use layout::Declarers;
pub use layout::Field as StorageField;
pub use layout::{
    Change as LayoutChange, ChangeKind, Clash, Derivation, DerivationStep, GetterArgument, Layout, Leaf, Part,
    Type as StorageType,
};
pub use layout::{Lineage, PathStep, StoredValue, data_slot, entry_slot, named_layout};
pub use lines::{Line, Lines};
pub use namespace_faults::{NamespaceFault, NamespaceStruct, namespace_faults};
pub use numbering::Numbering;
pub(crate) use offset_index::OffsetIndex;
pub use outline::{FunctionOutline, ProgramOutline};
pub use predecessor::predecessor;
pub use predecessor::predecessors;
pub use program::PANIC_SELECTOR;
pub use program::{Program, ProgramId, Stage};
pub use programs::Programs;
pub use proxied::proxied;
pub use used_layout::{placed_layout, upgrade_layouts};
