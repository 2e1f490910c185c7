//! A [`StoredValue`] is a variable, or a part of one, that fits a slot. This module is the one walk from a slot to its names.

use super::{
    model::{Field, Layout, slot_and_byte},
    types::Type,
};
use alloy_primitives::{U256, U512};

/// The deepest nesting of structs and arrays followed. Heuristic.
const MAX_DEPTH: usize = 32;

/// A value in a slot. For a mapping, a dynamic array or a string, that is the slot from which its data's slots are derived.
#[derive(Debug, Clone)]
pub struct StoredValue<'a> {
    pub variable: &'a Field,
    /// The way from the variable to the value.
    pub path: Vec<PathStep<'a>>,
    pub ty: &'a Type,
    /// Its offset from the low end of the slot.
    pub byte: usize,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PathStep<'a> {
    Member { structure: &'a str, member: &'a Field },
    Index(U256),
    Key { ty: &'a Type, key: Vec<u8> },
}

impl<'a> StoredValue<'a> {
    /// Its size. A value that cannot be packed takes the slot.
    pub fn bytes(&self) -> usize {
        self.ty.packed_bytes().map_or(32, |bytes| bytes.clamp(1, 32) as usize)
    }

    /// Its bits in the slot.
    pub fn mask(&self) -> U256 {
        (U256::MAX >> (256 - 8 * self.bytes())) << (8 * self.byte)
    }

    /// Its value in a slot that holds `word`.
    pub fn read(&self, word: U256) -> U256 {
        (word & self.mask()) >> (8 * self.byte)
    }

    /// `positions[3].amount`, with `subscript` for the text of an index or a key.
    pub fn name(&self, subscript: impl Fn(&PathStep<'_>) -> String) -> String {
        let mut name = self.variable.name.clone();
        for step in &self.path {
            match step {
                PathStep::Member { member, .. } => name += &format!(".{}", member.name),
                PathStep::Index(_) | PathStep::Key { .. } => name += &format!("[{}]", subscript(step)),
            }
        }
        name
    }

    fn then(&self, step: PathStep<'a>, ty: &'a Type, byte: usize) -> Self {
        let path = self.path.iter().cloned().chain([step]).collect();
        Self { variable: self.variable, path, ty, byte }
    }
}

impl Layout {
    /// The values that some variables keep in a slot that is not derived by a hash.
    pub fn values_in<'a>(&'a self, variables: impl Iterator<Item = &'a Field>, slot: U256) -> Vec<StoredValue<'a>> {
        let mut found = Vec::new();
        for variable in variables {
            if let Some((offset, byte)) = position_in(variable, slot) {
                self.collect(StoredValue { variable, path: Vec::new(), ty: &variable.ty, byte }, offset, &mut found);
            }
        }
        found
    }

    /// The values in the data of a mapping or a dynamic array, `offset` slots after the hash of `key` and the slot of `parent`.
    pub fn values_behind<'a>(&'a self, parent: &StoredValue<'a>, key: &[u8], offset: U256) -> Vec<StoredValue<'a>> {
        let mut found = Vec::new();
        match parent.ty {
            Type::Mapping(ty, value) => {
                self.collect(parent.then(PathStep::Key { ty, key: key.to_vec() }, value, 0), offset, &mut found);
            }
            Type::Array(item, None) if key.is_empty() => self.collect_items(parent, item, None, offset, &mut found),
            _ => {}
        }
        found
    }

    /// The number of slots of a type; one for a type that can be packed.
    pub fn slots_of(&self, ty: &Type) -> Option<U256> {
        match ty {
            Type::Struct(name) => Some(self.members(name).last()?.end.div_ceil(U512::from(32)).saturating_to()),
            Type::Array(item, Some(length)) => match item.packed_bytes() {
                Some(bytes) => Some(length.div_ceil(U256::from(32 / bytes))),
                None => self.slots_of(item)?.checked_mul(*length),
            },
            _ => Some(U256::ONE),
        }
    }

    /// Collects the parts of a value in its slot number `offset`.
    fn collect<'a>(&'a self, value: StoredValue<'a>, offset: U256, found: &mut Vec<StoredValue<'a>>) {
        match value.ty {
            _ if value.path.len() > MAX_DEPTH => {}
            Type::Struct(structure) => {
                for member in self.members(structure) {
                    if let Some((offset, byte)) = position_in(member, offset) {
                        self.collect(
                            value.then(PathStep::Member { structure, member }, &member.ty, byte),
                            offset,
                            found,
                        );
                    }
                }
            }
            Type::Array(item, length @ Some(_)) => self.collect_items(&value, item, *length, offset, found),
            _ if offset.is_zero() => found.push(value),
            _ => {}
        }
    }

    fn collect_items<'a>(
        &'a self,
        array: &StoredValue<'a>,
        item: &'a Type,
        length: Option<U256>,
        offset: U256,
        found: &mut Vec<StoredValue<'a>>,
    ) {
        let exists = |index: U256| length.is_none_or(|length| index < length);
        if let Some(bytes) = item.packed_bytes() {
            let per_slot = 32 / bytes;
            for position in 0..per_slot {
                let index = offset.saturating_mul(U256::from(per_slot)).saturating_add(U256::from(position));
                if exists(index) {
                    found.push(array.then(PathStep::Index(index), item, (position * bytes) as usize));
                }
            }
        } else if let Some(slots) = self.slots_of(item).filter(|slots| !slots.is_zero() && exists(offset / *slots)) {
            self.collect(array.then(PathStep::Index(offset / slots), item, 0), offset % slots, found);
        }
    }
}

/// If a field has bytes in a slot: the slot's distance from the field's first, and the field's offset in that one.
fn position_in(field: &Field, slot: U256) -> Option<(U256, usize)> {
    let start = U512::from(slot) << 5;
    let overlaps = field.begin < start + U512::from(32) && start < field.end;
    overlaps.then(|| slot_and_byte(field.begin)).map(|(first, byte)| (slot - first, byte))
}
