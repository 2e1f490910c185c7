//! The edits that move an inserted variable behind those that are stored already.

use alloy_primitives::U512;
use bellwether_evm::code::{ChangeKind, Layout, LayoutChange, StorageField};
use bellwether_oracle::proof::Insertion;
use bellwether_source::compile::{Build, Span};

/// `None` for another change, and if the variable's own contract or struct has no place for it.
pub(super) fn of([old, new]: [&Layout; 2], change: &LayoutChange, build: &Build) -> Option<Insertion> {
    let namespace = change.namespace.as_deref();
    let (stored, fields) = (old.fields_of(namespace), new.fields_of(namespace));
    let (variable, later) = fields[change.after.filter(|_| change.kind == ChangeKind::Inserted)?..].split_first()?;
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
    let last = passed.last()?;
    let end = lines_of(&source.text, own_span(last)?)?.end;
    let lines = with_comments(&source.text, lines_of(&source.text, declaration)?);
    let mut edits = vec![(lines, String::new()), (Span::new(end, end), lines.text(&source.text).to_owned())];
    if let Some(gap) = rest.first() {
        let length = own_span(gap).and_then(|span| length_in(&source.text, span))?;
        let old_gap =
            stored.iter().find(|old| old.is_gap() && old.begin >= old_field(last).map_or(U512::MAX, |it| it.end))?;
        let size = variable.end - variable.begin;
        let is_packed = variable.is_value() && old_field(last)?.end + size <= old_gap.begin;
        let slots = if is_packed { U512::ZERO } else { size.div_ceil(U512::from(32)) };
        let left =
            ((old_gap.end - old_gap.begin) / U512::from(32)).checked_sub(slots).filter(|left| !left.is_zero())?;
        edits.push((length, left.to_string()));
    }
    Some(Insertion { name: variable.name.clone(), source: file, edits })
}

/// The whole lines of a declaration; `None` if they have other code.
fn lines_of(text: &str, declaration: Span) -> Option<Span> {
    let (before, after) = (&text[..declaration.start as usize], &text[declaration.end as usize..]);
    let start = before.trim_end_matches([' ', '\t']).strip_suffix('\n')?.len() + 1;
    let rest = &after[..=after.find('\n')?];
    let trailing = rest.trim_start_matches([';', ' ', '\t']).trim_end();
    (trailing.is_empty() || trailing.starts_with("//"))
        .then(|| Span::new(start as u32, declaration.end + rest.len() as u32))
}

/// Adds the comments right above some lines.
fn with_comments(text: &str, lines: Span) -> Span {
    let above = text[..lines.start as usize].split_inclusive('\n').rev();
    let is_comment = |line: &&str| ["//", "/*", "*"].iter().any(|start| line.trim_start().starts_with(start));
    Span::new(lines.start - above.take_while(is_comment).map(str::len).sum::<usize>() as u32, lines.end)
}

/// The number in `uint256[50] __gap`.
fn length_in(text: &str, declaration: Span) -> Option<Span> {
    let (ty, rest) = declaration.text(text).split_once('[').filter(|(ty, _)| ty.trim().starts_with("uint"))?;
    let digits = rest.split_once(']').filter(|(digits, _)| digits.parse::<u64>().is_ok())?.0;
    let start = declaration.start + ty.len() as u32 + 1;
    Some(Span::new(start, start + digits.len() as u32))
}
