//! Shows the old and the new layout of the slots that a change concerns, side by side.

use crate::{
    escape::{code_span, escape_markdown},
    model::Finding,
};
use alloy_primitives::{U256, U512};
use bellwether_evm::code::{Layout, LayoutChange, StorageField, StorageType, StoredValue};
use bellwether_oracle::witness::{LayoutTable, SlotRow};
use std::{collections::BTreeSet, fmt::Write};

/// The most slots in a table. Heuristic: a hover has about as many lines.
const MAX_ROWS: usize = 8;
/// The most slots of one variable that are compared. Heuristic.
const MAX_SLOTS: u64 = 32;

/// The table of a group of changes; `None` if no slot differs.
pub(super) fn of_changes([old, new]: [&Layout; 2], group: &[LayoutChange], since: &str) -> Option<LayoutTable> {
    let namespace = group.first()?.namespace.as_deref();
    let fields = [old, new].map(|layout| layout.fields_of(namespace));
    let changed =
        group.iter().flat_map(|change| [change.before.map(|at| &fields[0][at]), change.after.map(|at| &fields[1][at])]);
    let slots = BTreeSet::from_iter(changed.flatten().flat_map(slots_of));
    // A namespace's slots are counted from its start.
    let start = fields.iter().filter_map(|fields| fields.first()).map(|field| slot_of(field.begin)).min();
    let start = start.filter(|_| namespace.is_some());
    let row = |slot: U256| {
        let [old, new] = [(old, fields[0]), (new, fields[1])].map(|(layout, fields)| describe(layout, fields, slot));
        let slot = match start.map(|start| slot - start) {
            Some(offset) if offset.bit_len() <= 32 => format!("+{offset}"),
            _ if slot.bit_len() <= 32 => slot.to_string(),
            _ => format!("{:.10}…", format!("{slot:#066x}")),
        };
        (old != new).then_some(SlotRow { slot, old, new })
    };
    let mut rows = Vec::from_iter(slots.into_iter().filter_map(row));
    let omitted = rows.drain(rows.len().min(MAX_ROWS)..).count();
    (!rows.is_empty()).then(|| LayoutTable { since: since.to_owned(), rows, omitted })
}

fn slot_of(byte: U512) -> U256 {
    (byte / U512::from(32)).to()
}

/// The slots of a struct, or else a variable's first.
fn slots_of(field: &StorageField) -> impl Iterator<Item = U256> {
    let count = match field.ty {
        StorageType::Struct(_) => (field.end - field.begin).div_ceil(U512::from(32)).saturating_to::<u64>(),
        _ => 1,
    };
    (0..count.min(MAX_SLOTS)).map(|offset| slot_of(field.begin).wrapping_add(U256::from(offset)))
}

/// The declarations of what a slot holds: `address owner, bool paused`.
fn describe(layout: &Layout, fields: &[StorageField], slot: U256) -> String {
    use bellwether_evm::code::PathStep;
    let declaration = |value: &StoredValue<'_>| {
        let members = value.path.iter().map_while(|step| match step {
            PathStep::Member { member, .. } => Some(*member),
            PathStep::Index(_) | PathStep::Key { .. } => None,
        });
        let fields = Vec::from_iter([value.variable].into_iter().chain(members));
        let name = Vec::from_iter(fields.iter().map(|field| field.name.as_str())).join(".");
        format!("{} {name}", fields[fields.len() - 1].type_name)
    };
    let mut declarations = Vec::from_iter(layout.values_in(fields.iter(), slot).iter().map(declaration));
    declarations.dedup();
    declarations.join(", ")
}

impl Finding {
    /// For a layout change, both layouts as a Markdown table.
    pub fn layouts_as_markdown(&self) -> Option<String> {
        let LayoutTable { since, rows, omitted } = self.witness.layouts.as_ref()?;
        let cell = |text: &str| if text.is_empty() { String::new() } else { code_span(text) };
        let mut text = format!("| Slot | In {} | Now |\n|---|---|---|\n", escape_markdown(since));
        for SlotRow { slot, old, new } in rows {
            let _ = writeln!(text, "| {slot} | {} | {} |", cell(old), cell(new));
        }
        if *omitted > 0 {
            let _ = writeln!(text, "| {omitted} more | | |");
        }
        Some(text)
    }

    /// For a layout change, both layouts in columns of text, indented by two spaces.
    pub fn layouts_as_text(&self) -> Option<String> {
        let LayoutTable { since, rows, omitted } = self.witness.layouts.as_ref()?;
        let head = SlotRow { slot: "slot".to_owned(), old: format!("in {since}"), new: "now".to_owned() };
        let lines = || [&head].into_iter().chain(rows);
        let width = |cell: fn(&SlotRow) -> &String| lines().map(|row| cell(row).chars().count()).max().unwrap_or(0);
        let (slots, olds) = (width(|row| &row.slot), width(|row| &row.old));
        let mut text = String::new();
        for SlotRow { slot, old, new } in lines() {
            let _ = writeln!(text, "  {}", format!("{slot:slots$}  {old:olds$}  {new}").trim_end());
        }
        if *omitted > 0 {
            let _ = writeln!(text, "  and {omitted} more");
        }
        Some(text)
    }
}
