//! The instruments of opcodes that involve another account: calls, EXTCODESIZE and SELFDESTRUCT.

use super::context::{At, memory, pc, peek, selector};
use crate::evm::selectors::{MULTI_BATCH_TRANSFER, MULTI_TRANSFER, SAFE_TRANSFER_FROM, SAFE_TRANSFER_FROM_WITH_DATA};
use crate::evm::{
    annotations,
    hooks::Machine,
    observation::{FailureKind, TraceStep, Unpaid},
    recorder::CallSite,
    selectors::{TRANSFER, TRANSFER_FROM},
};
use alloy_primitives::{Address, B256, U256};
use bellwether_source::spec::hook;
use revm::{
    bytecode::opcode,
    interpreter::{
        Host, InstructionExecResult,
        instructions::{contract, host},
        interpreter_types::InputsTr,
    },
};

/// The decoded prefix of a token call, in bytes: the selector and three words.
const TOKEN_CALL: usize = 4 + 3 * 32;
/// The gas stipend of a call with value (`Gcallstipend`): too little to reenter.
const STIPEND: u64 = 2300;

/// Records the call site, if failed calls are tracked.
fn record_call_site(at: &mut At<'_>, to: Address, pays: bool) {
    let made = at.host.chain.recorder.keeps_failed_call(to).then(|| {
        let account = at.interpreter.input.target_address();
        CallSite { pc: pc(at), selector: selector(at), account, to, pays }
    });
    at.host.chain.recorder.calls(made);
}

pub(super) fn static_call(mut at: At<'_>) -> InstructionExecResult {
    if let Some(to) = peek(&at, 1) {
        let to = Address::from_word(to.into());
        if to == hook::ADDRESS {
            at.host.chain.recorder.trace(TraceStep::CallWithoutFrame(true));
            return annotations::answer(at.host, at.interpreter);
        }
        if peek(&at, 3).is_some_and(|length| !length.is_zero()) {
            check_codeless(&mut at, to);
        }
        record_call_site(&mut at, to, false);
    }
    contract::call::<{ opcode::STATICCALL }, _, _>(at)
}

pub(super) fn code_size(mut at: At<'_>) -> InstructionExecResult {
    if let Some(of) = peek(&at, 0) {
        check_codeless(&mut at, Address::from_word(of.into()));
    }
    host::extcodesize(at)
}

/// Records the target of an EXTCODESIZE or of a call with calldata, if it has no code.
fn check_codeless(at: &mut At<'_>, account: Address) {
    if at.host.chain.recorder.keeps_codeless()
        && !is_precompile(account)
        && !at.host.journaled_state.database.has_code(account)
    {
        at.host.chain.recorder.record_codeless(account);
    }
}

pub(super) fn call_out(mut at: At<'_>) -> InstructionExecResult {
    if let (Some(to), Some(value), Some(length)) = (peek(&at, 1), peek(&at, 2), peek(&at, 4)) {
        let to = Address::from_word(to.into());
        let recorder = &at.host.chain.recorder;
        if recorder.keeps_call_out(to, || is_precompile(to) || at.host.journaled_state.database.has_code(to)) {
            let (pc, selector) = (pc(&at), selector(&at));
            let account = at.interpreter.input.target_address();
            let speaks = !length.is_zero();
            let may_act = peek(&at, 0).is_none_or(|gas| gas > U256::from(STIPEND));
            let kind = FailureKind::CallOut { account, to, pays: !value.is_zero(), speaks, may_act };
            at.host.chain.recorder.fail(kind, pc, selector);
            if speaks {
                at.host.chain.recorder.record_codeless(to);
            }
        }
        if at.host.chain.recorder.keeps_token_moves() {
            record_token_call(&mut at, to);
        }
        record_call_site(&mut at, to, !value.is_zero());
        if !value.is_zero() && at.host.chain.recorder.keeps_codeless() {
            check_balance(&mut at, value);
        }
    }
    contract::call::<{ opcode::CALL }, _, _>(at)
}

/// Records the call if it is a token transfer.
fn record_token_call(at: &mut At<'_>, token: Address) {
    let (Some(offset), Some(length)) = (peek(at, 3), peek(at, 4)) else { return };
    let Some(data) = memory(at, offset, length.min(U256::from(TOKEN_CALL)), TOKEN_CALL) else { return };
    let word = |index: usize| data.get(4 + 32 * index..4 + 32 * (index + 1)).map(B256::from_slice);
    let account = |index: usize| word(index).map(Address::from_word);
    let is_some = |index: usize| word(index).is_some_and(|amount| !amount.is_zero());
    let moved = match data.first_chunk().copied().unwrap_or_default() {
        TRANSFER if is_some(1) => Some(at.interpreter.input.target_address()).zip(account(0)),
        TRANSFER_FROM if is_some(2) => account(0).zip(account(1)),
        SAFE_TRANSFER_FROM | SAFE_TRANSFER_FROM_WITH_DATA | MULTI_TRANSFER | MULTI_BATCH_TRANSFER => {
            account(0).zip(account(1))
        }
        _ => None,
    };
    if let Some((from, to)) = moved {
        record_token_move(at, token, from, to);
    }
}

/// Records a token transfer from another account to the transaction's sender. Ignores mints.
pub(super) fn record_token_move(at: &mut At<'_>, token: Address, from: Address, to: Address) {
    if to == at.host.tx.caller && from != to && !from.is_zero() {
        let (pc, selector) = (pc(at), selector(at));
        let account = at.interpreter.input.target_address();
        at.host.chain.recorder.fail(FailureKind::TokenMove { account, token, from, to }, pc, selector);
    }
}

/// Records a payment that exceeds the running contract's balance.
fn check_balance(at: &mut At<'_>, value: U256) {
    let payer = at.interpreter.input.target_address();
    let has = at.host.balance(payer).map(|balance| balance.data);
    if let Some(missing) = has.and_then(|has| value.checked_sub(has)).filter(|missing| !missing.is_zero()) {
        at.host.chain.recorder.record_unpaid(Unpaid { payer, missing });
    }
}

pub(super) fn delegate_call<const OPCODE: u8>(at: At<'_>) -> InstructionExecResult {
    if at.host.chain.recorder.keeps_delegates()
        && let Some(word) = peek(&at, 1)
    {
        let code = Address::from_word(word.into());
        let is_named = || at.host.tx.data.windows(20).any(|bytes| bytes == code.as_slice());
        if !is_precompile(code) && (is_named() || is_foreign(at.host, code)) {
            let (pc, selector) = (pc(&at), selector(&at));
            let account = at.interpreter.input.target_address();
            at.host.chain.recorder.fail(FailureKind::Delegate { account, code }, pc, selector);
        }
    }
    contract::call::<OPCODE, _, _>(at)
}

/// Whether an account has no code, or code from outside the build.
fn is_foreign(machine: &mut Machine, account: Address) -> bool {
    let state = &machine.journaled_state.database;
    !state.has_code(account) || !machine.chain.recorder.knows(state.code_hash(account), &state.code(account))
}

/// Whether an address is in the low range that is treated as precompiles.
fn is_precompile(account: Address) -> bool {
    U256::from_be_slice(account.as_slice()) < U256::from(0x200)
}

pub(super) fn destroy(at: At<'_>) -> InstructionExecResult {
    if at.host.chain.recorder.keeps_destructions()
        && let Some(word) = peek(&at, 0)
        && at.host.journaled_state.database.has_code(at.interpreter.input.target_address())
    {
        let (pc, selector) = (pc(&at), selector(&at));
        let (account, heir) = (at.interpreter.input.target_address(), Address::from_word(word.into()));
        at.host.chain.recorder.fail(FailureKind::Destroy { account, heir }, pc, selector);
    }
    host::selfdestruct(at)
}
