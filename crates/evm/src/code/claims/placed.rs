//! The structs that a program places at constant slots with `.slot :=`, annotated or not, and its constant slots in
//! assembly.

use super::{
    owner::RawSlot,
    reader::{ClaimReader, Pointer, SlotUses},
};
use crate::code::program::Program;
use alloy_primitives::U256;
use bellwether_source::compile::{Build, SourceId};

/// A struct at the slot that the code computes.
#[derive(Debug, Clone)]
pub(in crate::code) struct PlacedStruct {
    /// Its qualified name.
    pub(in crate::code) name: String,
    /// The file that places it.
    pub(in crate::code) source: SourceId,
    pub(in crate::code) slot: U256,
}

/// The structs of each of these programs.
pub(in crate::code) fn placed_structs<'a>(
    build: &Build,
    programs: impl Iterator<Item = &'a Program>,
) -> Vec<Vec<PlacedStruct>> {
    let reader = ClaimReader::of(build);
    programs.map(|program| structs(read(reader.as_ref(), program).pointers)).collect()
}

/// The placed structs of a program, and the constant storage slots that its assembly accesses.
pub(in crate::code) fn placed_storage(build: &Build, program: &Program) -> (Vec<PlacedStruct>, Vec<RawSlot>) {
    let reader = ClaimReader::of(build);
    let SlotUses { pointers, raw, .. } = read(reader.as_ref(), program);
    (structs(pointers), raw.into_iter().filter(|word| !word.is_transient).collect())
}

fn read<'a>(reader: Option<&'a ClaimReader<'a>>, program: &Program) -> SlotUses {
    reader.and_then(|reader| reader.read(program)).unwrap_or_default()
}

fn structs(pointers: Vec<Pointer>) -> Vec<PlacedStruct> {
    pointers
        .into_iter()
        .map(|pointer| PlacedStruct { name: pointer.structure, source: pointer.source, slot: pointer.stated.slot })
        .collect()
}
