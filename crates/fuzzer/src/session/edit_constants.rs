//! The large constants on edited lines are likely bounds of a new condition. A call that passes such a bound often needs
//! earlier calls of the same size (a deposit before a withdrawal), so the sequences that reach the edit are scaled to it.

use alloy_primitives::U256;
use bellwether_source::compile::SourceId;
use bellwether_world::{
    harness::Harness,
    input::{Field, Sequence, Transaction, Type},
};
use std::{collections::BTreeSet, ops::Range};

/// The maximum number of scaled sequences after one edit. Heuristic.
const MAX_SEQUENCES: usize = 24;
/// Constants of at most this many bits may be jump targets.
const SMALL_BITS: usize = 16;

/// The large constants that the code of a harness pushes on these lines, counted from 0.
pub(crate) fn constants(harness: &Harness, edited: &[(SourceId, Range<u32>)]) -> BTreeSet<U256> {
    let programs = harness.code().iter().map(|id| harness.programs.get(*id));
    let pushed = programs.flat_map(|program| {
        let instructions = program.instructions[..program.mapped_instructions()].iter();
        instructions.filter(|instruction| usize::from(instruction.immediate) * 8 > SMALL_BITS).filter_map(
            |instruction| {
                let (source, span) = program.range(instruction.pc)?;
                let line = harness.build.source(source).lines.line(span.start) - 1;
                edited.iter().find(|(of, lines)| *of == source && lines.contains(&line))?;
                instruction.pushed(&program.code).filter(|word| word.bit_len() > SMALL_BITS)
            },
        )
    });
    pushed.collect()
}

/// Substitutes each constant for each amount in a sequence's last call. Yields two variants: with the other amounts
/// unchanged, and with them scaled by the same factor.
pub(super) fn scaled(harness: &Harness, sequences: &[Sequence], constants: &BTreeSet<U256>) -> Vec<Sequence> {
    let mut all = Vec::new();
    for (sequence, constant) in
        sequences.iter().flat_map(|sequence| constants.iter().map(move |constant| (sequence, *constant)))
    {
        for (_, old) in sequence.transactions.last().map(|last| amounts(harness, last)).unwrap_or_default() {
            for factor in [U256::ONE, constant.div_ceil(old)] {
                let mut scaled = sequence.clone();
                for transaction in &mut scaled.transactions {
                    for (field, amount) in amounts(harness, transaction) {
                        let word = if amount == old { constant } else { amount.saturating_mul(factor) };
                        transaction.set_word(harness.calls.function(transaction.call), &field, word);
                    }
                }
                if all.len() < MAX_SEQUENCES && !all.contains(&scaled) {
                    all.push(scaled);
                }
            }
        }
    }
    all
}

/// The unsigned arguments that are not zero. Those inside structs are left out: they are often keys.
fn amounts(harness: &Harness, transaction: &Transaction) -> Vec<(Field, U256)> {
    let inputs = &harness.calls.function(transaction.call).inputs;
    let mut words = transaction.words(&harness.calls);
    words.retain(|(field, word)| match field {
        Field::Argument { index, .. } => matches!(inputs[usize::from(*index)].ty, Type::Uint(_)) && !word.is_zero(),
        _ => false,
    });
    words
}
