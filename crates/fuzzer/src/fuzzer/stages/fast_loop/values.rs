//! [`Values`] is the typed dictionary of the fast loop: the words that the setup has stored, and those that the calls of a walk
//! have returned, logged, stored or passed to each other. A word's size tells its type, since none of these places has an ABI that is known.

use alloy_primitives::{Address, B256, U256};
use bellwether_evm::{
    abi_words,
    evm::{Executor, Observation, Outcome, Snapshot},
};
use bellwether_world::input::{Transaction, Value};
use rand::{
    Rng, RngExt,
    seq::{IndexedMutRandom, IndexedRandom},
};
use std::collections::BTreeSet;

/// The latest words of a walk that are kept, and the most words taken from each place of a call. Heuristics.
const MAX_RECENT: usize = 96;
const MAX_PER_PLACE: usize = 12;
/// The draws after which an argument stays as it is. Heuristic.
const DRAWS: usize = 6;

#[derive(Default)]
pub(super) struct Values {
    /// The words in storage after the setup, in ascending order. `None` before the first walk.
    of_setup: Option<Vec<U256>>,
    recent: Vec<U256>,
}

impl Values {
    /// Forgets the words of the last walk.
    pub(super) fn begin_walk(&mut self, root: &Snapshot) {
        self.recent.clear();
        self.of_setup.get_or_insert_with(|| {
            let words = root.contracts().flat_map(|contract| root.words(contract));
            BTreeSet::from_iter(words).into_iter().collect()
        });
    }

    /// Learns from the executor's last call.
    pub(super) fn learn(&mut self, executor: &Executor, outcome: &Outcome) {
        let returned = abi_words(&outcome.output).take(MAX_PER_PLACE);
        let logged = outcome.logs.iter().rev().flat_map(|log| {
            let topics = log.topics().iter().skip(1).map(|topic| U256::from_be_bytes(topic.0));
            topics.chain(abi_words(&log.data.data))
        });
        let stored = executor.kept_writes().map(|write| write.value).take(MAX_PER_PLACE);
        self.add(returned.chain(logged.take(MAX_PER_PLACE)).chain(stored));
    }

    /// Learns the arguments and results of the inner calls of a detailed run, those of getters among them.
    pub(super) fn learn_inner_calls(&mut self, observation: &Observation) {
        let mut words = BTreeSet::new();
        for call in observation.calls.nodes().iter().filter(|call| call.depth > 0 && call.success) {
            let arguments = call.input.get(4..).unwrap_or_default();
            words.extend(abi_words(arguments).take(MAX_PER_PLACE));
            words.extend(abi_words(&call.output).take(MAX_PER_PLACE));
        }
        self.add(words.into_iter());
    }

    fn add(&mut self, words: impl Iterator<Item = U256>) {
        self.recent.extend(words.filter(|word| *word > U256::ONE));
        self.recent.drain(..self.recent.len().saturating_sub(MAX_RECENT));
    }

    /// Replaces one argument by a word of its type.
    pub(super) fn pass_one(&self, transaction: &mut Transaction, rng: &mut impl Rng) {
        let Some(argument) = transaction.arguments.choose_mut(rng) else { return };
        let of_setup = self.of_setup.as_deref().unwrap_or_default();
        let words = if self.recent.is_empty() || rng.random_ratio(1, 4) { of_setup } else { &self.recent };
        if let Some(value) = (0..DRAWS).find_map(|_| like(argument, *words.choose(rng)?)) {
            *argument = value;
        }
    }
}

/// The word as a value of the same type as `argument`, if it looks like one.
fn like(argument: &Value, word: U256) -> Option<Value> {
    let is_address = (145..=160).contains(&word.bit_len());
    let is_hash = word.bit_len() > 240;
    match *argument {
        Value::Address(_) if is_address => Some(Value::Address(Address::from_word(word.into()))),
        Value::FixedBytes(_, 32) if is_hash => Some(Value::FixedBytes(B256::from(word), 32)),
        Value::Uint(_, bits) if !is_address && word.bit_len() <= bits => Some(Value::Uint(word, bits)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_is_passed_only_for_a_type_that_it_fits() {
        let words = [U256::from(300), Address::repeat_byte(0xab).into_word().into(), U256::MAX >> 1];
        let fitting = |argument: Value| words.map(|word| like(&argument, word).is_some());
        assert_eq!(fitting(Value::Uint(U256::ZERO, 8)), [false, false, false]);
        assert_eq!(fitting(Value::Uint(U256::ZERO, 256)), [true, false, true]);
        assert_eq!(fitting(Value::Address(Address::ZERO)), [false, true, false]);
        assert_eq!(fitting(Value::FixedBytes(B256::ZERO, 32)), [false, false, true]);
    }
}
