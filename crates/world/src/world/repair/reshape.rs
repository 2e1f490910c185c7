//! The fixes that change more than a word: a hashed string, the format of `bytes`, and the length of arrays.

use super::{
    byte_formats::with_common_format,
    runner::{Runner, RunnerParts},
    trace::{Goal, Trace, WORK},
};
use crate::input::{CallTable, Generator, Transaction, Value, replace_text, text_of};
use bellwether_evm::evm::{Observation, signatures::has_placeholder};
use rand::{RngExt, seq::IndexedRandom};

/// The hashes before a revert that may belong to its condition. Heuristic.
const LAST_HASHES: usize = 4;
/// The length to which unknown bytes are padded: a selector and eight words. Heuristic.
const CALLDATA_LENGTH: usize = 4 + 8 * 32;

/// The preimages of a run's last hashes. Those of two words are left out, since they address mappings.
pub(super) fn hashed_texts(observation: &Observation) -> Vec<Vec<u8>> {
    let last = observation.preimages.iter().rev().take(LAST_HASHES);
    last.filter(|preimage| preimage.bytes.len() != 64).map(|preimage| preimage.bytes.to_vec()).collect()
}

/// Strings are compared by their hashes. Replaces one that the call hashed by another text that it hashed.
pub(super) fn with_hashed_text(parts: RunnerParts<'_>, call: &Transaction, hashed: &[Vec<u8>]) -> Option<Transaction> {
    if hashed.len() < 2 {
        return None;
    }
    let calls = &parts.generator.calls;
    let passed = texts(call, calls);
    let old = hashed.iter().find(|text| passed.contains(text))?;
    let new = *Vec::from_iter(hashed.iter().filter(|text| !passed.contains(text))).choose(parts.rng)?;
    let chosen = *Vec::from_iter((0..passed.len()).filter(|index| passed[*index] == *old)).choose(parts.rng)?;
    let mut fixed = call.clone();
    let mut index = 0;
    fixed.edit_texts(calls, &mut |text| {
        if index == chosen {
            replace_text(text, old, new);
        }
        index += 1;
    });
    Some(fixed)
}

/// The call with another preimage in place of one that it hashes: as a text, or else word by word.
pub fn with_preimage(generator: &Generator, call: &Transaction, old: &[u8], new: &[u8]) -> Option<Transaction> {
    let mut changed = call.clone();
    for argument in &mut changed.arguments {
        replace_text(argument, old, new);
    }
    if changed == *call && old.len() == new.len() {
        let words = call.words(&generator.calls);
        for (old, new) in
            bellwether_evm::abi_words(old).zip(bellwether_evm::abi_words(new)).filter(|(old, new)| old != new)
        {
            for (field, _) in words.iter().filter(|(_, word)| *word == old) {
                generator.set_word(&mut changed, field, new);
            }
        }
    }
    (changed != *call).then_some(changed)
}

fn texts(call: &Transaction, calls: &CallTable) -> Vec<Vec<u8>> {
    let mut texts = Vec::new();
    call.clone().edit_texts(calls, &mut |text| texts.extend(text_of(text).map(<[u8]>::to_vec)));
    texts
}

/// Makes signatures and payloads well-formed. Bytes of an unknown format get a common one, or the shape of calldata,
/// whose words can be solved for.
pub(super) fn with_well_formed_bytes(runner: &mut impl Runner, call: &Transaction, goal: Goal) -> Option<Transaction> {
    let RunnerParts { generator, rng, .. } = runner.parts();
    let mut fixed = call.clone();
    if generator.calls.signs && !call.is_signed(&generator.calls) {
        fixed.sign_plainly(&generator.calls);
    }
    generator.fill_payloads(rng, call.call, &mut fixed.arguments);
    if fixed != *call {
        return Some(fixed);
    }
    if rng.random() {
        return with_common_format(call, &generator.calls, rng);
    }
    fixed.edit_texts(&generator.calls, &mut |text| match text {
        Value::Bytes(bytes) if !has_placeholder(bytes) => bytes.resize(CALLDATA_LENGTH, 0),
        _ => {}
    });
    if fixed == *call || !runner.pay_for_trace() {
        return None;
    }
    let RunnerParts { scope, executor, generator, rng, state, .. } = runner.parts();
    let trace = Trace::of_call(scope, executor, state, &fixed);
    trace.solve(goal, std::slice::from_mut(&mut fixed), generator, rng, WORK).then_some(fixed)
}

/// The call with the length of an array solved for a goal.
pub fn with_solved_length(runner: &mut impl Runner, call: &Transaction, goal: Goal) -> Option<Transaction> {
    if call.arguments.iter().all(|argument| argument.as_array().is_none()) || !runner.pay_for_trace() {
        return None;
    }
    let RunnerParts { scope, executor, generator, rng, state, .. } = runner.parts();
    let (index, length) = Trace::of_lengths(scope, executor, state, call).solve_length(goal)?;
    let mut fixed = call.clone();
    generator.resize_arrays(rng, &mut fixed, index, length);
    Some(fixed)
}
