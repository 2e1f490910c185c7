//! Finds a contract's earlier version, even after a move or a rename.

use bellwether_source::compile::{Build, Contract, ContractId};
use std::collections::BTreeSet;

/// The contract of `before` that became this contract of `after`; `None` if it is new, or if several fit.
pub fn predecessor(before: &Build, after: &Build, contract: ContractId) -> Option<ContractId> {
    if let [only] = predecessors(before, after, contract)[..] { Some(only) } else { None }
}

/// The contracts of `before` that fit this contract of `after` best: by name, then by functions and by file.
pub fn predecessors(before: &Build, after: &Build, contract: ContractId) -> Vec<ContractId> {
    let ((file, name), new) = (after.qualified_name(contract), after.contract(contract));
    if let Some(same) = before.find_contract(file, name) {
        return vec![same];
    }
    let fit = |id: ContractId| {
        let (old, (old_file, old_name)) = (before.contract(id), before.qualified_name(id));
        if after.find_contract(old_file, old_name).is_some() || old.is_deployable() != new.is_deployable() {
            return None;
        }
        let is_alike = !before.source(old.source).foreign && are_alike(old, new);
        // A contract that moved under its own name was not also renamed.
        let has_moved = || {
            let mut names = after.contract_ids().map(|id| after.qualified_name(id));
            names.any(|(file, name)| name == old_name && before.find_contract(file, name).is_none())
        };
        let shared_path = old_file.rsplit('/').zip(file.rsplit('/')).take_while(|(old, new)| old == new).count();
        (old_name == name || is_alike && !has_moved()).then_some(((old_name == name, is_alike, shared_path), id))
    };
    let fitting = Vec::from_iter(before.contract_ids().filter_map(fit));
    let best = fitting.iter().map(|(fit, _)| *fit).max();
    fitting.into_iter().filter(|(fit, _)| Some(*fit) == best).map(|(_, id)| id).collect()
}

/// Whether two contracts share more than half of all their functions.
fn are_alike(one: &Contract, other: &Contract) -> bool {
    let [one, other] =
        [one, other].map(|it| BTreeSet::from_iter(it.abi.functions().map(|function| function.selector())));
    2 * one.intersection(&other).count() > one.union(&other).count()
}
