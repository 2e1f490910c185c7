//! The [`Subject`] is the instance that the judges examine: the main one, another instance of its contract, or a contract that it
//! creates as a factory.

use alloy_primitives::Address;
use bellwether_evm::evm::Snapshot;
use bellwether_world::{
    harness::Harness,
    input::{CallId, CallTable, InstanceId, Origin},
};

#[derive(Clone, Copy)]
pub(crate) struct Subject<'a> {
    table: &'a CallTable,
    pub(crate) id: InstanceId,
    pub(crate) address: Address,
}

impl<'a> Subject<'a> {
    /// An instance that the setup deploys.
    pub(crate) fn planned(table: &'a CallTable, id: InstanceId) -> Self {
        Self { table, id, address: table.instance(id).address }
    }

    /// The subject at an address. `None` for a dependency, which has its own session, and for test code.
    pub(crate) fn at(harness: &'a Harness, state: &Snapshot, address: Address) -> Option<Self> {
        let (table, build) = (&*harness.calls, &harness.build);
        let id = instance_at(harness, state, address)?;
        let is_judged = id == InstanceId::MAIN || {
            let contract = harness.contract_of(id)?;
            let source = build.source(build.contract(contract).source);
            match table.instance(id).origin {
                Origin::SetUp => contract == harness.contract,
                Origin::Created => contract == harness.contract || !source.is_test && !source.foreign,
                _ => false,
            }
        };
        is_judged.then_some(Self { table, id, address })
    }

    /// Whether a call goes to a token other than the subject.
    pub(crate) fn is_of_other_token(self, call: CallId) -> bool {
        let interface = &self.table.instance(call.target).interface;
        call.target != self.id && interface.is_token() && interface.by_signature("approve(address,uint256)").is_some()
    }

    /// The `at` of a transaction that calls this function. Only a created subject needs one.
    pub(crate) fn route(self, call: CallId) -> Option<Address> {
        (call.target == self.id && self.table.is_created(self.id)).then_some(self.address)
    }
}

/// The planned instance at an address, or the one that stands for created contracts with its code.
pub(super) fn instance_at(harness: &Harness, state: &Snapshot, address: Address) -> Option<InstanceId> {
    harness.calls.at(address).or_else(|| harness.kind_at(state, address))
}
