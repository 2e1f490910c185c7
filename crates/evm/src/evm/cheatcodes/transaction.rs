//! Applies the chain settings and earlier cheatcode overrides at the start and end of a transaction.

use super::{
    block::{set_blob_hashes, set_chain_env},
    journal::{self, account},
};
use crate::evm::selectors::SET_UP;
use crate::evm::{
    cheatcode_state::{CHEATCODE_ADDRESS, Cheats, DEFAULT_SENDER, FAILED_SLOT, Isolated, TEST_ADDRESS},
    hooks::Machine,
};
use alloy_primitives::{Address, U256};
use revm::{
    context_interface::{CreateScheme, journaled_state::account::JournaledAccountTr, transaction::TransactionType},
    interpreter::{CallScheme, FrameInput},
};

/// A call with this much gas is taken to have enough for cold slots too. Heuristic: far more than a stipend or a relayer gives.
const AMPLE_GAS: u64 = 10_000_000;

/// Prepares a transaction that calls or creates `target`. The block and the transaction are already set from the call.
pub(in crate::evm) fn begin(machine: &mut Machine, target: Address) {
    let Some(mut cheats) = machine.chain.cheats.take() else { return };
    let before = &machine.journaled_state.database;
    let chain = before.chain_or_forge();
    let selector = machine.tx.data.first_chunk::<4>();
    let is_test = (machine.tx.caller, target) == (DEFAULT_SENDER, chain.test_address);
    if is_test && selector != Some(&SET_UP) {
        machine.tx.caller = chain.sender;
    } else if machine.tx.caller == TEST_ADDRESS {
        machine.tx.caller = chain.test_address;
    }
    cheats.begin(before.cheats(), machine.tx.caller);
    if chain.lenient_cheatcodes {
        cheats.pranks = Default::default();
    }
    cheats.origin = chain.origin.filter(|_| is_test);
    let inline = selector.filter(|_| is_test).and_then(|selector| chain.isolate_overrides.get(selector));
    cheats.isolates =
        inline.copied().unwrap_or(chain.isolate) && cheats.are_allowed(machine.tx.kind, chain.test_address);
    set_chain_env(machine, cheats.state());
    machine.chain.cheats = Some(cheats);
}

/// Called when the top-level call starts. Validation is over, so the transaction's fields may now take invalid values.
pub(super) fn enter(machine: &mut Machine, cheats: &Cheats) {
    machine.tx.caller = cheats.origin.unwrap_or(machine.tx.caller);
    let before = &machine.journaled_state.database;
    if before.chain_or_forge().resets_failure_flag && before.has_failed() {
        journal::store(machine, CHEATCODE_ADDRESS, FAILED_SLOT, U256::ZERO);
    }
    let state = cheats.state();
    if !state.blob_hashes.is_empty() {
        set_blob_hashes(machine, &state.blob_hashes);
    }
}

/// Called when the top-level call ends. Restores the fields that the EVM needs to settle the transaction.
pub(super) fn leave(machine: &mut Machine, cheats: &Cheats) {
    (machine.tx.caller, machine.tx.tx_type) = (cheats.sender, TransactionType::Legacy.into());
}

/// Whether isolation could change a frame that starts: it has little gas, its address follows from a nonce that isolated calls
/// raise, or the test's earlier calls have left transient storage.
pub(super) fn may_depend_on_isolation(machine: &Machine, input: &FrameInput, depth: usize) -> bool {
    let mut transient = machine.journaled_state.transient_storage.values().flat_map(|slots| slots.values());
    match input {
        FrameInput::Call(call) if depth > 0 && call.gas_limit < AMPLE_GAS => true,
        FrameInput::Create(_) if depth == 1 => true,
        _ => depth == 1 && transient.any(|word| !word.is_zero()),
    }
}

/// Starts a call or a CREATE of the test as a transaction of its own.
pub(super) fn isolate(machine: &mut Machine, cheats: &mut Cheats, input: &FrameInput) {
    let listed = cheats.state().access_list.clone();
    let (accounts, slots) = (listed.len() as u64, listed.iter().map(|(_, slots)| slots.len() as u64).sum());
    let intrinsic =
        |data: &[u8], creates| machine.cfg.gas_params.initial_tx_gas(data, creates, accounts, slots, 0, None);
    let (intrinsic, sender, callee) = match input {
        FrameInput::Call(call) if call.scheme == CallScheme::Call => {
            (intrinsic(&call.input.as_bytes(&*machine), false), call.caller, Some(call.target_address))
        }
        FrameInput::Call(call) if call.scheme == CallScheme::StaticCall => {
            return Isolated::cool(&mut machine.journaled_state.inner);
        }
        FrameInput::Create(create) if create.scheme() == CreateScheme::Create => {
            (intrinsic(create.init_code(), true), create.caller(), None)
        }
        _ => return,
    };
    cheats.isolated = Some(Isolated::begin(&mut machine.journaled_state.inner, intrinsic));
    for (address, slots) in listed.iter() {
        account(machine, *address);
        for slot in slots {
            journal::load(machine, *address, *slot);
        }
    }
    let mut sender = account(machine, sender);
    if let Some(callee) = callee {
        // A broadcast has already incremented the nonce.
        if cheats.broadcast.is_none() {
            sender.bump_nonce();
        }
        account(machine, callee);
    }
}
