//! Names and decodes changed slots in the format of forge's state diffs.

use crate::code::{Layout, PathStep, StorageField, StorageType, StoredValue};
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
    pub(super) layout: &'a Layout,
    pub(super) mappings: Option<&'a Mappings>,
    pub(super) changes: &'a BTreeMap<U256, [U256; 2]>,
}

impl<'a> Labels<'a> {
    pub(super) fn of(&self, slot: U256) -> Option<Label> {
        let values = self.values_in(slot);
        match values.first() {
            Some(first) => self.label(&values, first.variable, 0, slot),
            None => self.data_label(slot),
        }
    }

    /// Forge names the first slot of a mapping's value, and none in a dynamic array.
    fn values_in(&self, slot: U256) -> Vec<StoredValue<'a>> {
        let declared = self.layout.values_in(self.layout.fields.iter(), slot);
        let hashed = self.mappings.and_then(|mappings| mappings.key_and_parent(self.account, slot));
        let Some([key, parent]) = hashed.filter(|_| declared.is_empty()) else { return declared };
        let behind = |mapping| self.layout.values_behind(mapping, &key.to_be_bytes::<32>(), U256::ZERO);
        self.values_in(parent).iter().flat_map(behind).collect()
    }

    /// The label of `field`, which the first `depth` steps of each value lead to.
    fn label(&self, values: &[StoredValue<'_>], field: &StorageField, depth: usize, slot: U256) -> Option<Label> {
        let (value, steps) = (values.first()?, &values.first()?.path[depth..]);
        let mut label = Label {
            name: field.name.clone(),
            declared: field.type_name.clone(),
            held: field.type_name.clone(),
            offset: usize::from(field.begin.byte(0) % 32),
            ..Label::default()
        };
        if let StorageType::Struct(_) = field.ty {
            let mut members = values.chunk_by(|one, other| one.path[depth] == other.path[depth]).filter_map(|values| {
                let PathStep::Member { member, .. } = values[0].path[depth] else { return None };
                self.label(values, member, depth + 1, slot)
            });
            if self.layout.slots_of(&field.ty)? > U256::ONE {
                return members
                    .next()
                    .map(|member| Label { name: format!("{}.{}", field.name, member.name), ..member });
            }
            return Some(Label { members: members.collect(), ..label });
        }
        for (position, step) in steps.iter().enumerate() {
            match (step, &field.ty) {
                (PathStep::Key { ty, key }, StorageType::Mapping(..)) => {
                    let key = display(ty, U256::from_be_slice(key)).unwrap_or_else(|| hex::encode_prefixed(key));
                    label.name += &format!("[{key}]");
                    label.held = label.held.split_once(" => ")?.1.strip_suffix(')')?.to_owned();
                    label.keys.push(key);
                }
                // Forge counts the slots of a packed array.
                (PathStep::Index(index), StorageType::Array(..)) => {
                    let per_slot = if position + 1 == steps.len() { 32 / value.bytes() } else { 1 };
                    label.name += &format!("[{}]", index / U256::from(per_slot));
                }
                _ => return Some(label),
            }
        }
        label.decoded = match value.ty {
            StorageType::Mapping(..) if steps.is_empty() => return None,
            StorageType::Bytes(name) if steps.is_empty() => Some(self.decode_bytes(name == "string", slot)?),
            _ => self.decode(value, slot),
        };
        Some(label)
    }

    /// The label of a slot with the data of a long `bytes` or `string` whose own slot has changed too.
    fn data_label(&self, slot: U256) -> Option<Label> {
        self.changes.iter().find_map(|(start, [_, head])| {
            let values = self.layout.values_in(self.layout.fields.iter(), *start);
            let value = values.first().filter(|value| matches!(value.ty, StorageType::Bytes(_)))?;
            let index = data_slots(*start, *head).position(|data| data == slot)?;
            let label = self.label(&values, value.variable, 0, *start)?;
            Some(Label { name: format!("{}[{index}]", label.name), held: "bytes32".into(), decoded: None, ..label })
        })
    }

    fn decode_bytes(&self, is_text: bool, slot: U256) -> Option<[String; 2]> {
        let heads = self.changes.get(&slot)?;
        Some([0, 1].map(|side| {
            let head = heads[side];
            let data = data_slots(slot, head).map_while(|slot| self.changes.get(&slot)).map(|words| words[side]);
            let (words, length): (Vec<_>, usize) =
                if head.bit(0) { (data.collect(), head.saturating_to()) } else { (vec![head], head.byte(0).into()) };
            let bytes: Vec<u8> = words.iter().flat_map(U256::to_be_bytes::<32>).take(length / 2).collect();
            if is_text { String::from_utf8_lossy(&bytes).into() } else { hex::encode_prefixed(bytes) }
        }))
    }

    fn decode(&self, value: &StoredValue<'_>, slot: U256) -> Option<[String; 2]> {
        let unused = 8 * (32 - value.bytes());
        let [old, new] = self.changes.get(&slot)?.map(|word| {
            let word = match (value.ty, value.read(word)) {
                (StorageType::Value(name, _), own) if name.starts_with("bytes") => own << unused,
                (StorageType::Value(name, _), own) if name.starts_with("int") => (own << unused).arithmetic_shr(unused),
                (_, own) => own,
            };
            display(value.ty, word)
        });
        Some([old?, new?])
    }
}

/// An ABI word of an elementary type, as text.
fn display(ty: &StorageType, word: U256) -> Option<String> {
    let StorageType::Value(name, _) = ty else { return None };
    DynSolType::parse(name).ok()?.abi_decode(&word.to_be_bytes::<32>()).ok().as_ref().map(text::display)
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
    let layout = Layout::of_solc(&layout);
    let variable = layout.fields.iter().find(|variable| variable.name.eq_ignore_ascii_case(&name));
    let variable = variable.ok_or_else(|| CheatError::new(format!("variable '{name}' not found in storage layout")))?;
    let slot: U256 = (variable.begin >> 5_usize).saturating_to();
    let slots: Vec<_> = match &variable.ty {
        StorageType::Bytes(_) => {
            std::iter::once(slot).chain(data_slots(slot, journal::load(call.machine, account, slot))).collect()
        }
        StorageType::Mapping(..) | StorageType::Array(_, None) => {
            return Err(CheatError::new("cannot get storage slots for variables with mapping or dynamic array types"));
        }
        ty => consecutive(slot, layout.slots_of(ty).unwrap_or(U256::ONE).saturating_to()).collect(),
    };
    Ok(returns::list(slots.into_iter()))
}
