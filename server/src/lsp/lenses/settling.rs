//! After a save, a lens keeps its last text, marked stale, until its code has a new verdict. So no line appears or disappears, and
//! no text is shown that only says that fuzzing has just begun.

use super::lens::Lens;
use std::collections::BTreeSet;

/// The new lenses, with earlier ones in place of those that are missing or inconclusive.
pub(super) fn keep_earlier<'a>(mut lenses: Vec<Lens<'a>>, mut earlier: Vec<Lens<'a>>) -> Vec<Lens<'a>> {
    let decided = BTreeSet::from_iter(lenses.iter().filter(|it| !it.is_inconclusive).map(subject));
    earlier.retain(|it| !decided.contains(&subject(it)));
    // An inconclusive text that has not changed is current.
    let is_repeated = |old: &Lens<'_>| lenses.iter().any(|new| new.title == old.title && subject(new) == subject(old));
    let repeated = BTreeSet::from_iter(earlier.iter().filter(|it| is_repeated(it)).map(subject));
    earlier.retain(|it| !repeated.contains(&subject(it)));
    let kept = BTreeSet::from_iter(earlier.iter().map(subject));
    lenses.retain(|it| !kept.contains(&subject(it)));
    lenses.extend(earlier.into_iter().map(|it| Lens { is_stale: true, finding: None, ..it }));
    lenses
}

/// Identifies the code of a lens across edits: its contract, and its function with the selector, or else its first line.
fn subject<'a>(lens: &Lens<'a>) -> (&'a str, &'a str, Option<[u8; 4]>) {
    let file = &lens.source.semantics;
    let contract = file.contract_name_at(lens.span);
    match file.function_at(lens.span).filter(|it| it.span.start == lens.span.start) {
        Some(function) => (contract, &function.name, function.selector),
        None => (contract, lens.span.text(&lens.source.text), None),
    }
}
