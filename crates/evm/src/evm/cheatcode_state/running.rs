//! [`Cheats`] is an executor's cheatcode state, both persistent and per transaction. It lives in the EVM context, next
//! to the recorder.

use super::{
    artifacts::Artifacts,
    expected_calls::{ExpectedCall, ExpectedCreate},
    expected_emits::ExpectedEmits,
    expected_revert::{AssumedNoRevert, ExpectedRevert},
    isolated::Isolated,
    meter::Meter,
    prank::{Broadcast, Pranks},
    state::CheatState,
    state_diff::StateDiff,
};
use alloy_primitives::{Address, Log, TxKind, U256};
use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{Arc, LazyLock, OnceLock},
};

/// The most expected calls, and expected creations, per transaction. Heuristic, meant to exceed any real test.
pub(in crate::evm) const MAX_EXPECTED: usize = 1_024;

/// The default cheatcode state.
static NOTHING: LazyLock<CheatState> = LazyLock::new(CheatState::default);

/// A frame substituted for another. Its result is converted back for the caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) struct Deployment {
    /// Its depth.
    pub(in crate::evm) depth: usize,
    /// The operation that it replaces.
    pub(in crate::evm) replaces: Replaces,
}

/// The operation that a substituted frame replaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::evm) enum Replaces {
    /// A `deployCode` call, replaced by a creation.
    Cheatcode {
        /// The caller's return data range.
        memory: Range<usize>,
        /// `tx.origin` before the deployment.
        origin: Address,
    },
    /// A CREATE2, replaced by a call of the CREATE2 factory.
    Create2,
}

/// The cheatcodes of an executor.
#[derive(Default)]
pub(in crate::evm) struct Cheats {
    /// The persistent state; `None` for the default.
    state: Option<Arc<CheatState>>,
    /// The active pranks.
    pub(in crate::evm) pranks: Pranks,
    /// The `msg.sender` set by `prankHere`, applied when the calling frame resumes.
    pub(in crate::evm) next_caller: Option<Address>,
    /// The active broadcast.
    pub(in crate::evm) broadcast: Option<Broadcast>,
    /// The revert that is expected of the next call.
    pub(in crate::evm) expected_revert: Option<ExpectedRevert>,
    /// The pending `assumeNoRevert`.
    pub(in crate::evm) assumed_no_revert: Option<AssumedNoRevert>,
    /// The logs that are expected.
    pub(in crate::evm) expected_emits: ExpectedEmits,
    /// The calls that are expected.
    pub(in crate::evm) expected_calls: Vec<ExpectedCall>,
    /// The contracts that are expected to be created.
    pub(in crate::evm) expected_creates: Vec<ExpectedCreate>,
    /// Whether the next creation reverts with its init code (`interceptInitcode`).
    pub(in crate::evm) intercepts_creation: bool,
    /// The running substituted frames, innermost last.
    pub(in crate::evm) deployments: Vec<Deployment>,
    /// Whether reads and writes of storage are recorded.
    pub(in crate::evm) records_storage: bool,
    /// The artifacts for `getCode` and `deployCode`.
    pub(in crate::evm) artifacts: Option<Arc<dyn Artifacts>>,
    /// Whether a source of `artifacts` calls a fork or RPC cheatcode. Computed on first use.
    pub(in crate::evm) sources_use_forks: OnceLock<bool>,
    /// Whether `expectRevert` accepts a revert of the test itself.
    pub(in crate::evm) allows_internal_reverts: bool,
    /// Whether cheatcodes are limited to deployments and transactions to the test contract. Other transactions then
    /// behave as on chain.
    pub(in crate::evm) only_in_tests: bool,
    /// The sender of the transaction.
    pub(in crate::evm) sender: Address,
    /// `tx.origin`, if it is not the sender.
    pub(in crate::evm) origin: Option<Address>,
    /// Whether each call at depth 1 is a transaction of its own.
    pub(in crate::evm) isolates: bool,
    /// The isolated call that is running.
    pub(in crate::evm) isolated: Option<Isolated>,
    /// Pauses and measures gas.
    pub(in crate::evm) meter: Meter,
    /// The memory ranges allowed by `expectSafeMemory`, keyed by the depth of the frame's subcalls.
    pub(in crate::evm) safe_memory: BTreeMap<usize, Vec<Range<u64>>>,
    /// The contracts that the transaction had created when it last changed the fork.
    pub(in crate::evm) created: Vec<Address>,
    /// The running frames below this depth are waiting for a call that skipped an upgrade validation.
    pub(in crate::evm) validation_depth: usize,
    /// Whether the transaction would have continued if a skipped upgrade validation had failed.
    pub(in crate::evm) handles_validation: bool,
}

impl std::fmt::Debug for Cheats {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cheats").field("state", &self.state).finish_non_exhaustive()
    }
}

impl Cheats {
    /// Starts a transaction from `sender` with the given persistent state.
    pub(in crate::evm) fn begin(&mut self, state: Option<&Arc<CheatState>>, sender: Address) {
        self.state = state.cloned();
        let state = self.state.as_deref().unwrap_or(&NOTHING);
        self.pranks.clone_from(&state.pranks);
        self.broadcast = state.broadcast;
        self.records_storage = state.accesses.is_on;
        self.expected_revert = None;
        self.assumed_no_revert = None;
        self.expected_emits.clear();
        self.expected_calls.clear();
        self.expected_creates.clear();
        self.intercepts_creation = false;
        self.deployments.clear();
        self.meter = Meter::default();
        self.safe_memory.clear();
        self.created.clear();
        (self.validation_depth, self.handles_validation) = (0, false);
        self.sender = sender;
    }

    /// Whether a cheatcode needs to see each instruction.
    pub(in crate::evm) fn watches_instructions(&self) -> bool {
        let watches = |state: &CheatState| {
            state.is_gas_paused || state.diff.is_some() || state.mappings.is_some() || !state.arbitrary.is_empty()
        };
        self.state.as_deref().is_some_and(watches)
            || self.next_caller.is_some()
            || self.meter.resets
            || self.meter.section.is_some()
            || !self.safe_memory.is_empty()
    }

    /// The state diff that is being recorded.
    pub(in crate::evm) fn diff_mut(&mut self) -> Option<&mut StateDiff> {
        self.state().diff.as_ref()?.accesses()?;
        self.state_mut().diff.as_mut().map(Arc::make_mut)
    }

    /// Whether a transaction's subcalls may use cheatcodes. If not, the cheatcode address is an ordinary account.
    pub(in crate::evm) fn are_allowed(&self, transaction: TxKind, test_contract: Address) -> bool {
        !self.only_in_tests || !matches!(transaction, TxKind::Call(to) if to != test_contract)
    }

    /// The persistent state.
    pub(in crate::evm) fn state(&self) -> &CheatState {
        self.state.as_deref().unwrap_or(&NOTHING)
    }

    /// The persistent state, copied on write.
    pub(in crate::evm) fn state_mut(&mut self) -> &mut CheatState {
        Arc::make_mut(self.state.get_or_insert_default())
    }

    /// The state to store in the snapshot after the transaction.
    pub(in crate::evm) fn kept(&self) -> Option<Arc<CheatState>> {
        let state = self.state();
        if state.pranks == self.pranks && state.broadcast == self.broadcast {
            return self.state.clone();
        }
        let (pranks, broadcast) = (self.pranks.clone(), self.broadcast);
        Some(Arc::new(CheatState { pranks, broadcast, ..state.clone() }))
    }

    /// Records a storage read.
    pub(in crate::evm) fn record_read(&mut self, account: Address, slot: U256) {
        Arc::make_mut(&mut self.state_mut().accesses).read(account, slot);
    }

    /// Records a storage write.
    pub(in crate::evm) fn record_write(&mut self, account: Address, slot: U256) {
        Arc::make_mut(&mut self.state_mut().accesses).write(account, slot);
    }

    /// Records a log, and checks it against `expectEmit`.
    ///
    /// # Errors
    ///
    /// The revert message for the emitting frame.
    pub(in crate::evm) fn record_log(&mut self, log: &Log) -> Result<(), &'static str> {
        let expected = if self.expected_emits.is_empty() { Ok(()) } else { self.expected_emits.emitted(log) };
        if self.state().logs.is_on {
            Arc::make_mut(&mut self.state_mut().logs).add(log);
        }
        expected
    }
}
