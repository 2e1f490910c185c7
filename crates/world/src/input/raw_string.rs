//! A Solidity `string` may hold any bytes. The byte `0xNN` outside UTF-8 is stored as the private-use character U+10FENN.

use rand::{Rng, RngExt};
use std::borrow::Cow;

const BASE: u32 = 0x0010_fe00;

fn raw_byte(character: char) -> Option<u8> {
    u8::try_from(u32::from(character).checked_sub(BASE)?).ok().filter(|byte| !byte.is_ascii())
}

fn escape(byte: u8) -> char {
    char::from_u32(BASE + u32::from(byte)).unwrap_or_default()
}

/// The bytes that a contract receives.
pub fn to_bytes(text: &str) -> Cow<'_, [u8]> {
    if !is_raw(text) {
        return text.as_bytes().into();
    }
    text.chars()
        .flat_map(|letter| raw_byte(letter).map_or_else(|| letter.to_string().into_bytes(), |byte| vec![byte]))
        .collect()
}

pub fn from_bytes(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !is_raw(text) => text.to_owned(),
        _ => bytes.iter().map(|byte| if byte.is_ascii() { char::from(*byte) } else { escape(*byte) }).collect(),
    }
}

pub(super) fn is_raw(text: &str) -> bool {
    !text.is_ascii() && text.chars().any(|letter| raw_byte(letter).is_some())
}

/// Replaces one character by a byte that is not ASCII.
pub(super) fn corrupt<R: Rng + ?Sized>(rng: &mut R, text: &mut String) {
    let at = text.floor_char_boundary(rng.random_range(0..text.len().max(1)));
    let byte = if rng.random_ratio(1, 4) { u8::MAX } else { rng.random_range(0x80..=u8::MAX) };
    let end = at + text[at..].chars().next().map_or(0, char::len_utf8);
    text.replace_range(at..end, &escape(byte).to_string());
}

#[cfg(test)]
mod tests {
    proptest::proptest! {
        #[test]
        fn arbitrary_bytes_round_trip(bytes: Vec<u8>) {
            proptest::prop_assert_eq!(super::to_bytes(&super::from_bytes(&bytes)).into_owned(), bytes);
        }
    }
}
