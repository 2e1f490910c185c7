//! Checks a storage upgrade by the rules of OpenZeppelin's upgrades-core: the variables are aligned by minimal edit
//! distance, and each edit that corrupts existing storage is reported. Variables may be appended, a gap may shrink if
//! its end stays put, and renames and retypes may be annotated. Unlike in upgrades-core, a struct may grow wherever no
//! stored byte moves, and no annotation excuses reordered members.

use super::{
    model::{Field, Layout},
    types::Type,
};
use alloy_primitives::U512;
use std::{cell::RefCell, collections::BTreeSet};

/// An upgrade-unsafe layout change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The affected namespace; `None` for ordinary state variables.
    pub namespace: Option<String>,
    /// The kind of change.
    pub kind: ChangeKind,
    /// The variable's index in the old layout, if any.
    pub before: Option<usize>,
    /// The variable's index in the new layout, if any.
    pub after: Option<usize>,
}

/// The kinds of changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ChangeKind {
    /// A new variable overlaps existing ones.
    Inserted,
    /// A variable was deleted.
    Deleted,
    /// A variable's name and type both changed.
    Replaced,
    /// A variable's name changed.
    Renamed,
    /// A variable's type changed.
    Retyped,
    /// A variable's slot or offset changed.
    Moved,
    /// A namespace was deleted.
    NamespaceDeleted,
}

/// A step of an edit script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum EditStep {
    /// The same variable, or a gap replaced by a variable with the same end.
    Keep,
    Change(ChangeKind, usize, usize),
    Insert(usize),
    Append,
    Delete(usize),
}

/// Edit costs: substituting a different variable, inserting and deleting.
const CHANGE: u32 = 3;
const INSERTION: u32 = 2;
const DELETION: u32 = 2;
/// The cost of a change that keeps the variable's identity.
const SMALL_CHANGE: u32 = 1;
/// The deepest type nesting followed, since a struct may be recursive.
const MAX_DEPTH: usize = 6;

impl Layout {
    /// The unsafe changes in an upgrade to `after`, in order. Empty for a safe upgrade.
    pub fn changes_to(&self, after: &Self) -> Vec<Change> {
        let comparison = Comparison { before: self, after, open: RefCell::default() };
        let of = |namespace: Option<&String>, before: &[Field], after: &[Field]| {
            let changes = comparison.fields(before, after, true);
            let converted = changes.into_iter().map(|(kind, before, after)| Change {
                namespace: namespace.cloned(),
                kind,
                before,
                after,
            });
            converted.collect::<Vec<_>>()
        };
        let mut changes = of(None, &self.fields, &after.fields);
        for (name, fields) in &self.namespaces {
            match after.namespaces.get(name) {
                Some(now) => changes.extend(of(Some(name), fields, now)),
                None if fields.is_empty() => {}
                None => changes.push(Change {
                    namespace: Some(name.clone()),
                    kind: ChangeKind::NamespaceDeleted,
                    before: None,
                    after: None,
                }),
            }
        }
        changes
    }

    /// The variables of a namespace, or the ordinary state variables for `None`.
    pub fn fields_of(&self, namespace: Option<&str>) -> &[Field] {
        match namespace {
            None => &self.fields,
            Some(name) => self.namespaces.get(name).map_or(&[], Vec::as_slice),
        }
    }

    /// The members of a struct.
    pub(super) fn members(&self, name: &str) -> &[Field] {
        self.structs.get(name).map_or(&[], Vec::as_slice)
    }
}

/// Two layouts that are compared.
struct Comparison<'a> {
    before: &'a Layout,
    after: &'a Layout,
    /// The struct pairs being compared. A recursive occurrence is assumed to be compatible.
    open: RefCell<BTreeSet<(String, String)>>,
}

impl Comparison<'_> {
    /// The unsafe changes from `before` to `after`, each with the variable's old and new index.
    fn fields(
        &self,
        before: &[Field],
        after: &[Field],
        may_grow: bool,
    ) -> Vec<(ChangeKind, Option<usize>, Option<usize>)> {
        let has_room = |i: usize| before.get(i + 1).map_or(may_grow, Field::is_gap) && !before[i].is_gap();
        let steps = align(before.len(), after.len(), |i, j| self.field(&before[i], &after[j], has_room(i)));
        let unsafe_step = |step: EditStep| match step {
            EditStep::Keep => None,
            EditStep::Append => (!may_grow).then_some((ChangeKind::Inserted, None, None)),
            EditStep::Insert(j) => {
                let taken = before.iter().filter(|field| !field.is_gap()).any(|field| field.overlaps(&after[j]));
                taken.then_some((ChangeKind::Inserted, None, Some(j)))
            }
            EditStep::Delete(i) => Some((ChangeKind::Deleted, Some(i), None)),
            EditStep::Change(kind, i, j) => Some((kind, Some(i), Some(j))),
        };
        steps.into_iter().filter_map(unsafe_step).collect()
    }

    /// The change between two variables and its cost; `None` if they match. A gap may shrink if its end stays put.
    /// Replacing it by a variable with the same end is safe too, but has a cost. A variable that `has_room` may grow.
    fn field(&self, before: &Field, after: &Field, has_room: bool) -> Option<(Option<ChangeKind>, u32)> {
        let is_annotated = after.renamed_from.as_ref() == Some(&before.name);
        let is_renamed = !is_annotated
            && (after.name != before.name
                || (after.renamed_from.is_some() && after.renamed_from != before.renamed_from));
        let is_retyped = is_retyped_from(before, after) && !self.moves_members(&before.ty, &after.ty, MAX_DEPTH);
        let type_change = if is_retyped { None } else { self.ty(&before.ty, &after.ty, has_room) };
        let is_resized = before.end - before.begin != after.end - after.begin;
        let is_moved = before.begin != after.begin || is_resized && !has_room;
        if after.retyped_from.is_some() && (is_moved || is_resized) {
            Some((Some(ChangeKind::Moved), SMALL_CHANGE))
        } else if is_renamed && ends_like_gap(before, after) {
            Some((None, SMALL_CHANGE))
        } else if type_change == Some(TypeChange::ArrayShrunk) && ends_like_gap(before, after) {
            None
        } else if is_renamed && type_change.is_some() {
            Some((Some(ChangeKind::Replaced), CHANGE))
        } else if is_renamed {
            Some((Some(ChangeKind::Renamed), CHANGE))
        } else if type_change.is_some() {
            Some((Some(ChangeKind::Retyped), SMALL_CHANGE))
        } else {
            is_moved.then_some((Some(ChangeKind::Moved), SMALL_CHANGE))
        }
    }

    /// The incompatibility between two types, if any.
    fn ty(&self, before: &Type, after: &Type, may_grow: bool) -> Option<TypeChange> {
        let differs = |differs: bool| differs.then_some(TypeChange::Other);
        match (before, after) {
            (Type::Contract, Type::Contract) => None,
            (Type::Contract, Type::Value(name, _)) | (Type::Value(name, _), Type::Contract) => {
                differs(name != "address")
            }
            (Type::Value(one, _), Type::Value(other, _)) | (Type::Bytes(one), Type::Bytes(other)) => {
                differs(one != other)
            }
            (Type::Function { external: one }, Type::Function { external: other }) => differs(one != other),
            (Type::Alias(one), Type::Alias(other)) => differs(one != other),
            (Type::Enum(one), Type::Enum(other)) => differs(!is_enum_grown(one, other)),
            (Type::Struct(one), Type::Struct(other)) => differs(!self.is_same_struct(one, other, may_grow)),
            (Type::Mapping(key, value), Type::Mapping(new_key, new_value)) => {
                // Mapping values have room to grow.
                self.ty(key, new_key, false).or_else(|| self.ty(value, new_value, true)).map(|_| TypeChange::Other)
            }
            (Type::Array(item, length), Type::Array(new_item, new_length)) => match (length, new_length) {
                (Some(length), Some(new)) if new < length => Some(TypeChange::ArrayShrunk),
                (Some(length), Some(new)) if new > length && !may_grow => Some(TypeChange::Other),
                (Some(_), None) | (None, Some(_)) => Some(TypeChange::Other),
                _ => self.ty(item, new_item, false).map(|_| TypeChange::Other),
            },
            _ => Some(TypeChange::Other),
        }
    }

    /// Whether a struct member within these types keeps its name but changes its offset.
    fn moves_members(&self, before: &Type, after: &Type, depth: usize) -> bool {
        let inside = |before, after| depth > 0 && self.moves_members(before, after, depth - 1);
        match (before, after) {
            (Type::Struct(old), Type::Struct(new)) => {
                self.before.members(old).iter().filter(|member| !member.is_gap()).any(|old| {
                    let same = self.after.members(new).iter().find(|new| new.name == old.name);
                    same.is_some_and(|new| new.begin != old.begin || inside(&old.ty, &new.ty))
                })
            }
            (Type::Mapping(_, old), Type::Mapping(_, new)) | (Type::Array(old, _), Type::Array(new, _)) => {
                inside(old, new)
            }
            _ => false,
        }
    }

    fn is_same_struct(&self, before: &str, after: &str, may_grow: bool) -> bool {
        let slots = |members: &[Field]| members.last().map(|last| last.end.div_ceil(U512::from(32)));
        // A struct may grow into the unused bytes of its last slot.
        let may_grow = may_grow || slots(self.before.members(before)) == slots(self.after.members(after));
        let pair = (before.to_owned(), after.to_owned());
        if !self.open.borrow_mut().insert(pair.clone()) {
            return true;
        }
        let changes = self.fields(self.before.members(before), self.after.members(after), may_grow);
        self.open.borrow_mut().remove(&pair);
        changes.is_empty()
    }
}

/// An incompatibility between two types.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TypeChange {
    /// A fixed-size array is shorter.
    ArrayShrunk,
    Other,
}

/// Whether `before` is a gap and `after` ends at the same byte.
fn ends_like_gap(before: &Field, after: &Field) -> bool {
    before.is_gap() && before.end == after.end
}

/// Whether `after` is annotated as retyped from the type of `before`.
fn is_retyped_from(before: &Field, after: &Field) -> bool {
    let plain = |name: &str| {
        let words = name.split(' ').filter(|word| !matches!(*word, "contract" | "struct" | "enum"));
        let joined = words.collect::<Vec<_>>().join(" ");
        joined.replace("(struct ", "(").replace("(enum ", "(").replace("(contract ", "(")
    };
    after.retyped_from.as_ref().is_some_and(|annotated| plain(annotated) == plain(&before.type_name))
}

/// Whether an enum has the same size, and at most has members appended.
fn is_enum_grown(before: &[String], after: &[String]) -> bool {
    let is_large = |members: &[String]| members.len() > 256;
    after.starts_with(before) && is_large(before) == is_large(after)
}

/// The cheapest edit script between lists of these lengths. `change` gives the kind and cost of a substitution.
/// Appending is free.
fn align(
    before: usize,
    after: usize,
    change: impl Fn(usize, usize) -> Option<(Option<ChangeKind>, u32)>,
) -> Vec<EditStep> {
    let width = after + 1;
    // The cost and last step of the best edit script from the first `i` old items to the first `j` new items.
    let mut cells: Vec<(u32, EditStep)> = vec![(0, EditStep::Keep); (before + 1) * width];
    for i in 0..=before {
        for j in 0..=after {
            let cost = |i: usize, j: usize| cells[i * width + j].0;
            let mut ways: Vec<(u32, EditStep)> = Vec::with_capacity(3);
            if i > 0 && j > 0 {
                ways.push(match change(i - 1, j - 1) {
                    None => (cost(i - 1, j - 1), EditStep::Keep),
                    Some((None, price)) => (cost(i - 1, j - 1) + price, EditStep::Keep),
                    Some((Some(kind), price)) => (cost(i - 1, j - 1) + price, EditStep::Change(kind, i - 1, j - 1)),
                });
            }
            if j > 0 {
                let is_beyond = j > before;
                let (price, step) =
                    if is_beyond { (0, EditStep::Append) } else { (INSERTION, EditStep::Insert(j - 1)) };
                ways.push((cost(i, j - 1) + price, step));
            }
            if i > 0 {
                ways.push((cost(i - 1, j) + DELETION, EditStep::Delete(i - 1)));
            }
            if let Some(best) = ways.into_iter().min_by_key(|(cost, _)| *cost) {
                cells[i * width + j] = best;
            }
        }
    }
    let (mut i, mut j, mut steps) = (before, after, Vec::new());
    while i > 0 || j > 0 {
        let step = cells[i * width + j].1;
        steps.push(step);
        (i, j) = match step {
            EditStep::Keep | EditStep::Change(..) => (i - 1, j - 1),
            EditStep::Insert(_) | EditStep::Append => (i, j - 1),
            EditStep::Delete(_) => (i - 1, j),
        };
    }
    steps.reverse();
    steps
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The edit script between two strings, in which each letter is a variable name.
    fn steps(before: &str, after: &str) -> String {
        let (before, after): (Vec<char>, Vec<char>) = (before.chars().collect(), after.chars().collect());
        let change = |i: usize, j: usize| (before[i] != after[j]).then_some((Some(ChangeKind::Renamed), CHANGE));
        let converted = align(before.len(), after.len(), change).into_iter().map(|step| match step {
            EditStep::Keep => '=',
            EditStep::Change(..) => '~',
            EditStep::Insert(_) => '+',
            EditStep::Append => '>',
            EditStep::Delete(_) => '-',
        });
        converted.collect()
    }

    #[test]
    fn the_edit_script_is_minimal() {
        for (before, after, expected) in [
            ("abc", "abc", "==="),
            ("ab", "abcd", "==>>"),
            ("abc", "ac", "=-="),
            ("abc", "axbc", "=+=="),
            ("abc", "axc", "=~="),
            ("", "ab", ">>"),
            ("ab", "", "--"),
        ] {
            assert_eq!(steps(before, after), expected, "{before} {after}");
        }
    }

    proptest! {
        #[test]
        fn the_edit_script_covers_both_lists(before in "[a-d]{0,8}", after in "[a-d]{0,8}") {
            let steps = steps(&before, &after);
            let of = |kinds: &str| steps.chars().filter(|step| kinds.contains(*step)).count();
            prop_assert_eq!((of("=~-"), of("=~+>")), (before.len(), after.len()));
        }

        #[test]
        fn appending_is_safe_and_free(before in "[a-z]{0,8}", more in "[a-z]{0,8}") {
            prop_assert_eq!(steps(&before, &format!("{before}{more}")), "=".repeat(before.len()) + &">".repeat(more.len()));
        }
    }
}
