//! The cheatcode hook at the end of a call, like revm's `Inspector::call_end`: ends single-call pranks and checks
//! expectations.

use super::{error::revert, journal::account, returns, state_diff, transaction, upgrades};
use crate::evm::{
    cheatcode_state::{ASSUME, CHEATCODE_ADDRESS, CONSOLE_ADDRESS, Cheats, EmitEnd, Replaces, RevertEnd, SVM_ADDRESS},
    hooks::Machine,
};
use alloy_primitives::{Address, Bytes, address};
use revm::{
    context_interface::{CreateScheme, journaled_state::account::JournaledAccountTr},
    handler::FrameResult,
    interpreter::{CallOutcome, CreateOutcome, FrameInput, InstructionResult, InterpreterResult},
};
use std::ops::Range;

/// The address returned by a creation that reverted as expected.
const DUMMY_ADDRESS: Address = address!("0000000000000000000000000000000000000001");
/// The return data of a call that reverted as expected: enough zeros for the caller's ABI decoder.
static ZEROS: Bytes = Bytes::from_static(&[0; 8_192]);

/// The inputs of a call or creation that the end hook needs.
#[derive(Debug, Clone, Copy)]
pub(in crate::evm) struct EndingCall {
    depth: usize,
    /// The callee.
    target: Address,
    /// The caller or deployer.
    creator: Address,
    is_static: bool,
    is_creation: bool,
    by_create2: bool,
}

impl EndingCall {
    /// The end of a frame with this input.
    pub(in crate::evm) fn of(input: &FrameInput, depth: usize) -> Self {
        let none = Self {
            depth,
            target: Address::ZERO,
            creator: Address::ZERO,
            is_static: false,
            is_creation: false,
            by_create2: false,
        };
        match input {
            FrameInput::Call(call) => {
                Self { target: call.target_address, creator: call.caller, is_static: call.is_static, ..none }
            }
            FrameInput::Create(create) => Self {
                creator: create.caller(),
                is_creation: true,
                by_create2: matches!(create.scheme(), CreateScheme::Create2 { .. }),
                ..none
            },
            FrameInput::Empty => none,
        }
    }

    /// Whether the callee is a cheatcode address or the console.
    fn is_of_cheatcode(&self) -> bool {
        !self.is_creation && matches!(self.target, CHEATCODE_ADDRESS | CONSOLE_ADDRESS | SVM_ADDRESS)
    }
}

/// Records that a call reached this depth, for `expectRevert`.
pub(in crate::evm) fn enter(cheats: &mut Cheats, depth: usize) {
    if let Some(expected) = &mut cheats.expected_revert {
        expected.max_depth = expected.max_depth.max(depth + 1);
    }
}

/// Handles the end of a call or creation. May rewrite `result`.
pub(in crate::evm) fn close(machine: &mut Machine, ending: EndingCall, result: &mut FrameResult) {
    let Some(mut cheats) = machine.chain.cheats.take() else { return };
    if let Some(isolated) = cheats.isolated.take_if(|_| ending.depth == 1) {
        let ended = interpreter_result(result);
        isolated.end(&mut machine.journaled_state.inner, &mut ended.gas, ended.result.is_ok());
    }
    if !ending.is_of_cheatcode() {
        cheats.meter.thaw(ending.depth + 1);
        cheats.meter.last_frame = Some(result.interpreter_result().gas);
        if !ending.is_creation {
            cheats.meter.last_call = Some(result.interpreter_result().gas);
        }
        if let Some(diff) = cheats.diff_mut() {
            state_diff::leave(machine, diff, ending.target, ending.depth, result);
        }
    }
    let finished = cheats.deployments.pop_if(|deployment| deployment.depth == ending.depth);
    match finished.map(|deployment| deployment.replaces) {
        Some(Replaces::Cheatcode { memory, origin }) => {
            machine.tx.caller = origin;
            match_expected_create(machine, &mut cheats, ending, result);
            end_deployment(memory, result);
        }
        Some(Replaces::Create2) => {
            end_call(machine, &mut cheats, ending, result);
            end_creation_by_call(result);
            let ending = EndingCall { is_creation: true, by_create2: true, ..ending };
            match_expected_create(machine, &mut cheats, ending, result);
        }
        None if ending.is_of_cheatcode() => end_cheatcode(&mut cheats, ending, result),
        None => end_call(machine, &mut cheats, ending, result),
    }
    if ending.depth == 0 {
        upgrades::end(machine, &cheats, interpreter_result(result));
        transaction::leave(machine, &cheats);
    }
    machine.chain.cheats = Some(cheats);
}

/// Converts a creation's result into the result of the `deployCode` call.
fn end_deployment(memory: Range<usize>, result: &mut FrameResult) {
    let FrameResult::Create(created) = &*result else { return };
    let mut ended = created.result.clone();
    match created.address.filter(|_| ended.result.is_ok()) {
        Some(address) => ended.output = returns::address(address),
        None => {
            if ended.output.is_empty() {
                ended.output = revert("vm.deployCode: contract creation failed");
            }
            ended.result = InstructionResult::Revert;
        }
    }
    *result = FrameResult::Call(CallOutcome::new(ended, memory));
}

/// Converts the CREATE2 factory's result into the result of a creation.
fn end_creation_by_call(result: &mut FrameResult) {
    let FrameResult::Call(called) = &*result else { return };
    let mut ended = called.result.clone();
    let address = Address::try_from(ended.output.as_ref()).ok().filter(|_| ended.result.is_ok());
    match address {
        Some(_) => ended.output = Bytes::new(),
        None if ended.result.is_ok() => ended.result = InstructionResult::Revert,
        None => {}
    }
    *result = FrameResult::Create(CreateOutcome::new(ended, address));
}

/// Checks `_expectCheatcodeRevert` at the end of a cheatcode call.
fn end_cheatcode(cheats: &mut Cheats, ending: EndingCall, result: &mut FrameResult) {
    let Some(expected) = &mut cheats.expected_revert else { return };
    if !result.interpreter_result().result.is_ok() {
        expected.record_reverter(ending.target);
    }
    if !expected.of_cheatcode || ending.depth > expected.depth {
        return;
    }
    // Skip the call that set the expectation.
    if !std::mem::take(&mut expected.is_new) {
        let end = expected.judge(result.interpreter_result().result.is_ok(), &result.interpreter_result().output);
        cheats.expected_revert = None;
        end_as_judged(end, result);
    }
}

/// Applies the verdict on an expected revert to `result`.
fn end_as_judged(end: RevertEnd, result: &mut FrameResult) {
    match (end, &mut *result) {
        (RevertEnd::Unmet(why), _) => revert_with(result, &why),
        (RevertEnd::AsExpected, FrameResult::Call(call)) => {
            (call.result.result, call.result.output) = (InstructionResult::Return, ZEROS.clone());
        }
        (RevertEnd::AsExpected, FrameResult::Create(created)) => {
            (created.result.result, created.result.output) = (InstructionResult::Return, Bytes::new());
            created.address = Some(DUMMY_ADDRESS);
        }
    }
}

/// Replaces `result` by a revert with this message.
fn revert_with(result: &mut FrameResult, why: &str) {
    let ended = interpreter_result(result);
    (ended.result, ended.output) = (InstructionResult::Revert, revert(why));
}

fn interpreter_result(result: &mut FrameResult) -> &mut InterpreterResult {
    match result {
        FrameResult::Call(call) => &mut call.result,
        FrameResult::Create(created) => &mut created.result,
    }
}

fn end_call(machine: &mut Machine, cheats: &mut Cheats, ending: EndingCall, result: &mut FrameResult) {
    // In Echidna, a call of a precompile does not use up a prank.
    let skips_prank = !ending.is_creation
        && machine.journaled_state.database.chain_or_forge().lenient_cheatcodes
        && machine.journaled_state.warm_addresses.precompiles().contains(&ending.target);
    if !skips_prank {
        end_pranks(machine, cheats, ending.depth);
    }
    if !ending.is_creation && end_assumption(cheats, ending, result) {
        return;
    }
    if end_expected_revert(cheats, ending, result) {
        return;
    }
    if ending.is_creation {
        match_expected_create(machine, cheats, ending, result);
        return;
    }
    if !result.interpreter_result().result.is_ok() {
        return;
    }
    if !cheats.expected_emits.is_empty()
        && !ending.is_static
        && let EmitEnd::Unmet(why) = cheats.expected_emits.end_call(ending.depth)
    {
        revert_with(result, &why);
    } else if ending.depth == 0 {
        end_transaction(cheats, result);
    }
}

/// Restores `tx.origin`, and ends single-call pranks and broadcasts.
fn end_pranks(machine: &mut Machine, cheats: &mut Cheats, depth: usize) {
    if let Some(prank) = cheats.pranks.at(depth).copied().filter(|prank| prank.depth == depth) {
        machine.tx.caller = prank.origin_before;
        if prank.is_single {
            cheats.pranks.remove(depth);
        }
    }
    if let Some(broadcast) = cheats.broadcast.filter(|broadcast| broadcast.depth == depth) {
        machine.tx.caller = broadcast.origin_before;
        if broadcast.is_single {
            cheats.broadcast = None;
        }
    }
}

/// Checks `assumeNoRevert`. Returns whether the call that it applies to reverted.
fn end_assumption(cheats: &mut Cheats, ending: EndingCall, result: &mut FrameResult) -> bool {
    let Some(assumed) = &mut cheats.assumed_no_revert else { return false };
    let ended = interpreter_result(result);
    let reverted = !ended.result.is_ok();
    if reverted && assumed.reverted_by.is_none() {
        assumed.reverted_by = Some(ending.target);
    }
    if ending.depth > assumed.depth {
        return false;
    }
    if reverted && assumed.drops(&ended.output) {
        (ended.result, ended.output) = (InstructionResult::Revert, Bytes::from_static(ASSUME));
    }
    cheats.assumed_no_revert = None;
    reverted
}

/// Checks `expectRevert`. Returns whether it applied to this call.
fn end_expected_revert(cheats: &mut Cheats, ending: EndingCall, result: &mut FrameResult) -> bool {
    let Some(mut expected) = cheats.expected_revert.take() else { return false };
    let ended = result.interpreter_result();
    if !ending.is_creation && !ended.result.is_ok() {
        expected.record_reverter(ending.target);
    }
    if expected.of_cheatcode || ending.depth > expected.depth {
        cheats.expected_revert = Some(expected);
        return false;
    }
    let end = expected.judge(ended.result.is_ok(), &ended.output);
    if end == RevertEnd::AsExpected {
        expected.seen += 1;
        if expected.seen < expected.count {
            cheats.expected_revert = Some(expected);
        }
    }
    end_as_judged(end, result);
    true
}

/// Removes the `expectCreate` expectation that this creation meets, if any.
fn match_expected_create(machine: &mut Machine, cheats: &mut Cheats, ending: EndingCall, result: &FrameResult) {
    let FrameResult::Create(created) = result else { return };
    let (Some(address), false) = (created.address, cheats.expected_creates.is_empty()) else { return };
    if !created.result.result.is_ok() {
        return;
    }
    let code = account(machine, address).code().map(revm::bytecode::Bytecode::original_bytes).unwrap_or_default();
    let is_it = |expected: &crate::evm::cheatcode_state::ExpectedCreate| {
        expected.deployer == ending.creator && expected.by_create2 == ending.by_create2 && expected.code == code
    };
    if let Some(at) = cheats.expected_creates.iter().position(is_it) {
        cheats.expected_creates.swap_remove(at);
    }
}

/// Fails an otherwise successful transaction if an expectation is unmet.
fn end_transaction(cheats: &mut Cheats, result: &mut FrameResult) {
    let calls = cheats.expected_calls.iter().find_map(crate::evm::cheatcode_state::ExpectedCall::failure_message);
    let why = calls
        .or_else(|| cheats.expected_emits.failure_message())
        .or_else(|| cheats.expected_creates.first().map(crate::evm::cheatcode_state::ExpectedCreate::failure_message));
    if let Some(why) = why {
        revert_with(result, &why);
    }
}
