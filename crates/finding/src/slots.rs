//! Names of storage slots, from the contract's layout and from the hashes that a run computed for mappings and arrays. A
//! slot without a known name is shown by its number.

use alloy_primitives::{Address, B256, I256, U256};
use bellwether_evm::{
    code::{Layout, PathStep, StorageType, StoredValue},
    evm::Preimage,
};
use bellwether_oracle::{experiment::values_at, proof::sentinel::sentinel_near};
use bellwether_world::{input::brief::short, world::PROXY_SLOTS};
use foundry_compilers::artifacts::StorageLayout;

/// A layout, and the hashes that a run computed.
pub struct Slots<'a> {
    layout: Layout,
    preimages: &'a [Preimage],
    /// Names of accounts.
    name: &'a dyn Fn(Address) -> Option<String>,
}

impl<'a> Slots<'a> {
    pub fn new(
        layout: Option<&StorageLayout>,
        preimages: &'a [Preimage],
        name: &'a dyn Fn(Address) -> Option<String>,
    ) -> Self {
        Self { layout: layout.map(Layout::of_solc).unwrap_or_default(), preimages, name }
    }

    /// Decodes a slot change into `(name, before, after)` for each variable that changed.
    pub(crate) fn describe(&self, slot: U256, before: U256, after: U256) -> Vec<(String, String, String)> {
        let mut changes = Vec::new();
        for value in self.values_in(slot) {
            let [old, new] = [before, after].map(|word| self.show(&value, word));
            if old != new {
                changes.push((self.name_of(&value), old, new));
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
        let held = Vec::from_iter(self.values(slot, word).into_iter().map(|(name, (_, shown))| (name, shown)));
        if held.is_empty() { vec![self.undeclared(slot, word)] } else { held }
    }

    /// Each variable in a slot, with its raw and its formatted value.
    pub fn values(&self, slot: U256, word: U256) -> Vec<(String, (U256, String))> {
        let decode = |value: StoredValue<'_>| (self.name_of(&value), (value.read(word), self.show(&value, word)));
        self.values_in(slot).into_iter().map(decode).collect()
    }

    /// The names of the variables in a slot that have none of these bits.
    pub(crate) fn names_outside(&self, slot: U256, mask: U256) -> Vec<String> {
        let outside = self.values_in(slot).into_iter().filter(|value| value.read(mask).is_zero());
        outside.map(|value| self.name_of(&value)).collect()
    }

    /// The name and the value of a slot that no variable declares.
    fn undeclared(&self, slot: U256, word: U256) -> (String, String) {
        match PROXY_SLOTS.iter().zip(["implementation", "admin", "beacon"]).find(|(known, _)| **known == slot) {
            Some((_, role)) => (format!("ERC-1967 {role}"), self.word(&StorageType::Contract, word)),
            None => (format!("slot {slot:#x}"), short(&number(word))),
        }
    }

    fn values_in(&self, slot: U256) -> Vec<StoredValue<'_>> {
        values_at(&self.layout, slot, self.preimages)
    }

    fn name_of(&self, value: &StoredValue<'_>) -> String {
        value.name(|step| match step {
            PathStep::Key { ty, key } if ty.packed_bytes().is_some() && key.len() == 32 => {
                self.word(ty, U256::from_be_slice(key))
            }
            PathStep::Key { key, .. } => match std::str::from_utf8(key) {
                Ok(text) => format!("{text:?}"),
                Err(_) => short(&alloy_primitives::hex::encode_prefixed(key)),
            },
            PathStep::Index(index) => index.to_string(),
            PathStep::Member { member, .. } => member.name.clone(),
        })
    }

    fn show(&self, value: &StoredValue<'_>, word: U256) -> String {
        match value.ty {
            StorageType::Array(..) => format!("length {word}"),
            StorageType::Bytes(name) => short_bytes(name == "string", word),
            StorageType::Mapping(..) => short(&number(word)),
            ty => self.word(ty, value.read(word)),
        }
    }

    fn word(&self, ty: &StorageType, word: U256) -> String {
        let account = || {
            let address = Address::from_word(B256::from(word));
            (self.name)(address).unwrap_or_else(|| short(&address.to_string()))
        };
        match ty {
            StorageType::Contract => account(),
            StorageType::Value(name, _) if name.starts_with("address") => account(),
            StorageType::Value(name, _) if name == "bool" => (!word.is_zero()).to_string(),
            StorageType::Value(name, _) if name.starts_with("bytes") => short(&format!("{word:#x}")),
            StorageType::Value(name, bytes) if name.starts_with("int") => {
                let unused = 256 - 8 * *bytes as usize;
                short(&I256::from_raw((word << unused).arithmetic_shr(unused)).to_string())
            }
            _ => short(&word.to_string()),
        }
    }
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
