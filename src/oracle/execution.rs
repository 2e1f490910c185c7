//! The released forms of an executed transaction, as oracles see it.

use crate::{
    code::Programs,
    compile::Build,
    convert::{IntoReleased, ToEngine},
    evm::{Call, CallNode, CallTree, Failure, Observation, Outcome, SlotWrite, Snapshot},
    harness::Harness,
    input::Transaction,
};
use alloy_primitives::{Address, U256};
use bellwether_oracle::oracle as engine;
use std::{collections::BTreeSet, sync::Arc};

/// One executed transaction.
#[derive(Debug)]
pub struct Execution<'a> {
    /// The build that ran.
    pub build: &'a Build,
    /// The build's programs.
    pub programs: &'a Arc<Programs>,
    /// The contract with its world; `None` if only the code is known.
    pub harness: Option<&'a Harness>,
    /// The transaction: sender, recipient, data, ether and block.
    pub call: &'a Call,
    /// The transaction's status, output and logs.
    pub outcome: &'a Outcome,
    pub(super) engine: &'a engine::Execution<'a>,
}

impl<'a> Execution<'a> {
    /// The state before the transaction.
    pub fn before(&self) -> &Snapshot {
        self.engine.before()
    }

    /// The state after the transaction. The first call costs as much as a commit, so check cheaper conditions first.
    pub fn after(&self) -> &Snapshot {
        self.engine.after()
    }

    /// The value of a storage slot after the transaction.
    pub fn slot_after(&self, address: Address, slot: U256) -> U256 {
        self.engine.slot_after(address, slot)
    }

    /// The balance of an account after the transaction, in wei.
    pub fn balance_after(&self, address: Address) -> U256 {
        self.engine.balance_after(address)
    }

    /// Whether the transaction changed storage.
    pub fn changes_storage(&self) -> bool {
        self.engine.changes_storage()
    }

    /// Whether `account` is an attacker's contract whose callback succeeded in the transaction.
    pub fn called_back(&self, account: Address) -> bool {
        self.engine.called_back(account)
    }

    /// The observation.
    pub fn observation(&self) -> &Observation {
        self.engine.observation()
    }

    /// The call tree, with the details that the oracles' needs request.
    pub fn calls(&self) -> &CallTree {
        self.engine.calls()
    }

    /// Lends the released form of an execution to `work`.
    pub(super) fn lend(engine: &'a engine::Execution<'a>, work: impl FnOnce(&Execution<'_>)) {
        let engine::Execution { build, programs, harness, call, outcome, .. } = *engine;
        let harness = harness.map(Harness::of_borrowed);
        work(&Execution {
            build,
            programs,
            harness: harness.as_deref(),
            call: &call.clone().into_released(),
            outcome,
            engine,
        });
    }
}

/// A detailed replay of the last call of a finding's sequence, or of the last setup step if the sequence has no calls.
#[derive(Debug)]
pub struct Replay<'a> {
    /// The contract with its world.
    pub harness: &'a Harness,
    /// Whether the call is the deployment.
    pub is_deployment: bool,
    /// How the call ended.
    pub outcome: Outcome,
    /// The call tree's nodes, outermost first.
    pub calls: Vec<CallNode>,
    /// The call's trace events.
    pub failures: Vec<Failure>,
    /// The call's storage writes.
    pub writes: Vec<SlotWrite>,
    /// The state before the call.
    pub before: Snapshot,
    /// The state after the call.
    pub after: Snapshot,
    /// The call itself.
    pub call: Call,
    /// The call as a transaction; `None` for the deployment.
    pub transaction: Option<Transaction>,
    /// The slots that contracts' own code read or wrote, in this call and those before it, each with its account.
    pub own_slots: BTreeSet<(Address, U256)>,
}

impl Replay<'_> {
    /// Lends the engine's form of this replay to `work`.
    pub(super) fn in_engine<T>(&self, work: impl FnOnce(&engine::Replay<'_>) -> T) -> T {
        work(&engine::Replay {
            harness: &self.harness.to_engine(),
            is_deployment: self.is_deployment,
            outcome: self.outcome.clone(),
            calls: self.calls.clone(),
            failures: self.failures.clone(),
            writes: self.writes.clone(),
            before: self.before.clone(),
            after: self.after.clone(),
            own_slots: self.own_slots.clone(),
            call: self.call.to_engine(),
            transaction: self.transaction.to_engine(),
        })
    }
}
