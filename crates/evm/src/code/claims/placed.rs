//! The structs that a program places at constant slots with `.slot :=`, annotated or not, and its constant slots in
//! assembly.

use super::{
    owner::RawSlot,
    reader::{ClaimReader, PassedStruct, Pointer, SlotUses},
    scope::StatedSlot,
};
use crate::code::program::Program;
use alloy_primitives::U256;
use bellwether_source::compile::{Build, Contract, SlotExpression, SourceId, SourceRange, StructDeclaration};

/// A struct at the slot that the code computes.
#[derive(Debug, Clone)]
pub(in crate::code) struct PlacedStruct {
    /// Its qualified name.
    pub(in crate::code) name: String,
    /// The file that places it.
    pub(in crate::code) source: SourceId,
    pub(in crate::code) slot: U256,
    /// The constant whose value is the slot.
    pub(in crate::code) constant: Option<SourceRange>,
    /// Whether it has one word and its slot is passed as an argument, as for a general struct such as `AddressSlot`.
    pub(in crate::code) is_passed_word: bool,
}

impl PlacedStruct {
    pub(in crate::code) fn declaration<'a>(&self, build: &'a Build) -> Option<(SourceId, &'a StructDeclaration)> {
        build.semantics().struct_declarations(self.source, &self.name).next()
    }

    fn new(name: &str, source: SourceId, stated: &StatedSlot, is_passed_word: bool) -> Self {
        let constant = stated.constant.filter(|_| stated.is_constant_alone);
        Self { name: name.to_owned(), source, slot: stated.slot, constant, is_passed_word }
    }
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
    build.derived(("placed storage", program.contract, program.stage), || read_storage(build, program))
}

fn read_storage(build: &Build, program: &Program) -> (Vec<PlacedStruct>, Vec<RawSlot>) {
    let reader = ClaimReader::of(build);
    let SlotUses { pointers, raw, .. } = read(reader.as_ref(), program);
    let mut placed = structs(pointers);
    let contract = build.contract(program.contract);
    // The reader leaves out the passed structs of one word, which may be a namespace too.
    for reader in reader.iter().filter(|_| may_pass_slots(build, contract)) {
        for PassedStruct { structure, stated, source, is_word } in reader.passed(program.contract) {
            if !placed.iter().any(|known| known.name == structure && known.slot == stated.slot) {
                placed.push(PlacedStruct::new(&structure, source, &stated, is_word));
            }
        }
    }
    (placed, raw.into_iter().filter(|word| !word.is_transient).collect())
}

fn may_pass_slots(build: &Build, contract: &Contract) -> bool {
    let sources = build.imported_by(contract.source);
    let mut pointers = sources.iter().flat_map(|source| &build.source(*source).semantics.placements.pointers);
    pointers.any(|pointer| pointer.slot == SlotExpression::Unknown)
}

fn read<'a>(reader: Option<&'a ClaimReader<'a>>, program: &Program) -> SlotUses {
    reader.and_then(|reader| reader.read(program)).unwrap_or_default()
}

fn structs(pointers: Vec<Pointer>) -> Vec<PlacedStruct> {
    pointers
        .iter()
        .map(|pointer| PlacedStruct::new(&pointer.structure, pointer.source, &pointer.stated, false))
        .collect()
}
