//! The target contracts, selectors and senders of invariant tests. As in forge, they come from calling
//! `targetContracts()` and the like right after `setUp()`.

use super::inputs::call;
use crate::input::Function;
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{Address, Selector, keccak256};
use bellwether_evm::evm::{Executor, Snapshot, TEST_ADDRESS};
use std::collections::{BTreeMap, BTreeSet};

/// The invariant targets that a test contract declares.
#[derive(Debug, Default)]
pub(super) struct Targets {
    /// The address of the test contract.
    test: Address,
    /// The target contracts. Empty means no restriction by address.
    pub(super) contracts: BTreeSet<Address>,
    /// Contracts that are not called.
    pub(super) excluded: BTreeSet<Address>,
    /// The target selectors by contract. A contract without any is not restricted.
    pub(super) selectors: BTreeMap<Address, BTreeSet<[u8; 4]>>,
    /// Functions that are not called.
    pub(super) excluded_selectors: BTreeMap<Address, BTreeSet<[u8; 4]>>,
    /// The target senders. Empty means any sender.
    pub(super) senders: BTreeSet<Address>,
    /// The excluded senders.
    pub(super) excluded_senders: BTreeSet<Address>,
    /// The target artifacts with their selectors. An artifact without any is not restricted.
    pub(super) artifacts: BTreeMap<String, BTreeSet<[u8; 4]>>,
    /// Names of contracts that are not called.
    pub(super) excluded_artifacts: BTreeSet<String>,
    /// Interfaces by which contracts are called.
    pub(super) interfaces: BTreeMap<Address, BTreeSet<String>>,
}

impl Targets {
    /// Reads the targets from the test contract.
    pub(super) fn ask(executor: &mut Executor, state: &Snapshot) -> Self {
        let mut ask = |name: &str, ty: &str| list(executor, state, name, ty);
        let addresses = |values: Vec<DynSolValue>| values.iter().filter_map(DynSolValue::as_address).collect();
        let texts =
            |values: Vec<DynSolValue>| values.iter().filter_map(|value| value.as_str().map(str::to_owned)).collect();
        let contracts = addresses(ask("targetContracts", "address[]"));
        let excluded = addresses(ask("excludeContracts", "address[]"));
        let test = state.test_address();
        let [senders, excluded_senders] = ["targetSenders", "excludeSenders"].map(|name| {
            let listed: BTreeSet<Address> = addresses(ask(name, "address[]"));
            listed.into_iter().map(|it| if it == test { TEST_ADDRESS } else { it }).collect()
        });
        let excluded_artifacts = texts(ask("excludeArtifacts", "string[]"));
        let selectors = by_key(ask("targetSelectors", "(address,bytes4[])[]"), DynSolValue::as_address, selector);
        let excluded_selectors =
            by_key(ask("excludeSelectors", "(address,bytes4[])[]"), DynSolValue::as_address, selector);
        let name = |value: &DynSolValue| value.as_str().map(str::to_owned);
        let mut artifacts = by_key(ask("targetArtifactSelectors", "(string,bytes4[])[]"), name, selector);
        for artifact in ask("targetArtifacts", "string[]").iter().filter_map(name) {
            artifacts.entry(artifact).or_default();
        }
        let interfaces = by_key(ask("targetInterfaces", "(address,string[])[]"), DynSolValue::as_address, name);
        Self {
            test,
            contracts,
            excluded,
            selectors,
            excluded_selectors,
            senders,
            excluded_senders,
            artifacts,
            excluded_artifacts,
            interfaces,
        }
    }

    /// Whether invariant tests call a function of a contract. `file` and `name` form its artifact name:
    /// `src/Vault.sol:Vault`.
    pub(super) fn calls(&self, contract: Address, (file, name): (&str, &str), function: &Function) -> bool {
        let Some(selector) = function.selector else { return false };
        if self.excluded_selectors.get(&contract).is_some_and(|excluded| excluded.contains(&selector)) {
            return false;
        }
        // A named selector is called even if it is a view, or its contract is excluded.
        if let Some(selectors) = self.selectors.get(&contract).filter(|selectors| !selectors.is_empty()) {
            return selectors.contains(&selector);
        }
        if self.interfaces.contains_key(&contract) {
            return function.can_change_state();
        }
        let names = [name.to_owned(), format!("{file}:{name}")];
        let artifact = names.iter().find_map(|name| self.artifacts.get(name));
        let is_target = (self.contracts.is_empty() || self.contracts.contains(&contract))
            && (self.artifacts.is_empty() || artifact.is_some() || contract == self.test)
            && !self.excluded.contains(&contract)
            && !names.iter().any(|name| self.excluded_artifacts.contains(name));
        let selected = artifact.filter(|selectors| !selectors.is_empty());
        is_target && selected.map_or(function.can_change_state(), |selectors| selectors.contains(&selector))
    }

    /// Whether contracts that calls create become targets.
    pub(super) fn includes_created(&self) -> bool {
        self.contracts.is_empty()
    }
}

/// The array that a getter of the test contract returns; empty if it has no such function.
fn list(executor: &mut Executor, state: &Snapshot, name: &str, ty: &str) -> Vec<DynSolValue> {
    let selector = keccak256(format!("{name}()"));
    let output = call(executor, state, selector[..4].to_vec());
    let list = output.and_then(|output| DynSolType::parse(ty).ok()?.abi_decode(&output).ok());
    match list {
        Some(DynSolValue::Array(items)) => items,
        _ => Vec::new(),
    }
}

fn selector(value: &DynSolValue) -> Option<[u8; 4]> {
    value.as_fixed_bytes().and_then(|(word, _)| Selector::try_from(word.get(..4)?).ok()).map(|selector| selector.0)
}

/// Merges `(key, array)` pairs by key.
fn by_key<K: Ord, V: Ord>(
    pairs: Vec<DynSolValue>,
    key: impl Fn(&DynSolValue) -> Option<K>,
    item: impl Fn(&DynSolValue) -> Option<V>,
) -> BTreeMap<K, BTreeSet<V>> {
    let mut all: BTreeMap<K, BTreeSet<V>> = BTreeMap::new();
    for pair in pairs {
        if let DynSolValue::Tuple(members) = &pair
            && let [first, DynSolValue::Array(items)] = members.as_slice()
            && let Some(first) = key(first)
        {
            all.entry(first).or_default().extend(items.iter().filter_map(&item));
        }
    }
    all
}
