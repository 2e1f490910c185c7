//! Reads the state that other tools have stored: forge's RPC cache and anvil's state files. Neither is ever written.

use super::data::{Entry, Header};
use alloy_chains::Chain;
use alloy_primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U64, U256, keccak256};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
};

/// The maximum file size, both compressed and decompressed.
const MAX_BYTES: u64 = 1 << 30;
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
/// anvil's default chain.
pub(super) const DEV_CHAIN: u64 = 31_337;

type Storage = BTreeMap<U256, U256>;

/// A block in forge's cache.
pub(super) struct ForgeBlock {
    pub(super) header: Header,
    /// The hosts that forge fetched it from.
    pub(super) hosts: Vec<String>,
    pub(super) entries: Vec<Entry>,
}

impl ForgeBlock {
    /// The files of this block number in forge's `cache/rpc`, by chain.
    pub(super) fn files(cache: &Path, number: u64) -> BTreeMap<u64, PathBuf> {
        let files = cache.read_dir().into_iter().flatten().flatten().filter_map(|folder| {
            let chain: Chain = folder.file_name().to_str()?.parse().ok()?;
            let block = folder.path().join(number.to_string());
            // anvil makes a folder where forge makes a file.
            Some((chain.id(), [block.join("storage.json"), block].into_iter().find(|path| path.is_file())?))
        });
        files.collect()
    }

    pub(super) fn read(path: &Path) -> io::Result<Self> {
        #[derive(Deserialize)]
        struct Stored {
            meta: Meta,
            accounts: BTreeMap<Address, Account>,
            storage: BTreeMap<Address, Storage>,
            block_hashes: BTreeMap<U256, B256>,
        }
        #[derive(Deserialize)]
        struct Meta {
            block_env: Value,
            #[serde(default)]
            hosts: Vec<String>,
        }
        #[derive(Deserialize)]
        struct Account {
            balance: U256,
            nonce: u64,
            code_hash: B256,
            #[serde(default)]
            code: Value,
        }
        let Stored { meta, accounts, storage, block_hashes } = read_json(path)?;
        let accounts = accounts.into_iter().filter_map(|(address, Account { balance, nonce, code_hash, code })| {
            Some(Entry::Account { address, balance, nonce, code: code_with_hash(&code, code_hash)? })
        });
        let hashes =
            block_hashes.into_iter().map(|(number, hash)| Entry::BlockHash { number: number.saturating_to(), hash });
        let entries =
            accounts.chain(storage.into_iter().flat_map(|(address, storage)| slots(address, storage))).chain(hashes);
        Ok(Self { header: header(&meta.block_env)?, hosts: meta.hosts, entries: entries.collect() })
    }
}

/// Extracts the code with this hash from any of revm's serialization formats, which may pad it with zeros.
fn code_with_hash(stored: &Value, hash: B256) -> Option<Bytes> {
    match stored {
        _ if hash == KECCAK256_EMPTY => Some(Bytes::new()),
        Value::Object(fields) => fields.values().find_map(|field| code_with_hash(field, hash)),
        Value::String(text) => {
            let padded: Bytes = text.parse().ok()?;
            let zeros = padded.iter().rev().take(33).take_while(|byte| **byte == 0).count();
            let delegation = (padded.len() == 20).then(|| [&[0xef, 0x01, 0x00], &padded[..]].concat().into());
            let lengths = padded.len() - zeros..=padded.len();
            lengths.map(|length| padded.slice(..length)).chain(delegation).find(|code| keccak256(code) == hash)
        }
        _ => None,
    }
}

/// The output of `anvil --dump-state`.
pub(super) struct AnvilState {
    pub(super) header: Header,
    /// The chain id of its transactions.
    pub(super) chain_id: Option<u64>,
    /// Whether the chain began in anvil. In fork mode, anvil dumps only the state that it changed.
    pub(super) is_complete: bool,
    pub(super) entries: Vec<Entry>,
}

impl AnvilState {
    pub(super) fn read(path: &Path) -> io::Result<Self> {
        #[derive(Deserialize)]
        struct Stored {
            block: Value,
            accounts: BTreeMap<Address, Account>,
            #[serde(default)]
            blocks: Vec<Block>,
        }
        #[derive(Deserialize)]
        struct Account {
            balance: U256,
            nonce: u64,
            code: Bytes,
            storage: Storage,
        }
        #[derive(Deserialize)]
        struct Block {
            header: Link,
            transactions: Vec<Value>,
        }
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Link {
            number: U64,
            parent_hash: B256,
        }
        let Stored { block, accounts, blocks } = read_json(path)?;
        let accounts = accounts.into_iter().flat_map(|(address, Account { balance, nonce, code, storage })| {
            slots(address, storage).chain([Entry::Account { address, balance, nonce, code }])
        });
        let hashes = blocks.iter().filter_map(|Block { header, .. }| {
            Some(Entry::BlockHash { number: header.number.to::<u64>().checked_sub(1)?, hash: header.parent_hash })
        });
        let mut transactions = blocks.iter().flat_map(|block| &block.transactions);
        Ok(Self {
            header: header(&block)?,
            chain_id: transactions.find_map(|it| Some(U64::deserialize(&it["transaction"]["chainId"]).ok()?.to())),
            is_complete: blocks.iter().any(|block| block.header.parent_hash.is_zero()),
            entries: accounts.chain(hashes).collect(),
        })
    }
}

fn slots(address: Address, storage: Storage) -> impl Iterator<Item = Entry> {
    storage.into_iter().map(move |(slot, value)| Entry::Slot { address, slot, value })
}

/// The header in revm's block environment.
fn header(env: &Value) -> io::Result<Header> {
    let excess_blob_gas = env["blob_excess_gas_and_price"]["excess_blob_gas"].as_u64().map(U64::from);
    Ok(Header { excess_blob_gas, ..Header::deserialize(env)? })
}

fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<T> {
    let mut bytes = read_bounded(File::open(path)?)?;
    if bytes.starts_with(&ZSTD_MAGIC) {
        bytes = read_bounded(ruzstd::decoding::StreamingDecoder::new(&bytes[..]).map_err(io::Error::other)?)?;
    }
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    Ok(serde_json::from_str(&text)?)
}

fn read_bounded(reader: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let length = reader.take(MAX_BYTES + 1).read_to_end(&mut bytes)? as u64;
    if length > MAX_BYTES { Err(io::Error::other("it is larger than 1 GiB")) } else { Ok(bytes) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn stored_code_must_match_its_hash() {
        let code = Bytes::from([0x60, 0x00]);
        for stored in
            [json!({"LegacyRaw": "0x6000"}), json!({"LegacyAnalyzed": {"original_len": 2, "bytecode": "0x60000000"}})]
        {
            assert_eq!(code_with_hash(&stored, keccak256(&code)), Some(code.clone()));
        }
        for damaged in [json!({"LegacyRaw": "0x6100"}), Value::Null] {
            assert_eq!(code_with_hash(&damaged, keccak256(&code)), None);
        }
    }
}
