//! The edits that move an inserted variable behind those that are stored already.

use alloy_primitives::U512;
use bellwether_evm::code::{ChangeKind, Layout, LayoutChange, StorageField};
use bellwether_oracle::proof::Insertion;
use bellwether_source::compile::{Build, Span};
use bellwether_syntax::{edits::move_behind, tokens::tokens};

const SLOT_BYTES: U512 = U512::from_limbs([32, 0, 0, 0, 0, 0, 0, 0]);

/// `None` for another change, and if no move within the variable's own contract or struct restores the old layout.
pub(super) fn of([old, new]: [&Layout; 2], change: &LayoutChange, build: &Build) -> Option<Insertion> {
    let namespace = change.namespace.as_deref();
    let (stored, fields) = (old.fields_of(namespace), new.fields_of(namespace));
    if change.kind != ChangeKind::Inserted {
        return None;
    }
    let (variable, later) = fields[change.after?..].split_first()?;
    let old_field = |field: &StorageField| stored.iter().find(|old| old.name == field.name);
    let (file, declaration) = variable.declaration.filter(|_| old_field(variable).is_none())?;
    let source = build.source(file);
    let owner = source.semantics.contract_at(declaration).map(|contract| contract.span);
    let own_span = |field: &StorageField| {
        field
            .declaration
            .filter(|(of, span)| *of == file && owner.is_none_or(|owner| owner.contains(*span)))
            .map(|it| it.1)
    };

    let (passed, rest) = later.split_at(later.iter().position(StorageField::is_gap).unwrap_or(later.len()));
    let mut edits = move_behind(&source.text, declaration, own_span(passed.last()?)?)?;

    let is_in_place = |field: &StorageField, begin: U512| old_field(field).is_none_or(|old| old.begin == begin);
    let mut end = fields[..change.after?].last().map_or(fields[0].begin, |field| field.end);
    for field in passed.iter().chain([variable]) {
        let begin = begin_after(end, field);
        if !is_in_place(field, begin) {
            return None;
        }
        end = begin + (field.end - field.begin);
    }
    if let Some((gap, behind)) = rest.split_first() {
        let begin = begin_after(end, gap);
        let old_gap = stored.iter().find(|old| old.is_gap() && old.begin <= begin && begin < old.end)?;
        if !behind.iter().all(|field| field.is_gap() || is_in_place(field, field.begin - gap.end + old_gap.end)) {
            return None;
        }
        let length = own_span(gap).and_then(|span| length_in(&source.text, span))?;
        edits.push((length, ((old_gap.end - begin) / SLOT_BYTES).to_string()));
    }
    Some(Insertion { name: variable.name.clone(), source: file, edits })
}

/// Where solc puts a field if the one before it ends at `end`.
fn begin_after(end: U512, field: &StorageField) -> U512 {
    let next_slot = end.div_ceil(SLOT_BYTES) * SLOT_BYTES;
    if field.is_value() && end + (field.end - field.begin) <= next_slot { end } else { next_slot }
}

/// The number in `uint256[50] __gap`.
fn length_in(text: &str, declaration: Span) -> Option<Span> {
    let tokens = tokens(declaration.text(text));
    let [element, open, length, close, ..] = &tokens[..] else { return None };
    let is_gap_of_words =
        matches!(element.text, "uint" | "uint256" | "bytes32") && [open.text, close.text] == ["[", "]"];
    let span = Span::new(declaration.start + length.start as u32, declaration.start + length.end() as u32);
    (is_gap_of_words && length.text.parse::<u64>().is_ok()).then_some(span)
}
