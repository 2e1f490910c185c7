//! Finds a contract's earlier version, even after a move or a rename.

use crate::compile::{Build, Contract, ContractId};
use std::collections::BTreeSet;

/// The contract of `before` that became this contract of `after`; `None` if it is new.
pub fn predecessor(before: &Build, after: &Build, contract: ContractId) -> Option<ContractId> {
    let (file, name) = after.qualified_name(contract);
    before.find_contract(file, name).or_else(|| {
        let new = after.contract(contract);
        let is_gone = |id: &ContractId| {
            let (file, name) = before.qualified_name(*id);
            after.find_contract(file, name).is_none() && before.contract(*id).is_deployable() == new.is_deployable()
        };
        let gone = Vec::from_iter(before.contract_ids().filter(is_gone));
        let only = |is_it: &dyn Fn(ContractId) -> bool| {
            let mut fitting = gone.iter().copied().filter(|id| is_it(*id));
            fitting.next().filter(|_| fitting.next().is_none())
        };
        let is_alike = |id| !before.source(before.contract(id).source).foreign && are_alike(before.contract(id), new);
        only(&|id| before.contract(id).name == name)
            .or_else(|| only(&|id| before.qualified_name(id).0 == file && is_alike(id)))
            .or_else(|| only(&is_alike))
    })
}

/// Whether two contracts share more than half of all their functions.
fn are_alike(one: &Contract, other: &Contract) -> bool {
    let [one, other] =
        [one, other].map(|it| BTreeSet::from_iter(it.abi.functions().map(|function| function.selector())));
    2 * one.intersection(&other).count() > one.union(&other).count()
}
