//! A [`Ledger`] holds the net balance changes of ether, ERC-20, ERC-721 and ERC-1155 tokens. It executes nothing.

use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{Address, B256, Log, U256, U512, aliases::I512, b256};
use bellwether_evm::evm::{TRANSFER_BATCH, TRANSFER_SINGLE};
use bellwether_world::{
    harness::Harness,
    input::{brief::short, print::amount},
};
use std::collections::BTreeMap;

/// `Transfer(address,address,uint256)` of ERC-20 and ERC-721.
const TRANSFER: B256 = b256!("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef");

/// A balance change. Sums of 256-bit balances do not overflow it.
pub type Amount = I512;

/// The absolute value of a balance change, saturated.
pub fn magnitude(amount: Amount) -> U256 {
    amount.unsigned_abs().saturating_to()
}

/// Ether or a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Asset {
    Ether,
    Erc20(Address),
    /// Counted per collection, as `balanceOf` does.
    Erc721(Address),
    /// One token id of a contract.
    Erc1155(Address, U256),
}

impl Asset {
    pub fn name(self, harness: &Harness) -> String {
        self.token().map_or_else(
            || "ether".to_owned(),
            |token| harness.name_of(token).map_or_else(|| "the token".to_owned(), |name| format!("`{name}`")),
        )
    }

    /// Formats an amount of this asset.
    pub fn text(self, harness: &Harness, units: U256) -> String {
        let number = short(&units.to_string());
        match self {
            Self::Ether => amount(units),
            Self::Erc20(_) | Self::Erc721(_) => format!("{number} of {}", self.name(harness)),
            Self::Erc1155(_, id) => format!("{number} of id {} of {}", short(&id.to_string()), self.name(harness)),
        }
    }

    /// The token contract; `None` for ether.
    pub fn token(self) -> Option<Address> {
        match self {
            Self::Ether => None,
            Self::Erc20(token) | Self::Erc721(token) | Self::Erc1155(token, _) => Some(token),
        }
    }
}

/// A token transfer, as an event announces it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Transfer {
    pub(crate) asset: Asset,
    pub from: Address,
    pub(crate) to: Address,
    pub amount: U256,
}

impl Transfer {
    /// The transfers in these logs. Malformed events are skipped.
    pub fn all(logs: &[Log]) -> impl Iterator<Item = Self> {
        logs.iter().filter_map(Self::decode).flatten()
    }

    fn decode(log: &Log) -> Option<Vec<Self>> {
        let (token, data) = (log.address, &log.data.data);
        let word = |index: usize| data.get(32 * index..32 * (index + 1)).map(U256::from_be_slice);
        let (from, to, moved) = match *log.topics() {
            [TRANSFER, from, to] => (from, to, vec![(Asset::Erc20(token), word(0)?)]),
            [TRANSFER, from, to, _] => (from, to, vec![(Asset::Erc721(token), U256::ONE)]),
            [TRANSFER_SINGLE, _, from, to] => (from, to, vec![(Asset::Erc1155(token, word(0)?), word(1)?)]),
            [TRANSFER_BATCH, _, from, to] => {
                let decoded = DynSolType::parse("(uint256[],uint256[])").ok()?.abi_decode_params(data).ok()?;
                let [DynSolValue::Array(ids), DynSolValue::Array(amounts)] = decoded.as_tuple()? else { return None };
                let pairs = ids.iter().zip(amounts).filter_map(|(id, amount)| id.as_uint().zip(amount.as_uint()));
                (from, to, pairs.map(|((id, _), (amount, _))| (Asset::Erc1155(token, id), amount)).collect())
            }
            _ => return None,
        };
        let [from, to] = [from, to].map(Address::from_word);
        Some(moved.into_iter().map(|(asset, amount)| Self { asset, from, to, amount }).collect())
    }
}

/// The nonzero balance changes, by asset and account.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Ledger(BTreeMap<(Asset, Address), Amount>);

impl Ledger {
    /// Every change, ordered by asset and account.
    pub fn entries(&self) -> impl Iterator<Item = (Asset, Address, Amount)> {
        self.0.iter().map(|(&(asset, account), &amount)| (asset, account, amount))
    }

    /// The change of one balance.
    pub fn change(&self, asset: Asset, account: Address) -> Amount {
        self.0.get(&(asset, account)).copied().unwrap_or_default()
    }

    /// The combined change of these accounts.
    pub(crate) fn net(&self, asset: Asset, accounts: &[Address]) -> Amount {
        self.entries().filter(|entry| entry.0 == asset && accounts.contains(&entry.1)).map(|entry| entry.2).sum()
    }

    /// Whether these accounts together have less of any asset.
    pub(crate) fn has_loss(&self, accounts: &[Address]) -> bool {
        self.entries().any(|(asset, ..)| self.net(asset, accounts).is_negative())
    }

    /// The amount that these accounts gained at the expense of all others. Minted tokens do not count.
    pub(crate) fn taken(&self, asset: Asset, accounts: &[Address]) -> U256 {
        let others = self.entries().filter(|entry| entry.0 == asset && !accounts.contains(&entry.1));
        let lost: Amount = others.map(|entry| -entry.2).sum();
        magnitude(self.net(asset, accounts).min(lost).max(Amount::ZERO))
    }

    /// Adds the changes of a later transaction.
    pub(crate) fn merge(&mut self, later: &Self) {
        later.entries().for_each(|(asset, account, amount)| self.add(asset, account, amount));
    }

    /// Records that a balance went from `before` to `after`.
    pub(crate) fn record(&mut self, asset: Asset, account: Address, before: U256, after: U256) {
        let [before, after] = [before, after].map(|balance| Amount::from_raw(U512::from(balance)));
        self.add(asset, account, after - before);
    }

    /// Debits the sender and credits the recipient.
    pub(super) fn transfer(&mut self, Transfer { asset, from, to, amount }: Transfer) {
        self.record(asset, from, amount, U256::ZERO);
        self.record(asset, to, U256::ZERO, amount);
    }

    fn add(&mut self, asset: Asset, account: Address, amount: Amount) {
        let sum = self.0.remove(&(asset, account)).unwrap_or_default() + amount;
        if !sum.is_zero() {
            self.0.insert((asset, account), sum);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::keccak256;
    use proptest::{collection::vec, prelude::*};

    #[test]
    fn decodes_the_events_of_each_standard() {
        let (token, word) = (Address::repeat_byte(9), U256::from::<u64>);
        let decode = |signature: &str, indexed: u8, data: &[u64]| {
            let topics = std::iter::once(keccak256(signature)).chain((1..=indexed).map(B256::with_last_byte));
            let data: Vec<u8> = data.iter().flat_map(|number| word(*number).to_be_bytes::<32>()).collect();
            let log = Log::new_unchecked(token, topics.collect(), data.into());
            Transfer::all(&[log])
                .map(|it| (it.asset, it.from[19], it.to[19], it.amount.to()))
                .collect::<Vec<(_, _, _, u64)>>()
        };
        let plain = "Transfer(address,address,uint256)";
        let single = "TransferSingle(address,address,address,uint256,uint256)";
        let batch = "TransferBatch(address,address,address,uint256[],uint256[])";
        let id = |id| Asset::Erc1155(token, word(id));
        assert_eq!(decode(plain, 2, &[5]), [(Asset::Erc20(token), 1, 2, 5)]);
        assert_eq!(decode(plain, 3, &[]), [(Asset::Erc721(token), 1, 2, 1)]);
        assert_eq!(decode(single, 3, &[7, 5]), [(id(7), 2, 3, 5)]);
        assert_eq!(decode(batch, 3, &[64, 160, 2, 7, 8, 2, 5, 6]), [(id(7), 2, 3, 5), (id(8), 2, 3, 6)]);
        assert_eq!(decode(plain, 2, &[]), []);
        assert_eq!(decode(batch, 3, &[64, 96, u64::MAX]), []);
    }

    proptest! {
        #[test]
        fn transfers_conserve_the_asset_and_cancel_out(moves in vec((0_u8..4, 0_u8..4, any::<[u64; 4]>()), 0..20)) {
            let (mut ledger, mut reverse) = (Ledger::default(), Ledger::default());
            for (from, to, limbs) in moves {
                let [from, to] = [from, to].map(Address::with_last_byte);
                let transfer = Transfer { asset: Asset::Ether, from, to, amount: U256::from_limbs(limbs) };
                ledger.transfer(transfer);
                reverse.transfer(Transfer { from: to, to: from, ..transfer });
            }
            prop_assert!(ledger.net(Asset::Ether, &[0, 1, 2, 3].map(Address::with_last_byte)).is_zero());
            ledger.merge(&reverse);
            prop_assert_eq!(ledger, Ledger::default());
        }
    }
}
