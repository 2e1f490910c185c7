//! Cheatcodes that let an EOA run a contract's code (EIP-7702).

use super::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall, CheatFamily, supported},
    error::CheatError,
    journal::account,
    keys::{self, CURVE_GAS},
    returns,
};
use crate::evm::ecdsa::Signed;
use alloy_primitives::{Address, U256};
use revm::{
    bytecode::Bytecode,
    context_interface::{
        journaled_state::account::JournaledAccountTr,
        transaction::{Authorization, SignedAuthorization},
    },
};

pub(super) const FAMILY: CheatFamily = CheatFamily {
    title: "EIP-7702",
    about: "A `uint64` argument is the nonce. A `bool` argument makes the authorization valid on every chain.",
    cheatcodes: &[
        supported(
            "signDelegation(address,uint256)",
            SIGNED,
            |call, a| sign(call, a, None, false),
            "Signs an authorization.",
        ),
        supported(
            "signDelegation(address,uint256,uint64)",
            SIGNED,
            |call, a| sign(call, a, Some(a.u64(2)?), false),
            "",
        ),
        supported("signDelegation(address,uint256,bool)", SIGNED, |call, a| sign(call, a, None, a.boolean(2)?), ""),
        supported(
            "attachDelegation(SignedDelegation)",
            "",
            |call, a| attach(call, a, false),
            "Delegates the signer's account. The zero address ends a delegation.",
        ),
        supported("attachDelegation(SignedDelegation,bool)", "", |call, a| attach(call, a, a.boolean(5)?), ""),
        supported(
            "signAndAttachDelegation(address,uint256)",
            SIGNED,
            |call, a| both(call, a, None, false),
            "Does both.",
        ),
        supported(
            "signAndAttachDelegation(address,uint256,uint64)",
            SIGNED,
            |call, a| both(call, a, Some(a.u64(2)?), false),
            "",
        ),
        supported(
            "signAndAttachDelegation(address,uint256,bool)",
            SIGNED,
            |call, a| both(call, a, None, a.boolean(2)?),
            "",
        ),
    ],
};

const SIGNED: &str = "SignedDelegation";

fn authorization(call: &CheatCall<'_>, address: Address, nonce: u64, any_chain: bool) -> Authorization {
    Authorization { chain_id: U256::from(if any_chain { 0 } else { call.machine.cfg.chain_id }), address, nonce }
}

/// The nonce for the signer's next authorization. A transaction sent by the signer consumes a nonce first.
fn next_nonce(call: &mut CheatCall<'_>, signer: Address) -> u64 {
    let sends = call.cheats.broadcast.is_some_and(|broadcast| broadcast.sender == signer);
    match call.cheats.state().delegations.get(&signer) {
        Some(nonces) => nonces.end,
        None => account(call.machine, signer).nonce().saturating_add(sends.into()),
    }
}

fn sign(call: &mut CheatCall<'_>, arguments: Arguments<'_>, nonce: Option<u64>, any_chain: bool) -> Answer {
    call.charge(CURVE_GAS)?;
    let key = keys::key(arguments.word(1)?)?;
    let nonce = nonce.unwrap_or_else(|| next_nonce(call, key.address()));
    let digest = authorization(call, arguments.address(0)?, nonce, any_chain).signature_hash();
    let Signed { is_odd, r, s } = key.sign(digest);
    Ok(returns::words(&[U256::from(is_odd), r, s, U256::from(nonce), arguments.word(0)?]))
}

fn attach(call: &mut CheatCall<'_>, signed: Arguments<'_>, any_chain: bool) -> Answer {
    call.charge(CURVE_GAS)?;
    let (parity, nonce, target) = (signed.word(0)?.saturating_to(), signed.u64(3)?, signed.address(4)?);
    let authorization = authorization(call, target, nonce, any_chain);
    let signed = SignedAuthorization::new_unchecked(authorization, parity, signed.word(1)?, signed.word(2)?);
    let signer = signed.recover_authority().map_err(CheatError::context("invalid signature"))?;
    let expected = next_nonce(call, signer);
    if nonce != expected {
        return Err(CheatError::new(format!("invalid nonce for {signer:?}: expected {expected}, got {nonce}")));
    }
    call.cheats.state_mut().delegations.entry(signer).or_insert(nonce..nonce).end = nonce.saturating_add(1);
    let code = if target.is_zero() { Bytecode::default() } else { Bytecode::new_eip7702(target) };
    account(call.machine, signer).set_code_and_hash_slow(code);
    Ok(returns::nothing())
}

fn both(call: &mut CheatCall<'_>, arguments: Arguments<'_>, nonce: Option<u64>, any_chain: bool) -> Answer {
    let signed = sign(call, arguments, nonce, any_chain)?;
    attach(call, Arguments::new(&signed), any_chain)?;
    Ok(signed)
}
