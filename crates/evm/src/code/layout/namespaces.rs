//! An instance has its layout in solc's format, which leaves out ERC-7201 namespaces. This module adds their variables to it.

use super::{
    model::{Field, Layout, slot_and_byte},
    types::Type,
};
use alloy_primitives::{U256, U512};
use bellwether_source::compile::{Build, ContractId};
use foundry_compilers::artifacts::StorageLayout;
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// The storage layout of a contract, with the members of its namespaces as variables.
pub fn named_layout(build: &Build, contract: ContractId) -> Option<Arc<StorageLayout>> {
    build.derived(("named layout", contract), || with_namespaces(build, contract))
}

fn with_namespaces(build: &Build, contract: ContractId) -> Option<Arc<StorageLayout>> {
    let compiled = build.contract(contract).storage.clone()?;
    let mut structs = build.sources.iter().flat_map(|source| &source.semantics.declarations.structs);
    let layout = structs.any(|it| it.namespace.is_some()).then(|| Layout::of(build, contract)).flatten();
    let Some(layout) = layout.filter(|layout| !layout.namespaces.is_empty()) else { return Some(compiled) };
    let mut types = Types { layout: &layout, known: Map::new() };
    let variables = Vec::from_iter(layout.namespaces.values().flatten().map(|field| types.variable(field)));
    let Ok(added) = serde_json::from_value::<StorageLayout>(json!({ "storage": variables, "types": types.known }))
    else {
        return Some(compiled);
    };
    let mut all = Arc::unwrap_or_clone(compiled);
    all.storage.extend(added.storage);
    for (id, ty) in added.types {
        all.types.entry(id).or_insert(ty);
    }
    Some(Arc::new(all))
}

impl Field {
    /// Whether the contract or the struct with this name declares it.
    pub fn is_declared_by(&self, build: &Build, owner: &str) -> bool {
        self.declaration.is_some_and(|(source, span)| {
            let file = &build.source(source).semantics;
            let mut structs = file.declarations.structs.iter().filter(|it| it.span.contains(span));
            file.contract_at(span).is_some_and(|it| it.name == owner)
                || structs.any(|it| it.name.rsplit('.').next() == Some(owner))
        })
    }
}

/// Types in the compiler's format, by id.
struct Types<'a> {
    layout: &'a Layout,
    known: Map<String, Value>,
}

impl Types<'_> {
    fn variable(&mut self, field: &Field) -> Value {
        let (slot, offset) = slot_and_byte(field.begin);
        let ty = self.id(&field.ty);
        json!({ "astId": 0, "contract": "", "label": field.name, "offset": offset, "slot": slot.to_string(), "type": ty })
    }

    fn id(&mut self, ty: &Type) -> String {
        let (name, mut entry) = match ty {
            Type::Value(name, _) => (name.replace(' ', "_"), json!({ "encoding": "inplace" })),
            Type::Contract => ("address".to_owned(), json!({ "encoding": "inplace" })),
            Type::Bytes(name) => (format!("{name}_storage"), json!({ "encoding": "bytes" })),
            Type::Struct(name) => (format!("struct({name})"), json!({ "encoding": "inplace" })),
            Type::Mapping(key, value) => {
                let (key, value) = (self.id(key), self.id(value));
                (format!("mapping({key},{value})"), json!({ "encoding": "mapping", "key": key, "value": value }))
            }
            Type::Array(base, length) => {
                let (base, encoding) = (self.id(base), if length.is_some() { "inplace" } else { "dynamic_array" });
                (format!("array({base}){length:?}"), json!({ "encoding": encoding, "base": base }))
            }
            Type::Function { .. } | Type::Enum(_) | Type::Alias(_) => {
                (format!("uint{}", self.bytes(ty) * U512::from(8)), json!({ "encoding": "inplace" }))
            }
        };
        let id = format!("t_{name}");
        if !self.known.contains_key(&id) {
            (entry["label"], entry["numberOfBytes"]) = (json!(name), json!(self.bytes(ty).to_string()));
            // Register the type before its members, since a struct may contain itself through a mapping.
            self.known.insert(id.clone(), entry);
            if let Type::Struct(name) = ty {
                let members = self.layout.structs.get(name).into_iter().flatten().map(|field| self.variable(field));
                let members = Value::from_iter(members);
                self.known[&id]["members"] = members;
            }
        }
        id
    }

    fn bytes(&self, ty: &Type) -> U512 {
        let slots = || U512::from(self.layout.slots_of(ty).unwrap_or(U256::ONE));
        ty.packed_bytes().map_or_else(|| slots() << 5, U512::from)
    }
}
