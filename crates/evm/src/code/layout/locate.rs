//! A [`Part`] is a value or an array length in one slot, with its access path. A slot in a mapping or a dynamic array
//! is located by its [`Derivation`]: a root slot and the hashing steps from it.

use super::{
    model::{Field, Layout, slot_and_byte},
    types::Type,
};
use crate::compile::SourceRange;
use alloy_primitives::{U256, U512};

/// The deepest nesting of structs, arrays and mappings followed. Heuristic.
const MAX_DEPTH: usize = 16;
/// The most hashes in a derivation. Heuristic: a mapping in a struct in a double mapping needs three.
pub(crate) const MAX_STEPS: usize = 4;

/// The chain of hashes from a root slot to a derived slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Derivation {
    /// The slot that was hashed first.
    pub root: U256,
    /// The hashing steps from the root.
    pub steps: [Option<DerivationStep>; MAX_STEPS],
}

/// One hashing step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DerivationStep {
    /// Whether a key was hashed with the slot (a mapping) or not (an array).
    pub has_key: bool,
    /// The offset from the hash to the next hashed slot, or to the final one.
    pub distance: u32,
}

/// A value stored in a slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    /// Its name: `positions[…].amount`.
    pub name: String,
    /// The last identifier of `name`: `amount`.
    pub label: String,
    /// Its type.
    pub ty: Type,
    /// The struct and member names on its access path.
    pub members: Vec<(String, String)>,
    /// A mask of its bytes in the slot.
    pub mask: U256,
    /// The declaration of the enclosing variable or namespace member.
    pub declaration: Option<SourceRange>,
}

/// The state of the search for a part.
struct Step<'a> {
    /// The first byte of the current value.
    begin: U512,
    /// The target slot, relative to the same base as `begin`.
    slot: U256,
    /// The remaining hashing steps.
    steps: &'a [Option<DerivationStep>],
    depth: usize,
}

impl Layout {
    /// The values in a slot. A slot in a mapping or a dynamic array needs its `derivation`.
    pub fn parts_in(&self, slot: U256, derivation: Option<&Derivation>) -> Vec<Part> {
        self.parts_among(self.fields.iter(), slot, derivation)
    }

    /// The state variables, then the members of the namespaces.
    #[doc(hidden)]
    pub fn variables(&self) -> impl Iterator<Item = &Field> {
        self.fields.iter().chain(self.namespaces.values().flatten())
    }

    /// Like `parts_in`, for the given variables.
    #[doc(hidden)]
    pub fn parts_among<'a>(
        &self,
        fields: impl Iterator<Item = &'a Field>,
        slot: U256,
        derivation: Option<&Derivation>,
    ) -> Vec<Part> {
        let (slot, steps) = derivation.map_or((slot, &[][..]), |derivation| (derivation.root, &derivation.steps[..]));
        let mut found = Vec::new();
        for field in fields.filter(|field| !field.is_gap() && covers(field.begin, field.end, slot)) {
            let part = Part {
                name: field.name.clone(),
                label: field.name.clone(),
                ty: field.ty.clone(),
                members: Vec::new(),
                mask: U256::ZERO,
                declaration: field.declaration,
            };
            self.walk(part, Step { begin: field.begin, slot, steps, depth: 0 }, &mut found);
        }
        found
    }

    /// Like `parts_in`, for a namespace: each part is marked as a member of `structure`.
    pub fn members_in(&self, structure: &str, slot: U256, derivation: Option<&Derivation>) -> Vec<Part> {
        let mut parts = self.parts_in(slot, derivation);
        for part in &mut parts {
            let member = part.name.split(['.', '[']).next().unwrap_or_default().to_owned();
            part.members.insert(0, (structure.to_owned(), member));
        }
        parts
    }

    /// The declarations of two different variables whose values overlap within the mask `bytes` of a hashed slot: one
    /// of `self` and one of `other`.
    pub fn derived_collision(
        &self,
        other: &Self,
        slot: U256,
        derivation: &Derivation,
        bytes: U256,
    ) -> Option<(SourceRange, SourceRange)> {
        let others = other.parts_in(slot, Some(derivation));
        let of = |layout: &Self, declaration: SourceRange| {
            layout.fields.iter().find(|field| field.declaration == Some(declaration)).cloned()
        };
        self.parts_in(slot, Some(derivation)).iter().find_map(|own| {
            let met = others.iter().find(|met| !(own.mask & met.mask & bytes).is_zero())?;
            let (own, met) = (own.declaration?, met.declaration?);
            (!of(self, own)?.is_same(&of(other, met)?)).then_some((own, met))
        })
    }

    fn walk(&self, part: Part, at: Step<'_>, found: &mut Vec<Part>) {
        if at.depth > MAX_DEPTH {
            return;
        }
        let (first, byte) = slot_and_byte(at.begin);
        let next = at.steps.split_first().and_then(|(step, rest)| Some(((*step)?, rest)));
        let depth = at.depth + 1;
        match part.ty.clone() {
            Type::Struct(name) => {
                for Field { name: label, ty, begin, end, .. } in self.members(&name) {
                    let (begin, end) = (at.begin + *begin, at.begin + *end);
                    if covers(begin, end, at.slot) {
                        let mut member = part.named(&format!(".{label}"), label, ty);
                        member.members.push((name.clone(), label.clone()));
                        self.walk(member, Step { begin, depth, ..at }, found);
                    }
                }
            }
            Type::Array(item, Some(_)) => {
                let from = at.slot.saturating_sub(first);
                self.walk_items(&part, &item, from, Step { depth, ..at }, found);
            }
            Type::Mapping(_, value) => {
                if let Some((DerivationStep { has_key: true, distance }, rest)) = next.filter(|_| first == at.slot) {
                    let value = part.named("[…]", &part.label, &value);
                    let slot = U256::from(distance);
                    self.walk(value, Step { begin: U512::ZERO, slot, steps: rest, depth }, found);
                }
            }
            Type::Array(..) | Type::Bytes(_) if first != at.slot => {}
            Type::Array(item, None) => match next {
                None => found.push(Part { mask: U256::MAX, ..part }),
                Some((DerivationStep { has_key: false, distance }, rest)) => {
                    let slot = U256::from(distance);
                    self.walk_items(&part, &item, slot, Step { begin: U512::ZERO, slot, steps: rest, depth }, found);
                }
                Some(_) => {}
            },
            Type::Bytes(_) if next.is_none_or(|(step, _)| !step.has_key) => {
                found.push(Part { mask: U256::MAX, ..part });
            }
            ty => {
                let bytes = ty.packed_bytes().filter(|_| first == at.slot && next.is_none());
                if let Some(bytes) = bytes {
                    let ones = if bytes == 32 { U256::MAX } else { (U256::from(1) << (8 * bytes)) - U256::from(1) };
                    found.push(Part { mask: ones << (8 * byte), ..part });
                }
            }
        }
    }

    /// Visits the array elements in the slot at offset `from`.
    fn walk_items(&self, list: &Part, item: &Type, from: U256, at: Step<'_>, found: &mut Vec<Part>) {
        let of_item = || list.named("[…]", &list.label, item);
        let (start, _) = slot_and_byte(at.begin);
        if let Some(bytes) = item.packed_bytes() {
            let slot_start = U512::from(start.wrapping_add(from)) << 5;
            for index in 0..32 / bytes {
                let begin = slot_start + U512::from(index * bytes);
                self.walk(of_item(), Step { begin, ..at }, found);
            }
        } else if let Some(slots) = self.slots_of(item, 0).filter(|slots| !slots.is_zero()) {
            let first = start.wrapping_add(from - from % slots);
            self.walk(of_item(), Step { begin: U512::from(first) << 5, ..at }, found);
        }
    }

    /// The size in slots of an unpacked type.
    fn slots_of(&self, ty: &Type, depth: usize) -> Option<U256> {
        let slot = U512::from(32);
        match ty {
            _ if depth > MAX_DEPTH => None,
            Type::Struct(name) => {
                let end = self.members(name).last()?.end;
                Some(end.div_ceil(slot).to::<U256>())
            }
            Type::Array(item, Some(length)) => match item.packed_bytes() {
                Some(bytes) => Some(length.div_ceil(U256::from(32 / bytes))),
                None => self.slots_of(item, depth + 1)?.checked_mul(*length),
            },
            _ => Some(U256::from(1)),
        }
    }
}

impl Part {
    fn named(&self, end: &str, label: &str, ty: &Type) -> Self {
        Self { name: format!("{}{end}", self.name), label: label.to_owned(), ty: ty.clone(), ..self.clone() }
    }

    /// Whether two parts appear to be the same: the same struct member, or equal in name, type and mask.
    pub fn is_alike(&self, other: &Self) -> bool {
        let plain = |part: &Self| part.label.trim_matches('_').to_lowercase();
        let shares = self.members.iter().any(|member| other.members.contains(member));
        shares || (self.ty == other.ty && self.mask == other.mask && plain(self) == plain(other))
    }
}

/// Whether the byte range `begin..end` overlaps `slot`.
fn covers(begin: U512, end: U512, slot: U256) -> bool {
    let start = U512::from(slot) << 5;
    begin < start + U512::from(32) && start < end
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    fn word(name: &str) -> Type {
        Type::Value(name.to_owned(), if name == "address" { 20 } else { 32 })
    }

    fn field(name: &str, ty: Type, begin: u64, end: u64) -> Field {
        Field {
            name: name.to_owned(),
            ty,
            type_name: String::new(),
            begin: U512::from(begin),
            end: U512::from(end),
            renamed_from: None,
            retyped_from: None,
            declaration: None,
            is_unused: false,
        }
    }

    /// An integer, an address packed with a flag, arrays, and a mapping of structs that hold a mapping and an integer.
    fn layout() -> Layout {
        let flag = Type::Value("bool".to_owned(), 1);
        let balances = Type::Mapping(Box::new(word("address")), Box::new(word("uint256")));
        let vaults = Type::Mapping(Box::new(word("uint256")), Box::new(Type::Struct("Vault".to_owned())));
        Layout {
            fields: vec![
                field("total", word("uint256"), 0, 32),
                field("owner", word("address"), 32, 52),
                field("open", flag, 52, 53),
                field("list", Type::Array(Box::new(word("uint256")), None), 64, 96),
                field("vaults", vaults, 96, 128),
                field("fixed", Type::Array(Box::new(word("uint256")), Some(U256::from(3))), 128, 224),
            ],
            structs: BTreeMap::from([(
                "Vault".to_owned(),
                vec![field("balances", balances, 0, 32), field("cap", word("uint256"), 32, 64)],
            )]),
            ..Layout::default()
        }
    }

    fn names_at(slot: u64, steps: &[(bool, u32)]) -> Vec<String> {
        let mut derivation = Derivation { root: U256::from(slot), steps: [None; MAX_STEPS] };
        for (to, (has_key, distance)) in derivation.steps.iter_mut().zip(steps) {
            *to = Some(DerivationStep { has_key: *has_key, distance: *distance });
        }
        let derivation = (!steps.is_empty()).then_some(&derivation);
        layout().parts_in(U256::from(slot), derivation).into_iter().map(|part| part.name).collect()
    }

    #[test]
    fn slots_resolve_to_variable_paths() {
        for (slot, steps, expected) in [
            (0, &[][..], &["total"][..]),
            (1, &[], &["owner", "open"]),
            (2, &[], &["list"]),
            (2, &[(false, 7)], &["list[…]"]),
            (2, &[(true, 0)], &[]),
            (3, &[], &[]),
            (3, &[(true, 1)], &["vaults[…].cap"]),
            (3, &[(true, 0)], &[]),
            (3, &[(true, 2)], &[]),
            (3, &[(true, 0), (true, 0)], &["vaults[…].balances[…]"]),
            (3, &[(false, 0)], &[]),
            (6, &[], &["fixed[…]"]),
            (7, &[], &[]),
        ] {
            assert_eq!(names_at(slot, steps), expected, "slot {slot}, {steps:?}");
        }
    }
}
