//! The layouts of two versions of a contract. Each struct placed with `.slot :=` becomes a namespace at the slot that
//! the code actually computes, and so does each constant assembly slot that has moved.

use super::{
    claims::{PlacedStruct, RawSlot, placed_storage},
    layout::{Field, Layout},
    program::Stage,
    programs::Programs,
};
use alloy_primitives::{U256, U512};
use bellwether_source::compile::{Build, ContractId};
use std::collections::BTreeSet;

/// A contract with its build and programs.
pub(crate) type Compiled<'a> = (&'a Build, &'a Programs, ContractId);

/// The old and new layouts; `None` if either is unknown. A struct that only one version uses keeps its annotated slot
/// or is omitted, since a facet need not use all of its diamond's storage.
pub fn upgrade_layouts(versions: [Compiled<'_>; 2]) -> Option<[Layout; 2]> {
    let [old, new] = versions.map(|(build, _, contract)| Layout::of(build, contract));
    let mut layouts = [old?, new?];
    let [(old, old_words), (new, new_words)] =
        versions.map(|(build, programs, id)| placed_storage(build, programs.get(programs.id(id, Stage::Runtime))));
    let (mut keys, mut compared_slots) = (BTreeSet::new(), BTreeSet::new());
    for placed in &old {
        let Some(successor) = successor(placed, [&old, &new]) else { continue };
        let read = |side: usize, it: &PlacedStruct| Layout::of_struct(versions[side].0, it.source, &it.name, it.slot);
        let Some(members) = read(0, placed).zip(read(1, successor)) else { continue };
        // A general struct of one word, such as `AddressSlot`, says nothing about a slot. Its constant is compared below.
        let is_general = |side: usize, placed: &PlacedStruct, layout: &Layout| {
            placed.is_passed_word
                && layout.fields.iter().all(Field::is_value)
                && annotation(versions[side].0, placed).is_none()
        };
        if is_general(1, successor, &members.1) || is_general(0, placed, &members.0) && placed.name != successor.name {
            continue;
        }
        let name = annotation(versions[0].0, placed).unwrap_or(&placed.name);
        compared_slots.insert(placed.slot);
        let key = if keys.insert(name) { name.to_owned() } else { format!("{name} at {:#x}", placed.slot) };
        for (layout, members) in layouts.iter_mut().zip(<[Layout; 2]>::from(members)) {
            layout.namespaces.insert(key.clone(), members.fields);
            for (name, fields) in members.structs {
                layout.structs.entry(name).or_insert(fields);
            }
        }
    }
    keep_namespaces_read_as_words(&mut layouts, &new_words);
    for (name, words) in moved_words(&old_words, &new_words) {
        if compared_slots.contains(&words[0].stated.slot) {
            continue;
        }
        for (layout, word) in layouts.iter_mut().zip(words) {
            layout.add_word(name, word.stated.slot, word.stated.constant);
        }
    }
    Some(layouts)
}

/// Copies to the new layout each namespace of one word that the new code accesses by its slot, without the struct.
fn keep_namespaces_read_as_words([old, new]: &mut [Layout; 2], new_words: &[RawSlot]) {
    for (name, fields) in &old.namespaces {
        let [field] = &fields[..] else { continue };
        let is_accessed = |slot: U256| U512::from(slot) << 5_usize == field.begin;
        if field.is_value() && new_words.iter().any(|word| is_accessed(word.stated.slot)) {
            let mut kept: Field = field.clone();
            kept.declaration = None;
            new.namespaces.entry(name.clone()).or_insert_with(|| vec![kept]);
        }
    }
}

/// The slot constants whose value changed, unless the new code still accesses the old slot, as a migration would.
fn moved_words<'a>(old: &'a [RawSlot], new: &'a [RawSlot]) -> impl Iterator<Item = (&'a str, [&'a RawSlot; 2])> {
    let abandoned = old.iter().filter(|word| word.is_stored && new.iter().all(|it| it.stated.slot != word.stated.slot));
    abandoned.filter_map(|word| {
        let is_successor =
            |it: &&RawSlot| it.name == word.name && old.iter().all(|known| known.stated.slot != it.stated.slot);
        Some((word.name.as_deref()?, [word, new.iter().find(is_successor)?]))
    })
}

/// The new version of a placed struct: the struct at the same slot, or else the struct of the same name if each version
/// places it only once.
fn successor<'a>(placed: &PlacedStruct, [old, new]: [&'a [PlacedStruct]; 2]) -> Option<&'a PlacedStruct> {
    let is_new = |it: &&PlacedStruct| old.iter().all(|known| known.name != it.name || known.slot != it.slot);
    let mut at_slot = new.iter().filter(|it| it.slot == placed.slot);
    let only = |all: &'a [PlacedStruct]| {
        let mut same = all.iter().filter(|it| it.name == placed.name);
        same.next().filter(|_| same.next().is_none())
    };
    at_slot
        .clone()
        .find(|it| it.name == placed.name)
        .or_else(|| at_slot.find(is_new))
        .or_else(|| only(old).and(only(new)))
}

fn annotation<'a>(build: &'a Build, placed: &PlacedStruct) -> Option<&'a str> {
    let (_, declaration) = placed.declaration(build)?;
    declaration.namespace.as_deref()
}
