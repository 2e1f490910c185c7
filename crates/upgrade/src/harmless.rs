//! Recognises the layout changes after which every stored value that is still declared is where it was: a renamed member, and a
//! deletion that moves nothing. They are reported as information.

use bellwether_evm::code::{ChangeKind, Clash, Layout, LayoutChange, Leaf};

const KEEP_THE_SLOT: &str = "Nothing has moved. A later version must not put a new variable in its place.";

/// The title and the explanation of a change that no other one follows; `None` if stored data may be misread.
pub(super) fn describe([old, new]: [&Layout; 2], change: &LayoutChange) -> Option<(String, &'static str)> {
    let clashes = old.clashes(new, change);
    match change.kind {
        ChangeKind::Deleted if clashes.is_empty() => {
            let variable = &old.fields_of(change.namespace.as_deref())[change.before?];
            Some((format!("`{}` is gone, and what it stored stays", variable.name), KEEP_THE_SLOT))
        }
        // A new namespace may be the old one under another id.
        ChangeKind::NamespaceDeleted if new.namespaces.keys().all(|name| old.namespaces.contains_key(name)) => {
            Some((format!("nothing reads the namespace `{}` any more", change.namespace.as_deref()?), KEEP_THE_SLOT))
        }
        ChangeKind::Retyped => of_members([old, new], change, &clashes),
        _ => None,
    }
}

/// Whether only the annotation of a rename is new, and the old layout has the new name already. Older manifests omit annotations.
pub(super) fn is_earlier_rename([old, new]: [&Layout; 2], change: &LayoutChange) -> bool {
    let (ChangeKind::Renamed, Some(before), Some(after)) = (change.kind, change.before, change.after) else {
        return false;
    };
    let old_fields = old.fields_of(change.namespace.as_deref());
    let (before, after) = (&old_fields[before], &new.fields_of(change.namespace.as_deref())[after]);
    let is_former_name_used = old_fields.iter().any(|field| Some(&field.name) == after.renamed_from.as_ref());
    (&before.name, before.begin) == (&after.name, after.begin) && !is_former_name_used
}

fn of_members([old, new]: [&Layout; 2], change: &LayoutChange, clashes: &[Clash]) -> Option<(String, &'static str)> {
    let kept = old.kept(new, change);
    let is_kept = |leaf: &Leaf| kept.iter().any(|pair| pair.before.name == leaf.name);
    let is_rename = |clash: &Clash| has_same_place(clash) && !is_kept(&clash.before) && !is_kept(&clash.after);
    if !kept.iter().all(has_same_place) || !clashes.iter().all(is_rename) {
        return None;
    }
    if let Some(Clash { before, after }) = clashes.first() {
        let title = format!("`{}` is now called `{}`", before.name, after.name);
        return Some((title, "It has the same place and type, and keeps its stored values."));
    }
    let variable = &old.fields_of(change.namespace.as_deref())[change.before?];
    let deleted = old.leaves(variable).into_iter().find(|leaf| !is_kept(leaf)).filter(|_| !kept.is_empty())?;
    Some((format!("`{}` is gone, and what it stored stays", deleted.name), KEEP_THE_SLOT))
}

fn has_same_place(Clash { before, after }: &Clash) -> bool {
    (&before.route, before.begin, before.end, &before.ty) == (&after.route, after.begin, after.end, &after.ty)
}
