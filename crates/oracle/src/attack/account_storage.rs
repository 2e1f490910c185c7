//! Per-account storage, such as internal balances and debts: the slots whose mapping key contains an account.

use crate::experiment::{Asset, Record, Run};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Preimage, Snapshot};
use bellwether_world::input::packed::has_part;

/// The maximum number of slots of a struct in one mapping entry. Heuristic.
const MAX_MEMBERS: u64 = 16;

/// The account's entries that the last call accesses and that changed since `earlier`: contract, old value and new
/// value.
pub(crate) fn changes(account: Address, earlier: &Snapshot, run: &Run) -> Vec<(Address, U256, U256)> {
    let changes = earlier.changes(run.end()).into_iter();
    let own =
        changes.filter(|(contract, slot, ..)| *contract != account && is_keyed_by(account, *slot, &run.preimages));
    own.map(|(contract, _, old, new)| (contract, old, new)).collect()
}

/// Whether the last call lowers one of the account's entries.
pub(crate) fn is_debited(account: Address, run: &Run) -> bool {
    changes(account, &run.last().before, run).iter().any(|(_, old, new)| new < old)
}

/// Whether a payment of `asset` changes any storage besides the token's own, as a deposit does and a donation does not.
pub(crate) fn is_booked(payment: &Record, asset: Asset) -> bool {
    payment.before.changes(&payment.after).iter().any(|change| Some(change.0) != asset.token())
}

pub(crate) fn is_keyed_by(account: Address, slot: U256, preimages: &[Preimage]) -> bool {
    keys(account, preimages).any(|key| slot.wrapping_sub(key) < U256::from(MAX_MEMBERS))
}

/// The hash at which the mapping entry with this slot starts.
pub(crate) fn entry_of(slot: U256, preimages: &[Preimage]) -> Option<&Preimage> {
    preimages.iter().find(|preimage| slot.wrapping_sub(preimage.hash.into()) < U256::from(MAX_MEMBERS))
}

/// How many of the nested mapping keys that lead to a slot contain an account.
pub(crate) fn times_keyed(account: Address, slot: U256, preimages: &[Preimage]) -> usize {
    let entry = |slot| entry_of(slot, preimages);
    let outer = |it: &&Preimage| entry(U256::from_be_bytes(*it.bytes.last_chunk::<32>()?));
    std::iter::successors(entry(slot), outer).filter(|successor| has_part(&successor.bytes, account.as_slice())).count()
}

/// The hashes whose input contains an account.
pub(crate) fn keys(account: Address, preimages: &[Preimage]) -> impl Iterator<Item = U256> {
    preimages.iter().filter(move |it| has_part(&it.bytes, account.as_slice())).map(|preimage| preimage.hash.into())
}
