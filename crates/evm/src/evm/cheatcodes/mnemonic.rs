//! Derives private keys from a mnemonic (BIP-39 and BIP-32).

use super::error::{CheatError, ensure};
use crate::evm::recent::Recent;
use alloy_primitives::U256;
use coins_bip32::{ecdsa::SigningKey, path::DerivationPath};
use coins_bip39::{self as bip39, Mnemonic, Wordlist};

/// The path of Ethereum's accounts (BIP-44).
pub(super) const DEFAULT_PATH: &str = "m/44'/60'/0'/0/";
/// The default word list.
pub(super) const ENGLISH: &str = "english";
/// The deepest path. BIP-44 has five levels.
const MAX_LEVELS: usize = 16;

thread_local! {
    /// Keys by mnemonic, language and path.
    static DERIVED: Recent<(String, String, Vec<u32>), Option<U256>> = Recent::new();
}

/// The private key at `{path}/{index}`.
pub(super) fn derive(words: &str, language: &str, path: &str, index: U256) -> Result<U256, CheatError> {
    let path = format!("{}/{index}", path.trim_end_matches('/'));
    // The parser overflows on a hardened index of 2^31 or more.
    let overflows = |level: &str| level.strip_suffix(['\'', 'h']).is_some_and(|index| index.parse::<i32>().is_err());
    let parsed = if path.split('/').any(overflows) { None } else { path.parse::<DerivationPath>().ok() };
    let path = parsed.ok_or_else(|| CheatError::new(format!("`{path}` is not a derivation path")))?;
    ensure(path.len() <= MAX_LEVELS, "the derivation path has more than 16 levels")?;
    ensure(matches!(words.split(' ').count(), 12 | 15 | 18 | 21 | 24), "a mnemonic has 12, 15, 18, 21 or 24 words")?;
    let derive = match language {
        "chinese_simplified" => derive_in::<bip39::ChineseSimplified>,
        "chinese_traditional" => derive_in::<bip39::ChineseTraditional>,
        "czech" => derive_in::<bip39::Czech>,
        "english" => derive_in::<bip39::English>,
        "french" => derive_in::<bip39::French>,
        "italian" => derive_in::<bip39::Italian>,
        "japanese" => derive_in::<bip39::Japanese>,
        "korean" => derive_in::<bip39::Korean>,
        "portuguese" => derive_in::<bip39::Portuguese>,
        "spanish" => derive_in::<bip39::Spanish>,
        _ => return Err(CheatError::new(format!("unsupported mnemonic language: {language:?}"))),
    };
    let input = (words.to_owned(), language.to_owned(), Vec::from_iter(path.iter().copied()));
    let key = DERIVED.with(|known| known.get_or(input, || derive(words, &path)));
    // The library's errors quote the phrase, which is a secret.
    key.ok_or(CheatError::new("the mnemonic has an unknown word or a wrong checksum"))
}

fn derive_in<W: Wordlist>(words: &str, path: &DerivationPath) -> Option<U256> {
    let key = Mnemonic::<W>::new_from_phrase(words).ok()?.derive_key(path, None).ok()?;
    let key: &SigningKey = key.as_ref();
    Some(U256::from_be_slice(&key.to_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derived_keys_match_anvil_and_hardhat() {
        // The accounts of anvil and hardhat.
        let words = "test test test test test test test test test test test junk";
        let key = |index: u64| derive(words, ENGLISH, DEFAULT_PATH, U256::from(index)).unwrap();
        assert_eq!(format!("{:x}", key(0)), "ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80");
        assert_eq!(format!("{:x}", key(1)), "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d");
        assert!(derive(words, ENGLISH, "m/44'/x", U256::ZERO).is_err());
        assert!(derive(words, ENGLISH, DEFAULT_PATH, U256::MAX).is_err());
        assert!(derive(words, ENGLISH, "m/4294967295'", U256::ZERO).is_err());
        assert!(derive(words, "french", DEFAULT_PATH, U256::ZERO).is_err());
        assert!(derive(&words.replace("junk", "test"), ENGLISH, DEFAULT_PATH, U256::ZERO).is_err());
    }
}
