//! [`Semantics`] answers what the compiled code of a build means: which contracts a contract inherits from, and which functions
//! are disabled. Names are resolved through each file's imports, as solc resolves them, so an alias or a second contract of the
//! same name changes nothing.

mod names;

use super::build::{Build, Contract, SourceId, SourceRange};
use crate::syntax::ContractDeclaration;
use names::ContractIndex;
use std::{collections::BTreeMap, sync::Arc};

/// A contract's definition, with its source.
pub type DeclaredContract<'a> = (SourceId, &'a ContractDeclaration);

/// The semantic model of a build.
#[derive(Debug)]
pub struct Semantics<'a> {
    build: &'a Build,
    /// The direct bases of each contract, in the order of its header.
    bases: Arc<BTreeMap<ContractIndex, Vec<ContractIndex>>>,
}

impl Build {
    /// The semantic model. It is computed once.
    #[doc(hidden)]
    pub fn semantics(&self) -> Semantics<'_> {
        Semantics { build: self, bases: self.derived("direct bases", || Arc::new(names::direct_bases(self))) }
    }
}

impl<'a> Semantics<'a> {
    /// The contract that `name` stands for in a source, followed by all its bases in solc's order, the most derived first.
    /// Empty if there is no such contract.
    pub fn linearization(&self, source: SourceId, name: &str) -> Vec<DeclaredContract<'a>> {
        let Some(contract) = names::contract(self.build, source, name) else { return Vec::new() };
        self.linearize(contract, &mut BTreeMap::new()).into_iter().map(|index| self.declared(index)).collect()
    }

    /// The [linearization](Self::linearization) of a compiled contract, which comes first.
    pub fn bases_of(&self, contract: &Contract) -> Vec<DeclaredContract<'a>> {
        self.linearization(contract.source, &contract.name)
    }

    /// The contracts that list this one among their direct bases.
    pub fn heirs_of(&self, contract: &Contract) -> impl Iterator<Item = DeclaredContract<'a>> {
        let base = names::contract(self.build, contract.source, &contract.name);
        let heirs = self.bases.iter().filter(move |(_, bases)| base.is_some_and(|base| bases.contains(&base)));
        heirs.map(|(heir, _)| self.declared(*heir))
    }

    /// Whether the function with this definition reverts on every path, as an override does that switches its base's off.
    pub fn is_disabled(&self, (source, span): SourceRange) -> bool {
        self.build.file_semantics(source).is_some_and(|file| file.disabled.contains(&span))
    }

    fn declared(&self, (source, index): ContractIndex) -> DeclaredContract<'a> {
        (source, &self.build.source(source).ast.declarations.contracts[index])
    }

    /// C3 linearization. `known` holds the results so far.
    fn linearize(
        &self,
        contract: ContractIndex,
        known: &mut BTreeMap<ContractIndex, Vec<ContractIndex>>,
    ) -> Vec<ContractIndex> {
        if let Some(order) = known.get(&contract) {
            return order.clone();
        }
        // A hand-made build may have a cycle.
        known.insert(contract, Vec::new());
        let direct = Vec::from_iter(self.bases.get(&contract).into_iter().flatten().rev().copied());
        let mut lists = Vec::from_iter(direct.iter().map(|base| self.linearize(*base, known)));
        lists.push(direct);
        let mut order = vec![contract];
        order.extend(merge(lists).into_iter().filter(|base| *base != contract));
        known.insert(contract, order.clone());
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
