//! Cheatcodes for keys and signatures on P-256 and Ed25519.

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::{CheatError, ensure},
    keys::CURVE_GAS,
    returns,
};
use ed25519_dalek::{self as ed25519, Signer, Verifier};
use p256::ecdsa::{Signature, SigningKey, signature::hazmat::PrehashSigner};

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "P-256 and Ed25519",
    about: "",
    cheatcodes: &[
        supported("publicKeyP256(uint256)", "uint256,uint256", p256_public, "The coordinates of a public key."),
        supported("signP256(uint256,bytes32)", "bytes32,bytes32", p256_sign, "Signs a digest: r, and the low s."),
        supported(
            "createEd25519Key(bytes32)",
            "bytes32,bytes32",
            ed25519_pair,
            "The public and private key of a salt.",
        ),
        supported("publicKeyEd25519(bytes32)", "bytes32", ed25519_public, "The public key of a private key."),
        supported("signEd25519(bytes,bytes,bytes32)", "bytes", ed25519_sign, "Signs a namespace and a message."),
        supported("verifyEd25519(bytes,bytes,bytes,bytes32)", "bool", ed25519_verify, "Verifies such a signature."),
    ],
};

fn p256_key(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Result<SigningKey, CheatError> {
    call.charge(CURVE_GAS)?;
    let key = arguments.b256(0)?;
    ensure(!key.is_zero(), "private key cannot be 0")?;
    SigningKey::from_slice(key.as_slice()).map_err(|_| {
        CheatError::new(
            "private key must be less than the NistP256 curve order \
             (115792089210356248762697446949407573529996955224135760342422259061068512044369)",
        )
    })
}

fn p256_public(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    // SEC 1: a tag byte, then x and y.
    Ok(p256_key(call, arguments)?.verifying_key().to_sec1_point(false).as_bytes()[1..].to_vec().into())
}

fn p256_sign(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    let signed = p256_key(call, arguments)?.sign_prehash(arguments.b256(1)?.as_slice());
    let signature: Signature = signed.map_err(CheatError::context("this digest cannot be signed"))?;
    Ok(signature.normalize_s().to_vec().into())
}

fn ed25519_public(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    Ok(ed25519::SigningKey::from_bytes(&arguments.b256(0)?.0).verifying_key().to_bytes().into())
}

fn ed25519_pair(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok([ed25519_public(call, arguments)?, returns::b256(arguments.b256(0)?)].concat().into())
}

fn ed25519_sign(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let message = [arguments.bytes(0)?, arguments.bytes(1)?].concat();
    Ok(returns::bytes(&ed25519::SigningKey::from_bytes(&arguments.b256(2)?.0).sign(&message).to_bytes()))
}

fn ed25519_verify(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    call.charge(CURVE_GAS)?;
    let signature = ed25519::Signature::from_slice(arguments.bytes(0)?);
    let message = [arguments.bytes(1)?, arguments.bytes(2)?].concat();
    let key = ed25519::VerifyingKey::from_bytes(&arguments.b256(3)?.0);
    Ok(returns::boolean(key.and_then(|key| key.verify(&message, &signature?)).is_ok()))
}
