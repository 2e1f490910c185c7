//! All storage that a facet uses: its state variables, the structs that it places with `.slot :=`, and its constant slots.

use super::{
    claims::placed_storage,
    layout::{Field, Layout},
    program::Stage,
    programs::Programs,
};
use bellwether_source::compile::{Build, ContractId};

/// A layout in which placed members and constant slots are variables too. `None` if a type is not understood.
pub fn facet_layout(build: &Build, programs: &Programs, contract: ContractId) -> Option<Layout> {
    let mut layout = Layout::clone(&*programs.layout(build, contract)?);
    let (structs, words) = placed_storage(build, programs.get(programs.id(contract, Stage::Runtime)));
    for placed in structs.iter().filter(|placed| !placed.is_passed_word) {
        let Some(members) = Layout::of_struct(build, placed.source, &placed.name, placed.slot) else { continue };
        layout.fields.extend(members.fields);
        layout.structs.extend(members.structs);
    }
    for word in words.iter().filter(|word| word.is_stored) {
        // The constant at which a struct is placed is no variable of its own.
        if let Some(name) = &word.name
            && structs.iter().all(|placed| placed.slot != word.stated.slot)
        {
            layout.fields.push(Field::word(name, word.stated.slot, word.stated.constant));
        }
    }
    Some(layout)
}
