//! The data model of a [`Layout`]: variables with their types and offsets.

use super::types::Type;
use alloy_primitives::{U256, U512, keccak256};
use bellwether_source::compile::{SourceRange, is_gap};
use std::collections::BTreeMap;

/// The storage of a contract.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Layout {
    /// Its state variables, in storage order.
    pub fields: Vec<Field>,
    /// The variables of each namespace, by its annotation: `erc7201:vault.main`.
    pub namespaces: BTreeMap<String, Vec<Field>>,
    /// The members of each struct, with offsets relative to its start.
    pub structs: BTreeMap<String, Vec<Field>>,
}

impl Layout {
    /// Adds a namespace that is one word, named by the constant that holds its slot.
    pub(in crate::code) fn add_word(&mut self, name: &str, slot: U256, declaration: Option<SourceRange>) {
        self.namespaces.insert(name.to_owned(), vec![Field::word(name, slot, declaration)]);
    }
}

/// A variable in storage, or a member of a struct.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Field {
    /// Its name.
    pub name: String,
    /// Its type.
    pub ty: Type,
    /// Its type as the compiler writes it.
    pub type_name: String,
    /// Its start in bytes: `32 * slot + offset`, with the offset counted from the slot's low-order end.
    pub begin: U512,
    /// Its exclusive end, in bytes.
    pub end: U512,
    /// Its previous name, according to an annotation.
    pub renamed_from: Option<String>,
    /// Its previous type, according to an annotation.
    pub retyped_from: Option<String>,
    /// Its declaration, if it was found.
    pub declaration: Option<SourceRange>,
    /// Whether it is an unreferenced fixed-size array, which counts as a gap under any name.
    pub(super) is_unused: bool,
}

impl Field {
    /// A whole slot, named by the constant that holds its number.
    pub(in crate::code) fn word(name: &str, slot: U256, declaration: Option<SourceRange>) -> Self {
        let begin: U512 = U512::from(slot) << 5;
        Self {
            name: name.to_owned(),
            ty: Type::Value("bytes32".to_owned(), 32),
            type_name: "bytes32".to_owned(),
            begin,
            end: begin + U512::from(32),
            renamed_from: None,
            retyped_from: None,
            declaration,
            is_unused: false,
        }
    }

    /// Whether it reserves storage for later versions.
    pub fn is_gap(&self) -> bool {
        matches!(self.ty, Type::Array(..)) && (self.is_unused || is_gap(&self.name, &self.type_name))
    }

    /// Whether it has a value type.
    pub fn is_value(&self) -> bool {
        self.ty.packed_bytes().is_some()
    }

    /// Whether both fields have the same offset and type, and the same name apart from outer underscores unless they are structs.
    pub fn is_same(&self, other: &Self) -> bool {
        let is_alike =
            self.name.trim_matches('_') == other.name.trim_matches('_') || matches!(self.ty, Type::Struct(_));
        self.begin == other.begin && self.type_name == other.type_name && is_alike
    }

    /// Whether the two fields share a byte.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.begin < other.end && other.begin < self.end
    }
}

/// Splits a byte offset into a slot and an offset from the slot's low-order end.
pub(super) fn slot_and_byte(place: U512) -> (U256, usize) {
    let slot: U512 = place >> 5;
    (slot.to::<U256>(), (place & U512::from(31)).to::<usize>())
}

/// The slot of a mapping's entry. `key` is a padded word, or the bytes of a `string` or `bytes`.
pub fn entry_slot(mapping: U256, key: &[u8]) -> U256 {
    keccak256([key, &mapping.to_be_bytes::<32>()].concat()).into()
}

/// The first slot of a dynamic array's elements, or of the content of a long `string` or `bytes`.
pub fn data_slot(length_slot: U256) -> U256 {
    keccak256(length_slot.to_be_bytes::<32>()).into()
}
