//! A [`CheatState`] is the cheatcode state that persists between transactions: from `setUp` to the test, and along a
//! call sequence. Snapshots share it until it changes.

use super::{
    mappings::Mappings,
    mocks::Mocks,
    prank::{Broadcast, Pranks},
    recorded::{Accesses, RecordedLogs},
    state_diff::StateDiff,
};
use crate::evm::{account_state::AccountState, forks::Forks, moment::Moment, shared_map::SharedMap};
use alloy_primitives::{Address, B256, Bytes, U256};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    path::PathBuf,
    sync::Arc,
};

/// The most live `snapshotState` snapshots. Heuristic. A handler may take one per call and never revert to it.
const MAX_KEPT: usize = 64;
/// The most labels, remembered keys, environment variables or block hashes. Heuristic.
pub(in crate::evm) const MAX_NAMED: usize = 4_096;

/// A snapshot taken by `snapshotState`.
#[derive(Debug, Clone, PartialEq)]
pub(in crate::evm) struct StateSnapshot {
    /// Its accounts.
    pub(in crate::evm) accounts: SharedMap<Address, Arc<AccountState>>,
    /// Its block.
    pub(in crate::evm) moment: Moment,
    pub(in crate::evm) forks: Option<Arc<Forks>>,
    /// Its size in bytes, excluding data shared with the state that it was taken from.
    pub(in crate::evm) bytes: u64,
}

/// How an account's arbitrary storage is filled.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(in crate::evm) struct Arbitrary {
    /// The account itself, or the one that its storage was copied from.
    pub(in crate::evm) source: Address,
    /// Whether nonzero slots are randomised too.
    pub(in crate::evm) overwrites: bool,
}

/// The persistent cheatcode state.
#[derive(Debug, Clone, Default, PartialEq)]
pub(in crate::evm) struct CheatState {
    /// The active pranks.
    pub(in crate::evm) pranks: Pranks,
    /// The active broadcast.
    pub(in crate::evm) broadcast: Option<Broadcast>,
    /// The names of accounts.
    pub(in crate::evm) labels: Arc<BTreeMap<Address, String>>,
    /// An override of `block.chainid`.
    pub(in crate::evm) chain_id: Option<u64>,
    /// An override of `tx.gasprice`.
    pub(in crate::evm) gas_price: Option<u64>,
    /// An override of the excess blob gas, which determines `block.blobbasefee`.
    pub(in crate::evm) excess_blob_gas: Option<u64>,
    /// The blob hashes that BLOBHASH returns.
    pub(in crate::evm) blob_hashes: Vec<B256>,
    /// Overrides of `blockhash`.
    pub(in crate::evm) block_hashes: Arc<BTreeMap<u64, B256>>,
    /// The private keys that are remembered.
    pub(in crate::evm) keys: Arc<BTreeMap<Address, B256>>,
    /// The variables set by `setEnv`.
    pub(in crate::evm) environment: Arc<BTreeMap<String, String>>,
    /// The mocked calls.
    pub(in crate::evm) mocks: Arc<Mocks>,
    /// The recorded storage accesses.
    pub(in crate::evm) accesses: Arc<Accesses>,
    /// The logs that are recorded.
    pub(in crate::evm) logs: Arc<RecordedLogs>,
    /// The `snapshotState` snapshots, by id.
    pub(in crate::evm) kept: Arc<BTreeMap<u64, StateSnapshot>>,
    /// The next snapshot id.
    pub(in crate::evm) next_kept: u64,
    /// The seed of random numbers, if the test set one.
    pub(in crate::evm) seed: Option<U256>,
    /// The number of random words drawn.
    pub(in crate::evm) drawn: u64,
    /// Whether gas metering is paused.
    pub(in crate::evm) is_gas_paused: bool,
    /// The access list of isolated calls.
    pub(in crate::evm) access_list: Arc<Vec<(Address, Vec<U256>)>>,
    /// The nonces of the attached EIP-7702 authorizations that no broadcast has carried yet, by signer.
    pub(in crate::evm) delegations: BTreeMap<Address, Range<u64>>,
    /// The JSON objects of `serialize*`, by name.
    pub(in crate::evm) objects: Arc<BTreeMap<String, String>>,
    /// The unread remainder of each file opened by `readLine`.
    pub(in crate::evm) unread: Arc<BTreeMap<PathBuf, Bytes>>,
    /// The state diff that is being recorded.
    pub(in crate::evm) diff: Option<Arc<StateDiff>>,
    /// The mapping keys that are being recorded.
    pub(in crate::evm) mappings: Option<Arc<Mappings>>,
    /// The accounts with arbitrary storage.
    pub(in crate::evm) arbitrary: Arc<BTreeMap<Address, Arbitrary>>,
    /// The random values drawn for arbitrary storage slots.
    pub(in crate::evm) arbitrary_values: Arc<BTreeMap<(Address, U256), U256>>,
    /// The contracts, as `FILE:NAME`, whose upgrade validation was skipped.
    pub(in crate::evm) unvalidated: Option<Arc<BTreeSet<String>>>,
}

impl CheatState {
    /// Stores a snapshot and returns its id; `None` at the limit.
    pub(in crate::evm) fn keep(&mut self, state: StateSnapshot) -> Option<u64> {
        if self.kept.len() >= MAX_KEPT {
            return None;
        }
        let id = self.next_kept;
        self.next_kept += 1;
        Arc::make_mut(&mut self.kept).insert(id, state);
        Some(id)
    }

    /// The approximate size in bytes.
    pub(in crate::evm) fn bytes(&self) -> u64 {
        let text = |(name, value): (usize, usize)| name + value + 48;
        let named = self.labels.values().map(|label| text((20, label.len()))).sum::<usize>()
            + self
                .environment
                .iter()
                .chain(&*self.objects)
                .map(|(name, value)| text((name.len(), value.len())))
                .sum::<usize>()
            + (self.keys.len() + self.block_hashes.len() + self.blob_hashes.len()) * 64
            + (self.delegations.len() + self.arbitrary.len() + self.arbitrary_values.len()) * 96;
        let recorded = self.accesses.bytes()
            + self.logs.bytes()
            + self.mocks.bytes()
            + self.pranks.bytes()
            + self.diff.as_ref().map_or(0, |diff| diff.bytes)
            + self.mappings.as_ref().map_or(0, |mappings| mappings.bytes());
        let kept: u64 = self.kept.values().map(|kept| kept.bytes + size_of::<StateSnapshot>() as u64).sum();
        (size_of::<Self>() + named + recorded) as u64 + kept
    }
}
