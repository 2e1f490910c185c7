//! Keys and signatures on secp256k1, by libsecp256k1. A curve operation takes as long as a transaction and fuzzing repeats
//! them, so each thread caches its results. `ecrecover` of a signature that was just made is a lookup.

use super::recent::Recent;
use alloy_primitives::{Address, B256, U256};
use revm::precompile::{Crypto, DefaultCrypto, PrecompileHalt, install_crypto};
use secp256k1::{Message, PublicKey, SecretKey, constants::CURVE_ORDER, ecdsa::RecoverableSignature};

/// The order of the curve.
pub(super) const ORDER: U256 = U256::from_be_bytes(CURVE_ORDER);

/// The input of `ecrecover`: the digest, the recovery id, and `r` with `s`.
type Recoverable = ([u8; 32], u8, [u8; 64]);

thread_local! {
    static ADDRESSES: Recent<[u8; 32], Address> = Recent::new();
    static SIGNATURES: Recent<([u8; 32], B256), Recoverable> = Recent::new();
    static SIGNED_BY: Recent<Recoverable, PrivateKey> = Recent::new();
    static RECOVERED: Recent<Recoverable, Option<[u8; 32]>> = Recent::new();
}

#[derive(Debug, Clone, Copy)]
pub(super) struct PrivateKey(SecretKey);

/// A signature with a low `s` (EIP-2).
#[derive(Debug, Clone, Copy)]
pub(super) struct Signed {
    pub(super) is_odd: bool,
    pub(super) r: U256,
    pub(super) s: U256,
}

impl PrivateKey {
    /// `None` for zero, and from the order of the curve on.
    pub(super) fn new(word: U256) -> Option<Self> {
        SecretKey::from_secret_bytes(word.to_be_bytes()).ok().map(Self)
    }

    /// The coordinates of the public key.
    pub(super) fn public(&self) -> [U256; 2] {
        coordinates(self.0.public_key())
    }

    pub(super) fn address(&self) -> Address {
        let derive = || Address::from_raw_public_key(&self.0.public_key().serialize_uncompressed()[1..]);
        ADDRESSES.with(|known| known.get_or(self.0.to_secret_bytes(), derive))
    }

    /// Signs with the nonce of RFC 6979.
    pub(super) fn sign(&self, digest: B256) -> Signed {
        let sign = || {
            let (id, bytes) = RecoverableSignature::sign_ecdsa_recoverable(Message::from_digest(digest.0), &self.0)
                .serialize_compact();
            (digest.0, id.to_u8(), bytes)
        };
        let signature @ (_, id, bytes) =
            SIGNATURES.with(|known| known.get_or((self.0.to_secret_bytes(), digest), sign));
        SIGNED_BY.with(|known| known.insert(signature, *self));
        Signed { is_odd: id % 2 == 1, r: U256::from_be_slice(&bytes[..32]), s: U256::from_be_slice(&bytes[32..]) }
    }

    /// Signs with a chosen nonce (SEC 1, §4.1.3), which the library's safe interface does not allow. `None` if `r` or `s` is zero.
    pub(super) fn sign_with_nonce(&self, digest: B256, nonce: Self) -> Option<Signed> {
        let ([x, y], [key, nonce]) =
            (nonce.public(), [self.0, nonce.0].map(|it| U256::from_be_bytes(it.to_secret_bytes())));
        let r = x % ORDER;
        let s = r.mul_mod(key, ORDER).add_mod(digest.into(), ORDER).mul_mod(nonce.inv_mod(ORDER)?, ORDER);
        let low = s.min(ORDER - s);
        (!r.is_zero() && !s.is_zero()).then_some(Signed { is_odd: y.bit(0) == (s == low), r, s: low })
    }
}

pub(super) fn coordinates(point: PublicKey) -> [U256; 2] {
    let bytes = point.serialize_uncompressed();
    [&bytes[1..33], &bytes[33..]].map(U256::from_be_slice)
}

/// Makes the precompile use the caches, unless the process has chosen revm's cryptography already.
pub(super) fn install_ecrecover() {
    install_crypto(CachedCrypto);
}

#[derive(Debug)]
struct CachedCrypto;

impl Crypto for CachedCrypto {
    fn secp256k1_ecrecover(&self, signature: &[u8; 64], id: u8, digest: &[u8; 32]) -> Result<[u8; 32], PrecompileHalt> {
        let input = (*digest, id, *signature);
        if let Some(key) = SIGNED_BY.with(|known| known.get(&input)) {
            return Ok(key.address().into_word().0);
        }
        let recover = || DefaultCrypto.secp256k1_ecrecover(signature, id, digest).ok();
        RECOVERED.with(|known| known.get_or(input, recover)).ok_or(PrecompileHalt::Secp256k1RecoverFailed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn recover(crypto: &dyn Crypto, signed: Signed, digest: B256) -> Option<Address> {
        let bytes = B256::from(signed.r).concat_const::<32, 64>(signed.s.into());
        crypto
            .secp256k1_ecrecover(&bytes, signed.is_odd.into(), &digest)
            .ok()
            .map(|word| Address::from_word(word.into()))
    }

    proptest! {
        #[test]
        fn only_the_exact_signature_recovers_its_signer(key in 1_u128.., nonce in 1_u128.., byte: u8) {
            let [key, nonce] = [key, nonce].map(|word| PrivateKey::new(U256::from(word)).unwrap());
            let digest = B256::repeat_byte(byte);
            for signed in [key.sign(digest), key.sign(digest), key.sign_with_nonce(digest, nonce).unwrap()] {
                prop_assert!(signed.s <= ORDER >> 1);
                prop_assert_eq!(recover(&DefaultCrypto, signed, digest), Some(key.address()));
                let (flipped, invalid) = (Signed { is_odd: !signed.is_odd, ..signed }, Signed { s: ORDER, ..signed });
                for (signed, digest) in [(signed, digest), (signed, !digest), (flipped, digest), (invalid, digest)] {
                    prop_assert_eq!(recover(&CachedCrypto, signed, digest), recover(&DefaultCrypto, signed, digest));
                }
            }
        }
    }
}
