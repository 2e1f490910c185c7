//! The layouts of two versions of a contract. Each struct placed with `.slot :=` becomes a namespace at the slot that
//! the code actually computes, and so does each constant assembly slot that has moved.

use super::{
    claims::{PlacedStruct, RawSlot, placed_storage},
    layout::{Field, Layout},
    program::{Program, Stage},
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
    let [old_layout, new_layout] = versions.map(|(build, _, contract)| Layout::of(build, contract));
    let mut old_layout = old_layout?;
    let mut new_layout = new_layout?;
    let [old, new] = versions.map(UsedStorage::of);

    let mut namespace_names = BTreeSet::new();
    let mut compared_slots = BTreeSet::new();
    for placed in &old.structs {
        let Some((old_members, new_members)) = comparable_members(placed, &old, &new) else { continue };
        compared_slots.insert(placed.slot);
        let name = old.annotation(placed).unwrap_or(&placed.name);
        // One struct may be placed at several slots.
        let is_first_use = namespace_names.insert(name);
        let namespace = if is_first_use { name.to_owned() } else { format!("{name} at {:#x}", placed.slot) };
        add_namespace(&mut old_layout, &namespace, old_members);
        add_namespace(&mut new_layout, &namespace, new_members);
    }

    keep_namespaces_read_as_words(&old_layout, &mut new_layout, &new);

    for old_word in &old.words {
        if let Some(name) = &old_word.name
            && let Some(new_word) = moved_word(old_word, &old, &new)
            && !compared_slots.contains(&old_word.stated.slot)
        {
            old_layout.add_word(name, old_word.stated.slot, old_word.stated.constant);
            new_layout.add_word(name, new_word.stated.slot, new_word.stated.constant);
        }
    }
    Some([old_layout, new_layout])
}

/// A contract's layout, with each struct that a program places at a fixed slot as a namespace, as in a diamond.
pub fn placed_layout(build: &Build, program: &Program) -> Layout {
    let mut layout = Layout::of(build, program.contract).unwrap_or_default();
    let (structs, words) = placed_storage(build, program);
    let used = UsedStorage { build, structs, words };
    for placed in &used.structs {
        let is_listed = used.annotation(placed).is_some_and(|name| layout.namespaces.contains_key(name));
        if let Some(members) = used.members(placed).filter(|it| !is_listed && !used.is_slot_wrapper(placed, it)) {
            add_namespace(&mut layout, &format!("{} at {:#x}", placed.name, placed.slot), members);
        }
    }
    layout
}

/// The storage that one version's runtime code uses at explicit slots.
struct UsedStorage<'a> {
    build: &'a Build,
    structs: Vec<PlacedStruct>,
    /// The constant slots that its assembly accesses.
    words: Vec<RawSlot>,
}

impl<'a> UsedStorage<'a> {
    fn of(version: Compiled<'a>) -> Self {
        let (build, programs, contract) = version;
        let runtime = programs.get(programs.id(contract, Stage::Runtime));
        let (structs, words) = placed_storage(build, runtime);
        Self { build, structs, words }
    }

    /// The layout of a struct's members at its slot.
    fn members(&self, placed: &PlacedStruct) -> Option<Layout> {
        Layout::of_struct(self.build, placed.source, &placed.name, placed.slot)
    }

    /// The namespace in a struct's `@custom:storage-location`.
    fn annotation(&self, placed: &PlacedStruct) -> Option<&'a str> {
        let (_, declaration) = placed.declaration(self.build)?;
        declaration.namespace.as_deref()
    }

    /// Whether a struct is a general wrapper for one word at any slot, such as OpenZeppelin's `AddressSlot`.
    fn is_slot_wrapper(&self, placed: &PlacedStruct, members: &Layout) -> bool {
        placed.is_passed_word && members.fields.iter().all(Field::is_value) && self.annotation(placed).is_none()
    }

    /// Whether this version places a struct of the same name at the same slot.
    fn places(&self, other: &PlacedStruct) -> bool {
        self.structs.iter().any(|placed| placed.name == other.name && placed.slot == other.slot)
    }

    /// The struct of this name, if it is placed exactly once.
    fn placed_once(&self, name: &str) -> Option<&PlacedStruct> {
        let mut placements = self.structs.iter().filter(|placed| placed.name == name);
        let first = placements.next()?;
        if placements.next().is_some() { None } else { Some(first) }
    }

    fn accesses_word(&self, slot: U256) -> bool {
        self.words.iter().any(|word| word.stated.slot == slot)
    }
}

/// The old and new members of a struct that the old version places. `None` if there is nothing to compare it with.
fn comparable_members(placed: &PlacedStruct, old: &UsedStorage<'_>, new: &UsedStorage<'_>) -> Option<(Layout, Layout)> {
    let successor = successor(placed, old, new)?;
    let old_members = old.members(placed)?;
    let new_members = new.members(successor)?;
    // A wrapper says nothing about its slot. The slot's constant is compared instead, as a word.
    if new.is_slot_wrapper(successor, &new_members) {
        return None;
    }
    if old.is_slot_wrapper(placed, &old_members) && placed.name != successor.name {
        return None;
    }
    Some((old_members, new_members))
}

/// The new version of a struct that the old version places.
fn successor<'a>(placed: &PlacedStruct, old: &UsedStorage<'_>, new: &'a UsedStorage<'_>) -> Option<&'a PlacedStruct> {
    let at_same_slot: Vec<&PlacedStruct> = new.structs.iter().filter(|other| other.slot == placed.slot).collect();
    if let Some(same) = at_same_slot.iter().copied().find(|other| other.name == placed.name) {
        return Some(same);
    }
    if let Some(renamed) = at_same_slot.iter().copied().find(|other| !old.places(other)) {
        return Some(renamed);
    }
    // The struct may have moved. Its name identifies it only if each version places it once.
    old.placed_once(&placed.name).and(new.placed_once(&placed.name))
}

/// Adds a struct's members as a namespace, along with the structs that they use.
fn add_namespace(layout: &mut Layout, namespace: &str, members: Layout) {
    layout.namespaces.insert(namespace.to_owned(), members.fields);
    for (name, fields) in members.structs {
        layout.structs.entry(name).or_insert(fields);
    }
}

/// Copies to the new layout each namespace of one word that the new code accesses by its slot, without the struct.
fn keep_namespaces_read_as_words(old_layout: &Layout, new_layout: &mut Layout, new: &UsedStorage<'_>) {
    for (name, fields) in &old_layout.namespaces {
        let [field] = &fields[..] else { continue };
        if field.is_value() && new.words.iter().any(|word| first_byte(word.stated.slot) == field.begin) {
            let mut kept: Field = field.clone();
            // The declaration is a location in the old build.
            kept.declaration = None;
            new_layout.namespaces.entry(name.clone()).or_insert_with(|| vec![kept]);
        }
    }
}

/// The offset of a slot in bytes, as in [`Field::begin`].
fn first_byte(slot: U256) -> U512 {
    U512::from(slot) << 5_usize
}

/// The new version of a slot constant that the old code writes, if the constant now names a slot that was unused.
fn moved_word<'a>(old_word: &RawSlot, old: &UsedStorage<'_>, new: &'a UsedStorage<'_>) -> Option<&'a RawSlot> {
    // New code that still accesses the old slot may be a migration.
    if !old_word.is_stored || new.accesses_word(old_word.stated.slot) {
        return None;
    }
    new.words.iter().find(|word| word.name == old_word.name && !old.accesses_word(word.stated.slot))
}
