//! Names of storage slots, from the contract's layout and from the hashes that a run computed for mappings and arrays. A
//! slot without a known name is shown by its number.

use crate::{evm::Preimage, input::brief::short, witness::sentinel::sentinel_near, world::PROXY_SLOTS};
use alloy_primitives::{Address, B256, U256};
use foundry_compilers::artifacts::{Storage, StorageLayout, StorageType};
use serde_json::Value;
use std::collections::HashSet;

/// The largest distance, in slots, of an element from the start of its mapping's or array's value. Heuristic.
const MAX_SPREAD: u64 = 1 << 20;
/// The deepest nesting of mappings, arrays and structs. Heuristic.
const MAX_DEPTH: usize = 32;

/// A layout, and the hashes that a run computed.
pub struct Slots<'a> {
    pub layout: Option<&'a StorageLayout>,
    pub preimages: &'a [Preimage],
    /// Names of accounts.
    pub name: &'a dyn Fn(Address) -> Option<String>,
}

/// A variable or a part of one, in one slot.
struct Variable {
    name: String,
    ty: String,
    /// Bytes from the right end of the slot.
    offset: usize,
}

impl Slots<'_> {
    /// Decodes a slot change into `(name, before, after)` for each variable that changed.
    pub(crate) fn describe(&self, slot: U256, before: U256, after: U256) -> Vec<(String, String, String)> {
        let mut changes = Vec::new();
        for variable in self.variables(slot) {
            let (Some(old), Some(new)) = (self.show(&variable, before), self.show(&variable, after)) else { continue };
            if old != new {
                changes.push((variable.name, old, new));
            }
        }
        if changes.is_empty() {
            let remark = if slot == sentinel_near(slot) { " (any slot would do)" } else { "" };
            let [(name, before), (_, after)] = [before, after].map(|word| self.undeclared(slot, word));
            changes.push((format!("{name}{remark}"), before, after));
        }
        changes
    }

    /// Decodes a slot into `(name, value)` for each variable in it.
    pub(super) fn held(&self, slot: U256, word: U256) -> Vec<(String, String)> {
        let shown = |variable: Variable| {
            let value = self.show(&variable, word)?;
            Some((variable.name, value))
        };
        let held: Vec<_> = self.variables(slot).into_iter().filter_map(shown).collect();
        if held.is_empty() { vec![self.undeclared(slot, word)] } else { held }
    }

    /// The name and the value of a slot that no variable declares.
    fn undeclared(&self, slot: U256, word: U256) -> (String, String) {
        match PROXY_SLOTS.iter().zip(["implementation", "admin", "beacon"]).find(|(it, _)| **it == slot) {
            Some((_, role)) => (format!("ERC-1967 {role}"), self.word("t_address", word)),
            None => (format!("slot {slot:#x}"), short(&number(word))),
        }
    }

    /// Each variable in a slot, with its raw and its formatted value.
    pub fn values(&self, slot: U256, word: U256) -> Vec<(String, (U256, String))> {
        let value = |variable: Variable| {
            let mask = U256::MAX >> (256 - 8 * self.bytes_of(&variable.ty).min(32));
            let value = ((word >> (8 * variable.offset)) & mask, self.show(&variable, word)?);
            Some((variable.name, value))
        };
        self.variables(slot).into_iter().filter_map(value).collect()
    }

    fn variables(&self, slot: U256) -> Vec<Variable> {
        self.resolve(slot, 0, &mut HashSet::new())
    }

    /// Finds the variables in a slot. `unnamed` caches the slots that resolve to no variable.
    fn resolve(&self, slot: U256, depth: usize, unnamed: &mut HashSet<U256>) -> Vec<Variable> {
        let Some(layout) = self.layout.filter(|_| depth < MAX_DEPTH && !unnamed.contains(&slot)) else {
            return Vec::new();
        };
        let mut found = Vec::new();
        for storage in &layout.storage {
            let Ok(start) = storage.slot.parse::<U256>() else { continue };
            if slot >= start && slot - start < self.slots_of(&storage.storage_type) {
                self.leaves(
                    storage.label.clone(),
                    &storage.storage_type,
                    storage.offset as usize,
                    slot - start,
                    &mut found,
                );
            }
        }
        if !found.is_empty() {
            return found;
        }
        for preimage in self.preimages {
            let distance = slot.wrapping_sub(U256::from_be_bytes(preimage.hash.0));
            if distance > U256::from(MAX_SPREAD) || preimage.bytes.len() < 32 {
                continue;
            }
            let (key, parent) = preimage.bytes.split_at(preimage.bytes.len() - 32);
            for parent in self.resolve(U256::from_be_slice(parent), depth + 1, unnamed) {
                let Some(ty) = layout.types.get(&parent.ty) else { continue };
                match (ty.encoding.as_str(), &ty.value, other(ty, "base")) {
                    ("mapping", Some(value), _) => {
                        let name = format!("{}[{}]", parent.name, self.key(ty.key.as_deref(), key));
                        self.leaves(name, value, 0, distance, &mut found);
                    }
                    ("dynamic_array", _, Some(base)) if key.is_empty() => {
                        self.element(&parent.name, base, distance, &mut found);
                    }
                    _ => {}
                }
            }
            if !found.is_empty() {
                return found;
            }
        }
        unnamed.insert(slot);
        found
    }

    /// Collects the parts of a variable at slot offset `at`.
    fn leaves(&self, name: String, ty: &str, offset: usize, at: U256, found: &mut Vec<Variable>) {
        let Some(definition) = self.layout.and_then(|layout| layout.types.get(ty)) else { return };
        if let Some(members) = definition.other.get("members").and_then(Value::as_array) {
            for member in members.iter().filter_map(|member| serde_json::from_value::<Storage>(member.clone()).ok()) {
                let Ok(start) = member.slot.parse::<U256>() else { continue };
                if at >= start && at - start < self.slots_of(&member.storage_type) {
                    let name = format!("{name}.{}", member.label);
                    self.leaves(name, &member.storage_type, member.offset as usize, at - start, found);
                }
            }
        } else if let (Some(base), "inplace") = (other(definition, "base"), definition.encoding.as_str()) {
            self.element(&name, base, at, found);
        } else {
            found.push(Variable { name, ty: ty.to_owned(), offset });
        }
    }

    /// Collects the elements of an array at slot offset `at`.
    fn element(&self, name: &str, base: &str, at: U256, found: &mut Vec<Variable>) {
        let size = self.bytes_of(base).max(1);
        if size >= 32 {
            let slots = self.slots_of(base);
            self.leaves(format!("{name}[{}]", at / slots), base, 0, at % slots, found);
        } else {
            let per_slot = 32 / size;
            for index in 0..per_slot {
                let name = format!("{name}[{}]", at * U256::from(per_slot) + U256::from(index));
                self.leaves(name, base, index * size, U256::ZERO, found);
            }
        }
    }

    fn bytes_of(&self, ty: &str) -> usize {
        self.layout.and_then(|layout| layout.types.get(ty)).and_then(|ty| ty.number_of_bytes.parse().ok()).unwrap_or(32)
    }

    fn slots_of(&self, ty: &str) -> U256 {
        U256::from(self.bytes_of(ty).div_ceil(32).max(1))
    }

    fn key(&self, ty: Option<&str>, bytes: &[u8]) -> String {
        match ty {
            Some(ty) if bytes.len() == 32 => self.word(ty, U256::from_be_slice(bytes)),
            _ => std::str::from_utf8(bytes)
                .map_or_else(|_| short(&alloy_primitives::hex::encode_prefixed(bytes)), |text| format!("{text:?}")),
        }
    }

    fn show(&self, variable: &Variable, word: U256) -> Option<String> {
        let bytes = self.bytes_of(&variable.ty).min(32);
        let shifted = word >> (variable.offset * 8);
        let value = if bytes == 32 { shifted } else { shifted & ((U256::from(1) << (bytes * 8)) - U256::from(1)) };
        match self.layout?.types.get(&variable.ty)?.encoding.as_str() {
            "inplace" => Some(self.word(&variable.ty, value)),
            "dynamic_array" => Some(format!("length {value}")),
            "bytes" => Some(short_bytes(variable.ty.starts_with("t_string"), word)),
            _ => Some(short(&number(value))),
        }
    }

    fn word(&self, ty: &str, word: U256) -> String {
        let signed = |bits: usize| {
            let sign = U256::from(1) << (bits - 1);
            if word & sign == U256::ZERO {
                return short(&word.to_string());
            }
            let modulus = if bits == 256 { U256::ZERO } else { U256::from(1) << bits };
            short(&format!("-{}", modulus.wrapping_sub(word)))
        };
        let unsigned = || short(&word.to_string());
        match ty.strip_prefix("t_").unwrap_or(ty) {
            "bool" => (!word.is_zero()).to_string(),
            name if name.starts_with("address") || name.starts_with("contract") => {
                let address = Address::from_word(B256::from(word));
                (self.name)(address).unwrap_or_else(|| short(&address.to_string()))
            }
            name if name.starts_with("int") => {
                name[3..].parse().ok().filter(|bits| (8..=256).contains(bits)).map_or_else(unsigned, signed)
            }
            name if name.starts_with("bytes") => short(&format!("{word:#x}")),
            _ => unsigned(),
        }
    }
}

fn other<'a>(ty: &'a StorageType, key: &str) -> Option<&'a str> {
    ty.other.get(key).and_then(Value::as_str)
}

/// A `string` or `bytes` as its slot holds it: the whole text if it has less than 32 bytes, else its length.
fn short_bytes(is_text: bool, word: U256) -> String {
    if word.bit(0) {
        return format!("length {}", word >> 1);
    }
    let length = usize::from(word.byte(0) / 2).min(31);
    let bytes = &word.to_be_bytes::<32>()[..length];
    match std::str::from_utf8(bytes) {
        Ok(text) if is_text => format!("{text:?}"),
        _ => short(&alloy_primitives::hex::encode_prefixed(bytes)),
    }
}

/// A word in decimal, or in hex from 10^9 on.
pub(super) fn number(word: U256) -> String {
    if word < U256::from(1_000_000_000_u64) { word.to_string() } else { format!("{word:#x}") }
}
