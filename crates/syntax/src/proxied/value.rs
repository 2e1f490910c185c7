//! A [`Value`] holds the contracts that an expression may be an instance, a factory or the name of, and those of its members.

use super::scopes::ScopeId;
use std::collections::BTreeSet;

/// The deepest member that is followed. Heuristic.
const MAX_NESTING: usize = 3;

/// Each contract with the path to it: the names of members and the positions in tuples, the innermost first.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Value(BTreeSet<(Vec<String>, ScopeId)>);

impl Value {
    pub(super) fn of(contract: Option<ScopeId>) -> Self {
        Self(contract.map(|id| (Vec::new(), id)).into_iter().collect())
    }

    pub(super) fn tuple(items: impl IntoIterator<Item = Self>) -> Self {
        items.into_iter().enumerate().map(|(at, item)| item.under(&at.to_string())).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn contracts(&self) -> impl Iterator<Item = ScopeId> {
        self.0.iter().filter(|(path, _)| path.is_empty()).map(|(_, id)| *id)
    }

    pub(super) fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    pub(super) fn member(&self, name: &str) -> Self {
        Self(self.0.iter().cloned().filter_map(|(mut path, id)| (path.pop()? == name).then_some((path, id))).collect())
    }

    /// The items of a tuple, up to the last that holds a contract.
    pub(super) fn items(&self) -> Vec<Self> {
        let last = self.0.iter().filter_map(|(path, _)| path.last()?.parse::<u8>().ok()).max();
        last.into_iter().flat_map(|last| 0..=last).map(|at| self.member(&at.to_string())).collect()
    }

    /// A value that has this one as a member.
    pub(super) fn under(self, name: &str) -> Self {
        let shallow = self.0.into_iter().filter(|(path, _)| path.len() < MAX_NESTING);
        Self(shallow.map(|(path, id)| ([path, vec![name.to_owned()]].concat(), id)).collect())
    }
}

impl FromIterator<Self> for Value {
    fn from_iter<T: IntoIterator<Item = Self>>(values: T) -> Self {
        Self(values.into_iter().flat_map(|value| value.0).collect())
    }
}
