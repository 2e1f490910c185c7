//! The cheatcode hook at the start of a call, like revm's `Inspector::call`: runs cheatcodes, records console output,
//! and applies mocks, pranks and expectations to other calls and creations.

use super::{
    arguments::Arguments,
    call_end,
    cheatcode::{Answer, CheatCall, Cheatcode, Creation, Support},
    console,
    error::{CheatError, MissingCheatcode, revert},
    journal::{self, account},
    state_diff, svm, table, transaction, upgrades,
};
use crate::evm::{
    cheatcode_state::{
        CHEATCODE_ADDRESS, CONSOLE_ADDRESS, CREATE2_FACTORY, Cheats, Deployment, FAILED_SLOT, Replaces, SVM_ADDRESS,
    },
    hooks::Machine,
};
use alloy_primitives::{Bytes, U256};
use revm::handler::FrameResult;
use revm::{
    context::JournalTr,
    context_interface::{CreateScheme, LocalContextTr, journaled_state::account::JournaledAccountTr},
    interpreter::{
        CallInput, CallInputs, CallOutcome, CallScheme, CallValue, CreateInputs, CreateOutcome, FrameInput, Gas,
        InstructionResult, InterpreterResult, interpreter::ExtBytecode, interpreter_action::FrameInit,
    },
};

/// The hook's decision for a new frame.
pub(in crate::evm) enum Opened {
    /// Run the frame.
    Frame,
    /// Return this result without running a frame.
    Answer(FrameResult),
    /// Return this result for an unsupported cheatcode.
    Missing(FrameResult, MissingCheatcode),
}

/// The hook's decision for a call.
enum Called {
    Opened(Opened),
    /// Run this creation instead.
    Creates(Box<Creation>),
}

impl From<FrameResult> for Called {
    fn from(result: FrameResult) -> Self {
        Self::Opened(Opened::Answer(result))
    }
}

/// Records the text of a call to the console. Production code may log too, so this needs no cheatcodes.
pub(in crate::evm) fn log_console(machine: &mut Machine, input: &FrameInput) {
    if let FrameInput::Call(call) = input
        && call.target_address == CONSOLE_ADDRESS
        && let Some(text) = console::text(&call.input.bytes(machine))
    {
        machine.chain.recorder.log_console(text);
    }
}

/// Handles the start of a frame. May change its callee and caller. `parent` is the code of the calling frame.
pub(in crate::evm) fn open(machine: &mut Machine, init: &mut FrameInit, parent: Option<&ExtBytecode>) -> Opened {
    let Some(mut cheats) = machine.chain.cheats.take() else { return Opened::Frame };
    let depth = init.depth;
    let opened = match &mut init.frame_input {
        FrameInput::Call(call) => match open_call(machine, &mut cheats, call, depth, parent) {
            Called::Opened(opened) => opened,
            Called::Creates(creation) => {
                let memory = call.return_memory_offset.clone();
                let replaces = Replaces::Cheatcode { memory, origin: machine.tx.caller };
                cheats.deployments.push(Deployment { depth, replaces });
                let Creation { creator, origin, scheme, value, code } = *creation;
                machine.tx.caller = origin;
                let create = CreateInputs::new(creator, scheme, value, code, call.gas_limit, call.reservoir);
                init.frame_input = FrameInput::Create(Box::new(create));
                Opened::Frame
            }
        },
        FrameInput::Create(create) => {
            let opened = open_creation(machine, &mut cheats, create, depth);
            if matches!(opened, Opened::Frame)
                && let Some(call) = by_factory(machine, &cheats, create, depth)
            {
                cheats.deployments.push(Deployment { depth, replaces: Replaces::Create2 });
                init.frame_input = FrameInput::Call(Box::new(call));
            }
            opened
        }
        FrameInput::Empty => Opened::Frame,
    };
    if matches!(opened, Opened::Frame)
        && let Some(diff) = cheats.diff_mut()
    {
        state_diff::enter(machine, diff, &init.frame_input, depth);
    }
    if matches!(opened, Opened::Frame) && transaction::may_depend_on_isolation(machine, &init.frame_input, depth) {
        machine.chain.recorder.depend_on_isolation();
    }
    if depth == 0 {
        transaction::enter(machine, &cheats);
    } else if depth == 1 && cheats.isolates && matches!(opened, Opened::Frame) {
        transaction::isolate(machine, &mut cheats, &init.frame_input);
    }
    machine.chain.cheats = Some(cheats);
    opened
}

/// The free bytes of calldata, and of return data. The rest is charged at the EVM's copy cost.
const FREE_BYTES: usize = 4_096;
/// The gas per copied word.
const COPY_GAS: u64 = 3;

/// The gas for `bytes` of calldata or return data.
fn gas_of(bytes: usize) -> u64 {
    COPY_GAS * (bytes.saturating_sub(FREE_BYTES) as u64).div_ceil(32)
}

/// The result of an intercepted call that uses no gas.
fn ended(call: &CallInputs, result: InstructionResult, output: Bytes) -> FrameResult {
    ended_with(call, result, output, call.gas_limit)
}

/// The result of an intercepted call with `left` gas remaining.
fn ended_with(call: &CallInputs, result: InstructionResult, output: Bytes, left: u64) -> FrameResult {
    let mut gas = Gas::new(call.gas_limit);
    let is_paid = gas.record_regular_cost(call.gas_limit - left.min(call.gas_limit));
    let result = match is_paid {
        true => InterpreterResult { result, output, gas },
        false => InterpreterResult { result: InstructionResult::OutOfGas, output: Bytes::new(), gas },
    };
    FrameResult::Call(CallOutcome::new(result, call.return_memory_offset.clone()))
}

fn open_call(
    machine: &mut Machine,
    cheats: &mut Cheats,
    call: &mut CallInputs,
    depth: usize,
    parent: Option<&ExtBytecode>,
) -> Called {
    // Calldata is in the memory that all frames share; nothing runs while it is borrowed.
    let memory = machine.local.shared_memory_buffer().clone();
    let memory = memory.borrow();
    let input = match &call.input {
        CallInput::Bytes(bytes) => bytes.clone(),
        CallInput::SharedBuffer(_) => Bytes::new(),
    };
    let input = match &call.input {
        CallInput::Bytes(_) => input.as_ref(),
        CallInput::SharedBuffer(range) => memory.get(range.clone()).unwrap_or_default(),
    };
    let test = machine.journaled_state.database.test_address();
    if depth == 0 && (call.target_address == test || cheats.only_in_tests) {
        // As in forge, neither a test nor its calls increment the sender's nonce, on which the addresses of new
        // contracts depend.
        let mut sender = account(machine, call.caller);
        let nonce = sender.nonce().saturating_sub(1);
        sender.set_nonce(nonce);
    }
    if matches!(call.target_address, CHEATCODE_ADDRESS | SVM_ADDRESS)
        && (depth == 0 || cheats.are_allowed(machine.tx.kind, test))
    {
        return answer(machine, cheats, call, input, depth, parent);
    }
    if call.target_address == CONSOLE_ADDRESS {
        let Some(left) = call.gas_limit.checked_sub(gas_of(input.len())) else {
            return ended(call, InstructionResult::OutOfGas, Bytes::new()).into();
        };
        return ended_with(call, InstructionResult::Return, Bytes::new(), left).into();
    }
    // Calls without a frame count towards the depth too.
    call_end::enter(cheats, depth);
    count_expected(cheats, call, input);
    prank_call(machine, cheats, call, depth);
    if !cheats.state().mocks.is_empty()
        && let Some(answer) = mocked(machine, cheats, call, input)
    {
        return answer.into();
    }
    Called::Opened(broadcast_call(machine, cheats, call, depth))
}

/// Runs a cheatcode.
fn answer(
    machine: &mut Machine,
    cheats: &mut Cheats,
    call: &CallInputs,
    input: &[u8],
    depth: usize,
    parent: Option<&ExtBytecode>,
) -> Called {
    let Some((selector, data)) = input.split_first_chunk::<4>() else {
        let output = revert("the call of a cheatcode has no selector");
        return ended(call, InstructionResult::Revert, output).into();
    };
    let missing = |name, output| {
        let missing = MissingCheatcode { name, selector: *selector };
        Called::Opened(Opened::Missing(ended(call, InstructionResult::Revert, output), missing))
    };
    if call.target_address == SVM_ADDRESS {
        let mut asked = CheatCall { machine, cheats, caller: call.caller, depth, gas: call.gas_limit, creation: None };
        return match svm::run(&mut asked, *selector, data) {
            Ok(output) if asked.charge(gas_of(data.len() + output.len())).is_ok() => {
                ended_with(call, InstructionResult::Return, output, asked.gas).into()
            }
            Ok(_) => ended(call, InstructionResult::OutOfGas, Bytes::new()).into(),
            Err((name, output)) => missing(name, output),
        };
    }
    let Some(cheatcode) = table::find(*selector) else {
        let selector = Bytes::copy_from_slice(selector);
        return missing("", revert(&format!("unknown cheatcode with selector {selector}")));
    };
    let name = cheatcode.name();
    let (caller, gas) = (call.caller, call.gas_limit);
    let mut asked = CheatCall { machine, cheats, caller, depth, gas, creation: None };
    let replaced = upgrades::replacement(name, &asked, parent).map(|run| Cheatcode {
        support: Support::Supported,
        run,
        ..*cheatcode
    });
    let (result, output) = match run(replaced.as_ref().unwrap_or(cheatcode), &mut asked, data) {
        Ok(output) if !output.is_empty() && output.len() < call.return_memory_offset.len() => {
            let why =
                "the test expects a longer result, of a newer forge; update Bellwether, or use an older forge-std";
            return missing(name, CheatError::Unsupported(why.into()).encode(name));
        }
        Ok(output) => (InstructionResult::Return, output),
        Err(error @ (CheatError::Unsupported(_) | CheatError::Unset(_))) => return missing(name, error.encode(name)),
        Err(CheatError::Assertion(message)) if !asked.chain().assertions_revert || asked.chain().legacy_assertions => {
            asked.machine.chain.recorder.log_console(message);
            journal::store(asked.machine, CHEATCODE_ADDRESS, FAILED_SLOT, U256::ONE);
            (InstructionResult::Return, Bytes::new())
        }
        Err(CheatError::OutOfGas) => (InstructionResult::OutOfGas, Bytes::new()),
        Err(error) => (InstructionResult::Revert, error.encode(name)),
    };
    if result.is_revert() && name.starts_with("assert") {
        asked.machine.chain.recorder.observation.calls.failed_assertion = Some(output.clone());
    }
    match asked.creation {
        Some(creation) if result.is_ok() => Called::Creates(Box::new(creation)),
        _ => ended_with(call, result, output, asked.gas).into(),
    }
}

/// Runs a cheatcode, and charges for its input and output.
fn run(cheatcode: &Cheatcode, call: &mut CheatCall<'_>, data: &[u8]) -> Answer {
    if let Support::Unsupported(reason) = cheatcode.support {
        return Err(CheatError::Unsupported(reason.into()));
    }
    call.charge(gas_of(data.len()))?;
    let output = (cheatcode.run)(call, Arguments::new(data))?;
    call.charge(gas_of(output.len()))?;
    Ok(output)
}

/// Counts a call towards each matching `expectCall`.
fn count_expected(cheats: &mut Cheats, call: &CallInputs, input: &[u8]) {
    let value = call.transfer_value();
    for expected in &mut cheats.expected_calls {
        if expected.fits(call.bytecode_address, input, value, call.gas_limit)
            && (!expected.is_delegated || call.scheme == CallScheme::DelegateCall)
        {
            expected.seen += 1;
        }
    }
}

/// The mocked result of a call, if any. `mockFunction` instead swaps the code, which then runs in a frame.
fn mocked(machine: &mut Machine, cheats: &mut Cheats, call: &mut CallInputs, input: &[u8]) -> Option<FrameResult> {
    let mocks = cheats.state().mocks.clone();
    if let Some(code) = mocks.function(call.bytecode_address, input) {
        let mut other = account(machine, code);
        let hash = *other.code_hash();
        if let Ok(bytecode) = other.load_code() {
            call.known_bytecode = (hash, bytecode.clone());
            call.bytecode_address = code;
        }
    }
    let (callee, value) = (call.bytecode_address, call.transfer_value());
    let (answer, goes_on) = mocks.answer(callee, input, value)?;
    drop(mocks);
    if goes_on {
        std::sync::Arc::make_mut(&mut cheats.state_mut().mocks).advance(callee, input, value);
    }
    if let Some(value) = value.filter(|value| !value.is_zero() && !answer.reverts) {
        let Ok(error) = machine.journaled_state.transfer(call.caller, call.target_address, value);
        if let Some(error) = error {
            return Some(ended(call, error.into(), Bytes::new()));
        }
    }
    let result = if answer.reverts { InstructionResult::Revert } else { InstructionResult::Return };
    Some(ended(call, result, answer.output))
}

/// Applies the active prank to a call.
fn prank_call(machine: &mut Machine, cheats: &mut Cheats, call: &mut CallInputs, depth: usize) {
    let Some(prank) = cheats.pranks.at(depth).copied() else { return };
    if prank.delegates && depth == prank.depth && call.scheme == CallScheme::DelegateCall {
        // The delegated code runs on the pranked account's storage.
        account(machine, prank.sender);
        (call.target_address, call.caller) = (prank.sender, prank.sender);
        machine.tx.caller = prank.origin.unwrap_or(machine.tx.caller);
    }
    if call.caller != prank.of {
        return;
    }
    if depth == prank.depth {
        // The sender must be loaded for the value transfer.
        account(machine, prank.sender);
        call.caller = prank.sender;
    }
    if let Some(origin) = prank.origin {
        machine.tx.caller = origin;
    }
    if depth == prank.depth || prank.origin.is_some() {
        cheats.pranks.mark_used(prank.depth);
    }
}

/// Applies the active broadcast to a call.
fn broadcast_call(machine: &mut Machine, cheats: &mut Cheats, call: &mut CallInputs, depth: usize) -> Opened {
    let Some(broadcast) = cheats.broadcast.filter(|it| it.depth == depth && it.of == call.caller) else {
        return Opened::Frame;
    };
    if call.is_static {
        if broadcast.is_single {
            let why = "`staticcall`s are not allowed after `broadcast`; use `startBroadcast` instead";
            return Opened::Answer(ended(call, InstructionResult::Revert, revert(why)));
        }
    } else {
        // The transaction uses one nonce, and so does each authorization of the sender that it carries.
        let attached = if cheats.state().delegations.is_empty() {
            None
        } else {
            std::mem::take(&mut cheats.state_mut().delegations).remove(&broadcast.sender)
        };
        for _ in 0..=attached.map_or(0, Iterator::count) {
            account(machine, broadcast.sender).bump_nonce();
        }
    }
    account(machine, broadcast.sender);
    (machine.tx.caller, call.caller) = (broadcast.sender, broadcast.sender);
    Opened::Frame
}

/// Applies `interceptInitcode`, pranks and broadcasts to a creation.
fn open_creation(machine: &mut Machine, cheats: &mut Cheats, create: &mut CreateInputs, depth: usize) -> Opened {
    if std::mem::take(&mut cheats.intercepts_creation) {
        let (output, gas) = (create.init_code().clone(), Gas::new(create.gas_limit()));
        let result = InterpreterResult { result: InstructionResult::Revert, output, gas };
        return Opened::Answer(FrameResult::Create(CreateOutcome::new(result, None)));
    }
    if let Some(prank) = cheats.pranks.at(depth).copied().filter(|prank| prank.of == create.caller()) {
        if depth == prank.depth {
            account(machine, prank.sender);
            create.set_call(prank.sender);
        }
        if let Some(origin) = prank.origin {
            machine.tx.caller = origin;
        }
        if depth == prank.depth || prank.origin.is_some() {
            cheats.pranks.mark_used(prank.depth);
        }
    }
    if let Some(broadcast) = cheats.broadcast.filter(|it| it.of == create.caller() && depth >= it.depth) {
        machine.tx.caller = broadcast.sender;
        if depth == broadcast.depth {
            account(machine, broadcast.sender);
            create.set_call(broadcast.sender);
        }
    }
    Opened::Frame
}

/// Routes a CREATE2 through the deterministic deployment proxy during a broadcast, since a transaction cannot use
/// CREATE2 directly.
fn by_factory(machine: &mut Machine, cheats: &Cheats, create: &CreateInputs, depth: usize) -> Option<CallInputs> {
    let CreateScheme::Create2 { salt } = create.scheme() else { return None };
    cheats.broadcast.filter(|broadcast| broadcast.depth == depth)?;
    // The sender must be loaded for the value transfer.
    account(machine, create.caller());
    let factory = account(machine, CREATE2_FACTORY);
    let code = factory.code().filter(|code| !code.is_empty())?.clone();
    Some(CallInputs {
        input: CallInput::Bytes([&salt.to_be_bytes::<32>(), create.init_code().as_ref()].concat().into()),
        return_memory_offset: 0..0,
        gas_limit: create.gas_limit(),
        reservoir: create.reservoir(),
        bytecode_address: CREATE2_FACTORY,
        known_bytecode: (*factory.code_hash(), code),
        target_address: CREATE2_FACTORY,
        caller: create.caller(),
        value: CallValue::Transfer(create.value()),
        scheme: CallScheme::Call,
        is_static: false,
        charged_new_account_state_gas: false,
    })
}
