//! Instruments are opcode handlers that record their operands and then run the original handler. Only a few opcodes are
//! instrumented; the rest run at full speed. Gas is not affected.

mod calls;
mod context;

use super::{cheatcodes, edge::Edge, hash_cache, hooks::Machine, observation::FailureKind, placed_write::PlacedWrite};
use alloy_primitives::{Address, B256, U256, b256};
use calls::{call_out, code_size, delegate_call, destroy, record_token_move, static_call};
use context::{At, memory, pc, peek, selector};
use revm::{
    bytecode::opcode,
    interpreter::{
        Host, Instruction, InstructionContext, InstructionExecResult, InstructionResult, InterpreterAction,
        instructions::{InstructionTable, arithmetic, bitwise, control, host, system},
        interpreter::EthInterpreter,
        interpreter_types::{InputsTr, Jumps, LoopControl, MemoryTr},
    },
};

/// The hashes of the ERC-1155 events `TransferSingle` and `TransferBatch`.
pub const TRANSFER_SINGLE: B256 = b256!("c3d58168c5ae7397731d063d5bbf3d657854427343f4c083240f7aacaa2d0f62");
pub const TRANSFER_BATCH: B256 = b256!("4a39dc06d4c0dbc64b70af90fd698a233a518aa5d07e595d983b8c0526c8f7fb");
/// The hash of `Transfer(address,address,uint256)`, the event of ERC-20 and ERC-721.
pub(super) const TRANSFER_EVENT: U256 =
    U256::from_limbs([0x28f5_5a4d_f523_b3ef, 0x952b_a7f1_63c4_a116, 0x69c2_b068_fc37_8daa, 0xddf2_52ad_1be2_c89b]);

/// The constant result of `gasleft()` under `steady_gas`. Calls forward it, so it must be ample.
const STEADY_GAS: u64 = 1 << 23;

/// The number of basic blocks charged to the budget at once. Every loop passes a JUMPDEST, so no loop runs unchecked
/// for long.
const CREDIT: u16 = 256;

/// The longest recorded preimage, in bytes. Heuristic: a mapping slot hashes 64 bytes, and an order or proposal id
/// several hundred.
const MAX_PREIMAGE: usize = 2_048;

/// Replaces the opcodes that have an instrument.
pub(super) fn install(table: &mut InstructionTable<EthInterpreter, Machine>) {
    instrument_control_flow(table, false);
    table[opcode::SLOAD as usize] = Instruction::new(sload);
    table[opcode::SSTORE as usize] = Instruction::new(sstore);
    table[opcode::KECCAK256 as usize] = Instruction::new(hash);
    table[opcode::TIMESTAMP as usize] = Instruction::new(block_value::<{ opcode::TIMESTAMP }>);
    table[opcode::NUMBER as usize] = Instruction::new(block_value::<{ opcode::NUMBER }>);
    table[opcode::GAS as usize] = Instruction::new(gas);
    table[opcode::CALL as usize] = Instruction::new(call_out);
    table[opcode::CALLCODE as usize] = Instruction::new(delegate_call::<{ opcode::CALLCODE }>);
    table[opcode::DELEGATECALL as usize] = Instruction::new(delegate_call::<{ opcode::DELEGATECALL }>);
    table[opcode::STATICCALL as usize] = Instruction::new(static_call);
    table[opcode::EXTCODESIZE as usize] = Instruction::new(code_size);
    table[opcode::SELFDESTRUCT as usize] = Instruction::new(destroy);
    table[opcode::REVERT as usize] = Instruction::new(revert);
    table[opcode::INVALID as usize] = Instruction::new(invalid);
    table[opcode::LOG0 as usize] = Instruction::new(log::<0>);
    table[opcode::LOG1 as usize] = Instruction::new(log::<1>);
    table[opcode::LOG2 as usize] = Instruction::new(log::<2>);
    table[opcode::LOG3 as usize] = Instruction::new(log::<3>);
    table[opcode::LOG4 as usize] = Instruction::new(log::<4>);
}

/// Installs the handlers of comparisons and jumps. If `is_fast`, they record only the features of a fast run.
pub(super) fn instrument_control_flow(table: &mut InstructionTable<EthInterpreter, Machine>, is_fast: bool) {
    let mut set = |opcode: u8, full, fast| table[opcode as usize] = if is_fast { fast } else { full };
    let new = Instruction::new;
    set(opcode::LT, new(lt), new(bitwise::lt));
    set(opcode::GT, new(gt), new(bitwise::gt));
    set(opcode::SLT, new(slt), new(bitwise::slt));
    set(opcode::SGT, new(sgt), new(bitwise::sgt));
    set(opcode::EQ, new(eq), new(bitwise::eq));
    set(opcode::ISZERO, new(iszero), new(bitwise::iszero));
    set(opcode::SUB, new(sub), new(arithmetic::sub));
    set(opcode::XOR, new(xor), new(bitwise::bitxor));
    set(opcode::JUMPI, new(jumpi), new(fast_jumpi));
    set(opcode::JUMPDEST, new(jumpdest::<true>), new(jumpdest::<false>));
}

/// Enables or disables overflow detection. Most contracts have no unchecked arithmetic, and keep the faster original
/// handlers.
pub(super) fn instrument_arithmetic(table: &mut InstructionTable<EthInterpreter, Machine>, looks: bool) {
    let mut set = |opcode: u8, looking, plain| table[opcode as usize] = if looks { looking } else { plain };
    set(opcode::ADD, Instruction::new(add), Instruction::new(arithmetic::add));
    set(opcode::MUL, Instruction::new(mul), Instruction::new(arithmetic::mul));
    set(opcode::SUB, Instruction::new(sub_with_result), Instruction::new(sub));
    set(opcode::EXP, Instruction::new(exp), Instruction::new(arithmetic::exp));
    set(opcode::SHL, Instruction::new(shl), Instruction::new(bitwise::shl));
    set(opcode::AND, Instruction::new(and), Instruction::new(bitwise::bitand));
    set(opcode::SIGNEXTEND, Instruction::new(signextend), Instruction::new(arithmetic::signextend));
}

/// Enables or disables the detection of invalid JUMP targets, which only contracts with function pointers can have.
pub(super) fn instrument_jumps(table: &mut InstructionTable<EthInterpreter, Machine>, looks: bool) {
    table[opcode::JUMP as usize] = if looks { Instruction::new(jump) } else { Instruction::new(control::jump) };
}

/// GAS. Code depends on its result unless it only passes it to a call.
fn gas(at: At<'_>) -> InstructionExecResult {
    if !matches!(at.interpreter.bytecode.opcode(), opcode::CALL | opcode::STATICCALL | opcode::DELEGATECALL) {
        at.host.chain.recorder.depend_on_isolation();
    }
    system::gas(at)
}

/// Makes GAS return a constant, or restores it.
pub(super) fn steady_gas(table: &mut InstructionTable<EthInterpreter, Machine>, is_steady: bool) {
    let steady: fn(At<'_>) -> InstructionExecResult = |at| match at.interpreter.stack.push(U256::from(STEADY_GAS)) {
        true => Ok(()),
        false => Err(InstructionResult::StackOverflow),
    };
    table[opcode::GAS as usize] = Instruction::new(if is_steady { steady } else { gas });
}

/// Enables or disables the TSTORE instrument. Few contracts have transient slot collisions.
pub(super) fn instrument_tstore(table: &mut InstructionTable<EthInterpreter, Machine>, looks: bool) {
    table[opcode::TSTORE as usize] = if looks { Instruction::new(tstore) } else { Instruction::new(host::tstore) };
}

/// Installs or removes the opcode handlers that cheatcodes need. `IS_INSTRUMENTED` says whether the instruments are
/// installed too.
pub(super) fn instrument_cheatcodes<const IS_INSTRUMENTED: bool>(
    table: &mut InstructionTable<EthInterpreter, Machine>,
    looks: bool,
) {
    let mut set = |opcode: u8, looking, instrumented, plain| {
        table[opcode as usize] = match (looks, IS_INSTRUMENTED) {
            (true, _) => looking,
            (false, true) => instrumented,
            (false, false) => plain,
        };
    };
    let new = Instruction::new;
    set(opcode::SLOAD, new(recorded_sload::<IS_INSTRUMENTED>), new(sload), new(host::sload));
    set(opcode::SSTORE, new(recorded_sstore::<IS_INSTRUMENTED>), new(sstore), new(host::sstore));
    set(opcode::LOG0, new(recorded_log::<0, IS_INSTRUMENTED>), new(log::<0>), new(host::log::<0, _>));
    set(opcode::LOG1, new(recorded_log::<1, IS_INSTRUMENTED>), new(log::<1>), new(host::log::<1, _>));
    set(opcode::LOG2, new(recorded_log::<2, IS_INSTRUMENTED>), new(log::<2>), new(host::log::<2, _>));
    set(opcode::LOG3, new(recorded_log::<3, IS_INSTRUMENTED>), new(log::<3>), new(host::log::<3, _>));
    set(opcode::LOG4, new(recorded_log::<4, IS_INSTRUMENTED>), new(log::<4>), new(host::log::<4, _>));
    set(opcode::BLOCKHASH, new(chosen_blockhash), new(host::blockhash), new(host::blockhash));
}

/// CALLDATALOAD, which also answers the sites of mutants.
pub(super) fn switched_calldataload(at: At<'_>) -> InstructionExecResult {
    if let Some(offset) = at.interpreter.stack.top()
        && let Some(variant) = at.host.chain.switch.answer(*offset)
    {
        *offset = U256::from(variant);
        return Ok(());
    }
    system::calldataload(at)
}

/// GASPRICE. Senders are not charged, so the price does not come from the transaction. It is at least the base fee (EIP-1559),
/// except in tests, where forge sets the two independently.
pub(super) fn gas_price(at: At<'_>) -> InstructionExecResult {
    let configured = at.host.journaled_state.database.chain().map_or(0, |chain| chain.gas_price);
    let price = match at
        .host
        .chain
        .cheats
        .as_deref()
        .filter(|cheats| cheats.are_allowed(at.host.tx.kind, at.host.journaled_state.database.test_address()))
    {
        Some(cheats) => cheats.state().gas_price.unwrap_or(configured),
        None => configured.max(at.host.block.basefee),
    };
    if at.interpreter.stack.push(U256::from(price)) { Ok(()) } else { Err(InstructionResult::StackOverflow) }
}

/// TIMESTAMP and NUMBER, which an experiment can shift at one instruction.
fn block_value<const OPCODE: u8>(at: At<'_>) -> InstructionExecResult {
    let value = if OPCODE == opcode::TIMESTAMP { at.host.timestamp() } else { at.host.block_number() };
    let value = value.saturating_add(U256::from(at.host.chain.recorder.block_offset(pc(&at))));
    if at.interpreter.stack.push(value) { Ok(()) } else { Err(InstructionResult::StackOverflow) }
}

macro_rules! comparisons {
    ($($name:ident => $original:path),* $(,)?) => {$(
        fn $name(at: At<'_>) -> InstructionExecResult {
            if !at.host.chain.recorder.is_light
                && let [.., right, left] = &at.interpreter.stack.data()[..]
            {
                let pc = pc(&at);
                at.host.chain.recorder.compare(pc, left, right);
            }
            $original(at)
        }
    )*};
}

comparisons! {
    lt => bitwise::lt,
    gt => bitwise::gt,
    slt => bitwise::slt,
    sgt => bitwise::sgt,
    eq => bitwise::eq,
    xor => bitwise::bitxor,
    sub => arithmetic::sub,
}

macro_rules! with_results {
    ($($name:ident: $opcode:ident => $original:path),* $(,)?) => {$(
        fn $name(at: At<'_>) -> InstructionExecResult {
            if at.host.chain.recorder.may_overflow_at(pc(&at)) {
                return compute(at, opcode::$opcode, |at| $original(at));
            }
            $original(at)
        }
    )*};
}

with_results! {
    add: ADD => arithmetic::add,
    mul: MUL => arithmetic::mul,
    sub_with_result: SUB => sub,
    exp: EXP => arithmetic::exp,
    shl: SHL => bitwise::shl,
    and: AND => bitwise::bitand,
    signextend: SIGNEXTEND => arithmetic::signextend,
}

/// Runs an arithmetic instruction, and records an overflow.
#[inline(never)]
fn compute(at: At<'_>, opcode: u8, original: impl FnOnce(At<'_>) -> InstructionExecResult) -> InstructionExecResult {
    let pc = pc(&at);
    let wrap = match (peek(&at, 0), peek(&at, 1)) {
        (Some(top), Some(below)) => at.host.chain.recorder.wraps(pc, opcode, top, below),
        _ => None,
    };
    let Some(wrap) = wrap else { return original(at) };
    let selector = selector(&at);
    at.host.chain.recorder.fail(FailureKind::Wrap(wrap), pc, selector);
    let is_saturated = at.host.chain.recorder.is_saturated(pc);
    let InstructionContext { interpreter, host } = at;
    let result = original(InstructionContext { interpreter: &mut *interpreter, host });
    if is_saturated
        && result.is_ok()
        && let Some(word) = interpreter.stack.data_mut().last_mut()
    {
        *word = wrap.saturated();
    }
    result
}

fn iszero(at: At<'_>) -> InstructionExecResult {
    if !at.host.chain.recorder.is_light
        && let Some(word) = at.interpreter.stack.data().last()
    {
        let pc = pc(&at);
        at.host.chain.recorder.compare(pc, word, &U256::ZERO);
    }
    bitwise::iszero(at)
}

fn jump(at: At<'_>) -> InstructionExecResult {
    match at.interpreter.stack.data().last() {
        Some(to) if !at.interpreter.bytecode.is_valid_legacy_jump(to.saturating_to()) => wild_jump(at),
        _ => control::jump(at),
    }
}

#[cold]
#[inline(never)]
fn wild_jump(at: At<'_>) -> InstructionExecResult {
    if at.host.chain.recorder.keeps_jumps()
        && let Some(to) = peek(&at, 0)
    {
        let pc = pc(&at);
        let selector = selector(&at);
        at.host.chain.recorder.fail(FailureKind::WildJump { to }, pc, selector);
    }
    control::jump(at)
}

fn jumpi(at: At<'_>) -> InstructionExecResult {
    if let [.., condition, _] = &at.interpreter.stack.data()[..] {
        let pc = pc(&at);
        at.host.chain.recorder.branch(pc, condition);
    }
    control::jumpi(at)
}

fn fast_jumpi(at: At<'_>) -> InstructionExecResult {
    let pc = pc(&at) as u32;
    let hooks = &mut at.host.chain;
    if let [.., condition, _] = &at.interpreter.stack.data()[..]
        && let Some(program) = hooks.recorder.program()
        && let Some(features) = &mut hooks.features
    {
        hooks.recorder.observation.length += 1;
        features.add_edge(Edge { program, pc, taken: !condition.is_zero() });
    }
    control::jumpi(at)
}

fn jumpdest<const IS_RECORDED: bool>(at: At<'_>) -> InstructionExecResult {
    if at.host.chain.credit == 0 {
        return jumpdest_without_credit::<IS_RECORDED>(at);
    }
    at.host.chain.credit -= 1;
    if IS_RECORDED {
        let pc = pc(&at);
        at.host.chain.recorder.arrive(pc);
    }
    Ok(())
}

#[cold]
#[inline(never)]
fn jumpdest_without_credit<const IS_RECORDED: bool>(at: At<'_>) -> InstructionExecResult {
    if bellwether_fork::budget::spend(u64::from(CREDIT)) || bellwether_fork::fork::reads::is_void() {
        return Err(InstructionResult::OutOfGas);
    }
    at.host.chain.credit = CREDIT;
    jumpdest::<IS_RECORDED>(at)
}

fn sload(at: At<'_>) -> InstructionExecResult {
    if let Some(slot) = peek(&at, 0) {
        let address = at.interpreter.input.target_address();
        at.host.chain.recorder.read(address, slot);
    }
    host::sload(at)
}

fn sstore(mut at: At<'_>) -> InstructionExecResult {
    if let (Some(slot), Some(value)) = (peek(&at, 0), peek(&at, 1)) {
        let (pc, address) = (pc(&at), at.interpreter.input.target_address());
        at.host.chain.recorder.write(pc, address, slot, value);
        if at.host.chain.recorder.is_write_watched(pc) {
            let account = at.host.journaled_state.state.get(&address);
            let known = account.and_then(|account| account.storage.get(&slot)).map(|slot| slot.present_value);
            let before = known.unwrap_or_else(|| at.host.journaled_state.database.slot(address, slot));
            record_placed_write(
                &mut at,
                pc,
                PlacedWrite { account: address, slot, before, after: value, ..PlacedWrite::any() },
            );
        }
        if let Some(write) = at.host.chain.recorder.delegated_write(address, slot) {
            let selector = selector(&at);
            at.host.chain.recorder.fail(write, pc, selector);
        }
        for index in 0..at.host.chain.recorder.watches() {
            if let Some(name) = at.host.chain.recorder.watched(index, slot, value) {
                let selector = selector(&at);
                at.host.chain.recorder.fail(FailureKind::Write(name), pc, selector);
            }
        }
    }
    host::sstore(at)
}

fn tstore(mut at: At<'_>) -> InstructionExecResult {
    let pc = pc(&at);
    if at.host.chain.recorder.is_write_watched(pc)
        && let (Some(slot), Some(after)) = (peek(&at, 0), peek(&at, 1))
    {
        let account = at.interpreter.input.target_address();
        let known = at.host.journaled_state.transient_storage.get(&account).and_then(|words| words.get(&slot));
        let before = known.copied().unwrap_or_default();
        let is_transient = true;
        record_placed_write(
            &mut at,
            pc,
            PlacedWrite { account, slot, is_transient, before, after, ..PlacedWrite::any() },
        );
    }
    host::tstore(at)
}

/// Records a write that changes a colliding slot.
fn record_placed_write(at: &mut At<'_>, pc: usize, write: PlacedWrite) {
    if let Some(write) = at.host.chain.recorder.placed(write) {
        let selector = selector(at);
        at.host.chain.recorder.fail(FailureKind::PlacedWrite(write), pc, selector);
    }
}

fn hash(at: At<'_>) -> InstructionExecResult {
    if !at.host.chain.recorder.keeps_hashes() {
        return cached_hash(at);
    }
    let pc = pc(&at);
    let (offset, length) = (peek(&at, 0).unwrap_or_default(), peek(&at, 1).unwrap_or_default());
    let bytes = memory(&at, offset, length, MAX_PREIMAGE);
    let InstructionContext { interpreter, host } = at;
    let result = cached_hash(InstructionContext { interpreter: &mut *interpreter, host: &mut *host });
    if let (Ok(()), Some(bytes), Some(hash)) = (&result, bytes, interpreter.stack.data().last()) {
        host.chain.recorder.hashed(pc, B256::from(*hash), bytes);
    }
    result
}

/// Cached KECCAK256. Falls back to revm's handler if the instruction would expand memory or fail.
#[inline]
fn cached_hash(at: At<'_>) -> InstructionExecResult {
    let [offset, length] = [0, 1].map(|depth| peek(&at, depth).and_then(|word| usize::try_from(word).ok()));
    let range = offset.zip(length).and_then(|(offset, length)| Some(offset..offset.checked_add(length)?));
    let Some(range) = range.filter(|range| range.end <= at.interpreter.memory.size()) else {
        return system::keccak256(at);
    };
    if !at.interpreter.gas.record_regular_cost(at.host.gas_params().keccak256_cost(range.len())) {
        return Err(InstructionResult::OutOfGas);
    }
    let hash = hash_cache::hash(&at.interpreter.memory.slice(range.clone()));
    if let Some(keys) = at
        .host
        .chain
        .checker
        .as_mut()
        .filter(|checker| !checker.is_evaluating())
        .and_then(|checker| checker.keys.as_mut())
    {
        keys.hashed(hash.into(), &at.interpreter.memory.slice(range));
    }
    let stack = at.interpreter.stack.data_mut();
    stack.truncate(stack.len() - 2);
    stack.push(hash.into());
    Ok(())
}

fn revert(at: At<'_>) -> InstructionExecResult {
    let pc = pc(&at);
    if at.host.chain.recorder.is_panic(pc) {
        let (offset, length) = (peek(&at, 0).unwrap_or_default(), peek(&at, 1).unwrap_or_default());
        if let Some(data) = memory(&at, offset, length, 36)
            && data.len() == 36
            && data.starts_with(&crate::code::PANIC_SELECTOR.to_be_bytes())
        {
            let code = U256::from_be_slice(&data[4..]);
            let selector = selector(&at);
            at.host.chain.recorder.fail(FailureKind::Panic(code.saturating_to()), pc, selector);
        }
    }
    control::revert(at)
}

fn invalid(at: At<'_>) -> InstructionExecResult {
    let pc = pc(&at);
    let selector = selector(&at);
    at.host.chain.recorder.fail(FailureKind::Invalid, pc, selector);
    Err(InstructionResult::InvalidFEOpcode)
}

/// Whether the first word of the log's data is nonzero.
fn logs_nonzero_amount(at: &At<'_>) -> bool {
    let offset = peek(at, 0).unwrap_or_default();
    memory(at, offset, U256::from(32), 32).is_some_and(|word| word.iter().any(|byte| *byte != 0))
}

fn log<const TOPICS: usize>(mut at: At<'_>) -> InstructionExecResult {
    if TOPICS >= 3
        && at.host.chain.recorder.keeps_token_moves()
        && let Some(event) = peek(&at, 2)
// ERC-1155 names the operator first.
&& let operator = usize::from(TOPICS == 4 && [TRANSFER_SINGLE, TRANSFER_BATCH].contains(&event.into()))
&& (operator == 1 || event == TRANSFER_EVENT)
&& let (Some(from), Some(to)) = (peek(&at, 3 + operator), peek(&at, 4 + operator))
        // An ERC-20 amount is in the data; an ERC-721 token id is a topic.
        && (TOPICS > 3 || logs_nonzero_amount(&at))
    {
        let token = at.interpreter.input.target_address();
        record_token_move(&mut at, token, Address::from_word(from.into()), Address::from_word(to.into()));
    }
    if TOPICS > 0
        && at.host.chain.recorder.is_ours()
        && let Some(topic) = peek(&at, 2)
        && at.host.chain.recorder.is_assertion_event(B256::from(topic))
    {
        let pc = pc(&at);
        let selector = selector(&at);
        at.host.chain.recorder.fail(FailureKind::Event, pc, selector);
    }
    if !at.host.chain.recorder.keeps_logs() {
        return host::log::<TOPICS, _>(at);
    }
    let InstructionContext { interpreter, host } = at;
    let result = host::log::<TOPICS, _>(InstructionContext { interpreter, host: &mut *host });
    if let (Ok(()), Some(log)) = (&result, host.journaled_state.logs.last()) {
        host.chain.recorder.logged(log);
    }
    result
}

fn recorded_sload<const IS_INSTRUMENTED: bool>(at: At<'_>) -> InstructionExecResult {
    if let Some(slot) = peek(&at, 0)
        && let Some(cheats) = at.host.chain.cheats.as_deref_mut().filter(|cheats| cheats.records_storage)
    {
        cheats.record_read(at.interpreter.input.target_address(), slot);
    }
    if IS_INSTRUMENTED { sload(at) } else { host::sload(at) }
}

fn recorded_sstore<const IS_INSTRUMENTED: bool>(at: At<'_>) -> InstructionExecResult {
    if let Some(slot) = peek(&at, 0)
        && let Some(cheats) = at.host.chain.cheats.as_deref_mut().filter(|cheats| cheats.records_storage)
    {
        cheats.record_write(at.interpreter.input.target_address(), slot);
    }
    if IS_INSTRUMENTED { sstore(at) } else { host::sstore(at) }
}

fn recorded_log<const TOPICS: usize, const IS_INSTRUMENTED: bool>(at: At<'_>) -> InstructionExecResult {
    let InstructionContext { interpreter, host } = at;
    let inner = InstructionContext { interpreter: &mut *interpreter, host: &mut *host };
    let result = if IS_INSTRUMENTED { log::<TOPICS>(inner) } else { host::log::<TOPICS, _>(inner) };
    if let (Ok(()), Some(log)) = (&result, host.journaled_state.inner.logs.last())
        && let Some(cheats) = host.chain.cheats.as_deref_mut()
        && let Err(why) = cheats.record_log(log)
    {
        let output = cheatcodes::revert(why);
        let action = InterpreterAction::new_return(InstructionResult::Revert, output, interpreter.gas);
        interpreter.bytecode.set_action(action);
        return Err(InstructionResult::Revert);
    }
    result
}

fn chosen_blockhash(at: At<'_>) -> InstructionExecResult {
    let chosen = peek(&at, 0).and_then(|number| {
        let hashes = &at.host.chain.cheats.as_deref()?.state().block_hashes;
        hashes.get(&u64::try_from(number).ok()?).copied()
    });
    let InstructionContext { interpreter, host } = at;
    let result = host::blockhash(InstructionContext { interpreter: &mut *interpreter, host });
    if let (Ok(()), Some(hash), Some(word)) = (&result, chosen, interpreter.stack.data_mut().last_mut())
        && !word.is_zero()
    {
        *word = hash.into();
    }
    result
}
