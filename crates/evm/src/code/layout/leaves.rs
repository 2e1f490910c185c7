//! A [`Leaf`] is a part of a variable that fits one slot: a struct member, an array element or a mapping value. A
//! [`Clash`] is a leaf of the new layout that overlaps a leaf of the old one.

use super::{
    compare::{Change, ChangeKind},
    model::{Field, Layout, data_slot, entry_slot, slot_and_byte},
    types::Type,
};
use alloy_primitives::{U256, U512};
use bellwether_source::compile::SourceRange;

/// The deepest nesting of structs, arrays and mappings followed. Heuristic.
const MAX_DEPTH: usize = 5;
/// The most elements examined per array. Heuristic.
const MAX_ITEMS: u64 = 4;
/// The most leaves examined per variable. Heuristic.
const MAX_LEAVES: usize = 256;

/// A hashing step from a slot to its data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Hop {
    /// The value of a mapping in this slot, for a key of this type.
    Key(U256, Type),
    /// The first element of the dynamic array in this slot.
    Item(U256),
}

/// An argument of a public variable's getter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GetterArgument {
    /// A key of a mapping.
    Key,
    /// An array index.
    Index(u64),
}

/// A part of a variable in one slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leaf {
    /// Its name: `positions[…].amount`.
    pub name: String,
    /// The name of the enclosing variable; its old name if a rename is annotated.
    pub variable: String,
    /// Its type.
    pub ty: Type,
    /// The compiler's name of the type; empty for array elements and mapping values.
    pub type_name: String,
    /// The hashing steps that lead to it; empty if it is stored in place.
    pub route: Vec<Hop>,
    /// Its first byte, relative to the end of `route` if there is one.
    pub begin: U512,
    /// Its exclusive end, in bytes.
    pub end: U512,
    /// The getter arguments that select it.
    pub arguments: Vec<GetterArgument>,
    /// The declaration of the variable.
    pub declaration: Option<SourceRange>,
    /// Its access path without the variable name.
    part: String,
}

/// Two different leaves that overlap in storage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Clash {
    /// The leaf of the old layout.
    pub before: Leaf,
    /// The leaf of the new layout.
    pub after: Leaf,
}

impl Layout {
    /// The leaves that, after `change`, read bytes written as another variable or type.
    pub fn clashes(&self, after: &Self, change: &Change) -> Vec<Clash> {
        let namespace = change.namespace.as_deref();
        let all = |layout: &Self, only: Option<usize>| -> Vec<Leaf> {
            let fields = layout.fields_of(namespace).iter().enumerate();
            let chosen = fields.filter(|(at, field)| only.is_none_or(|only| only == *at) && !field.is_gap());
            chosen.flat_map(|(_, field)| layout.leaves(field)).collect()
        };
        let written = all(self, if change.after.is_some() { None } else { change.before });
        let read = all(after, change.after);
        let mut clashes = Vec::new();
        for after in read {
            for before in written.iter().filter(|before| before.meets(&after)) {
                clashes.push(Clash { before: before.clone(), after: after.clone() });
            }
        }
        clashes
    }

    /// Pairs the old and new leaves of a moved or retyped variable.
    pub fn kept(&self, after: &Self, change: &Change) -> Vec<Clash> {
        let namespace = change.namespace.as_deref();
        let (Some(i), Some(j)) = (change.before, change.after) else { return Vec::new() };
        let written = self.leaves(&self.fields_of(namespace)[i]);
        let read = after.leaves(&after.fields_of(namespace)[j]);
        let same = |before: &Leaf| {
            read.iter().find(|after| after.variable == before.variable && after.part == before.part).cloned()
        };
        written.into_iter().filter_map(|before| Some(Clash { after: same(&before)?, before })).collect()
    }

    /// The leaves that `change` deletes.
    pub fn deleted(&self, change: &Change) -> Vec<Leaf> {
        let fields = self.fields_of(change.namespace.as_deref());
        let deleted = match (change.kind, change.before) {
            (ChangeKind::NamespaceDeleted, _) => fields,
            (ChangeKind::Deleted | ChangeKind::Replaced, Some(index)) => &fields[index..=index],
            _ => &[],
        };
        deleted.iter().filter(|field| !field.is_gap()).flat_map(|field| self.leaves(field)).collect()
    }

    /// The leaves that hold an internal function, which is stored as an offset into the code.
    pub fn code_pointers(&self) -> Vec<Leaf> {
        let variables = || self.fields.iter().chain(self.namespaces.values().flatten());
        if !variables().chain(self.structs.values().flatten()).any(|field| field.type_name.contains("function (")) {
            return Vec::new();
        }
        let leaves = variables().flat_map(|field| self.leaves(field));
        leaves.filter(|leaf| leaf.ty == Type::Function { external: false }).collect()
    }

    /// The first `most` slots of each variable.
    pub fn slots(&self, most: usize) -> Vec<U256> {
        let of_field = |field: &Field| {
            let first = slot_and_byte(field.begin).0;
            let count = (field.end - field.begin).div_ceil(U512::from(32)).min(U512::from(most)).to::<u64>();
            (0..count).map(move |at| first.wrapping_add(U256::from(at)))
        };
        self.fields.iter().filter(|field| !field.is_gap()).flat_map(of_field).collect()
    }

    /// The first two different variables that overlap within the mask `bytes` of `slot`: a leaf of `self` and one of
    /// `other`.
    pub fn collision(&self, other: &Self, slot: U256, bytes: U256) -> Option<(Leaf, Leaf)> {
        let is_there = |leaf: &Leaf| {
            leaf.route.is_empty() && slot_and_byte(leaf.begin).0 == slot && !(leaf.mask() & bytes).is_zero()
        };
        for own in self.fields.iter().filter(|field| !field.is_gap()) {
            let others =
                other.fields.iter().filter(|field| !field.is_gap() && own.overlaps(field) && !own.is_same(field));
            for theirs in others {
                let leaves = self.leaves(own).into_iter().filter(is_there);
                for leaf in leaves {
                    let meets = |it: &Leaf| is_there(it) && !(it.mask() & leaf.mask() & bytes).is_zero();
                    if let Some(met) = other.leaves(theirs).into_iter().find(meets) {
                        return Some((leaf, met));
                    }
                }
            }
        }
        None
    }

    /// The parts of a proxy's variables (`before`) that share bytes with other variables of an implementation (`after`).
    pub fn overlaps(&self, implementation: &Self) -> Vec<Clash> {
        let mut found = Vec::new();
        let plain = |leaf: &Leaf| leaf.name.replace('_', "").to_lowercase();
        for own in self.fields.iter().filter(|field| !field.is_gap()) {
            let others = implementation
                .fields
                .iter()
                .filter(|field| !field.is_gap() && own.overlaps(field) && !own.is_same(field));
            for after in others.flat_map(|field| implementation.leaves(field)) {
                let met = self.leaves(own).into_iter().filter(|before| before.meets(&after));
                found.extend(met.map(|before| Clash { before, after: after.clone() }));
            }
        }
        found.retain(|clash| !clash.may_be_alias() || plain(&clash.before) != plain(&clash.after));
        found
    }

    /// The leaves of a variable.
    pub fn leaves(&self, field: &Field) -> Vec<Leaf> {
        let whole = Leaf {
            name: field.name.clone(),
            variable: field.renamed_from.as_ref().unwrap_or(&field.name).clone(),
            ty: field.ty.clone(),
            type_name: field.type_name.clone(),
            route: Vec::new(),
            begin: field.begin,
            end: field.end,
            arguments: Vec::new(),
            declaration: field.declaration,
            part: String::new(),
        };
        let mut found = Vec::new();
        self.split(whole, 0, &mut found);
        found.truncate(MAX_LEAVES);
        found
    }

    /// Splits structs, arrays and mappings into leaves.
    fn split(&self, leaf: Leaf, depth: usize, found: &mut Vec<Leaf>) {
        if depth > MAX_DEPTH || found.len() > MAX_LEAVES {
            return;
        }
        match leaf.ty.clone() {
            Type::Struct(name) => {
                for member in self.members(&name) {
                    let part = leaf.part(&format!(".{}", member.name), &member.ty, &member.type_name);
                    let (begin, end) = (leaf.begin + member.begin, leaf.begin + member.end);
                    self.split(Leaf { begin, end, ..part }, depth + 1, found);
                }
            }
            Type::Array(item, Some(length)) => {
                let (bytes, each) = match item.packed_bytes() {
                    Some(bytes) => (U512::from(bytes), U256::from(32 / bytes)),
                    None if length.is_zero() => return,
                    None => ((leaf.end - leaf.begin) / U512::from(length), U256::from(1)),
                };
                for index in 0..length.min(U256::from(MAX_ITEMS)).to::<u64>() {
                    let (slot, nth) = (U256::from(index) / each, U256::from(index) % each);
                    let stride = if each == U256::from(1) && bytes > U512::from(32) { bytes } else { U512::from(32) };
                    let begin = leaf.begin + U512::from(slot) * stride + U512::from(nth) * bytes;
                    let mut part = leaf.part(&format!("[{index}]"), &item, "");
                    part.arguments.push(GetterArgument::Index(index));
                    self.split(Leaf { begin, end: begin + bytes, ..part }, depth + 1, found);
                }
            }
            Type::Mapping(key, value) => {
                let hop = Hop::Key(slot_and_byte(leaf.begin).0, *key);
                self.split(leaf.beyond("[…]", hop, GetterArgument::Key, &value), depth + 1, found);
            }
            Type::Array(item, None) => {
                let hop = Hop::Item(slot_and_byte(leaf.begin).0);
                let items = leaf.beyond("[0]", hop, GetterArgument::Index(0), &item);
                // The array's length slot.
                found.push(leaf);
                self.split(items, depth + 1, found);
            }
            _ => found.push(leaf),
        }
    }
}

impl Clash {
    /// Whether both leaves have the same position and type.
    pub fn may_be_alias(&self) -> bool {
        let Self { before, after } = self;
        before.begin == after.begin && (before.ty.reads(&after.ty) || (before.is_address() && after.is_address()))
    }
}

impl Leaf {
    /// A member or element of this value.
    fn part(&self, name: &str, ty: &Type, type_name: &str) -> Self {
        Self {
            name: format!("{}{name}", self.name),
            part: format!("{}{name}", self.part),
            ty: ty.clone(),
            type_name: type_name.to_owned(),
            ..self.clone()
        }
    }

    /// The mapping value or array element reached by `hop`.
    fn beyond(&self, name: &str, hop: Hop, argument: GetterArgument, ty: &Type) -> Self {
        let mut part = self.part(name, ty, "");
        part.route.push(hop);
        part.arguments.push(argument);
        let bytes = U512::from(ty.packed_bytes().unwrap_or(32));
        Self { begin: U512::ZERO, end: bytes, ..part }
    }

    /// Whether `after` is a different leaf that overlaps this leaf.
    fn meets(&self, after: &Self) -> bool {
        let is_same = self.variable == after.variable && self.part == after.part && self.ty.reads(&after.ty);
        self.route == after.route && self.begin < after.end && after.begin < self.end && !is_same
    }

    /// Its slot for these mapping keys, and the length slots of the arrays on its route, which must not be empty.
    /// `None` if there are too few keys.
    pub fn slot(&self, keys: &[U256]) -> Option<(U256, Vec<U256>)> {
        let (mut start, mut lists, mut keys) = (None, Vec::new(), keys.iter());
        for hop in &self.route {
            // Each hop's slot is relative to the previous hop's result.
            let at = |slot: &U256| start.map_or(*slot, |start: U256| start.wrapping_add(*slot));
            start = Some(match hop {
                Hop::Key(slot, _) => entry_slot(at(slot), &keys.next()?.to_be_bytes::<32>()),
                Hop::Item(slot) => {
                    lists.push(at(slot));
                    data_slot(at(slot))
                }
            });
        }
        let (slot, _) = slot_and_byte(self.begin);
        Some((start.map_or(slot, |start| start.wrapping_add(slot)), lists))
    }

    /// The types of the mapping keys on the leaf's route.
    pub fn keys(&self) -> impl Iterator<Item = &Type> {
        self.route.iter().filter_map(|hop| match hop {
            Hop::Key(_, ty) => Some(ty),
            Hop::Item(_) => None,
        })
    }

    /// Whether it holds an address.
    pub fn is_address(&self) -> bool {
        match &self.ty {
            Type::Contract => true,
            Type::Value(name, _) => name.starts_with("address"),
            _ => false,
        }
    }

    /// The name of the variable whose getter returns it.
    pub fn getter(&self) -> &str {
        self.name.split(['.', '[']).next().unwrap_or_default()
    }

    /// A mask of its bytes in its slot. A leaf never spans slots.
    pub fn mask(&self) -> U256 {
        let (_, byte) = slot_and_byte(self.begin);
        let bytes = (self.end - self.begin).to::<u64>().min(32) as usize;
        let ones = if bytes == 32 { U256::MAX } else { (U256::from(1) << (8 * bytes)) - U256::from(1) };
        ones << (8 * byte)
    }
}

impl Type {
    /// Whether stored values keep their meaning when read as `after`.
    fn reads(&self, after: &Self) -> bool {
        match (self, after) {
            (Self::Contract, Self::Value(name, _)) | (Self::Value(name, _), Self::Contract) => name == "address",
            (Self::Enum(before), Self::Enum(after)) => after.starts_with(before),
            _ => self == after,
        }
    }
}
