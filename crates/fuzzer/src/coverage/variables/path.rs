//! A [`Path`] names a state variable or a part of one, whatever the keys: `positions[…].debt`.

use bellwether_evm::code::{Layout, StorageField, StorageType};
use bellwether_source::compile::SourceRange;

/// The step to an element of a mapping or an array. Any other step is a member's name.
pub(super) const INDEX: &str = "[…]";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Path {
    pub(super) declaration: Option<SourceRange>,
    pub(super) text: String,
    pub(super) ty: StorageType,
}

impl Path {
    /// Follows `steps` from a variable as far as they stay in its storage. Indices may be left out, as in
    /// `sum(positions.debt)`.
    pub(super) fn of(layout: &Layout, variable: &StorageField, steps: &[&str]) -> Self {
        let (mut text, mut ty) = (variable.name.clone(), variable.ty.clone());
        for step in steps {
            let Some((suffix, next)) = follow(layout, &ty, step) else { break };
            (text, ty) = (text + &suffix, next);
        }
        Self { declaration: variable.declaration, text, ty }
    }

    /// Whether the path with this text is this one, or lies inside it.
    pub(super) fn contains(&self, other: &str) -> bool {
        other.strip_prefix(&self.text).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    }

    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.contains(&other.text) || other.contains(&self.text)
    }

    /// Whether it has a value type, to which no storage pointer can point.
    pub(super) fn is_value(&self) -> bool {
        self.ty.packed_bytes().is_some()
    }
}

fn follow(layout: &Layout, ty: &StorageType, step: &str) -> Option<(String, StorageType)> {
    match (ty, step) {
        (StorageType::Array(..), "length") => {
            Some((".length".to_owned(), StorageType::Value("uint256".to_owned(), 32)))
        }
        (StorageType::Array(item, _) | StorageType::Mapping(_, item), INDEX) => {
            Some((INDEX.to_owned(), (**item).clone()))
        }
        (StorageType::Array(item, _) | StorageType::Mapping(_, item), _) => {
            follow(layout, item, step).map(|(suffix, ty)| (format!("{INDEX}{suffix}"), ty))
        }
        (StorageType::Struct(name), _) => {
            let member = layout.structs.get(name)?.iter().find(|it| it.name == step)?;
            Some((format!(".{step}"), member.ty.clone()))
        }
        _ => None,
    }
}
