//! A [`RemoteBlock`] is the lazily fetched state of a chain after one block. That state never changes, so all sessions
//! and builds share it.

use super::{
    client::Client,
    data::{Entry, Header},
    failure::Failure,
    node::Key,
    reads::{self, Missing},
    records::RecordFile,
    replies::{GET_BLOCK, Replies},
};
use alloy_primitives::{Address, B256, Bytes, U64, U256, map::DefaultHashBuilder};
use dashmap::DashMap;
use revm::{bytecode::Bytecode, state::AccountInfo};
use serde_json::{Value, json};
use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

pub struct RemoteBlock {
    pub chain_id: u64,
    pub number: u64,
    pub header: Header,
    /// `None` for an account that does not exist.
    accounts: DashMap<Address, Option<AccountInfo>, DefaultHashBuilder>,
    slots: DashMap<(Address, U256), U256, DefaultHashBuilder>,
    hashes: DashMap<u64, B256>,
    backing: Backing,
}

/// The source of state that is not in memory.
pub(super) enum Backing {
    Node(Arc<Upstream>),
    /// An anvil state file. If it `is_complete`, an account or slot that it lacks is empty.
    File {
        name: String,
        is_complete: bool,
    },
}

pub(super) struct Upstream {
    pub(super) replies: Arc<Replies>,
    pub(super) cache: RecordFile,
    /// Whether the node is known to have this block. If the header came from a cache, the node may be on another chain by now.
    pub(super) is_verified: AtomicBool,
}

#[derive(Debug, Clone, Copy)]
enum Item {
    Account(Address),
    Slot(Address, U256),
    BlockHash(u64),
}

impl RemoteBlock {
    pub(super) fn new(chain_id: u64, number: u64, header: Header, backing: Backing, entries: Vec<Entry>) -> Self {
        let (accounts, slots, hashes) = Default::default();
        let own = header.hash.map(|hash| Entry::BlockHash { number, hash });
        let block = Self { chain_id, number, header, accounts, slots, hashes, backing };
        entries.into_iter().chain(own).for_each(|entry| block.insert(entry));
        block
    }

    /// Reads from an account, if it exists. Like the other reads, it [records](reads::record_miss) missing state and returns a
    /// placeholder.
    pub fn account<T>(self: &Arc<Self>, address: Address, read: impl Fn(&AccountInfo) -> T) -> Option<T> {
        self.read(Item::Account(address), || Some(self.accounts.get(&address)?.as_ref().map(&read)))
    }

    pub fn slot(self: &Arc<Self>, address: Address, slot: U256) -> U256 {
        let is_absent = || self.accounts.get(&address).is_some_and(|account| account.is_none());
        let cached =
            || self.slots.get(&(address, slot)).map(|value| *value).or_else(|| is_absent().then_some(U256::ZERO));
        self.read(Item::Slot(address, slot), cached)
    }

    /// The hash of this block or an earlier one.
    pub fn block_hash(self: &Arc<Self>, number: u64) -> B256 {
        self.read(Item::BlockHash(number), || self.hashes.get(&number).map(|hash| *hash))
    }

    fn read<T: Default>(self: &Arc<Self>, item: Item, cached: impl Fn() -> Option<T>) -> T {
        cached().unwrap_or_else(|| {
            self.fetch(item).unwrap_or_else(reads::record_miss);
            cached().unwrap_or_default()
        })
    }

    #[cold]
    fn fetch(self: &Arc<Self>, item: Item) -> Result<(), Missing> {
        let upstream = match &self.backing {
            Backing::Node(upstream) => upstream,
            Backing::File { is_complete: true, .. } if !matches!(item, Item::BlockHash(_)) => return Ok(()),
            Backing::File { name, .. } => {
                return Err(Missing::because(format!(
                    "{name} holds only a part of the chain's state; fork a node instead"
                )));
            }
        };
        if let Item::BlockHash(number) = item {
            self.hashes.insert(number, upstream.replies.header(number)?.0.hash.unwrap_or_default());
            return Ok(());
        }
        let (block, own) = (self.clone(), upstream.clone());
        let key = Key { group: self.number.to_string(), item: format!("{item:?}") };
        let fetched = upstream.replies.node.fetch(key, Box::new(move |client| block.download(client, &own, item)));
        fetched.map_err(|missing| match missing {
            Missing::Deferred => missing,
            _ if upstream.cache.is_damaged => {
                Missing::because(format!("the cache {} is damaged, and {missing}", upstream.cache.path().display()))
            }
            _ => Missing::because(format!("state of block {} is not cached, and {missing}", self.number)),
        })
    }

    fn download(&self, client: &Client<'_>, upstream: &Upstream, item: Item) -> Result<(), Failure> {
        let block = U64::from(self.number);
        if !upstream.is_verified.load(Ordering::Relaxed) {
            if !is_same_block(&client.call(GET_BLOCK, &json!([block, false]))?, &self.header, self.chain_id) {
                return Err(Failure::OtherBlock);
            }
            upstream.is_verified.store(true, Ordering::Relaxed);
        }
        let entry = match item {
            Item::Account(address) if !self.accounts.contains_key(&address) => {
                let params = json!([address, block]);
                let balance = quantity(client, "eth_getBalance", &params)?;
                let nonce =
                    quantity(client, "eth_getTransactionCount", &params)?.try_into().map_err(|_| Failure::Invalid)?;
                let code = hex_digits(client, "eth_getCode", &params)?.parse().map_err(|_| Failure::Invalid)?;
                Entry::Account { address, balance, nonce, code }
            }
            Item::Slot(address, slot) if !self.slots.contains_key(&(address, slot)) => {
                // The value is a string of bytes, which some nodes leave empty for zero.
                let digits = hex_digits(client, "eth_getStorageAt", &json!([address, slot, block]))?;
                let value = U256::from_str_radix(&format!("0{digits}"), 16).map_err(|_| Failure::Invalid)?;
                Entry::Slot { address, slot, value }
            }
            // Another fetch has stored the entry in the meantime.
            _ => return Ok(()),
        };
        upstream.cache.append(&entry);
        self.insert(entry);
        Ok(())
    }

    fn insert(&self, entry: Entry) {
        match entry {
            Entry::Account { address, balance, nonce, code } => {
                let code = bytecode(code);
                let info = AccountInfo::new(balance, nonce, code.hash_slow(), code);
                self.accounts.insert(address, Some(info).filter(|info| !info.is_empty()));
            }
            Entry::Slot { address, slot, value } => drop(self.slots.insert((address, slot), value)),
            Entry::BlockHash { number, hash } => drop(self.hashes.insert(number, hash)),
        }
    }
}

/// Whether two headers at one number are of the same block. forge's cache has no hash, and rewrites other fields on some chains.
pub(super) fn is_same_block(one: &Header, other: &Header, chain_id: u64) -> bool {
    match one.hash.zip(other.hash) {
        Some((one, other)) => one == other,
        None => (one.timestamp, one.prevrandao(chain_id)) == (other.timestamp, other.prevrandao(chain_id)),
    }
}

/// Code with a malformed EIP-7702 delegation prefix is legacy code.
fn bytecode(code: Bytes) -> Bytecode {
    Bytecode::new_raw_checked(code.clone()).unwrap_or_else(|_| Bytecode::new_legacy(code))
}

fn hex_digits(client: &Client<'_>, method: &'static str, params: &Value) -> Result<String, Failure> {
    client.call::<String>(method, params)?.strip_prefix("0x").map(str::to_owned).ok_or(Failure::Invalid)
}

/// Requests a numeric value. A response without digits is an error, not zero.
fn quantity(client: &Client<'_>, method: &'static str, params: &Value) -> Result<U256, Failure> {
    let digits = hex_digits(client, method, params)?;
    U256::from_str_radix(&digits, 16).ok().filter(|_| !digits.is_empty()).ok_or(Failure::Invalid)
}

impl fmt::Display for RemoteBlock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "chain {} at block {}", self.chain_id, self.number)
    }
}

impl fmt::Debug for RemoteBlock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A process opens each block of a source once.
impl PartialEq for RemoteBlock {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}
