//! The [`Hierarchy`] of a build's contracts: their direct bases, and the order in which solc searches all their bases.

use super::names::{self, ContractIndex};
use crate::compile::build::Build;
use std::collections::BTreeMap;

#[derive(Debug)]
pub(super) struct Hierarchy {
    /// The direct bases of each contract, in the order of its header.
    direct: BTreeMap<ContractIndex, Vec<ContractIndex>>,
    linearized: BTreeMap<ContractIndex, Vec<ContractIndex>>,
}

impl Hierarchy {
    pub(super) fn of(build: &Build) -> Self {
        let mut hierarchy = Self { direct: names::direct_bases(build), linearized: BTreeMap::new() };
        for contract in Vec::from_iter(hierarchy.direct.keys().copied()) {
            hierarchy.linearize(contract);
        }
        hierarchy
    }

    /// A contract and all its bases, the most derived first.
    pub(super) fn linearization(&self, contract: ContractIndex) -> &[ContractIndex] {
        self.linearized.get(&contract).map_or(&[], Vec::as_slice)
    }

    pub(super) fn heirs(&self, base: ContractIndex) -> impl Iterator<Item = ContractIndex> {
        self.direct.iter().filter(move |(_, bases)| bases.contains(&base)).map(|(heir, _)| *heir)
    }

    /// C3 linearization.
    fn linearize(&mut self, contract: ContractIndex) -> Vec<ContractIndex> {
        if let Some(order) = self.linearized.get(&contract) {
            return order.clone();
        }
        // A hand-made build may have a cycle.
        self.linearized.insert(contract, Vec::new());
        let direct = Vec::from_iter(self.direct.get(&contract).into_iter().flatten().rev().copied());
        let mut lists = Vec::from_iter(direct.iter().map(|base| self.linearize(*base)));
        lists.push(direct);
        let mut order = vec![contract];
        order.extend(merge(lists).into_iter().filter(|base| *base != contract));
        self.linearized.insert(contract, order.clone());
        order
    }
}

/// Merges lists so that the order within each is kept. solc rejects lists that contradict each other.
fn merge<T: Copy + PartialEq>(mut lists: Vec<Vec<T>>) -> Vec<T> {
    let mut merged = Vec::new();
    loop {
        lists.retain(|list| !list.is_empty());
        let mut heads = lists.iter().map(|list| list[0]);
        let Some(first) = heads.clone().next() else { return merged };
        let next = heads.find(|head| lists.iter().all(|list| !list[1..].contains(head))).unwrap_or(first);
        for list in &mut lists {
            list.retain(|item| *item != next);
        }
        merged.push(next);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{prelude::*, sample::subsequence};

    proptest! {
        #[test]
        fn a_merge_keeps_the_order_of_each_list(lists in prop::collection::vec(subsequence(Vec::from_iter(0..8_u8), 0..8), 0..5)) {
            let merged = merge(lists.clone());
            for list in lists {
                prop_assert_eq!(Vec::from_iter(merged.iter().copied().filter(|item| list.contains(item))), list);
            }
        }
    }
}
