//! An abstract contract without a deployable heir in the project's sources can only run through a generated wrapper, or
//! through a *test heir*: a mock in a test file that inherits it.

use super::build::{Build, ContractId};
use alloy_json_abi::StateMutability;
use bellwether_syntax::{ContractKind, NodeKind};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// For each abstract contract that has no other heir, its smallest test heirs.
type TestHeirs = BTreeMap<ContractId, Vec<ContractId>>;

impl Build {
    /// Whether a contract of a test file is fuzzed in place of an abstract contract.
    pub fn is_test_heir(&self, id: ContractId) -> bool {
        self.source(self.contract(id).source).is_test && self.test_heirs().values().any(|heirs| heirs.contains(&id))
    }

    /// The abstract contracts in whose place a contract of a test file is fuzzed.
    pub fn stood_in_for(&self, heir: ContractId) -> Vec<ContractId> {
        if !self.source(self.contract(heir).source).is_test {
            return Vec::new();
        }
        self.test_heirs().iter().filter(|(_, heirs)| heirs.contains(&heir)).map(|(base, _)| *base).collect()
    }

    /// The abstract contract that runs in this wrapper, if it changes state and runs nowhere else.
    pub fn only_wrapped_by(&self, wrapper: ContractId) -> Option<ContractId> {
        if !self.is_wrapper(wrapper) {
            return None;
        }
        let heirs = self.test_heirs();
        self.lineage(wrapper).into_iter().find(|base| heirs.get(base).is_some_and(Vec::is_empty))
    }

    fn test_heirs(&self) -> Arc<TestHeirs> {
        self.derived("test heirs", || Arc::new(self.find_test_heirs()))
    }

    fn find_test_heirs(&self) -> TestHeirs {
        let mut heirs: TestHeirs =
            self.contract_ids().filter(|id| self.needs_heir(*id)).map(|id| (id, Vec::new())).collect();
        if heirs.is_empty() {
            return heirs;
        }
        let mut deployed = BTreeSet::new();
        for id in self.contract_ids().filter(|id| self.contract(*id).is_deployable() && !self.is_wrapper(*id)) {
            let contract = self.contract(id);
            if !self.source(contract.source).foreign {
                deployed.extend(self.lineage(id));
            } else if self.source(contract.source).is_test && !self.is_test_or_handler(id) {
                for base in self.lineage(id) {
                    heirs.entry(base).and_modify(|of_base| of_base.push(id));
                }
            }
        }
        heirs.retain(|base, _| !deployed.contains(base));
        // The smallest mock adds the least.
        let size = |id: &ContractId| self.contract(*id).runtime.code.len();
        for of_base in heirs.values_mut() {
            let smallest = of_base.iter().map(size).min();
            of_base.retain(|id| Some(size(id)) == smallest);
        }
        heirs
    }

    /// Whether it is an abstract contract of the project with an external function that may change state, and with code
    /// that writes or calls.
    fn needs_heir(&self, id: ContractId) -> bool {
        let contract = self.contract(id);
        let mut mutabilities = contract.abi.functions().map(|function| function.state_mutability);
        let acts = |base: ContractId| {
            let base = self.contract(base);
            let mut nodes =
                self.source(base.source).semantics.nodes.iter().filter(|node| base.span.contains(node.span));
            nodes.any(|node| matches!(node.kind, NodeKind::Write | NodeKind::Call))
        };
        contract.kind == ContractKind::Abstract
            && !self.source(contract.source).foreign
            && mutabilities
                .any(|mutability| matches!(mutability, StateMutability::NonPayable | StateMutability::Payable))
            && self.lineage(id).into_iter().any(acts)
    }

    /// Whether a contract has a `setUp()`, or inherits a test framework.
    fn is_test_or_handler(&self, id: ContractId) -> bool {
        ["setUp", "IS_TEST"].into_iter().any(|name| self.contract(id).abi.function(name).is_some())
    }

    /// A contract and its bases, the most derived first.
    fn lineage(&self, id: ContractId) -> Vec<ContractId> {
        let bases = self.semantics().bases_of(self.contract(id));
        bases
            .into_iter()
            .filter_map(|(source, base)| self.find_contract(&self.source(source).name, &base.name))
            .collect()
    }
}
