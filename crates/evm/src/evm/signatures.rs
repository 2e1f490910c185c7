//! Signature placeholders. A call sequence names the signer but not the message: the executor captures the digest that
//! reaches `ecrecover`, and replaces the placeholder with a real signature. Mutated, shrunk and rebuilt calls are thus
//! re-signed.

use super::{
    cheatcodes::keys::development_key,
    ecdsa::{ORDER, PrivateKey, Signed},
    selectors::{SIGN, SIGN_COMPACT, SIGN_COMPACT_WITH_WALLET, SIGN_WITH_WALLET},
};
use alloy_primitives::{Address, B256, U256};
use bellwether_source::secrets;
use std::sync::LazyLock;

/// The `ecrecover` precompile.
pub const ECRECOVER: Address = Address::with_last_byte(1);
/// The start of a placeholder's `r`, which ends with a serial number and the signer's index. Stored sequences contain it.
const MARK: &[u8; 30] = b"bellwether signature r, signer";
/// The starts of `r` and `s` in a placeholder for a key of a test. Each is followed by half of the key, and `r` then ends with a
/// serial number and [`TEST_KEY`].
const KEY_MARKS: (&[u8; 14], &[u8; 16]) = (b"bellwether key", b"bellwether s key");
const TEST_KEY: u8 = 0x9f;
const TEST_SIGNER: &str = "the test's key";
/// A placeholder's `s`. It is in the lower half of the curve order, which libraries check before they recover.
pub const PLACEHOLDER_S: B256 = B256::new(*b"bellwether signature placeholder");
/// A placeholder's `v`.
pub const PLACEHOLDER_V: u8 = 27;
/// The serial number of a placeholder that stands for `(r, n - s)`, which `ecrecover` also accepts.
const MIRRORED: u8 = u8::MAX;
/// The most signatures per transaction. Heuristic.
const MAX_SIGNATURES: usize = 8;

/// An account whose private key is known.
#[derive(Debug, Clone, Copy)]
pub struct Signer {
    pub name: &'static str,
    pub address: Address,
    pub secret: U256,
    key: PrivateKey,
}

/// The signers by ascending address, the order that multisigs require.
pub static SIGNERS: LazyLock<[Signer; 3]> = LazyLock::new(|| {
    let mut signers = [0xbe11_0001_u32, 0xbe11_0002, 0xbe11_0003].map(U256::from).map(|secret| Signer::new("", secret));
    signers.sort_by_key(|signer| signer.address);
    signers.iter_mut().zip(["signer1", "signer2", "signer3"]).for_each(|(signer, name)| signer.name = name);
    signers
});

/// The selectors of the cheatcodes that sign with a key, each with the word of its arguments that has the key. The digest follows.
const SIGNING_CHEATCODES: [([u8; 4], usize); 4] =
    [(SIGN, 0), (SIGN_COMPACT, 0), (SIGN_WITH_WALLET, 3), (SIGN_COMPACT_WITH_WALLET, 3)];

/// The placeholder index of the first of Hardhat's default accounts.
const FIRST_DEVELOPER: u8 = 0xa0;

/// Hardhat's default accounts, which sign in recordings.
static DEVELOPERS: LazyLock<Vec<Signer>> = LazyLock::new(|| {
    let named = |index| Some(Signer::new(format!("account{index}").leak(), development_key(index)?));
    (0..20).map_while(named).collect()
});

/// The placeholder index of one of Hardhat's default accounts.
pub fn development_signer(account: Address) -> Option<u8> {
    DEVELOPERS.iter().position(|it| it.address == account).map(|at| FIRST_DEVELOPER + at as u8)
}

impl Signer {
    fn new(name: &'static str, secret: U256) -> Self {
        let key = PrivateKey::new(secret).expect("a number below the curve order");
        Self { name, address: key.address(), secret, key }
    }

    pub fn at(address: Address) -> Option<&'static Self> {
        SIGNERS.iter().find(|signer| signer.address == address)
    }

    /// The signer of the placeholder whose `r` and `s` these bytes start with.
    fn of_placeholder(bytes: &[u8]) -> Option<Self> {
        let Some(low) = key_half(bytes) else { return Self::of_index(bytes).copied() };
        let high = bytes.get(32..64)?.strip_prefix(KEY_MARKS.1)?;
        let secret = U256::from_be_slice(&[high, low].concat());
        let key = PrivateKey::new(secret)?;
        Some(Self { name: TEST_SIGNER, address: key.address(), secret, key })
    }

    fn of_index(r: &[u8]) -> Option<&'static Self> {
        let index = *r.strip_prefix(MARK)?.get(1)?;
        index.checked_sub(FIRST_DEVELOPER).map_or(SIGNERS.get(usize::from(index)), |at| DEVELOPERS.get(usize::from(at)))
    }
}

/// The name of the signer, if these bytes start with the `r` of a placeholder.
pub fn placeholder_signer(bytes: &[u8]) -> Option<&'static str> {
    key_half(bytes).map(|_| TEST_SIGNER).or_else(|| Some(Signer::of_index(bytes)?.name))
}

/// Whether a word is the `s` of a placeholder.
pub fn is_placeholder_s(word: &[u8]) -> bool {
    word == PLACEHOLDER_S || word.starts_with(KEY_MARKS.1)
}

/// The low half of a test's key, if these bytes start with the `r` of its placeholder.
fn key_half(bytes: &[u8]) -> Option<&[u8]> {
    let r = bytes.first_chunk::<32>().filter(|r| r[31] == TEST_KEY)?;
    r[..MARK.len()].strip_prefix(KEY_MARKS.0)
}

/// The `r` and `s` of a placeholder that holds its key, so that it can be signed without the test that has the key.
pub fn placeholder_of_key(secret: U256, serial: u8) -> [B256; 2] {
    let secret = secret.to_be_bytes::<32>();
    let (high, low) = secret.split_at(16);
    let r = [&KEY_MARKS.0[..], low, &[serial, TEST_KEY]].concat();
    [r, [&KEY_MARKS.1[..], high].concat()].map(|word| B256::from_slice(&word))
}

/// The `r` and the key of the signature that a call of `vm.sign` or `vm.signCompact` makes. `None` for other calldata, and for a
/// secret key, which no sequence may hold.
pub fn made_by_cheatcode(calldata: &[u8]) -> Option<(B256, U256)> {
    let (selector, arguments) = calldata.split_first_chunk::<4>()?;
    let (_, key_index) = SIGNING_CHEATCODES.iter().find(|(known, _)| known == selector)?;
    let [secret, digest] = arguments.as_chunks::<32>().0.get(*key_index..)?.first_chunk()?.map(B256::from);
    if secrets::is_in(&secret.to_string()) {
        return None;
    }
    let key = PrivateKey::new(secret.into())?;
    Some((key.sign(digest).r.into(), secret.into()))
}

/// A placeholder's `r`. The serial number tells apart two signatures of one signer in a transaction.
pub fn placeholder_r(signer: u8, serial: u8) -> B256 {
    B256::from_slice(&[&MARK[..], &[serial, signer]].concat())
}

/// Marks the placeholder at the start of these bytes as the malleated signature `(r, n - s)`.
pub fn mirror(placeholder: &mut [u8]) {
    placeholder[MARK.len()] = MIRRORED;
}

pub fn is_mirrored(placeholder: &[u8]) -> bool {
    placeholder_signer(placeholder).is_some() && placeholder[MARK.len()] == MIRRORED
}

pub fn has_placeholder(data: &[u8]) -> bool {
    static FINDER: LazyLock<memchr::memmem::Finder<'static>> =
        LazyLock::new(|| memchr::memmem::Finder::new(b"bellwether "));
    let starts_one = |at: usize| data[at..].starts_with(MARK) || key_half(&data[at..]).is_some();
    data.len() >= 64 && FINDER.find_iter(data).any(starts_one)
}

/// Whether these bytes have a placeholder that holds the key of a test.
pub fn has_test_key(data: &[u8]) -> bool {
    memchr::memmem::find_iter(data, KEY_MARKS.0).any(|at| key_half(&data[at..]).is_some())
}

/// A signature in the calldata of a transaction.
#[derive(Debug, Clone)]
pub struct Signature {
    pub signer: Signer,
    pub digest: B256,
    pub r_at: usize,
    pub s_at: usize,
    /// The offset of `v`; `None` for a compact signature (EIP-2098).
    pub v_at: Option<usize>,
    /// Whether its `s` is in the upper half of the curve order.
    pub is_mirrored: bool,
    /// The input of `ecrecover` that yields the signer.
    input: Vec<u8>,
}

impl Signature {
    /// Overwrites the placeholder in `calldata` with this signature.
    pub fn write(&self, calldata: &mut [u8]) {
        calldata[self.r_at..][..32].copy_from_slice(&self.input[64..96]);
        calldata[self.s_at..][..32].copy_from_slice(&self.input[96..]);
        match (self.v_at, self.input[63]) {
            (Some(at), v) => calldata[at] = v,
            (None, v) => calldata[self.s_at] |= (v - PLACEHOLDER_V) << 7,
        }
    }
}

/// The signatures of the running transaction.
#[derive(Debug, Default)]
pub(super) struct Signatures {
    /// During the dry run: each placeholder's `r`, with its signer and the first digest that it was checked against.
    captured: Option<Vec<(B256, Signer, B256)>>,
    pub(super) made: Vec<Signature>,
    /// Whether `ecrecover` was called.
    pub(super) recovers: bool,
}

impl Signatures {
    /// Starts the dry run, in which placeholders are valid.
    pub(super) fn capturing() -> Self {
        Self { captured: Some(Vec::new()), ..Self::default() }
    }

    /// The result of `ecrecover`, if it is known without curve arithmetic.
    pub(super) fn recover(&mut self, input: &[u8]) -> Option<Address> {
        self.recovers = true;
        let Some(captured) = &mut self.captured else {
            return self.made.iter().find(|it| it.input == input).map(|it| it.signer.address);
        };
        let signer = Signer::of_placeholder(input.get(64..)?)?;
        let (digest, r) = (B256::from_slice(&input[..32]), B256::from_slice(&input[64..96]));
        if captured.len() < MAX_SIGNATURES && captured.iter().all(|known| known.0 != r) {
            captured.push((r, signer, digest));
        }
        captured.iter().any(|known| (known.0, known.2) == (r, digest)).then_some(signer.address)
    }

    /// Ends the dry run. Returns the calldata with real signatures, or `None` if no placeholder was checked.
    pub(super) fn sign(&mut self, calldata: &[u8]) -> Option<Vec<u8>> {
        let captured = self.captured.take().filter(|captured| !captured.is_empty())?;
        let mut data = calldata.to_vec();
        for (placeholder, signer, digest) in captured {
            let Signed { is_odd, r, s } = signer.key.sign(digest);
            let is_mirrored = is_mirrored(&placeholder[..]);
            let (is_odd, s) = if is_mirrored { (!is_odd, ORDER - s) } else { (is_odd, s) };
            let v = PLACEHOLDER_V + u8::from(is_odd);
            let input = [digest, B256::with_last_byte(v), r.into(), s.into()].map(|word| word.0).concat();
            for r_at in memchr::memmem::find_iter(calldata, &placeholder) {
                let Some(stride) = stride(calldata, r_at) else { continue };
                let (s_at, v_at) = (r_at + stride, find_v(calldata, r_at, stride));
                let signature = Signature { signer, digest, r_at, s_at, v_at, is_mirrored, input: input.clone() };
                signature.write(&mut data);
                self.made.push(signature);
            }
        }
        Some(data)
    }
}

/// The distance from `r` to its `s`: one word, or the size of the array if `r` and `s` are in arrays of their own.
fn stride(data: &[u8], r_at: usize) -> Option<usize> {
    let is_s = |at: usize| data.get(at..at + 32).is_some_and(is_placeholder_s);
    let before = data[..r_at].rchunks_exact(32).take_while(|word| word.starts_with(MARK)).count();
    let mut strides = (1..=SIGNERS.len() + 1).map(|words| 32 * words);
    strides.find(|stride| is_s(r_at - 32 * before + stride)).filter(|stride| is_s(r_at + stride))
}

/// The offset of `v` in 65 packed bytes, in `(v, r, s)` or in `(r, s, v)`.
fn find_v(data: &[u8], r_at: usize, stride: usize) -> Option<usize> {
    let is_word = |at: &usize| data.get(*at..at + 32) == Some(&B256::with_last_byte(PLACEHOLDER_V)[..]);
    let word = || r_at.checked_sub(stride).into_iter().chain([r_at + 2 * stride]).find(is_word).map(|at| at + 31);
    (data.get(r_at + 64) == Some(&PLACEHOLDER_V)).then_some(r_at + 64).or_else(word)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use revm::precompile::secp256k1::ecrecover;

    proptest! {
        #[test]
        fn the_real_precompile_recovers_the_signer(digest: [u8; 32], index in 0..3_u8, is_mirrored: bool) {
            let packed = [&placeholder_r(index, MIRRORED * u8::from(is_mirrored))[..], &PLACEHOLDER_S[..], &[PLACEHOLDER_V]].concat();
            let mut signatures = Signatures::capturing();
            let signer = signatures.recover(&[&digest[..], &[0; 32], &packed[..64]].concat()).unwrap();
            let data = signatures.sign(&packed).unwrap();
            let recovered = ecrecover(data[..64].try_into().unwrap(), data[64] - 27, &digest.into()).unwrap();
            prop_assert_eq!(data[32] >= 0x80, is_mirrored);
            prop_assert_eq!(recovered, signer.into_word());
        }
    }

    proptest! {
        #[test]
        fn a_placeholder_signs_with_the_key_that_it_holds(digest: [u8; 32], secret in any::<[u8; 31]>(), serial in 0..MIRRORED) {
            let secret = U256::from_be_slice(&secret).max(U256::ONE);
            let [r, s] = placeholder_of_key(secret, serial);
            let packed = [&r[..], &s[..], &[PLACEHOLDER_V]].concat();
            let mut signatures = Signatures::capturing();
            signatures.recover(&[&digest[..], &[0; 32], &packed[..64]].concat()).unwrap();
            let data = signatures.sign(&packed).unwrap();
            let recovered = ecrecover(data[..64].try_into().unwrap(), data[64] - 27, &digest.into()).unwrap();
            prop_assert!(has_placeholder(&packed) && !has_placeholder(&data));
            prop_assert_eq!(recovered, PrivateKey::new(secret).unwrap().address().into_word());
        }
    }

    #[test]
    fn a_truncated_placeholder_is_not_signed() {
        let input = [&[0; 64], &placeholder_r(0, 0)[..], &PLACEHOLDER_S[..]].concat();
        for length in 0..input.len() {
            let mut signatures = Signatures::capturing();
            signatures.recover(&input[..length]);
            signatures.sign(&input[..length]);
            assert!(signatures.made.is_empty());
        }
    }
}
