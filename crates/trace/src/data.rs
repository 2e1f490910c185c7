//! [`Data`] is a typed place on the stack, or in memory, calldata or storage. It is read part by part, so a large array costs
//! nothing until its items are asked for.

use crate::value::Value;
use alloy_primitives::{Address, I256, U256, U512};
use bellwether_evm::code::{Layout, StorageField, StorageType, data_slot, entry_slot};
use std::sync::Arc;

/// The most values in one copy.
const MAX_VALUES: usize = 256;
/// The most bytes that are copied from a `bytes` or a `string`.
const MAX_BYTES: usize = 1024;
const WORD: usize = 32;

/// The data location of a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DataLocation {
    Stack,
    Memory,
    Calldata,
    Storage,
}

/// What one call can read.
pub(crate) struct Machine<'a> {
    pub(crate) memory: &'a [u8],
    pub(crate) calldata: &'a [u8],
    pub(crate) storage: &'a dyn Fn(U256) -> Option<U256>,
}

#[derive(Debug, Clone)]
pub struct Data {
    /// Defines the structs in `ty`.
    layout: Arc<Layout>,
    ty: StorageType,
    place: Place,
}

#[derive(Debug, Clone, Copy)]
enum Place {
    /// A value type, aligned as on the stack.
    Word(U256),
    Memory(usize),
    /// A dynamic array has its length here, and its first item at `offset`.
    Calldata {
        offset: usize,
        length: Option<U256>,
    },
    Storage {
        slot: U256,
        byte: usize,
    },
}

impl Data {
    /// A variable that these stack words hold. The layout's only field has its type.
    pub(crate) fn on_stack(layout: Arc<Layout>, location: DataLocation, words: &[U256]) -> Option<Self> {
        let word = *words.first()?;
        let place = match location {
            DataLocation::Stack => Place::Word(word),
            DataLocation::Memory => Place::Memory(word.try_into().ok()?),
            DataLocation::Calldata => Place::Calldata { offset: word.try_into().ok()?, length: words.get(1).copied() },
            DataLocation::Storage => Place::Storage { slot: word, byte: 0 },
        };
        Some(Self { ty: layout.fields.first()?.ty.clone(), layout, place })
    }

    /// A state variable that starts at this byte of storage.
    pub(crate) fn in_storage(layout: Arc<Layout>, begin: U512) -> Option<Self> {
        Some(Self { ty: layout.fields.first()?.ty.clone(), layout, place: stored_at(U256::ZERO, begin) })
    }

    /// The ABI-encoded argument whose head is at `head`, and the offset of the next head.
    pub(crate) fn argument(layout: Arc<Layout>, machine: &Machine<'_>, head: usize) -> Option<(Self, usize)> {
        let ty = layout.fields.first()?.ty.clone();
        let next = head.checked_add(head_bytes(&layout, &ty)?)?;
        let place = encoded_at(&layout, &ty, machine, 4, head)?;
        Some((Self { layout, ty, place }, next))
    }

    /// The slot and the bits of a stored value type.
    pub(crate) fn stored_bits(&self) -> Option<(U256, U256)> {
        let Place::Storage { slot, byte } = self.place else { return None };
        let bytes = self.ty.packed_bytes()? as usize;
        Some((slot, (U256::MAX >> (256 - 8 * bytes)) << (8 * byte)))
    }

    /// The slot and the type of key of a mapping.
    pub(crate) fn mapping(&self) -> Option<(U256, &StorageType)> {
        match (&self.ty, self.place) {
            (StorageType::Mapping(key, _), Place::Storage { slot, .. }) => Some((slot, key)),
            _ => None,
        }
    }

    pub(crate) fn ty(&self) -> &StorageType {
        &self.ty
    }

    /// The name of an elementary type, or else `contract` or `enum`. Empty for other types.
    pub(crate) fn name_of_type(ty: &StorageType) -> String {
        match ty {
            StorageType::Value(name, _) | StorageType::Bytes(name) => name.clone(),
            StorageType::Contract => "contract".to_owned(),
            StorageType::Enum(_) => "enum".to_owned(),
            _ => String::new(),
        }
    }

    /// Whether it is a struct, an array or a mapping.
    pub fn has_parts(&self) -> bool {
        matches!(self.ty, StorageType::Struct(_) | StorageType::Array(..) | StorageType::Mapping(..))
    }

    pub(crate) fn read(&self, machine: &Machine<'_>) -> Value {
        let mut budget = MAX_VALUES;
        self.copy(machine, &mut budget).unwrap_or(Value::Unknown)
    }

    fn copy(&self, machine: &Machine<'_>, budget: &mut usize) -> Option<Value> {
        *budget = budget.checked_sub(1)?;
        match &self.ty {
            StorageType::Mapping(..) => Some(Value::Mapping),
            StorageType::Bytes(name) => {
                let length = self.length(machine)?;
                let start = self.first_bytes(machine, length.saturating_to::<usize>().min(MAX_BYTES))?;
                Some(Value::Bytes { start, length, is_text: name == "string" })
            }
            StorageType::Array(..) => {
                let length = self.length(machine)?;
                let indices = (0..length.saturating_to::<usize>().min(MAX_VALUES)).map(U256::from);
                let items = indices.map_while(|index| self.item(machine, index)?.copy(machine, budget)).collect();
                Some(Value::Array { items, length })
            }
            StorageType::Struct(_) => {
                let mut members = Vec::new();
                for (name, member) in self.members(machine) {
                    members
                        .push((name, member.and_then(|member| member.copy(machine, budget)).unwrap_or(Value::Unknown)));
                }
                Some(Value::Struct(members))
            }
            ty => Some(decode_word(ty, self.word(machine)?)),
        }
    }

    /// A value type, aligned as on the stack.
    fn word(&self, machine: &Machine<'_>) -> Option<U256> {
        if let Place::Word(word) = self.place {
            return Some(word);
        }
        let (slot, bits) = self.stored_bits()?;
        let word = (machine.storage)(slot)? & bits;
        Some(if is_fixed_bytes(&self.ty) { word << bits.leading_zeros() } else { word >> bits.trailing_zeros() })
    }

    /// The length of an array, a `bytes` or a `string`.
    pub(crate) fn length(&self, machine: &Machine<'_>) -> Option<U256> {
        match (&self.ty, self.place) {
            (StorageType::Array(_, Some(length)), _) => Some(*length),
            (StorageType::Bytes(_), Place::Storage { slot, .. }) => {
                let word = (machine.storage)(slot)?;
                Some(if word.bit(0) { word >> 1 } else { U256::from(word.byte(0) / 2) })
            }
            (StorageType::Array(..), Place::Storage { slot, .. }) => (machine.storage)(slot),
            (StorageType::Array(..) | StorageType::Bytes(_), Place::Memory(offset)) => word_at(machine.memory, offset),
            (StorageType::Array(..) | StorageType::Bytes(_), Place::Calldata { length, .. }) => length,
            _ => None,
        }
    }

    fn first_bytes(&self, machine: &Machine<'_>, count: usize) -> Option<Vec<u8>> {
        match self.place {
            Place::Memory(offset) => bytes_at(machine.memory, offset.checked_add(WORD)?, count),
            Place::Calldata { offset, .. } => bytes_at(machine.calldata, offset, count),
            Place::Storage { slot, .. } => {
                let is_long = (machine.storage)(slot)?.bit(0);
                let first = if is_long { data_slot(slot) } else { slot };
                let mut bytes = Vec::new();
                for index in 0..count.div_ceil(WORD) {
                    bytes.extend((machine.storage)(first.wrapping_add(U256::from(index)))?.to_be_bytes::<WORD>());
                }
                bytes.truncate(count);
                Some(bytes)
            }
            Place::Word(_) => None,
        }
    }

    /// An item of an array; `None` beyond its end.
    pub(crate) fn item(&self, machine: &Machine<'_>, index: U256) -> Option<Self> {
        let StorageType::Array(item, fixed_length) = &self.ty else { return None };
        if index >= self.length(machine)? {
            return None;
        }
        let after = |start: usize, size: usize| start.checked_add(usize::try_from(index).ok()?.checked_mul(size)?);
        let place = match self.place {
            Place::Memory(offset) => {
                let first = if fixed_length.is_some() { offset } else { offset.checked_add(WORD)? };
                in_memory_word(item, machine, after(first, WORD)?)?
            }
            Place::Calldata { offset, .. } => {
                encoded_at(&self.layout, item, machine, offset, after(offset, head_bytes(&self.layout, item)?)?)?
            }
            Place::Storage { slot, .. } => {
                let first = if fixed_length.is_some() { slot } else { data_slot(slot) };
                self.stored_item(item, first, index)?
            }
            Place::Word(_) => return None,
        };
        Some(self.part(item, place))
    }

    fn stored_item(&self, item: &StorageType, first: U256, index: U256) -> Option<Place> {
        let Some(bytes) = item.packed_bytes().map(|bytes| bytes as usize) else {
            let slot = first.wrapping_add(index.wrapping_mul(self.layout.slots_of(item)?));
            return Some(Place::Storage { slot, byte: 0 });
        };
        let (slot, position) = index.div_rem(U256::from(WORD / bytes));
        Some(Place::Storage { slot: first.wrapping_add(slot), byte: position.to::<usize>() * bytes })
    }

    /// The members of a struct, each `None` if it cannot be read.
    pub(crate) fn members(&self, machine: &Machine<'_>) -> Vec<(String, Option<Self>)> {
        let StorageType::Struct(name) = &self.ty else { return Vec::new() };
        let mut members = Vec::new();
        let mut distance = Some(0);
        for field in fields_of(&self.layout, name) {
            // Before solc 0.7, a struct in memory could have a mapping, which takes no room.
            if matches!((&field.ty, self.place), (StorageType::Mapping(..), Place::Memory(_))) {
                continue;
            }
            let place = distance.and_then(|distance| self.place_of_member(machine, field, distance));
            members.push((field.name.clone(), place.map(|place| self.part(&field.ty, place))));
            let size = match self.place {
                Place::Calldata { .. } => head_bytes(&self.layout, &field.ty),
                _ => Some(WORD),
            };
            distance = distance.zip(size).and_then(|(distance, size)| distance.checked_add(size));
        }
        members
    }

    /// `distance` is the member's offset in memory or calldata.
    fn place_of_member(&self, machine: &Machine<'_>, field: &StorageField, distance: usize) -> Option<Place> {
        match self.place {
            Place::Memory(offset) => in_memory_word(&field.ty, machine, offset.checked_add(distance)?),
            Place::Calldata { offset, .. } => {
                encoded_at(&self.layout, &field.ty, machine, offset, offset.checked_add(distance)?)
            }
            Place::Storage { slot, .. } => Some(stored_at(slot, field.begin)),
            Place::Word(_) => None,
        }
    }

    /// The entry of a mapping. `key` is encoded as for the hash of its slot.
    pub(crate) fn entry(&self, key: &[u8]) -> Option<Self> {
        let (StorageType::Mapping(_, value), Place::Storage { slot, .. }) = (&self.ty, self.place) else { return None };
        Some(self.part(value, Place::Storage { slot: entry_slot(slot, key), byte: 0 }))
    }

    fn part(&self, ty: &StorageType, place: Place) -> Self {
        Self { layout: self.layout.clone(), ty: ty.clone(), place }
    }
}

/// A value type from a word that is aligned as on the stack. The compiler leaves the unused bits dirty.
pub(crate) fn decode_word(ty: &StorageType, word: U256) -> Value {
    let unused = 256 - 8 * ty.packed_bytes().unwrap_or(32).clamp(1, 32) as usize;
    let unsigned = (word << unused) >> unused;
    match ty {
        StorageType::Contract => Value::Address(Address::from_word(word.into())),
        StorageType::Enum(members) => {
            let number = unsigned.saturating_to();
            members.get(number).map_or(Value::Unknown, |name: &String| Value::Member(name.clone(), number))
        }
        StorageType::Value(name, _) if name.starts_with("address") => Value::Address(Address::from_word(word.into())),
        StorageType::Value(name, _) if name == "bool" => Value::Bool(!word.is_zero()),
        StorageType::Value(name, _) if name.starts_with("uint") => Value::Unsigned(unsigned),
        StorageType::Value(name, _) if name.starts_with("int") => {
            Value::Signed(I256::from_raw((word << unused).arithmetic_shr(unused)))
        }
        StorageType::Value(_, bytes) if is_fixed_bytes(ty) => {
            Value::FixedBytes(word.to_be_bytes::<WORD>()[..*bytes as usize].to_vec())
        }
        _ => Value::Unknown,
    }
}

fn is_fixed_bytes(ty: &StorageType) -> bool {
    matches!(ty, StorageType::Value(name, _) if name.starts_with("byte"))
}

fn stored_at(first_slot: U256, begin: U512) -> Place {
    let (slot, byte) = begin.div_rem(U512::from(WORD));
    Place::Storage { slot: first_slot.wrapping_add(slot.saturating_to()), byte: byte.to() }
}

/// A word of memory holds a value type, or else points at the data.
fn in_memory_word(ty: &StorageType, machine: &Machine<'_>, offset: usize) -> Option<Place> {
    let word = word_at(machine.memory, offset)?;
    Some(if ty.packed_bytes().is_some() { Place::Word(word) } else { Place::Memory(word.try_into().ok()?) })
}

/// The place of an ABI-encoded value with its head at `head`, in a tuple that starts at `start`.
fn encoded_at(layout: &Layout, ty: &StorageType, machine: &Machine<'_>, start: usize, head: usize) -> Option<Place> {
    if ty.packed_bytes().is_some() {
        return word_at(machine.calldata, head).map(Place::Word);
    }
    if !is_dynamic(layout, ty) {
        return Some(Place::Calldata { offset: head, length: None });
    }
    let tail = start.checked_add(word_at(machine.calldata, head)?.try_into().ok()?)?;
    Some(match ty {
        StorageType::Bytes(_) | StorageType::Array(_, None) => {
            Place::Calldata { length: Some(word_at(machine.calldata, tail)?), offset: tail + WORD }
        }
        _ => Place::Calldata { offset: tail, length: None },
    })
}

fn is_dynamic(layout: &Layout, ty: &StorageType) -> bool {
    match ty {
        StorageType::Bytes(_) | StorageType::Array(_, None) => true,
        StorageType::Array(item, Some(_)) => is_dynamic(layout, item),
        StorageType::Struct(name) => fields_of(layout, name).iter().any(|field| is_dynamic(layout, &field.ty)),
        _ => false,
    }
}

/// The size of a type in the head of a tuple.
fn head_bytes(layout: &Layout, ty: &StorageType) -> Option<usize> {
    match ty {
        _ if is_dynamic(layout, ty) => Some(WORD),
        StorageType::Array(item, Some(length)) => head_bytes(layout, item)?.checked_mul((*length).try_into().ok()?),
        StorageType::Struct(name) => {
            let mut fields = fields_of(layout, name).iter();
            fields.try_fold(0, |sum: usize, field| sum.checked_add(head_bytes(layout, &field.ty)?))
        }
        _ => Some(WORD),
    }
}

fn fields_of<'a>(layout: &'a Layout, name: &str) -> &'a [StorageField] {
    layout.structs.get(name).map_or(&[], Vec::as_slice)
}

/// Bytes that may reach beyond the end of the data, where the EVM reads zeros.
pub(crate) fn bytes_at(data: &[u8], offset: usize, count: usize) -> Option<Vec<u8>> {
    let end = offset.checked_add(count)?;
    let mut bytes = data[offset.min(data.len())..end.min(data.len())].to_vec();
    bytes.resize(count, 0);
    Some(bytes)
}

fn word_at(data: &[u8], offset: usize) -> Option<U256> {
    bytes_at(data, offset, WORD).map(|bytes| U256::from_be_slice(&bytes))
}
