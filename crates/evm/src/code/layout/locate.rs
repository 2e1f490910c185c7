//! A [`Part`] is a value or an array length in one slot, with its access path. A slot in a mapping or a dynamic array
//! is located by its [`Derivation`]: a root slot and the hashing steps from it.

use super::{
    model::{Field, Layout},
    types::Type,
    values::{PathStep, StoredValue},
};
use alloy_primitives::U256;
use bellwether_source::compile::SourceRange;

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

impl Layout {
    /// The values in a slot. A slot in a mapping or a dynamic array needs its `derivation`.
    pub fn parts_in(&self, slot: U256, derivation: Option<&Derivation>) -> Vec<Part> {
        self.parts_among(self.fields.iter(), slot, derivation)
    }

    /// The state variables, then the members of the namespaces.
    pub fn variables(&self) -> impl Iterator<Item = &Field> {
        self.fields.iter().chain(self.namespaces.values().flatten())
    }

    /// Like `parts_in`, for the given variables.
    pub fn parts_among<'a>(
        &'a self,
        fields: impl Iterator<Item = &'a Field>,
        slot: U256,
        derivation: Option<&Derivation>,
    ) -> Vec<Part> {
        let (slot, steps) = derivation.map_or((slot, &[][..]), |derivation| (derivation.root, &derivation.steps[..]));
        let mut values = self.values_in(fields.filter(|field| !field.is_gap()), slot);
        for DerivationStep { has_key, distance } in steps.iter().map_while(|step| *step) {
            let behind = |parent: StoredValue<'a>| match (parent.ty, has_key) {
                (Type::Mapping(..), true) | (Type::Array(..), false) => {
                    self.values_behind(&parent, &[], U256::from(distance))
                }
                // The data of a long string counts as the string.
                (Type::Bytes(_), false) => vec![parent],
                _ => Vec::new(),
            };
            values = values.into_iter().flat_map(behind).collect();
        }
        values.iter().filter(|value| !matches!(value.ty, Type::Mapping(..))).map(Part::of).collect()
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
}

impl Part {
    fn of(value: &StoredValue<'_>) -> Self {
        let members = Vec::from_iter(value.path.iter().filter_map(|step| match step {
            PathStep::Member { structure, member } => Some(((*structure).to_owned(), member.name.clone())),
            PathStep::Index(_) | PathStep::Key { .. } => None,
        }));
        Self {
            name: value.name(|_| "…".to_owned()),
            label: members.last().map_or(&value.variable.name, |(_, member)| member).clone(),
            ty: value.ty.clone(),
            members,
            mask: value.mask(),
            declaration: value.variable.declaration,
        }
    }

    /// Whether two parts appear to be the same: the same struct member, or equal in name, type and mask.
    pub fn is_alike(&self, other: &Self) -> bool {
        let plain = |part: &Self| part.label.trim_matches('_').to_lowercase();
        let shares = self.members.iter().any(|member| other.members.contains(member));
        shares || (self.ty == other.ty && self.mask == other.mask && plain(self) == plain(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::U512;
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
