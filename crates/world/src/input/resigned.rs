//! Turns the signatures in a recorded call into placeholders, which the executor signs again. They then stay valid when an edit
//! moves a contract, or the fuzzer changes the message.

use alloy_primitives::B256;
use bellwether_evm::evm::signatures::PLACEHOLDER_V;

/// `data` with placeholders; `None` if it has no known signature. `placeholder` gets an `r` and a serial number, and returns the
/// `r` and `s` that stand for that signature.
pub(crate) fn with_placeholders(data: &[u8], placeholder: impl Fn(B256, u8) -> Option<[B256; 2]>) -> Option<Vec<u8>> {
    let is_v = |at: &usize| matches!(data.get(*at), Some(27 | 28));
    let is_word = |at: &usize| *at >= 31 && is_v(at) && data[at - 31..*at] == [0; 31];
    let mut copy = data.to_vec();
    let mut serial = 0;
    for (at, signature) in data.windows(64).enumerate() {
        let Some(words) = placeholder(B256::from_slice(&signature[..32]), serial) else { continue };
        copy[at..at + 64].copy_from_slice(&words.concat());
        // Packed, `(v, r, s)` or `(r, s, v)`. A compact signature has no `v`.
        let v = Some(at + 64).filter(is_v).or_else(|| [at.saturating_sub(1), at + 95].into_iter().find(is_word));
        if let Some(v) = v {
            copy[v] = PLACEHOLDER_V;
        }
        serial += 1;
        if serial == u8::MAX {
            break;
        }
    }
    (copy != data).then_some(copy)
}
