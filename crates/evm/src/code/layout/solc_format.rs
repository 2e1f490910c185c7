//! Reads a layout in solc's format without its sources. That suffices to name slots, and mocks have no other.

use super::{
    model::{Field, Layout},
    types::Type,
};
use alloy_primitives::{U256, U512};
use bellwether_source::compile::value_bytes;
use foundry_compilers::artifacts::{Storage, StorageLayout};
use serde::Deserialize;

impl Layout {
    /// Enums count as numbers, and structs are known by their type ids. A variable of an unknown type is left out.
    pub fn of_solc(solc: &StorageLayout) -> Self {
        let mut layout = Self::default();
        layout.fields = layout.read_fields(solc, &solc.storage);
        layout
    }

    fn read_fields(&mut self, solc: &StorageLayout, variables: &[Storage]) -> Vec<Field> {
        variables.iter().filter_map(|variable| self.read_field(solc, variable)).collect()
    }

    fn read_field(&mut self, solc: &StorageLayout, variable: &Storage) -> Option<Field> {
        let declared = solc.types.get(&variable.storage_type)?;
        let begin = (U512::from(variable.slot.parse::<U256>().ok()?) << 5) + U512::from(variable.offset as u64);
        Some(Field {
            name: variable.label.clone(),
            ty: self.read_type(solc, &variable.storage_type)?,
            type_name: declared.label.clone(),
            begin,
            end: begin + declared.number_of_bytes.parse::<U512>().ok()?,
            renamed_from: None,
            retyped_from: None,
            declaration: None,
            is_unused: false,
        })
    }

    fn read_type(&mut self, solc: &StorageLayout, id: &str) -> Option<Type> {
        let name = id.strip_prefix("t_").unwrap_or(id).replace("_payable", " payable");
        if let Some(bytes) = value_bytes(&name) {
            return Some(Type::Value(name, bytes));
        }
        let declared = solc.types.get(id)?;
        let bytes: U512 = declared.number_of_bytes.parse().ok()?;
        if let (Some(key), Some(value)) = (&declared.key, &declared.value) {
            return Some(Type::Mapping(self.read_type(solc, key)?.into(), self.read_type(solc, value)?.into()));
        }
        if let Some(item) = declared.other.get("base").and_then(|item| item.as_str()) {
            let item = self.read_type(solc, item)?;
            let slots: U256 = (bytes >> 5_usize).saturating_to();
            let capacity = match item.packed_bytes() {
                Some(bytes) => slots.saturating_mul(U256::from(32 / bytes)),
                None => slots.checked_div(self.slots_of(&item).unwrap_or(U256::ONE))?,
            };
            return Some(Type::Array(item.into(), (declared.encoding == "inplace").then_some(capacity)));
        }
        if let Some(members) = declared.other.get("members") {
            // A struct may contain itself through a mapping, so it is entered before its members are read.
            if !self.structs.contains_key(id) {
                self.structs.insert(id.to_owned(), Vec::new());
                let members = self.read_fields(solc, &Vec::deserialize(members).ok()?);
                self.structs.insert(id.to_owned(), members);
            }
            return Some(Type::Struct(id.to_owned()));
        }
        Some(match declared.encoding.as_str() {
            "bytes" => Type::Bytes(if name.starts_with("string") { "string" } else { "bytes" }.to_owned()),
            _ if name.starts_with("contract") => Type::Contract,
            _ => Type::Alias(bytes.saturating_to::<u32>().clamp(1, 32)),
        })
    }
}
