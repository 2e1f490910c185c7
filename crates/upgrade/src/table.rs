//! Builds the table of a layout change: the old and the new contents of the affected slots, side by side.

use alloy_primitives::{U256, U512};
use bellwether_evm::code::{Layout, LayoutChange, PathStep, StorageField, StorageType, StoredValue};
use bellwether_oracle::proof::{LayoutTable, SlotRow};
use std::collections::BTreeSet;

/// The most slots in a table. Heuristic: a hover has about as many lines.
const MAX_ROWS: usize = 8;
/// The most slots of one variable that are compared. Heuristic.
const MAX_SLOTS: u64 = 32;

/// The table of a group of changes; `None` if no slot differs.
pub(super) fn of_changes(layouts: [&Layout; 2], group: &[LayoutChange], since: &str) -> Option<LayoutTable> {
    let [old_layout, new_layout] = layouts;
    let namespace = group.first()?.namespace.as_deref();
    let old_fields = old_layout.fields_of(namespace);
    let new_fields = new_layout.fields_of(namespace);
    let namespace_start = if namespace.is_some() { first_slot(old_fields, new_fields) } else { None };

    let mut rows = Vec::new();
    for slot in affected_slots(group, old_fields, new_fields) {
        let old = describe(old_layout, old_fields, slot);
        let new = describe(new_layout, new_fields, slot);
        if old != new {
            rows.push(SlotRow { slot: slot_label(slot, namespace_start), old, new });
        }
    }
    if rows.is_empty() {
        return None;
    }
    let omitted = rows.len().saturating_sub(MAX_ROWS);
    rows.truncate(MAX_ROWS);
    Some(LayoutTable { since: since.to_owned(), rows, omitted })
}

/// The slots of the changed variables, in either layout.
fn affected_slots(group: &[LayoutChange], old_fields: &[StorageField], new_fields: &[StorageField]) -> BTreeSet<U256> {
    let mut slots = BTreeSet::new();
    for change in group {
        if let Some(index) = change.before {
            slots.extend(slots_of(&old_fields[index]));
        }
        if let Some(index) = change.after {
            slots.extend(slots_of(&new_fields[index]));
        }
    }
    slots
}

/// The slot at which the earlier of the two layouts begins.
fn first_slot(old_fields: &[StorageField], new_fields: &[StorageField]) -> Option<U256> {
    let first_fields = old_fields.first().into_iter().chain(new_fields.first());
    first_fields.map(|field| slot_of(field.begin)).min()
}

fn slot_of(byte: U512) -> U256 {
    (byte / U512::from(32)).to()
}

/// The slots of a struct, or else a variable's first.
fn slots_of(field: &StorageField) -> impl Iterator<Item = U256> {
    let first = slot_of(field.begin);
    let count = match field.ty {
        StorageType::Struct(_) => (field.end - field.begin).div_ceil(U512::from(32)).saturating_to::<u64>(),
        _ => 1,
    };
    (0..count.min(MAX_SLOTS)).map(move |offset| first.wrapping_add(U256::from(offset)))
}

/// `+2` for a slot of a namespace, `2` for a low slot, and the first hex digits for a hashed one.
fn slot_label(slot: U256, namespace_start: Option<U256>) -> String {
    if let Some(start) = namespace_start {
        let offset = slot - start;
        if offset.bit_len() <= 32 {
            return format!("+{offset}");
        }
    }
    if slot.bit_len() <= 32 {
        return slot.to_string();
    }
    let hex = format!("{slot:#066x}");
    format!("{hex:.10}…")
}

/// The declarations of the values in a slot: `address owner, bool paused`.
fn describe(layout: &Layout, fields: &[StorageField], slot: U256) -> String {
    let values = layout.values_in(fields.iter(), slot);
    let mut declarations: Vec<String> = values.iter().map(declaration).collect();
    // The packed elements of an array all have the array's declaration.
    declarations.dedup();
    declarations.join(", ")
}

/// The type and the name of a variable or struct member: `uint64 config.fee`. The name ends at an array or a mapping.
fn declaration(value: &StoredValue<'_>) -> String {
    let mut innermost = value.variable;
    let mut names = vec![innermost.name.as_str()];
    for step in &value.path {
        let PathStep::Member { member, .. } = *step else { break };
        names.push(member.name.as_str());
        innermost = member;
    }
    format!("{} {}", innermost.type_name, names.join("."))
}
