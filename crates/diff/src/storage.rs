//! A [`LayoutPair`] says which state variables of two versions of a contract correspond.

use foundry_compilers::artifacts::{Storage, StorageLayout};
use serde::Deserialize;
use std::collections::BTreeSet;

/// Nesting beyond this is not followed: a struct may contain itself in a mapping.
const MAX_DEPTH: usize = 6;

/// How the storage of two versions of a contract is compared.
#[derive(Debug)]
pub(super) enum LayoutPair {
    /// Compared slot by slot: no variable moved, though names may have changed.
    Same,
    /// Compared by name, as `variable.member`. Holds the shared names, and the names that only one version declares.
    ByName(BTreeSet<String>, BTreeSet<String>),
    /// Not compared: the variables changed, and solc is too old to give a layout.
    Unknown,
}

impl LayoutPair {
    pub(super) fn of(layouts: [Option<&StorageLayout>; 2], has_same_declarations: bool) -> Self {
        let [Some(old), Some(new)] = layouts else {
            return if has_same_declarations { Self::Same } else { Self::Unknown };
        };
        let [old, new] = [old, new].map(|layout| leaves(layout, &layout.storage, 0));
        let [old_names, new_names] =
            [&old, &new].map(|leaves| leaves.iter().map(|(name, _)| name.clone()).collect::<BTreeSet<_>>());
        let stays =
            old.iter().zip(&new).all(|(old, new)| old.1 == new.1 && (old.0 == new.0 || !new_names.contains(&old.0)));
        if old.len() == new.len() && stays {
            return Self::Same;
        }
        Self::ByName(&old_names & &new_names, &old_names ^ &new_names)
    }

    pub(super) fn is_same(&self) -> bool {
        matches!(self, Self::Same)
    }

    /// Whether a value such as `positions[alice].debt` is compared.
    pub(super) fn compares(&self, name: &str) -> bool {
        match self {
            Self::Same => true,
            Self::ByName(common, _) => common.contains(&name.split(['[', ']']).step_by(2).collect::<String>()),
            Self::Unknown => false,
        }
    }

    /// A note on the storage that is not compared.
    pub(super) fn note(&self) -> Option<String> {
        match self {
            Self::ByName(_, only) if !only.is_empty() => {
                Some(format!("only one version declares {}", Vec::from_iter(only.clone()).join(", ")))
            }
            Self::Unknown => {
                Some("its declarations changed, and comparing storage by name needs solc 0.5.13".to_owned())
            }
            _ => None,
        }
    }
}

/// The name and position of each variable and struct member.
fn leaves(layout: &StorageLayout, variables: &[Storage], depth: usize) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for variable in variables.iter().filter(|_| depth < MAX_DEPTH) {
        let types = std::iter::successors(layout.types.get(&variable.storage_type), |ty| {
            layout.types.get(ty.value.as_deref().or_else(|| ty.other.get("base")?.as_str())?)
        });
        let shape: Vec<_> = types.clone().map(|ty| (&ty.encoding, &ty.number_of_bytes)).collect();
        found.push((variable.label.clone(), format!("{} {} {shape:?}", variable.slot, variable.offset)));
        let members = types.last().and_then(|ty| Vec::<Storage>::deserialize(ty.other.get("members")?).ok());
        let members = leaves(layout, &members.unwrap_or_default(), depth + 1);
        found.extend(members.into_iter().map(|(name, position)| (format!("{}.{name}", variable.label), position)));
    }
    found
}
