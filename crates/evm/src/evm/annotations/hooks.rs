//! Handles the hook calls of instrumented code.

use super::history::{Route, ghost_slot, load};
use crate::evm::{checker::Checker, hooks::Machine};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_source::spec::hook::{Calculation, Hook, Operation, keys};
use revm::interpreter::{InstructionExecResult, InstructionResult, Interpreter};
use std::{collections::BTreeSet, ops::Range};

/// Replaces a `STATICCALL` to the hook address. A hook that starts an evaluation suspends the frame, and `frames.rs`
/// takes over.
pub(in crate::evm) fn answer(machine: &mut Machine, interpreter: &mut Interpreter) -> InstructionExecResult {
    let [word, _, offset, first, _, second] = interpreter.stack.popn().ok_or(InstructionResult::StackUnderflow)?;
    let mut answer = Ok(U256::ZERO);
    if let Some(hook) = Hook::read(word)
        && let Some(mut checker) = machine.chain.checker.take()
    {
        answer = match checker.is_evaluating() {
            true => inside(&mut checker, machine, interpreter, hook, [offset, first, second]),
            false if matches!(hook.operation, Operation::Deleting | Operation::Deleted) => {
                let now = machine.chain.recorder.observation.writes.len();
                if let Some(keys) = &mut checker.keys {
                    let open = keys.deletions.pop_if(|last| Range::is_empty(last));
                    let start = match open {
                        Some(open) if hook.operation == Operation::Deleted => open.start,
                        _ => now,
                    };
                    keys.deletions.push(start..now);
                }
                Ok(U256::ZERO)
            }
            false => {
                checker.request = Some(hook);
                Err(InstructionResult::Stop)
            }
        };
        machine.chain.checker = Some(checker);
    }
    let _ = interpreter.stack.push(answer.unwrap_or_default());
    answer.map(drop)
}

/// Handles a hook during an evaluation. Annotations of the functions that an evaluation calls are not checked.
fn inside(
    checker: &mut Checker,
    machine: &mut Machine,
    interpreter: &mut Interpreter,
    hook: Hook,
    [offset, first, second]: [U256; 3],
) -> Result<U256, InstructionResult> {
    let evaluation = &mut checker.evaluation;
    let contract = interpreter.input.target_address;
    let address = |word: U256| Address::from_word(word.into());
    let bytes = match hook.operation {
        Operation::Ghost => {
            evaluation.has_read_history = true;
            return Ok(load(machine, ghost_slot(contract, first)));
        }
        Operation::SetGhost => {
            evaluation.update = Some((ghost_slot(contract, first), second));
            return Err(InstructionResult::Stop);
        }
        Operation::Paid | Operation::Received => {
            evaluation.has_read_history = true;
            let (from, to) =
                if hook.operation == Operation::Paid { (address(first), contract) } else { (contract, address(first)) };
            let route = Route { token: address(second), from, to };
            // The ether of a call arrives before its first instruction.
            let of_call = Route { token: Address::ZERO, from: interpreter.input.caller_address, to: contract };
            let is_left_out = hook.number == 1 && route == of_call;
            let left_out = if is_left_out { interpreter.input.call_value } else { U256::ZERO };
            return Ok(route.total(machine).saturating_sub(left_out));
        }
        Operation::Pretend => {
            evaluation.has_read_history = true;
            checker.pretend(machine, address(first));
            return Ok(U256::ZERO);
        }
        Operation::Payout => return checker.payout(machine, contract, address(first)).ok_or(InstructionResult::Revert),
        Operation::Held => {
            evaluation.has_held = true;
            Bytes::new()
        }
        Operation::Broken => {
            evaluation.broken = Some(hook.number);
            Bytes::new()
        }
        Operation::Show => {
            evaluation.operands.push((hook.number, first));
            Bytes::new()
        }
        Operation::ShowWhole => {
            checker.show_whole(hook.number, first);
            return Ok(U256::ZERO);
        }
        Operation::Calculate => {
            let calculation = Calculation::ALL.get(usize::from(hook.number)).ok_or(InstructionResult::Revert)?;
            let result = checker.calculate(*calculation, [first, second]);
            return result
                .inspect_err(|error| checker.evaluation.error = Some(*error))
                .map_err(|_| InstructionResult::Revert);
        }
        Operation::Rewind => {
            checker.rewind(machine, checker.mark(hook.id).ok_or(InstructionResult::Revert)?);
            return Ok(U256::ZERO);
        }
        Operation::MustSucceed | Operation::MustRevert => {
            evaluation.must_revert = Some(hook.operation == Operation::MustRevert);
            Bytes::new()
        }
        Operation::Skip => {
            evaluation.is_skipped = true;
            return Err(InstructionResult::Stop);
        }
        Operation::End => return Err(InstructionResult::Stop),
        Operation::Save | Operation::SaveBytes => {
            evaluation.value = Some(match hook.operation {
                Operation::Save => first.to_be_bytes::<32>().into(),
                _ => Bytes::copy_from_slice(&interpreter.memory.slice_range(range(interpreter, offset, first)?)),
            });
            return Err(InstructionResult::Stop);
        }
        Operation::Copy => {
            let range = range(interpreter, offset, U256::from(evaluation.bytes.len()))?;
            interpreter.memory.set(range.start, &evaluation.bytes);
            Bytes::new()
        }
        Operation::Load | Operation::LoadBytes => {
            let mut saved = checker.calls.last().into_iter().flat_map(|call| &call.saved);
            let saved = saved.rfind(|it| (it.hook.id, it.hook.number) == (hook.id, hook.number));
            let value = saved.ok_or(InstructionResult::Revert)?.value.clone();
            value.inspect_err(|error| evaluation.error = Some(*error)).map_err(|_| InstructionResult::Revert)?
        }
        Operation::Keys | Operation::Key | Operation::KeyBytes => {
            let is_rewound = evaluation.past.as_ref().is_some_and(|past| past.is_rewound);
            let number = hook.number | if is_rewound { keys::OLD } else { 0 };
            if !evaluation.keys.contains_key(&(first, number)) {
                // The keys of an old mapping are read on the old state.
                let mark = if number & keys::OLD != 0 && !is_rewound { checker.mark(hook.id) } else { None };
                mark.into_iter().for_each(|mark| checker.rewind(machine, mark));
                let found =
                    find_keys(checker, machine, Hook { number, ..hook }, (interpreter.input.target_address, first));
                mark.into_iter().for_each(|mark| checker.rewind(machine, mark));
                checker.evaluation.keys.insert((first, number), found);
            }
            let keys = &checker.evaluation.keys[&(first, number)];
            if hook.operation == Operation::Keys {
                return Ok(U256::from(keys.len()));
            }
            keys.get(second.saturating_to::<usize>()).ok_or(InstructionResult::Revert)?.clone()
        }
        _ => Bytes::new(),
    };
    if matches!(hook.operation, Operation::LoadBytes | Operation::KeyBytes) {
        checker.evaluation.bytes = bytes;
        return Ok(U256::from(checker.evaluation.bytes.len()));
    }
    U256::try_from_be_slice(&bytes).ok_or(InstructionResult::Revert)
}

/// The keys of a mapping that the hook's flags select.
fn find_keys(checker: &Checker, machine: &Machine, hook: Hook, (account, mapping): (Address, U256)) -> Vec<Bytes> {
    let has = |flag: u16| hook.number & flag != 0;
    let mark = checker.mark(hook.id).map_or(0, |it| it.writes);
    let Some(known) = &checker.keys else { return Vec::new() };
    let journal = &machine.journaled_state;
    let recorder = &machine.chain.recorder;
    let mut zero = BTreeSet::new();
    let cleared = |writes| known.cleared(recorder, writes).filter(|it| it.account == account);
    if has(keys::ZEROED) {
        zero.extend(journal.database.zeroed(account));
        for write in cleared(0..if has(keys::OLD) { mark } else { usize::MAX }) {
            match write.is_deleted {
                true => zero.remove(&write.slot),
                false => zero.insert(write.slot),
            };
        }
    }
    if has(keys::WRITTEN) {
        zero.extend(cleared(mark..usize::MAX).map(|it| it.slot));
    }
    known.of(journal, recorder, account, mapping, zero)
}

/// Checks that a range lies within allocated memory.
fn range(interpreter: &Interpreter, offset: U256, length: U256) -> Result<Range<usize>, InstructionResult> {
    let end = offset.saturating_add(length).saturating_to::<usize>();
    match end <= interpreter.memory.len() {
        true => Ok(offset.saturating_to()..end),
        false if length.is_zero() => Ok(0..0),
        false => Err(InstructionResult::MemoryOOG),
    }
}
