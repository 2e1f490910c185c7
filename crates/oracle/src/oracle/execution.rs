//! An [`Execution`] is one executed transaction as oracles see it: the call, its outcome, the states before and after it, and
//! the observation. It holds facts only.

use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Programs,
    evm::{
        CHEATCODE_ADDRESS, Call, CallTree, Check, Executor, FAILED_SLOT, Observation, Outcome, Snapshot, Status,
        TestResult,
    },
};
use bellwether_source::compile::Build;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    world::attacker,
};
use std::sync::Arc;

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
    /// The executor that just ran the transaction.
    executor: &'a Executor,
}

impl<'a> Execution<'a> {
    /// The last run of an executor, with its outcome; `None` if it ran nothing yet.
    pub(super) fn last(
        build: &'a Build,
        programs: &'a Arc<Programs>,
        harness: Option<&'a Harness>,
        executor: &'a Executor,
        outcome: &'a Outcome,
    ) -> Option<Self> {
        Some(Self { build, programs, harness, call: executor.last_call()?, outcome, executor })
    }

    /// The state before the transaction.
    pub fn before(&self) -> &Snapshot {
        self.executor.before()
    }

    /// The state after the transaction. The first call costs as much as a commit, so check cheaper conditions first.
    pub fn after(&self) -> &Snapshot {
        self.executor.after()
    }

    /// The value of a storage slot after the transaction.
    pub fn slot_after(&self, address: Address, slot: U256) -> U256 {
        self.executor.slot_after(address, slot)
    }

    /// The balance of an account after the transaction, in wei.
    pub fn balance_after(&self, address: Address) -> U256 {
        self.executor.balance_after(address)
    }

    /// Whether the transaction changed storage.
    pub fn changes_storage(&self) -> bool {
        let is_changed = |address, slot| self.before().slot(address, slot) != self.slot_after(address, slot);
        self.observation().writes.iter().any(|write| is_changed(write.address, write.slot))
    }

    /// Whether `account` is an attacker's contract whose callback succeeded in the transaction.
    pub fn called_back(&self, account: Address) -> bool {
        attacker::tells_success(self.slot_after(account, attacker::SUCCESS_SLOT)) && self.before().has_code(account)
    }

    /// The result of the call as a test.
    pub(super) fn test_result(&self) -> TestResult {
        let has_failure_flag = self.outcome.status == Status::Success && self.has_failed();
        TestResult::of(self.outcome, self.observation(), has_failure_flag)
    }

    /// Whether a test's failure flag is set after the call.
    pub(super) fn has_failed(&self) -> bool {
        !self.slot_after(CHEATCODE_ADDRESS, FAILED_SLOT).is_zero()
            || self.has_legacy_assertions() && self.has_failed_locally()
    }

    fn has_legacy_assertions(&self) -> bool {
        self.harness.and_then(|harness| harness.world.genesis.chain()).is_some_and(|chain| chain.legacy_assertions)
    }

    /// Whether the test contract's own `failed` variable is set. Early versions of ds-test have no other flag, and
    /// forge reads this one only with `legacy_assertions`.
    pub(super) fn has_failed_locally(&self) -> bool {
        let Some(harness) = self.harness.filter(|it| it.kind() == HarnessKind::Test) else { return false };
        harness
            .programs
            .failure_flag(&harness.build, harness.contract)
            .is_some_and(|at| self.slot_after(harness.calls.main().address, U256::from(at / 32)).byte(at % 32) != 0)
    }

    /// Whether the transaction used `ecrecover`.
    pub(super) fn recovered(&self) -> bool {
        self.executor.recovered()
    }

    pub(super) fn checks(&self) -> &[Check] {
        self.executor.checks()
    }

    /// The observation.
    pub fn observation(&self) -> &Observation {
        self.executor.observation()
    }

    /// The call tree, with the details that the oracles' needs request.
    pub fn calls(&self) -> &CallTree {
        &self.observation().calls
    }
}
