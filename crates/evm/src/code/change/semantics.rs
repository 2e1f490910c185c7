//! [`BlockSemantics`] describes a block independently of its stack layout: its effects in order, with operands as
//! expressions, and its outputs. Stack inputs are numbered by first use, because the compiler orders variables by
//! generated names, which change with every edit.

use super::{functions::digest, pushed_word::PushedWord};
use crate::code::instruction::Instruction;
use alloy_primitives::U256;
use revm::bytecode::opcode;
use std::collections::BTreeSet;

/// The meaning of the instructions read so far.
#[derive(Default)]
pub(super) struct BlockSemantics {
    stack: Vec<Value>,
    /// The number of entry-stack words pulled into `stack` so far.
    below: usize,
    /// The depths of the block's stack inputs, in order of first use.
    found: Vec<usize>,
    effects: Vec<u64>,
}

#[derive(Clone, Copy)]
enum Value {
    /// The word at this depth of the stack when the block was entered.
    Found(usize),
    Constant(U256),
    Made(u64),
}

impl BlockSemantics {
    pub(super) fn push(&mut self, word: PushedWord) {
        self.stack.push(match word {
            PushedWord::Constant(word) => Value::Constant(word),
            other => Value::Made(digest(other)),
        });
    }

    /// Extends the known part of the stack to this many words.
    fn reach(&mut self, depth: usize) {
        if let Some(missing) = depth.checked_sub(self.stack.len()) {
            let found = (self.below..self.below + missing).rev().map(Value::Found);
            self.stack.splice(0..0, found);
            self.below += missing;
        }
    }

    fn value(&mut self, value: Value) -> u64 {
        match value {
            Value::Made(made) => made,
            Value::Constant(word) => digest(PushedWord::Constant(word)),
            Value::Found(depth) => {
                let known = self.found.iter().position(|found| *found == depth);
                digest((
                    "found",
                    known.unwrap_or_else(|| {
                        self.found.push(depth);
                        self.found.len() - 1
                    }),
                ))
            }
        }
    }

    /// Applies an instruction other than PUSH.
    pub(super) fn step(&mut self, instruction: &Instruction) {
        match instruction.opcode {
            opcode::DUP1..=opcode::DUP16 => {
                let depth = usize::from(instruction.opcode - opcode::DUP1) + 1;
                self.reach(depth);
                self.stack.push(self.stack[self.stack.len() - depth]);
            }
            opcode::SWAP1..=opcode::SWAP16 => {
                let depth = usize::from(instruction.opcode - opcode::SWAP1) + 2;
                self.reach(depth);
                let top = self.stack.len() - 1;
                self.stack.swap(top, top + 1 - depth);
            }
            opcode::POP => {
                self.reach(1);
                self.stack.pop();
            }
            other => {
                let count = instruction.inputs();
                self.reach(count);
                let taken = self.stack.split_off(self.stack.len() - count);
                if let Some(word) = fold(other, &taken) {
                    self.stack.push(Value::Constant(word));
                    return;
                }
                let mut words: Vec<u64> = taken.into_iter().rev().map(|word| self.value(word)).collect();
                if is_symmetric(other) {
                    words.sort_unstable();
                }
                let result = digest((other, words));
                if !is_pure(other) {
                    self.effects.push(result);
                }
                let results = (0..instruction.outputs()).map(|_| Value::Made(result));
                self.stack.extend(results);
            }
        }
    }

    pub(super) fn digest(self) -> u64 {
        let left = self.stack.iter().filter_map(|word| match word {
            Value::Found(_) => None,
            Value::Constant(word) => Some(digest(PushedWord::Constant(*word))),
            Value::Made(made) => Some(*made),
        });
        let left: BTreeSet<u64> = left.collect();
        digest((self.effects, left))
    }
}

/// Constant-folds the opcodes with which the optimizer builds large constants such as `2^64 - 1`. Its choice of
/// encoding depends on how often the constant occurs in the whole contract.
fn fold(opcode: u8, operands: &[Value]) -> Option<U256> {
    match (opcode, operands) {
        (opcode::NOT, [Value::Constant(a)]) => Some(!*a),
        (_, [Value::Constant(b), Value::Constant(a)]) => Some(match opcode {
            opcode::ADD => a.wrapping_add(*b),
            opcode::SUB => a.wrapping_sub(*b),
            opcode::MUL => a.wrapping_mul(*b),
            opcode::EXP => a.wrapping_pow(*b),
            opcode::SHL => usize::try_from(*a).map_or(U256::ZERO, |bits| *b << bits),
            _ => return None,
        }),
        _ => None,
    }
}

/// Whether the operands commute.
fn is_symmetric(opcode: u8) -> bool {
    matches!(opcode, opcode::ADD | opcode::MUL | opcode::EQ | opcode::AND | opcode::OR | opcode::XOR)
}

/// Whether the result depends on the operands alone, without side effects.
fn is_pure(opcode: u8) -> bool {
    matches!(
        opcode,
        opcode::ADD..=opcode::SIGNEXTEND
            | opcode::LT..=opcode::SAR
            | opcode::ADDRESS
            | opcode::ORIGIN..=opcode::CALLDATASIZE
            | opcode::CODESIZE
            | opcode::GASPRICE
            | opcode::COINBASE..=opcode::CHAINID
            | opcode::BASEFEE
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::code::instruction::disassemble;

    fn semantics(code: &[u8]) -> u64 {
        let mut semantics = BlockSemantics::default();
        for instruction in disassemble(code) {
            match instruction.pushed(code) {
                Some(word) => semantics.push(PushedWord::Constant(word)),
                None => semantics.step(&instruction),
            }
        }
        semantics.digest()
    }

    #[test]
    fn stack_order_is_ignored() {
        use opcode::*;
        // x = input - 5, with the input on top of the stack or below two other words
        assert_eq!(semantics(&[PUSH1, 5, SWAP1, SUB]), semantics(&[PUSH1, 5, DUP4, SUB, SWAP3, POP]));
        assert_eq!(semantics(&[PUSH1, 1, PUSH1, 2]), semantics(&[PUSH1, 2, PUSH1, 1]));
        assert_eq!(semantics(&[PUSH1, 1, CALLER, EQ]), semantics(&[CALLER, PUSH1, 1, EQ]));
    }

    #[test]
    fn operations_and_operands_change_the_digest() {
        use opcode::*;
        assert_ne!(semantics(&[PUSH1, 5, SWAP1, SUB]), semantics(&[PUSH1, 5, SUB]));
        assert_ne!(semantics(&[PUSH1, 5, ADD]), semantics(&[PUSH1, 6, ADD]));
        // a - a is not a - b
        assert_ne!(semantics(&[DUP1, SUB]), semantics(&[SUB]));
        assert_ne!(semantics(&[PUSH1, 1, PUSH1, 2, SSTORE]), semantics(&[PUSH1, 2, PUSH1, 1, SSTORE]));
        assert_eq!(semantics(&[PUSH1, 2, SLOAD, POP]), semantics(&[PUSH1, 2, SLOAD, POP]));
        // 2^64 - 1, written in two ways
        let short = [PUSH1, 1, PUSH1, 1, PUSH1, 64, SHL, SUB, AND];
        assert_eq!(semantics(&short), semantics(&[PUSH8, 255, 255, 255, 255, 255, 255, 255, 255, AND]));
    }

    proptest::proptest! {
        #[test]
        fn any_bytes_have_a_stable_digest(code: Vec<u8>) {
            proptest::prop_assert_eq!(semantics(&code), semantics(&code));
        }
    }
}
