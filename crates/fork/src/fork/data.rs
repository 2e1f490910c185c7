//! The parts of a chain's blocks, accounts and transactions that a fork needs. Other fields are ignored, since they differ between chains.

use alloy_chains::NamedChain;
use alloy_primitives::{Address, B256, Bytes, U8, U64, U128, U256};
use serde::{Deserialize, Serialize};

/// A block header as a node gives it. The aliases are the names in forge's and anvil's files, which have no hash.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Header {
    pub number: U64,
    pub(crate) hash: Option<B256>,
    pub timestamp: U64,
    #[serde(alias = "beneficiary", alias = "coinbase")]
    pub miner: Address,
    #[serde(alias = "gas_limit")]
    pub gas_limit: U256,
    #[serde(alias = "basefee")]
    pub base_fee_per_gas: Option<U64>,
    #[serde(default)]
    pub(crate) difficulty: U256,
    #[serde(alias = "prevrandao")]
    pub(crate) mix_hash: Option<B256>,
    pub excess_blob_gas: Option<U64>,
    /// The value of `block.number` on Arbitrum.
    pub(crate) l1_block_number: Option<U64>,
}

impl Header {
    /// `block.prevrandao`, which is the difficulty on chains without a beacon. BNB Smart Chain keeps milliseconds in `mixHash`.
    pub fn prevrandao(&self, chain_id: u64) -> U256 {
        let is_bsc =
            matches!(chain_id.try_into(), Ok(NamedChain::BinanceSmartChain | NamedChain::BinanceSmartChainTestnet));
        self.mix_hash.filter(|hash| !hash.is_zero() && !is_bsc).map_or(self.difficulty, Into::into)
    }

    /// `block.number`.
    pub fn evm_number(&self, chain_id: u64) -> u64 {
        let is_arbitrum = NamedChain::try_from(chain_id).is_ok_and(NamedChain::is_arbitrum);
        self.l1_block_number.filter(|_| is_arbitrum).unwrap_or(self.number).to()
    }
}

#[derive(Debug, Deserialize)]
pub struct FullBlock {
    #[serde(flatten)]
    pub header: Header,
    pub transactions: Vec<MinedTransaction>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct MinedTransaction {
    pub hash: B256,
    pub block_number: U64,
    #[serde(default, rename = "type")]
    pub kind: U8,
    pub from: Address,
    pub to: Option<Address>,
    pub input: Bytes,
    pub value: U256,
    pub gas: U64,
    /// The price that was paid.
    pub gas_price: Option<U128>,
    pub max_fee_per_blob_gas: Option<U128>,
    pub access_list: Option<Vec<AccessedAccount>>,
    pub blob_versioned_hashes: Option<Vec<B256>>,
    pub authorization_list: Option<Vec<Delegation>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct AccessedAccount {
    pub address: Address,
    pub storage_keys: Vec<B256>,
}

/// A signed EIP-7702 authorization.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Delegation {
    pub chain_id: U256,
    pub address: Address,
    pub nonce: U64,
    pub y_parity: U8,
    pub r: U256,
    pub s: U256,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct MinedLog {
    pub address: Address,
    pub topics: Vec<B256>,
    pub data: Bytes,
    pub block_hash: B256,
    pub block_number: U256,
    pub transaction_hash: B256,
    pub transaction_index: U256,
    pub log_index: U256,
    #[serde(default)]
    pub removed: bool,
}

/// One piece of a block's state, as the cache stores it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Entry {
    Account { address: Address, balance: U256, nonce: u64, code: Bytes },
    Slot { address: Address, slot: U256, value: U256 },
    BlockHash { number: u64, hash: B256 },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_means_what_it_means_on_its_chain() {
        let header: Header = serde_json::from_value(serde_json::json!({
            "number": "0x64", "timestamp": "0x1", "miner": Address::ZERO, "gasLimit": "0x1",
            "difficulty": "0x2", "mixHash": B256::with_last_byte(250), "l1BlockNumber": "0x32",
        }))
        .unwrap();
        let values = [1, 56, 42_161].map(|chain| (header.evm_number(chain), header.prevrandao(chain).to::<u64>()));
        assert_eq!(values, [(100, 250), (100, 2), (50, 250)]);
    }
}
