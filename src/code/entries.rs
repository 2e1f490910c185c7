//! The [`Entries`] of a contract: the generated functions that check its invariants and its other annotations on whole calls.

use super::layout::Layout;
use crate::compile::{Build, ContractId};
use alloy_json_abi::StateMutability::{Pure, View};
use std::collections::BTreeSet;

#[derive(Debug)]
pub(crate) struct Entries {
    /// The selectors to call before each call, and after it.
    pub(crate) before: Vec<[u8; 4]>,
    pub(crate) after: Vec<[u8; 4]>,
    /// The selectors of the functions that cannot change state. Their calls are not checked.
    pub(crate) views: BTreeSet<[u8; 4]>,
    /// An upgradeable contract is not checked after its constructor, which does not initialize it.
    pub(crate) is_upgradeable: bool,
}

impl Entries {
    pub(super) fn of(build: &Build, contract: ContractId, [before, after]: [Vec<[u8; 4]>; 2]) -> Self {
        let views = build.contract(contract).abi.functions().filter(|it| matches!(it.state_mutability, View | Pure));
        let views = views.map(|it| it.selector().0).collect();
        Self { before, after, views, is_upgradeable: Layout::is_upgradeable(build, contract) }
    }
}
