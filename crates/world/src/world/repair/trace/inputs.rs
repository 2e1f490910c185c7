//! Makes the choices of a call the symbolic inputs of a [`Trace`], and finds their places in the calldata.

use super::Trace;
use crate::{
    input::{Choice, Field, FunctionId, FunctionKind, Transaction, Type, ValuePart, encode::encode},
    world::action::Scope,
};
use alloy_primitives::U256;
use bellwether_analysis::solve::MAX_INPUTS;
use bellwether_evm::evm::{
    Message, Moment,
    formula::{NodeId, Opaque},
};
use revm::bytecode::opcode;

/// The maximum number of symbolic inputs per call. Heuristic.
const CALL_INPUTS: usize = 24;
/// The bits of the largest `msg.value` that an account can pay.
const VALUE_BITS: usize = 80;
/// The bits of the longest delay that is solved for, in seconds and in blocks: less than the ten years of one step.
const SECONDS_BITS: usize = 28;
const BLOCKS_BITS: usize = 24;

impl Trace {
    /// A new input, or a constant once there are too many.
    fn input(&mut self, index: usize, field: Field, word: U256, bits: usize) -> NodeId {
        if self.inputs.len() == MAX_INPUTS {
            return self.shadow.formula.constant(word);
        }
        self.inputs.push((index, field));
        self.shadow.formula.input(self.inputs.len() - 1, word, bits.max(word.bit_len()))
    }

    pub(super) fn advance_clock(&mut self, scope: Scope<'_>, index: usize, call: &Transaction, before: Moment) {
        let is_deployment = call.call.function == FunctionId::CONSTRUCTOR;
        if is_deployment || scope.calls.property(call.call).is_some() || scope.calls.rules().bare.is_some() {
            return;
        }
        let reads = scope.calls.block_reads;
        let hands = [
            (reads.timestamp, Field::Seconds, before.timestamp, call.env.seconds, SECONDS_BITS),
            (reads.number, Field::Blocks, before.number, call.env.blocks, BLOCKS_BITS),
        ];
        for (hand, (is_read, field, now, delay, bits)) in hands.into_iter().enumerate() {
            if is_read {
                let now = self.shadow.clock[hand].unwrap_or_else(|| self.shadow.formula.constant(U256::from(now)));
                let delay = self.input(index, field, U256::from(delay), bits);
                self.shadow.clock[hand] = self.shadow.formula.apply(opcode::ADD, [now, delay]);
            }
        }
    }

    /// Makes inputs of a call's words. Its calldata or init code has `length` bytes.
    pub(super) fn declare(&mut self, scope: Scope<'_>, index: usize, call: &Transaction, length: usize) -> Message {
        let (function, mut message) = (scope.calls.function(call.call), Message::default());
        let encoded = |call: &Transaction| {
            if function.kind == FunctionKind::Fallback {
                return call.calldata(scope.calls);
            }
            let mut bytes = Vec::new();
            encode(&call.arguments, &mut bytes);
            bytes
        };
        let original = encoded(call);
        let tracks_state = self.shadow.tracks_state;
        let is_of_lengths = self.is_of_lengths;
        let numbers = call.choices(scope.calls).into_iter().filter_map(|Choice { field, word, ty }| match ty {
            _ if is_of_lengths => is_array_length(call, &field).then_some((field, word, 16)),
            Some(Type::Uint(bits)) => Some((field, word, *bits)),
            Some(Type::Int(_) | Type::FixedBytes(_)) => Some((field, word, 256)),
            Some(Type::Bool) => Some((field, word, 1)),
            Some(Type::Enum { .. }) => Some((field, word, 8)),
            Some(ty) if ty.is_address() && tracks_state => Some((field, word, 160)),
            _ => (field == Field::Value).then_some((field, word, VALUE_BITS)),
        });
        for (field, word, bits) in numbers.take(CALL_INPUTS) {
            let node = self.input(index, field.clone(), word, bits);
            // Find the argument's calldata offset: flipping its lowest bit changes its last byte. `bytesN` is left-aligned.
            let size = if let Some(Type::FixedBytes(size)) = field.leaf(function) { *size } else { 32 };
            let mut changed = call.clone();
            changed.set_word(function, &field, word ^ (U256::ONE << (256 - 8 * size)));
            if field == Field::Value {
                message.value = Some(node);
            } else if let Field::Argument { index, .. } = field
                && is_of_lengths
            {
                let head: usize =
                    function.inputs[..usize::from(index)].iter().map(|input| 32 * input.ty.head_words()).sum();
                let offset: usize = U256::from_be_slice(&original[head..head + 32]).saturating_to();
                message.data.insert(length - original.len() + offset, node);
            } else if let Some(last) = encoded(&changed).iter().zip(&original).position(|(new, old)| new != old)
                && let Some(offset) = (length + last).checked_sub(original.len() + size - 1)
            {
                message.data.insert(offset, node);
            }
        }
        if tracks_state {
            // Only a few accounts can send, so the solver must not choose one.
            let sender = call.sender.into_word().into();
            let keys = vec![self.input(index, Field::Sender, sender, 160)];
            message.sender = Some(self.shadow.formula.opaque(sender, Opaque { slot: None, keys }));
        }
        message
    }
}

fn is_array_length(call: &Transaction, field: &Field) -> bool {
    let Field::Argument { index, position } = field else { return false };
    position.path.is_empty()
        && position.part == ValuePart::Length
        && call.arguments[usize::from(*index)].as_array().is_some()
}
