//! Names and decodes changed slots by solc's storage layout, in the format of forge's state diffs.

use crate::evm::{
    cheatcode_state::Mappings,
    cheatcodes::{
        arguments::Arguments,
        cheatcode::{Answer, CheatCall},
        contracts,
        error::CheatError,
        journal, returns, text,
    },
};
use alloy_dyn_abi::DynSolType;
use alloy_primitives::{Address, B256, U256, hex, keccak256};
use foundry_compilers::artifacts::{Storage, StorageLayout, StorageType};
use serde::Deserialize;
use std::collections::BTreeMap;

/// The most slots listed or decoded per variable.
const MAX_SLOTS: usize = 1 << 16;

/// The name, type and values of the variable in a slot.
#[derive(Default)]
pub(super) struct Label {
    /// The path to the value: `positions[3].owner`.
    pub(super) name: String,
    /// The declared type.
    pub(super) declared: String,
    /// The stored type: the declared type or, for a mapping, its value type.
    pub(super) held: String,
    pub(super) offset: usize,
    pub(super) keys: Vec<String>,
    /// The fields of a struct that fits one slot.
    pub(super) members: Vec<Label>,
    /// The value before and after.
    pub(super) decoded: Option<[String; 2]>,
}

/// The changed storage of one contract.
pub(super) struct Labels<'a> {
    pub(super) account: Address,
    pub(super) layout: &'a StorageLayout,
    pub(super) mappings: Option<&'a Mappings>,
    pub(super) changes: &'a BTreeMap<U256, [U256; 2]>,
}

impl Labels<'_> {
    pub(super) fn of(&self, slot: U256) -> Option<Label> {
        self.layout.storage.iter().find_map(|variable| self.within(variable, "", U256::ZERO, slot))
    }

    /// Looks for a slot in a variable, or in a field of the struct at `base`.
    fn within(&self, variable: &Storage, prefix: &str, base: U256, slot: U256) -> Option<Label> {
        let kind = self.layout.types.get(&variable.storage_type)?;
        let start = base.wrapping_add(variable.slot.parse().ok()?);
        let mut label = Label {
            name: format!("{prefix}{}", variable.label),
            declared: kind.label.clone(),
            held: kind.label.clone(),
            offset: variable.offset as usize,
            ..Label::default()
        };
        match kind.encoding.as_str() {
            "mapping" => return self.entry(label, kind, start, slot),
            "bytes" => return self.bytes(label, start, slot),
            _ => {}
        }
        let mut index = slot.checked_sub(start).filter(|index| *index < slot_count(kind))?;
        if let Some(members) = kind.other.get("members") {
            let members = Vec::<Storage>::deserialize(members).ok()?;
            if slot_count(kind) > U256::ONE {
                return members.iter().find_map(|member| self.within(member, &format!("{}.", label.name), start, slot));
            }
            label.members = members.iter().filter_map(|member| self.within(member, "", start, slot)).collect();
            return Some(label);
        }
        let mut item = kind;
        while let Some(inner) = item.other.get("base").filter(|_| item.encoding == "inplace") {
            item = self.layout.types.get(inner.as_str()?)?;
            label.name += &format!("[{}]", index / slot_count(item));
            index %= slot_count(item);
        }
        Some(Label { decoded: self.decode(item, slot, label.offset), ..label })
    }

    fn entry(&self, mut label: Label, mapping: &StorageType, start: U256, slot: U256) -> Option<Label> {
        let (mut keys, mut at) = (Vec::new(), slot);
        while at != start || keys.is_empty() {
            let [key, parent] = self.mappings?.key_and_parent(self.account, at)?;
            keys.push(key);
            at = parent;
        }
        let mut kind = mapping;
        for key in keys.into_iter().rev() {
            let key =
                display(self.layout.types.get(kind.key.as_ref()?)?, key).unwrap_or_else(|| B256::from(key).to_string());
            label.name += &format!("[{key}]");
            label.keys.push(key);
            kind = self.layout.types.get(kind.value.as_ref()?)?;
        }
        Some(Label { held: kind.label.clone(), decoded: self.decode(kind, slot, 0), ..label })
    }

    fn bytes(&self, label: Label, start: U256, slot: U256) -> Option<Label> {
        let heads = self.changes.get(&start)?;
        if slot != start {
            let index = data_slots(start, heads[1]).position(|data| data == slot)?;
            return Some(Label { name: format!("{}[{index}]", label.name), held: "bytes32".into(), ..label });
        }
        let decoded = [0, 1].map(|side| {
            let head = heads[side];
            let data = data_slots(start, head).map_while(|slot| self.changes.get(&slot)).map(|words| words[side]);
            let (words, length): (Vec<_>, usize) =
                if head.bit(0) { (data.collect(), head.saturating_to()) } else { (vec![head], head.byte(0).into()) };
            let bytes: Vec<u8> = words.iter().flat_map(U256::to_be_bytes::<32>).take(length / 2).collect();
            if label.held == "string" { String::from_utf8_lossy(&bytes).into() } else { hex::encode_prefixed(bytes) }
        });
        Some(Label { decoded: Some(decoded), ..label })
    }

    fn decode(&self, kind: &StorageType, slot: U256, offset: usize) -> Option<[String; 2]> {
        let unused = 8 * 32_usize.checked_sub(kind.number_of_bytes.parse().ok()?)?;
        let [old, new] = self.changes.get(&slot)?.map(|word| {
            let left = (word >> (8 * offset)) << unused;
            let word = match &kind.label {
                name if name.starts_with("bytes") => left,
                name if name.starts_with("int") => left.arithmetic_shr(unused),
                _ => left >> unused,
            };
            display(kind, word)
        });
        Some([old?, new?])
    }
}

/// An ABI word of an elementary type, as text.
fn display(kind: &StorageType, word: U256) -> Option<String> {
    let kind =
        DynSolType::parse(&kind.label).ok().filter(|_| kind.encoding == "inplace" && !kind.label.ends_with(']'))?;
    kind.abi_decode(&word.to_be_bytes::<32>()).ok().as_ref().map(text::display)
}

fn slot_count(kind: &StorageType) -> U256 {
    kind.number_of_bytes.parse::<U256>().unwrap_or_default().div_ceil(U256::from(32)).max(U256::ONE)
}

fn consecutive(first: U256, count: usize) -> impl Iterator<Item = U256> {
    (0..count.min(MAX_SLOTS)).map(move |index| first.wrapping_add(U256::from(index)))
}

/// The slots with the data of a long `bytes` or `string`, whose own slot holds `head`.
fn data_slots(slot: U256, head: U256) -> impl Iterator<Item = U256> {
    let length = if head.bit(0) { head.saturating_to::<usize>() / 2 } else { 0 };
    consecutive(keccak256(B256::from(slot)).into(), length.div_ceil(32))
}

/// `getStorageSlots`.
pub(super) fn slots_of(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let (account, name) = (arguments.address(0)?, arguments.text(1)?);
    let layout = contracts::deployed_at(call, account).and_then(|(_, contract)| contract.storage.clone());
    let layout =
        layout.ok_or_else(|| CheatError::Unsupported(format!("{account} has no known storage layout").into()))?;
    let variable = layout.storage.iter().find(|variable| variable.label.eq_ignore_ascii_case(&name));
    let found = variable.and_then(|it| it.slot.parse::<U256>().ok().zip(layout.types.get(&it.storage_type)));
    let (slot, kind) =
        found.ok_or_else(|| CheatError::new(format!("variable '{name}' not found in storage layout")))?;
    let slots: Vec<_> = match kind.encoding.as_str() {
        "inplace" => consecutive(slot, slot_count(kind).saturating_to()).collect(),
        "bytes" => std::iter::once(slot).chain(data_slots(slot, journal::load(call.machine, account, slot))).collect(),
        _ => return Err(CheatError::new("cannot get storage slots for variables with mapping or dynamic array types")),
    };
    Ok(returns::list(slots.into_iter()))
}
