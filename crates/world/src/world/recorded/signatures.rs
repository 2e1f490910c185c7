//! Turns recorded signatures of Hardhat's default accounts into placeholders, which the executor signs again. They then
//! stay valid when an edit moves a contract, or the fuzzer changes the message.

use alloy_primitives::{Address, B256};
use bellwether_evm::evm::signatures::{PLACEHOLDER_S, PLACEHOLDER_V, development_signer, placeholder_r};
use std::collections::BTreeMap;

/// `data` with placeholders; `None` if it has no known signature. `signers` has the account of each `r`.
pub(super) fn with_placeholders(data: &[u8], signers: &BTreeMap<B256, Address>) -> Option<Vec<u8>> {
    if signers.is_empty() {
        return None;
    }
    let signer = |r: &[u8]| development_signer(*signers.get(&B256::from_slice(r))?);
    let found = data.windows(64).enumerate().filter_map(|(at, it)| Some((at, signer(&it[..32])?)));
    let is_v = |at: &usize| matches!(data.get(*at), Some(27 | 28));
    let is_word = |at: &usize| *at >= 31 && is_v(at) && data[at - 31..*at] == [0; 31];
    let mut copy = data.to_vec();
    for (serial, (at, signer)) in (0..u8::MAX).zip(found) {
        copy[at..at + 64].copy_from_slice(&[placeholder_r(signer, serial), PLACEHOLDER_S].concat());
        // Packed, `(v, r, s)` or `(r, s, v)`. A compact signature has no `v`.
        let v = Some(at + 64).filter(is_v).or_else(|| [at.saturating_sub(1), at + 95].into_iter().find(is_word));
        if let Some(v) = v {
            copy[v] = PLACEHOLDER_V;
        }
    }
    (copy != data).then_some(copy)
}
