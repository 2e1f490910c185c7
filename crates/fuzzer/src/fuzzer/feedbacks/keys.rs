//! Mapping keys and ids that calls compute, for use as arguments of other calls. In a commit-reveal scheme, the reveal
//! looks up a hash of its arguments, so it succeeds after a commit that passes this hash.

use crate::fuzzer::facts::Facts;
use alloy_primitives::{U256, map::HashMap};
use bellwether_evm::evm::{Observation, Outcome};
use bellwether_search::corpus::Keys;
use bellwether_world::input::{CallId, CallTable, Field, Parameter, Transaction, Type};
use std::collections::VecDeque;

/// The most lookups that are kept. Heuristic.
const MAX_CALLS: usize = 64;
/// How many calls of a function have their keys derived after it reaches new code. Unlimited once a call yields keys.
/// Heuristic.
const TRIAL_CALLS: u32 = 256;

/// The mapping keys seen in a world.
#[derive(Debug, Default)]
pub(crate) struct KnownKeys {
    /// Calls that looked up a hash, the latest last.
    calls: VecDeque<(U256, Transaction)>,
    /// Each function's call count since it last reached new code; `None` once a call yielded keys.
    trials: HashMap<CallId, Option<u32>>,
}

/// The mapping keys of a transaction, derived from the hash preimages of its run.
pub(crate) fn hashed(transaction: &Transaction, calls: &CallTable, observation: &Observation) -> Keys {
    if observation.preimages.is_empty() {
        return Keys::default();
    }
    let arguments = transaction.words(calls).into_iter().filter(|(field, _)| matches!(field, Field::Argument { .. }));
    Keys::new(&Vec::from_iter(arguments.map(|(_, word)| word)), &observation.preimages)
}

/// The words that a transaction returned which may be ids.
pub(crate) fn returned(transaction: &Transaction, calls: &CallTable, outcome: &Outcome) -> Vec<U256> {
    let words = bellwether_evm::abi_words(&outcome.output);
    // An id is a counter or a hash. Values between those sizes are amounts.
    let is_id = |(output, word): &(&Parameter, U256)| {
        matches!(output.ty, Type::Uint(256) | Type::FixedBytes(32)) && !(32..=200).contains(&word.bit_len())
    };
    calls.function(transaction.call).outputs.iter().zip(words).filter(is_id).map(|(_, word)| word).collect()
}

impl KnownKeys {
    /// Whether keys should be derived from the hashes of a function's next call.
    fn wants_hashes(&self, call: CallId) -> bool {
        self.trials.get(&call).copied().flatten().is_none_or(|calls| calls < TRIAL_CALLS)
    }

    /// Counts a call, and returns its keys. Deriving them from hashes is slow, so that is put off (`None`) unless the call
    /// became an entry.
    pub(crate) fn record_call(&mut self, facts: &Facts<'_>, is_entry: bool) -> Option<Keys> {
        let function = facts.transaction.call;
        let has_hashes = facts.session.harness.calls.property(function).is_none() && self.wants_hashes(function);
        let derive = || hashed(facts.transaction, &facts.session.harness.calls, facts.observation());
        let keys = if has_hashes { is_entry.then(derive) } else { Some(Keys::default()) };
        let trial = self.trials.entry(function).or_insert(Some(0));
        *trial = trial
            .filter(|_| keys.as_ref().is_none_or(|keys| *keys == Keys::default()))
            .map(|calls| if facts.novelty.covers_more { 0 } else { calls.saturating_add(1) });
        keys
    }

    /// Records the hashes that a call looked up. The first call is kept for each hash.
    pub(crate) fn record_wanted(&mut self, keys: &[U256], transaction: &Transaction) {
        for key in keys {
            if self.calls.iter().any(|(known, _)| known == key) {
                continue;
            }
            if self.calls.len() >= MAX_CALLS {
                self.calls.pop_front();
            }
            self.calls.push_back((*key, transaction.clone()));
        }
    }

    /// The hashes, each with the call that looked it up.
    pub(crate) fn wanted(&self) -> impl Iterator<Item = &(U256, Transaction)> {
        self.calls.iter()
    }

    /// A call that looks up one of the arguments of `entered`.
    pub(crate) fn looked_for(&self, entered: &Transaction, calls: &CallTable) -> Option<&Transaction> {
        if self.calls.is_empty() {
            return None;
        }
        let words = entered.words(calls);
        let arguments = words.iter().filter(|(field, _)| matches!(field, Field::Argument { .. })).map(|(_, word)| word);
        let mut found = arguments.filter_map(|word| self.calls.iter().find(|(key, _)| key == word));
        found.next().map(|(_, call)| call)
    }
}
