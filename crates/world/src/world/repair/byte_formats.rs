//! Values for `bytes` parameters that the callee parses. Random bytes rarely get through a parser.

use crate::input::{CallTable, Transaction, Value};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::signatures::has_placeholder;
use rand::{Rng, seq::IteratorRandom};

/// The most members of an encoded tuple. Heuristic.
const MEMBERS: usize = 8;

/// The call with a common format in one of its `bytes`, which may be inside a payload.
pub(super) fn with_common_format(call: &Transaction, calls: &CallTable, rng: &mut impl Rng) -> Option<Transaction> {
    let mut fixed = call.clone();
    let mut count = 0;
    fixed.edit_texts(calls, &mut |text| count += usize::from(unsigned_bytes(text).is_some()));
    let chosen = (0..count).choose(rng)?;
    let format = well_formed(call.sender).into_iter().choose(rng)?;
    let mut index = 0;
    fixed.edit_texts(calls, &mut |text| {
        let Some(bytes) = unsigned_bytes(text) else { return };
        if index == chosen {
            bytes.clone_from(&format);
        }
        index += 1;
    });
    Some(fixed)
}

fn unsigned_bytes(text: &mut Value) -> Option<&mut Vec<u8>> {
    match text {
        Value::Bytes(bytes) if !has_placeholder(bytes) => Some(bytes),
        _ => None,
    }
}

/// Bytes in common formats, which name `account` where they name one.
fn well_formed(account: Address) -> [Vec<u8>; 5] {
    // ERC-7930: version 1, an EVM chain, its one-byte id, and a 20-byte address.
    let interoperable = [&[0, 1, 0, 0, 1, 1, 20], &account[..]].concat();
    let one_word = account.into_word().to_vec();
    [account.to_vec(), interoperable, any_tuple(account), one_word, vec![0; 32 * MEMBERS]]
}

/// The ABI encoding of any tuple of numbers, addresses, bytes and arrays of words. Every head word is the offset of one
/// shared tail, so each `bytes` member is `account`, and the arrays have equal lengths.
fn any_tuple(account: Address) -> Vec<u8> {
    let word = |number: usize| U256::from(number).to_be_bytes::<32>();
    let mut encoded = [&word(32 * MEMBERS).repeat(MEMBERS), &word(account.len())[..], &account[..]].concat();
    encoded.resize(32 * (MEMBERS + 1 + account.len()), 0);
    encoded
}
