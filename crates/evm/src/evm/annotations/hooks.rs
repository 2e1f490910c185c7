//! Handles the hook calls of instrumented code.

use crate::{
    evm::{checker::Checker, hooks::Machine},
    spec::hook::{Hook, Operation},
};
use alloy_primitives::{Bytes, U256};
use revm::interpreter::{InstructionExecResult, InstructionResult, Interpreter};
use std::ops::Range;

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
    machine: &Machine,
    interpreter: &mut Interpreter,
    hook: Hook,
    [offset, first, second]: [U256; 3],
) -> Result<U256, InstructionResult> {
    let evaluation = &mut checker.evaluation;
    let bytes = match hook.operation {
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
            let find = || {
                checker.keys.as_mut().map(|keys| {
                    keys.of(&machine.journaled_state, &machine.chain.recorder, interpreter.input.target_address, first)
                })
            };
            let keys = evaluation.keys.entry(first).or_insert_with(|| { find }().unwrap_or_default());
            if hook.operation == Operation::Keys {
                return Ok(U256::from(keys.len()));
            }
            keys.get(second.saturating_to::<usize>()).ok_or(InstructionResult::Revert)?.clone()
        }
        _ => Bytes::new(),
    };
    if matches!(hook.operation, Operation::LoadBytes | Operation::KeyBytes) {
        evaluation.bytes = bytes;
        return Ok(U256::from(evaluation.bytes.len()));
    }
    U256::try_from_be_slice(&bytes).ok_or(InstructionResult::Revert)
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
