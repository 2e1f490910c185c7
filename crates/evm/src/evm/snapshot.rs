//! A [`Snapshot`] is the state of a chain at one moment. It is cheap to copy: accounts are shared until one of the copies
//! changes them.

pub(super) mod code_swap;
mod forked;

use super::{
    account_code,
    account_state::AccountState,
    cheatcode_state::{
        CHEATCODE_ADDRESS, CONSOLE_ADDRESS, CREATE2_FACTORY, CREATE2_FACTORY_CODE, CheatState, DEFAULT_SENDER,
        FAILED_SLOT, SVM_ADDRESS,
    },
    crowd,
    forks::Forks,
    moment::Moment,
    scripted::Scripted,
    shared_map::SharedMap,
};
use alloy_primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U256};
use bellwether_source::{project::ChainConfig, spec::hook};
use revm::{
    bytecode::Bytecode,
    database_interface::Database,
    primitives::{StorageKey, StorageValue},
    state::{AccountInfo, EvmState},
};
use std::{convert::Infallible, sync::Arc};

/// The accounts and the block environment.
#[derive(Debug, Clone, PartialEq)]
pub struct Snapshot {
    accounts: SharedMap<Address, Arc<AccountState>>,
    moment: Moment,
    created: Option<Arc<Created>>,
    /// The cheatcode state; `None` for the default.
    cheats: Option<Arc<CheatState>>,
    /// The chain settings, if a configuration gives any.
    chain: Option<Arc<ChainConfig>>,
    chain_id: u64,
    /// The paths of written hashed slots; only if annotations iterate over mapping keys.
    mapping_paths: Option<SharedMap<U256, MappingPath>>,
    /// The slots in mappings that were set to zero and not deleted since; only if annotations have quantifiers.
    zeroed: Option<SharedMap<(Address, U256), ()>>,
    /// The forks. While a fork is selected, `accounts` holds only the accounts that differ from the remote chain.
    forks: Option<Arc<Forks>>,
    /// What the last call has left in transient storage, if anything.
    pub(super) transient: Option<Arc<TransientStorage>>,
}

/// The path from a slot up to its state variable. Each step is a mapping's or array's slot, and a key.
pub(super) type MappingPath = Arc<[(U256, Bytes)]>;

/// What a transaction has shown about the entries of mappings.
#[derive(Debug, Default)]
pub(super) struct MappingChanges {
    pub(super) paths: Vec<(U256, MappingPath)>,
    pub(super) cleared: Vec<Cleared>,
}

/// A write of zero into a mapping.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cleared {
    pub(super) account: Address,
    pub(super) slot: U256,
    pub(super) is_deleted: bool,
}

/// A linked list of created contracts, latest first.
#[derive(Debug, PartialEq)]
struct Created {
    address: Address,
    earlier: Option<Arc<Self>>,
    count: usize,
}

/// The most created contracts listed, since a factory may create any number. Heuristic.
const MAX_CREATED: usize = 64;

impl Snapshot {
    /// The empty state with this block environment.
    pub fn empty(moment: Moment) -> Self {
        Self {
            accounts: SharedMap::default(),
            moment,
            created: None,
            cheats: None,
            chain: None,
            chain_id: 1,
            mapping_paths: None,
            zeroed: None,
            forks: None,
            transient: None,
        }
    }

    /// The block environment.
    pub fn moment(&self) -> Moment {
        self.moment
    }

    /// The listed created contracts that still have code, latest first.
    pub fn created(&self) -> impl Iterator<Item = Address> {
        let all = std::iter::successors(self.created.as_deref(), |created| created.earlier.as_deref());
        all.map(|created| created.address).filter(|address| self.has_code(*address))
    }

    /// Whether the two list the same created contracts.
    pub fn has_created_the_same(&self, other: &Self) -> bool {
        match (&self.created, &other.created) {
            (Some(own), Some(others)) => Arc::ptr_eq(own, others),
            (own, others) => own.is_none() && others.is_none(),
        }
    }

    /// Whether a fork has been created, even if none is selected.
    pub fn has_forks(&self) -> bool {
        self.forks.is_some()
    }

    /// Whether the last call has left a word in transient storage.
    pub fn has_transient_storage(&self) -> bool {
        self.transient.is_some()
    }

    /// The accounts that have code.
    pub fn contracts(&self) -> impl Iterator<Item = Address> {
        self.accounts.iter().filter(|(_, account)| !account.info.is_empty_code_hash()).map(|(address, _)| *address)
    }

    /// The accounts without code that have sent a transaction, in order.
    pub fn deployers(&self) -> impl Iterator<Item = Address> {
        let used = self.accounts.iter().filter(|(_, it)| it.info.is_empty_code_hash() && it.info.nonce > 0);
        std::collections::BTreeSet::from_iter(used.map(|(address, _)| *address)).into_iter()
    }

    /// Reads from an account, if it exists here or on the selected fork.
    fn read<T>(&self, address: Address, read: impl Fn(&AccountInfo) -> T) -> Option<T> {
        match self.accounts.get(&address) {
            Some(account) => Some(read(&account.info)),
            None => match crowd::account(address) {
                Some(member) => Some(read(&member)),
                None => self.forked_block()?.account(address, read),
            },
        }
    }

    /// A copy of an account, to be changed.
    fn copy(&self, address: Address) -> AccountState {
        self.accounts.get(&address).map(|account| account.share()).unwrap_or_else(|| AccountState {
            info: self.read(address, AccountInfo::clone).unwrap_or_default(),
            is_forked: self.forked_block().is_some(),
            ..AccountState::default()
        })
    }

    pub fn nonce(&self, address: Address) -> u64 {
        self.read(address, |info| info.nonce).unwrap_or(0)
    }

    /// Whether an account has code.
    pub fn has_code(&self, address: Address) -> bool {
        self.read(address, AccountInfo::is_empty_code_hash) == Some(false)
    }

    /// The code of an account.
    pub fn code(&self, address: Address) -> Bytes {
        self.read(address, |info| info.code.as_ref().map(Bytecode::original_bytes)).flatten().unwrap_or_default()
    }

    /// The code hash of an account; the hash of empty code if the account does not exist.
    pub fn code_hash(&self, address: Address) -> B256 {
        self.read(address, |info| info.code_hash).unwrap_or(KECCAK256_EMPTY)
    }

    /// The balance of an account, in wei.
    pub fn balance(&self, address: Address) -> U256 {
        self.read(address, |info| info.balance).unwrap_or_default()
    }

    /// The value of a storage slot.
    pub fn slot(&self, address: Address, slot: U256) -> U256 {
        let account = self.accounts.get(&address);
        account.and_then(|account| account.storage.get(&slot).copied()).unwrap_or_else(|| {
            let block = self.forked_block().filter(|_| account.is_none_or(|account| account.is_forked));
            block.map_or(U256::ZERO, |block| block.slot(address, slot))
        })
    }

    /// Like [`slot`](Self::slot), but `None` where that would ask a forked chain.
    pub(super) fn known_slot(&self, address: Address, slot: U256) -> Option<U256> {
        let account = self.accounts.get(&address);
        let is_forked = self.forked_block().is_some() && account.is_none_or(|account| account.is_forked);
        let stored = account.and_then(|account| account.storage.get(&slot).copied());
        if is_forked { stored } else { Some(stored.unwrap_or_default()) }
    }

    /// The nonzero values in an account's storage, in no particular order.
    pub fn words(&self, address: Address) -> impl Iterator<Item = U256> {
        self.storage_of(address).map(|(_, word)| word).filter(|word| !word.is_zero())
    }

    /// An account's storage slots and values, in no particular order.
    pub(super) fn storage_of(&self, address: Address) -> impl Iterator<Item = (U256, U256)> {
        self.accounts
            .get(&address)
            .into_iter()
            .flat_map(|account| account.storage.iter().map(|(slot, word)| (*slot, *word)))
    }

    pub(super) fn mapping_path(&self, slot: U256) -> Option<&MappingPath> {
        self.mapping_paths.as_ref()?.get(&slot)
    }

    /// The slots in an account's mappings that were set to zero and not deleted since, in no particular order.
    pub(super) fn zeroed(&self, address: Address) -> impl Iterator<Item = U256> {
        self.zeroed
            .iter()
            .flat_map(SharedMap::iter)
            .filter_map(move |((of, slot), ())| (*of == address).then_some(*slot))
    }

    /// The one-word keys of a mapping's stored entries whose paths are known.
    pub fn mapping_keys(&self, address: Address, mapping: U256) -> impl Iterator<Item = U256> {
        let slots = self.storage_of(address).map(|(slot, _)| slot).chain(self.zeroed(address));
        let steps = slots.filter_map(|slot| self.mapping_path(slot)).flat_map(|path| path.iter());
        steps
            .filter(move |(parent, key)| *parent == mapping && key.len() == 32)
            .map(|(_, key)| U256::from_be_slice(key))
    }

    pub(super) fn with_mapping_paths(mut self, MappingChanges { paths, cleared }: MappingChanges) -> Self {
        for Cleared { account, slot, is_deleted } in cleared {
            let (zeroed, key) = (self.zeroed.get_or_insert_default(), (account, slot));
            match (is_deleted, zeroed.get(&key).is_some()) {
                (true, true) => zeroed.remove(&key),
                (false, false) => zeroed.insert(key, ()),
                _ => {}
            }
        }
        paths.into_iter().for_each(|(slot, path)| self.mapping_paths.get_or_insert_default().insert(slot, path));
        self
    }

    /// Slots that differ between two snapshots: `(address, slot, here, there)`, sorted.
    pub fn changes(&self, other: &Self) -> Vec<(Address, U256, U256, U256)> {
        let mut changes = Vec::new();
        for (address, there) in other.accounts.iter() {
            let here = self.accounts.get(address);
            // The history that annotations keep is no state of the chain.
            if here.is_some_and(|here| Arc::ptr_eq(here, there)) || *address == hook::ADDRESS {
                continue;
            }
            let mut common = 0;
            for (slot, after) in there.storage.iter() {
                let known = here.and_then(|here| here.storage.get(slot)).copied();
                common += usize::from(known.is_some());
                let before = known.unwrap_or_else(|| self.slot(*address, *slot));
                if before != *after {
                    changes.push((*address, *slot, before, *after));
                }
            }
            let Some(with_cleared) = here.filter(|here| here.storage.len() > common) else { continue };
            for (slot, before) in with_cleared.storage.iter().filter(|(slot, _)| there.storage.get(slot).is_none()) {
                let after = other.slot(*address, *slot);
                if *before != after {
                    changes.push((*address, *slot, *before, after));
                }
            }
        }
        changes.sort_unstable();
        changes
    }

    /// The accounts that may differ in a later state, in order.
    pub fn touched(&self, later: &Self) -> std::collections::BTreeSet<Address> {
        let is_shared = |address: &Address| {
            self.accounts
                .get(address)
                .zip(later.accounts.get(address))
                .is_some_and(|(here, there)| Arc::ptr_eq(here, there))
        };
        self.accounts
            .iter()
            .chain(later.accounts.iter())
            .map(|(address, _)| *address)
            .filter(|it| !is_shared(it) && *it != hook::ADDRESS)
            .collect()
    }

    /// Whether any of these slots has a different value in `other`.
    pub fn differs_at(&self, other: &Self, slots: impl IntoIterator<Item = (Address, U256)>) -> bool {
        slots.into_iter().any(|(address, slot)| self.slot(address, slot) != other.slot(address, slot))
    }

    /// A copy with one slot overwritten. The result may be unreachable by transactions.
    #[must_use]
    pub fn with_slot(&self, address: Address, slot: U256, word: U256) -> Self {
        self.with_account(address, |account| account.storage.insert(slot, word))
    }

    /// A copy with one account's balance replaced.
    #[must_use]
    pub fn with_balance(&self, address: Address, balance: U256) -> Self {
        self.with_account(address, |account| (account.info.balance, account.is_preset) = (balance, true))
    }

    /// A copy with one account's nonce replaced.
    #[must_use]
    pub fn with_nonce(&self, address: Address, nonce: u64) -> Self {
        self.with_account(address, |account| account.info.nonce = nonce)
    }

    /// A copy with one account's code replaced.
    #[must_use]
    pub fn with_code(&self, address: Address, code: Bytes) -> Self {
        self.with_account(address, |account| {
            account.set_code(code.into());
            account.is_preset = true;
        })
    }

    /// A copy with a scripted account's code and storage installed.
    pub(super) fn with_scripted(&self, scripted: &Scripted) -> Self {
        self.with_account(scripted.account, |account| {
            account.set_code(scripted.code.clone());
            scripted.storage.iter().for_each(|(slot, word)| account.storage.insert(*slot, *word));
        })
    }

    /// A copy with `change` applied to one account.
    fn with_account(&self, address: Address, change: impl FnOnce(&mut AccountState)) -> Self {
        let mut accounts = self.accounts.share();
        let mut account = self.copy(address);
        change(&mut account);
        accounts.insert(address, Arc::new(account));
        Self {
            accounts,
            moment: self.moment,
            created: self.created.clone(),
            cheats: self.cheats.clone(),
            chain: self.chain.clone(),
            chain_id: self.chain_id,
            mapping_paths: self.mapping_paths.clone(),
            zeroed: self.zeroed.clone(),
            forks: self.forks.clone(),
            transient: self.transient.clone(),
        }
    }

    /// The approximate number of bytes not shared with `other`.
    pub fn bytes_beside(&self, other: Option<&Self>) -> u64 {
        let shares_cheats = other.and_then(|other| other.cheats.as_ref()).zip(self.cheats.as_ref());
        let is_shared = shares_cheats.is_some_and(|(one, other)| Arc::ptr_eq(one, other));
        let cheats = self.cheats.as_ref().filter(|_| !is_shared).map_or(0, |cheats| cheats.bytes());
        if other.is_some_and(|other| self.accounts.is_same(&other.accounts)) {
            return cheats;
        }
        let accounts = self.accounts.iter().map(|(address, account)| {
            let before = other.and_then(|other| other.accounts.get(address));
            match before {
                Some(before) if Arc::ptr_eq(before, account) => 0,
                _ => account.bytes_beside(before.map(Arc::as_ref)),
            }
        });
        self.accounts.own_bytes() + accounts.sum::<u64>() + cheats
    }

    /// The initial state of forge tests: block 1 at timestamp 1, a funded sender, the cheatcode and console accounts,
    /// and the CREATE2 factory. The test contract is deployed from [`DEFAULT_SENDER`] at
    /// [`TEST_ADDRESS`](super::TEST_ADDRESS).
    pub fn for_tests() -> Self {
        Self { chain: None, chain_id: 1, ..Self::for_tests_on(Arc::default()) }
    }

    /// The state that forge's tests begin in under these settings.
    pub fn for_tests_on(chain: Arc<ChainConfig>) -> Self {
        let balance = chain.initial_balance;
        Self::empty(Moment::new(1, 1))
            .with_cheatcodes()
            .with_code(CREATE2_FACTORY, Bytes::from_static(CREATE2_FACTORY_CODE))
            .with_balance(chain.test_address, balance)
            .with_balance(DEFAULT_SENDER, balance)
            .with_account(chain.sender, |account| (account.info.balance, account.info.nonce) = (balance, 1))
            .with_preset(chain.sender)
            .with_chain(chain)
    }

    /// Applies chain settings, including the initial block environment. They hold for all transactions on this state
    /// and its successors.
    #[must_use]
    pub fn with_chain(self, chain: Arc<ChainConfig>) -> Self {
        let ChainConfig { timestamp, number, prevrandao, base_fee, coinbase, chain_id, .. } = *chain;
        Self {
            moment: Moment { timestamp, number, prevrandao, base_fee, coinbase },
            chain: Some(chain),
            chain_id,
            ..self
        }
    }

    /// Replaces `block.chainid`.
    #[must_use]
    pub fn with_chain_id(self, chain_id: u64) -> Self {
        Self { chain_id, ..self }
    }

    /// The same state, in which each call of a test is a transaction of its own.
    #[must_use]
    pub fn with_isolation(self) -> Self {
        let chain = self.chain.as_deref().map(|chain| Arc::new(ChainConfig { isolate: true, ..chain.clone() }));
        Self { chain, ..self }
    }

    /// `block.chainid`, unless a cheatcode has changed it.
    pub fn chain_id(&self) -> u64 {
        self.chain_id
    }

    /// The chain settings, if a configuration gives any.
    pub fn chain(&self) -> Option<&Arc<ChainConfig>> {
        self.chain.as_ref()
    }

    /// Where a test contract is deployed on this chain.
    pub fn test_address(&self) -> Address {
        self.chain_or_forge().test_address
    }

    /// The chain settings, or else forge's defaults.
    pub(super) fn chain_or_forge(&self) -> &ChainConfig {
        static FORGE: ChainConfig = ChainConfig::FORGE;
        self.chain.as_deref().unwrap_or(&FORGE)
    }

    /// A copy with one byte of code at the cheatcode and console addresses, to pass EXTCODESIZE checks.
    #[must_use]
    pub fn with_cheatcodes(&self) -> Self {
        let code = Bytes::from_static(&[0]);
        self.with_code(CHEATCODE_ADDRESS, code.clone())
            .with_code(SVM_ADDRESS, code.clone())
            .with_code(CONSOLE_ADDRESS, code)
    }

    /// The cheatcode that ends a prank or a broadcast which a test function or `setUp()` left open.
    pub fn stop_cheatcode(&self) -> Option<&'static str> {
        let cheats = self.cheats.as_ref()?;
        cheats.pranks.at(1).map(|_| "stopPrank").or(cheats.broadcast.map(|_| "stopBroadcast"))
    }

    /// Whether a test has set the global failure flag.
    pub fn has_failed(&self) -> bool {
        !self.slot(CHEATCODE_ADDRESS, FAILED_SLOT).is_zero()
    }

    /// The name of an account, if a test gave it one.
    pub fn label(&self, address: Address) -> Option<&str> {
        self.cheats.as_ref()?.labels.get(&address).map(String::as_str)
    }

    /// The cheatcode state.
    pub(super) fn cheats(&self) -> Option<&Arc<CheatState>> {
        self.cheats.as_ref()
    }

    /// Replaces the cheatcode state.
    pub(super) fn with_cheats(mut self, cheats: Option<Arc<CheatState>>) -> Self {
        self.cheats = cheats;
        self
    }

    /// Whether its cheatcode state is the same allocation as `other`.
    pub(super) fn has_cheats(&self, other: Option<&Arc<CheatState>>) -> bool {
        self.cheats.as_ref().map(Arc::as_ptr) == other.map(Arc::as_ptr)
    }

    /// Its accounts, for `snapshotState`.
    pub(super) fn accounts(&self) -> &SharedMap<Address, Arc<AccountState>> {
        &self.accounts
    }

    /// The state after applying `changes`, with the block environment `moment`.
    pub(super) fn with(&self, changes: EvmState, moment: Moment) -> Self {
        let mut accounts = self.accounts.share();
        let mut new: Vec<Address> = Vec::new();
        for (address, change) in changes {
            if !change.is_touched() {
                continue;
            }
            if change.is_selfdestructed() {
                match self.forked_block() {
                    Some(_) => accounts.insert(address, Arc::default()),
                    None => accounts.remove(&address),
                }
                continue;
            }
            let mut account = self.copy(address);
            account.info = change.info;
            if change.status.contains(revm::state::AccountStatus::Created) {
                (account.storage, account.is_forked) = (SharedMap::default(), false);
                account.info.code = account.info.code.map(|code| account_code::shared(account.info.code_hash, code));
                new.push(address);
            }
            for (key, slot) in change.storage.iter().filter(|(_, slot)| slot.present_value != slot.original_value) {
                if slot.present_value.is_zero() && !account.is_forked {
                    account.storage.remove(key);
                } else {
                    account.storage.insert(*key, slot.present_value);
                }
            }
            accounts.insert(address, Arc::new(account));
        }
        // The journal's iteration order is arbitrary.
        new.sort_unstable();
        let mut created = self.created.clone();
        for address in new {
            let count = created.as_ref().map_or(0, |created| created.count) + 1;
            if count <= MAX_CREATED {
                created = Some(Arc::new(Created { address, earlier: created, count }));
            }
        }
        Self {
            accounts,
            moment,
            created,
            cheats: self.cheats.clone(),
            chain: self.chain.clone(),
            chain_id: self.chain_id,
            mapping_paths: self.mapping_paths.clone(),
            zeroed: self.zeroed.clone(),
            forks: self.forks.clone(),
            transient: self.transient.clone(),
        }
    }
}

impl Database for Snapshot {
    type Error = Infallible;

    fn basic(&mut self, address: Address) -> Result<Option<AccountInfo>, Infallible> {
        Ok(self.read(address, AccountInfo::clone))
    }

    fn code_by_hash(&mut self, hash: B256) -> Result<Bytecode, Infallible> {
        let account = self.accounts.iter().find(|(_, account)| account.info.code_hash == hash);
        Ok(account.and_then(|(_, account)| account.info.code.clone()).unwrap_or_default())
    }

    fn storage(&mut self, address: Address, slot: StorageKey) -> Result<StorageValue, Infallible> {
        Ok(self.slot(address, slot))
    }

    fn block_hash(&mut self, number: u64) -> Result<B256, Infallible> {
        let forked = self.forked_block().filter(|block| number <= block.number);
        Ok(forked.map_or_else(|| block_hash(number), |block| block.block_hash(number)))
    }
}

/// A synthetic, deterministic block hash.
pub fn block_hash(number: u64) -> B256 {
    alloy_primitives::keccak256(number.to_be_bytes())
}

/// The transient storage that a sender's call has left.
#[derive(Debug, PartialEq)]
pub(super) struct TransientStorage {
    pub(super) sender: Address,
    /// The nonzero words, each with its account and slot, in order.
    pub(super) words: Vec<(Address, U256, U256)>,
}
