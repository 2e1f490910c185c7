//! Finds the storage layout that names a slot of an account. A proxy declares few of its slots: the code that it delegates to
//! names the others.

use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{Layout, Stage, named_layout},
    evm::Preimage,
};
use bellwether_oracle::experiment::values_at;
use bellwether_source::compile::ContractId;
use bellwether_world::{
    harness::{ExecutedStep, Harness},
    input::Sequence,
};
use foundry_compilers::artifacts::StorageLayout;
use std::sync::Arc;

/// The contracts whose code has run on the storage of another account, the latest last.
#[derive(Debug, Default)]
pub(super) struct Delegations(Vec<(Address, ContractId)>);

impl Delegations {
    /// Adds those of a step, which must have run in detail.
    pub(super) fn record(&mut self, harness: &Harness, step: &ExecutedStep<'_>) {
        for call in step.executor.observation().calls.nodes().iter().filter(|call| call.code != call.target) {
            let programs = harness.programs.recognise(&step.after.code(call.code), Stage::Runtime);
            let recognised = programs.first().map(|program| harness.programs.get(*program).contract);
            let of_world = harness.calls.at(call.code).and_then(|id| harness.deployed_contract(id));
            let Some(contract) = of_world.or(recognised) else { continue };
            self.0.retain(|known| *known != (call.target, contract));
            self.0.push((call.target, contract));
        }
    }

    /// The layout of the latest code that has run on an account and declares this slot.
    pub(super) fn layout(
        &self,
        harness: &Harness,
        account: Address,
        slot: U256,
        preimages: &[Preimage],
    ) -> Option<Arc<StorageLayout>> {
        let contracts = self.0.iter().rev().filter(|(proxy, _)| *proxy == account);
        let mut layouts = contracts.filter_map(|(_, contract)| named_layout(&harness.build, *contract));
        layouts.find(|layout| declares(layout, slot, preimages))
    }
}

/// The layout for a slot that a sequence uses. The sequence is run only if the account's own layout lacks the slot.
pub(super) fn layout_of_slot(
    harness: &Harness,
    sequence: &Sequence,
    account: Address,
    slot: U256,
    preimages: &[Preimage],
) -> Option<Arc<StorageLayout>> {
    let own = harness.calls.at(account).and_then(|id| harness.calls.instance(id).layout.clone());
    if own.as_ref().is_some_and(|own| declares(own, slot, preimages)) {
        return own;
    }
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let mut delegations = Delegations::default();
    harness.run(&mut executor, sequence, |step| delegations.record(harness, step));
    delegations.layout(harness, account, slot, preimages)
}

pub(super) fn declares(layout: &StorageLayout, slot: U256, preimages: &[Preimage]) -> bool {
    !values_at(&Layout::of_solc(layout), slot, preimages).is_empty()
}
