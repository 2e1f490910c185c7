//! The values of a broken annotation.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{SlotAccess, SlotWrite};
use bellwether_source::{
    compile::ContractId,
    spec::{Annotation, AnnotationId, Operand},
};
use bellwether_world::harness::Harness;

/// The check in which an annotation was false.
#[derive(Debug, Clone)]
pub struct BrokenAnnotation {
    pub id: AnnotationId,
    pub account: Address,
    /// The contract whose code ran. For a proxy account, this is the implementation.
    pub contract: ContractId,
    /// The index of the false clause.
    pub clause: usize,
    pub operands: Vec<(Operand, U256)>,
    /// The last write to a slot that the annotation reads.
    pub write: Option<SlotWrite>,
    /// The slots that it reads.
    pub reads: Vec<SlotAccess>,
    /// Whether a number in it needed more than 256 bits.
    pub is_wide: bool,
    /// Whether the annotated function reverted.
    pub has_reverted: bool,
}

impl BrokenAnnotation {
    pub fn written<'a>(&self, harness: &'a Harness) -> Option<&'a Annotation> {
        Some(&harness.programs.annotations().all.get(&self.id)?.written)
    }
}
