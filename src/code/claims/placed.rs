//! The structs that a program puts at constant slots with `.slot :=`, annotated or not, and the words that it keeps there.

use super::{owner::RawSlot, reader::ClaimReader};
use crate::{
    code::program::Program,
    compile::{Build, SourceId},
};
use alloy_primitives::U256;

/// A struct at the slot that the code computes.
#[derive(Debug, Clone)]
pub(in crate::code) struct PlacedStruct {
    /// Its name, with that of its contract.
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
    let of_program = |program| {
        let pointers = reader.as_ref().and_then(|reader| reader.read(program)).unwrap_or_default().pointers;
        let placed = pointers.into_iter();
        placed.map(|it| PlacedStruct { name: it.structure, source: it.source, slot: it.stated.slot }).collect()
    };
    programs.map(of_program).collect()
}

/// The slots of storage that a program's assembly names.
pub(in crate::code) fn placed_words(build: &Build, program: &Program) -> Vec<RawSlot> {
    let reader = ClaimReader::of(build);
    let words = reader.as_ref().and_then(|reader| reader.read(program)).unwrap_or_default().raw;
    words.into_iter().filter(|word| !word.is_transient).collect()
}
