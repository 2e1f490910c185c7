//! Turns calls, creations and instructions into recorded accesses.

use crate::evm::{
    cheatcode_state::{AccessKind, AccountAccess, SlotUse, StateDiff},
    cheatcodes::journal,
    hooks::Machine,
};
use alloy_primitives::Address;
use revm::{
    bytecode::opcode as op,
    context_interface::journaled_state::account::JournaledAccountTr,
    handler::FrameResult,
    interpreter::{CallScheme, FrameInput, Interpreter, interpreter_types::Jumps},
};

/// An access that has not changed the account yet.
fn access(machine: &mut Machine, kind: AccessKind, accessor: Address, account: Address, depth: usize) -> AccountAccess {
    let chain_id = machine.cfg.chain_id;
    let loaded = journal::account(machine, account);
    let info = &loaded.account().info;
    let (initialized, balance, nonce) = (info.exists(), [info.balance; 2], [info.nonce; 2]);
    AccountAccess { chain_id, kind, account, accessor, initialized, balance, nonce, depth, ..Default::default() }
}

/// Records the start of a frame.
pub(in crate::evm::cheatcodes) fn enter(machine: &mut Machine, diff: &mut StateDiff, input: &FrameInput, depth: usize) {
    match input {
        FrameInput::Call(call) => {
            let kind = match call.scheme {
                CallScheme::Call => AccessKind::Call,
                CallScheme::CallCode => AccessKind::CallCode,
                CallScheme::DelegateCall => AccessKind::DelegateCall,
                CallScheme::StaticCall => AccessKind::StaticCall,
            };
            let access = access(machine, kind, call.caller, call.target_address, depth);
            let data = call.input.as_bytes(&*machine).to_vec().into();
            diff.enter(AccountAccess { account: call.bytecode_address, value: call.call_value(), data, ..access });
        }
        FrameInput::Create(create) => diff.enter(AccountAccess {
            chain_id: machine.cfg.chain_id,
            kind: AccessKind::Create,
            account: create.created_address(journal::account(machine, create.caller()).nonce()),
            accessor: create.caller(),
            initialized: true,
            value: create.value(),
            data: create.init_code().clone(),
            depth,
            ..Default::default()
        }),
        FrameInput::Empty => {}
    }
}

/// Records the end of a creation, or of a call to `target`.
pub(in crate::evm::cheatcodes) fn leave(
    machine: &mut Machine,
    diff: &mut StateDiff,
    target: Address,
    depth: usize,
    result: &FrameResult,
) {
    let Some(access) = diff.leave(depth, !result.interpreter_result().result.is_ok()) else { return };
    let creates = access.kind == AccessKind::Create;
    let account = journal::account(machine, if creates { access.account } else { target });
    (access.balance[1], access.nonce[1]) = (*account.balance(), account.nonce());
    if let Some(code) = account.code().filter(|_| creates) {
        access.deployed = code.original_bytes();
    }
}

/// Records what the next instruction accesses.
pub(in crate::evm::cheatcodes) fn step(machine: &mut Machine, diff: &mut StateDiff, frame: &Interpreter, depth: usize) {
    let (account, Ok(top)) = (frame.input.target_address, frame.stack.peek(0)) else { return };
    let kind = match frame.bytecode.opcode() {
        opcode @ (op::SLOAD | op::SSTORE) => {
            let (old, is_write) = (journal::load(machine, account, top), opcode == op::SSTORE);
            let new = frame.stack.peek(1).ok().filter(|_| is_write).unwrap_or(old);
            return diff.storage(SlotUse { account, slot: top, is_write, values: [old, new], reverted: false });
        }
        op::BALANCE => AccessKind::Balance,
        op::EXTCODESIZE => AccessKind::Extcodesize,
        op::EXTCODEHASH => AccessKind::Extcodehash,
        op::EXTCODECOPY => AccessKind::Extcodecopy,
        op::SELFDESTRUCT => AccessKind::SelfDestruct,
        _ => return,
    };
    let mut access = access(machine, kind, account, Address::from_word(top.into()), depth);
    if kind == AccessKind::SelfDestruct {
        access.value = *journal::account(machine, account).balance();
        access.balance[1] = access.balance[0].saturating_add(access.value);
    }
    diff.push(access);
}
