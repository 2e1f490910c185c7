//! The parts of a chain's blocks, accounts and transactions that a fork needs. Other fields are ignored, since they differ between chains.

use alloy_primitives::{Address, B256, Bytes, U8, U64, U128, U256};
use serde::{Deserialize, Serialize};

/// A block header as a node gives it. The aliases are the names in forge's and anvil's files, which have no hash.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Header {
    pub(crate) number: U64,
    pub(crate) hash: Option<B256>,
    pub(crate) timestamp: U64,
    #[serde(alias = "beneficiary", alias = "coinbase")]
    pub(crate) miner: Address,
    #[serde(alias = "gas_limit")]
    pub(crate) gas_limit: U256,
    #[serde(alias = "basefee")]
    pub(crate) base_fee_per_gas: Option<U64>,
    #[serde(default)]
    pub(crate) difficulty: U256,
    #[serde(alias = "prevrandao")]
    pub(crate) mix_hash: Option<B256>,
    pub(crate) excess_blob_gas: Option<U64>,
    /// The value of `block.number` on Arbitrum.
    pub(crate) l1_block_number: Option<U64>,
}

impl Header {
    /// `block.prevrandao`, which is the difficulty on chains without a beacon.
    pub(crate) fn prevrandao(&self) -> U256 {
        self.mix_hash.filter(|hash| !hash.is_zero()).map_or(self.difficulty, Into::into)
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct FullBlock {
    #[serde(flatten)]
    pub(crate) header: Header,
    pub(crate) transactions: Vec<MinedTransaction>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MinedTransaction {
    pub(crate) hash: B256,
    pub(crate) block_number: U64,
    #[serde(default, rename = "type")]
    pub(crate) kind: U8,
    pub(crate) from: Address,
    pub(crate) to: Option<Address>,
    pub(crate) input: Bytes,
    pub(crate) value: U256,
    pub(crate) gas: U64,
    /// The price that was paid.
    pub(crate) gas_price: Option<U128>,
    pub(crate) max_fee_per_blob_gas: Option<U128>,
    pub(crate) access_list: Option<Vec<AccessedAccount>>,
    pub(crate) blob_versioned_hashes: Option<Vec<B256>>,
    pub(crate) authorization_list: Option<Vec<Delegation>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AccessedAccount {
    pub(crate) address: Address,
    pub(crate) storage_keys: Vec<B256>,
}

/// A signed EIP-7702 authorization.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Delegation {
    pub(crate) chain_id: U256,
    pub(crate) address: Address,
    pub(crate) nonce: U64,
    pub(crate) y_parity: U8,
    pub(crate) r: U256,
    pub(crate) s: U256,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MinedLog {
    pub(crate) address: Address,
    pub(crate) topics: Vec<B256>,
    pub(crate) data: Bytes,
    pub(crate) block_hash: B256,
    pub(crate) block_number: U256,
    pub(crate) transaction_hash: B256,
    pub(crate) transaction_index: U256,
    pub(crate) log_index: U256,
    #[serde(default)]
    pub(crate) removed: bool,
}

/// One piece of a block's state, as the cache stores it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Entry {
    Account { address: Address, balance: U256, nonce: u64, code: Bytes },
    Slot { address: Address, slot: U256, value: U256 },
    BlockHash { number: u64, hash: B256 },
}
