//! Cheatcodes for secp256k1 keys, signatures and wallets.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    mnemonic, returns,
};
use crate::evm::{
    cheatcode_state::MAX_NAMED,
    ecdsa::{PrivateKey, Signed},
};
use alloy_primitives::{Address, B256, Bytes, U256, keccak256};
use bellwether_source::secrets::{self, Derivation};
use std::sync::Arc;

/// The gas of a curve operation: the price of `ecrecover`.
pub(super) const CURVE_GAS: u64 = 3_000;
/// The gas of deriving a key from a mnemonic, which takes about as long as thirty curve operations.
const DERIVE_GAS: u64 = 100_000;
/// The most keys derived per call.
const MAX_DERIVED: u64 = 256;

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "Keys",
    about: "",
    cheatcodes: &[
        supported("addr(uint256)", "address", addr, "The account of a private key."),
        supported("sign(uint256,bytes32)", "uint8,bytes32,bytes32", sign, "Signs a digest: v, r and s."),
        supported("sign(Wallet,bytes32)", "uint8,bytes32,bytes32", sign_by_wallet, ""),
        supported("sign(address,bytes32)", "uint8,bytes32,bytes32", sign_by_account, "The same with a remembered key."),
        supported("sign(bytes32)", "uint8,bytes32,bytes32", sign_by_only, "The same with the only remembered key."),
        supported(
            "signCompact(uint256,bytes32)",
            "bytes32,bytes32",
            compact,
            "The same in the form of EIP-2098: r and vs.",
        ),
        supported("signCompact(Wallet,bytes32)", "bytes32,bytes32", compact_by_wallet, ""),
        supported("signCompact(address,bytes32)", "bytes32,bytes32", compact_by_account, ""),
        supported("signCompact(bytes32)", "bytes32,bytes32", compact_by_only, ""),
        supported(
            "signWithNonceUnsafe(uint256,bytes32,uint256)",
            "uint8,bytes32,bytes32",
            sign_with_nonce,
            "Signs a digest with a nonce of the caller's choice.",
        ),
        supported(
            "createWallet(string)",
            "Wallet",
            wallet_of_name,
            "The wallet whose private key is the hash of a name.",
        ),
        supported("createWallet(uint256)", "Wallet", wallet, "The wallet of a private key."),
        supported("createWallet(uint256,string)", "Wallet", wallet_with_label, "The same, with a label."),
        supported(
            "deriveKey(string,uint32)",
            "uint256",
            derive::<false, false>,
            "The private key of a mnemonic at `m/44'/60'/0'/0/{index}`.",
        ),
        supported("deriveKey(string,string,uint32)", "uint256", derive::<true, false>, "The same below another path."),
        supported("deriveKey(string,uint32,string)", "uint256", derive::<false, true>, "The same in another language."),
        supported("deriveKey(string,string,uint32,string)", "uint256", derive::<true, true>, ""),
        supported("rememberKey(uint256)", "address", remember_key, "Remembers a private key, and returns its account."),
        supported(
            "rememberKeys(string,string,uint32)",
            "address[]",
            remember_derived,
            "Remembers this many keys of a mnemonic.",
        ),
        supported("rememberKeys(string,string,string,uint32)", "address[]", remember_derived_of_language, ""),
        supported("getWallets()", "address[]", wallets, "The accounts of all remembered keys."),
    ],
};

/// A private key.
pub(super) fn key(word: U256) -> Result<PrivateKey, CheatError> {
    ensure(!word.is_zero(), "private key cannot be 0")?;
    PrivateKey::new(word).ok_or_else(|| {
        CheatError::new(
            "private key must be less than the Secp256k1 curve order \
             (115792089237316195423570985008687907852837564279074904382605163141518161494337)",
        )
    })
}

fn addr(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    Ok(returns::address(key(arguments.word(0)?)?.address()))
}

impl Signed {
    fn words(&self) -> Bytes {
        returns::words(&[U256::from(27 + u8::from(self.is_odd)), self.r, self.s])
    }

    fn compact(&self) -> Bytes {
        returns::words(&[self.r, self.s | (U256::from(self.is_odd) << 255)])
    }
}

/// The key of a wallet, which is its fourth field.
fn of_wallet(arguments: Arguments<'_>) -> Result<(PrivateKey, B256), CheatError> {
    Ok((key(arguments.word(3)?)?, arguments.b256(4)?))
}

fn of_key(arguments: Arguments<'_>) -> Result<(PrivateKey, B256), CheatError> {
    Ok((key(arguments.word(0)?)?, arguments.b256(1)?))
}

fn of_account(call: &CheatCall<'_>, arguments: Arguments<'_>) -> Result<(PrivateKey, B256), CheatError> {
    let at = arguments.address(0)?;
    let known = call.cheats.state().keys.get(&at);
    let word = known.ok_or_else(|| CheatError::new(format!("no key of {at} is remembered; use rememberKey")))?;
    Ok((key((*word).into())?, arguments.b256(1)?))
}

fn of_only(call: &CheatCall<'_>, arguments: Arguments<'_>) -> Result<(PrivateKey, B256), CheatError> {
    let mut keys = call.cheats.state().keys.values();
    let only = keys.next().filter(|_| keys.next().is_none());
    let word = only.ok_or(CheatError::new("not exactly one key is remembered; name the signer"))?;
    Ok((key((*word).into())?, arguments.b256(0)?))
}

fn sign(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_key(arguments).map(|(key, digest)| key.sign(digest).words())
}

fn sign_by_wallet(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_wallet(arguments).map(|(key, digest)| key.sign(digest).words())
}

fn sign_by_account(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_account(call, arguments).map(|(key, digest)| key.sign(digest).words())
}

fn sign_by_only(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_only(call, arguments).map(|(key, digest)| key.sign(digest).words())
}

fn compact(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_key(arguments).map(|(key, digest)| key.sign(digest).compact())
}

fn compact_by_wallet(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_wallet(arguments).map(|(key, digest)| key.sign(digest).compact())
}

fn compact_by_account(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_account(call, arguments).map(|(key, digest)| key.sign(digest).compact())
}

fn compact_by_only(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    of_only(call, arguments).map(|(key, digest)| key.sign(digest).compact())
}

fn sign_with_nonce(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let (key, digest) = of_key(arguments)?;
    let nonce = arguments.word(2)?;
    ensure(!nonce.is_zero(), "nonce cannot be 0")?;
    let nonce = PrivateKey::new(nonce).ok_or(CheatError::new("invalid nonce scalar"))?;
    let signed =
        key.sign_with_nonce(digest, nonce).ok_or(CheatError::new("this digest cannot be signed with this nonce"))?;
    Ok(signed.words())
}

/// The address and the ABI-encoded `Wallet` of a private key.
fn wallet_of(word: U256) -> Result<(Address, Bytes), CheatError> {
    let key = key(word)?;
    let ([x, y], at) = (key.public(), key.address());
    Ok((at, returns::words(&[at.into_word().into(), x, y, word])))
}

/// Labels an account.
fn label(call: &mut CheatCall<'_>, at: Address, label: &str) {
    let labels = &mut call.cheats.state_mut().labels;
    if labels.len() < MAX_NAMED || labels.contains_key(&at) {
        Arc::make_mut(labels).insert(at, label.to_owned());
    }
}

fn wallet_of_name(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let name = arguments.text(0)?;
    let (at, wallet) = wallet_of(keccak256(name.as_bytes()).into())?;
    label(call, at, &name);
    Ok(wallet)
}

fn wallet(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    wallet_of(arguments.word(0)?).map(|(_, wallet)| wallet)
}

fn wallet_with_label(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let (at, wallet) = wallet_of(arguments.word(0)?)?;
    label(call, at, &arguments.text(1)?);
    Ok(wallet)
}

/// Remembers a private key, and returns its account.
pub(super) fn remember(call: &mut CheatCall<'_>, word: U256) -> Result<Address, CheatError> {
    call.charge(CURVE_GAS)?;
    let at = key(word)?.address();
    let keys = &call.cheats.state().keys;
    if !keys.contains_key(&at) {
        ensure(keys.len() < MAX_NAMED, "too many keys are remembered")?;
        Arc::make_mut(&mut call.cheats.state_mut().keys).insert(at, word.into());
    }
    Ok(at)
}

fn remember_key(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    remember(call, arguments.word(0)?).map(returns::address)
}

/// `deriveKey(mnemonic, [path], index, [language])`.
fn derive<const PATH: bool, const LANGUAGE: bool>(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(DERIVE_GAS)?;
    let (path, index) = if PATH { (arguments.text(1)?, 2) } else { (mnemonic::DEFAULT_PATH.into(), 1) };
    let language = if LANGUAGE { arguments.text(index + 1)? } else { mnemonic::ENGLISH.into() };
    let (words, index) = (arguments.text(0)?, arguments.word(index)?);
    let key = mnemonic::derive(&words, &language, &path, index)?;
    let path = path.trim_end_matches('/').to_owned();
    let derivation = Derivation { language: language.into_owned(), path, index: index.saturating_to() };
    secrets::record_derived_key(&words, derivation, key);
    Ok(returns::word(key))
}

/// The private key that `deriveKey` returns; `None` if it reverts.
pub fn derive_key(words: &str, derivation: &Derivation) -> Option<U256> {
    mnemonic::derive(words, &derivation.language, &derivation.path, U256::from(derivation.index)).ok()
}

/// A key of the public mnemonic from which Hardhat and Anvil derive their default accounts.
pub(in crate::evm) fn development_key(index: u8) -> Option<U256> {
    let words = "test ".repeat(11) + "junk";
    mnemonic::derive(&words, mnemonic::ENGLISH, mnemonic::DEFAULT_PATH, U256::from(index)).ok()
}

/// Remembers the first keys of a mnemonic.
fn remember_first(call: &mut CheatCall<'_>, words: &str, path: &str, language: &str, count: u64) -> Answer {
    ensure(count <= MAX_DERIVED, "more than 256 keys are asked for at once")?;
    call.charge(count * DERIVE_GAS)?;
    let derived = (0..count).map(|index| {
        let key = mnemonic::derive(words, language, path, U256::from(index))?;
        remember(call, key)
    });
    let accounts: Vec<Address> = derived.collect::<Result<_, _>>()?;
    Ok(returns::list(accounts.into_iter().map(|at| at.into_word().into())))
}

fn remember_derived(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    remember_first(call, &arguments.text(0)?, &arguments.text(1)?, mnemonic::ENGLISH, arguments.u64(2)?)
}

fn remember_derived_of_language(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    remember_first(call, &arguments.text(0)?, &arguments.text(1)?, &arguments.text(2)?, arguments.u64(3)?)
}

fn wallets(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    Ok(returns::list(call.cheats.state().keys.keys().map(|at| at.into_word().into())))
}
