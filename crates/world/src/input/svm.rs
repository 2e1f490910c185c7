//! The inputs behind Halmos's `svm` cheatcodes and `vm.random…`. They are the words that the `svm` account returns during a
//! call, so the search solves, shrinks and stores them like those of any other callee.

use super::{
    calls::{CallId, CallTable},
    generate::Generator,
    number,
    transaction::{Callback, CallbackAction, Transaction},
    value::{self, Value},
};
use alloy_primitives::{Bytes, U256};
use bellwether_evm::evm::{
    CHEATCODE_ADDRESS, CallNode, Observation, SVM_ADDRESS, SVM_WORDS, Scripted, Snapshot, random_selectors,
};
use rand::{Rng, RngExt, seq::IndexedRandom};
use std::ops::Range;

/// The words of one run. A test takes them from the front, and its `setUp()` from the back.
const WORDS: usize = SVM_WORDS;
/// Most cheatcodes take one word. One that makes `bytes` or calldata takes about this many more. Heuristic.
const WORDS_OF_CALLDATA: usize = 7;

impl CallTable {
    /// Whether a call is of a symbolic test or a handler that may ask a cheatcode for a value.
    pub(super) fn takes_svm_words(&self, call: CallId) -> bool {
        let Some(rules) = self.test_rules() else { return false };
        match self.property(call) {
            Some(_) => rules.uses_svm && self.is_symbolic_test(call),
            None => rules.random_handlers.contains(&call.target),
        }
    }
}

impl Transaction {
    pub fn has_svm_words(&self) -> bool {
        self.returned_words().is_some()
            && self.callback.as_ref().is_some_and(|callback| callback.account == SVM_ADDRESS)
    }

    /// Whether this is the `setUp()` of a test, with the test's words. If it reverts, those are rejected.
    pub fn is_symbolic_setup(&self, calls: &CallTable) -> bool {
        self.has_svm_words() && calls.function(self.call).signature == "setUp()"
    }

    /// The `svm` account with these words of the call.
    pub(crate) fn svm_script(&self, words: &[U256], calls: &CallTable) -> Scripted {
        let mut words = words.to_vec();
        if self.is_symbolic_setup(calls) {
            words.reverse();
        }
        let storage = (0_u64..).map(U256::from).zip([U256::ZERO].into_iter().chain(words)).collect();
        Scripted { account: SVM_ADDRESS, code: Bytes::from_static(&[0]).into(), storage }
    }
}

impl Generator {
    /// Random words for a call, if it takes any.
    pub(super) fn svm_callback<R: Rng + ?Sized>(&self, rng: &mut R, call: CallId) -> Option<Box<Callback>> {
        if !self.calls.takes_svm_words(call) {
            return None;
        }
        // Among many numbers of any size, some nearly always overflow.
        let bits = [8, 64, 96, 256][rng.random_range(0..4_usize)];
        let mut words = Vec::from_iter((0..WORDS).map(|_| number::number(rng, bits, &self.dictionary)));
        for word in &mut words[..WORDS / 2] {
            if rng.random_ratio(1, 3) {
                *word = value::address(rng, &self.source()).into_word().into();
            }
        }
        Some(returning(words))
    }

    /// Notes how many values a call has asked for, so that mutations change words which it takes.
    pub fn count_svm_draws(&mut self, call: &Transaction, run: &Observation) {
        if call.has_svm_words() {
            let most = self.svm_draws.entry(call.call).or_default();
            *most = draws(run).max(*most);
        }
    }

    /// Replaces a few neighbouring words, more likely among those that the test or its `setUp()` takes.
    pub(super) fn mutate_svm_words<R: Rng + ?Sized>(&self, rng: &mut R, call: &mut Transaction) {
        let is_for_setup = !self.calls.prelude(call).is_empty() && rng.random_ratio(1, 3);
        let reaches = match self.svm_draws.get(&call.call) {
            Some(&draws) if draws > 0 && !is_for_setup => [draws, draws, draws, draws + WORDS_OF_CALLDATA],
            _ => [2, 4, 8, WORDS / 2],
        };
        let reach = reaches[rng.random_range(0..reaches.len())];
        let first = rng.random_range(0..reach.min(WORDS / 2));
        for offset in first..first + rng.random_range(1..=3_usize) {
            let index = if is_for_setup { WORDS - 1 - offset } else { offset };
            call.set_returned_word(index, self.svm_word(rng, &call.arguments));
        }
    }

    /// The type of a word is unknown until a cheatcode takes it. It often has to equal an argument, such as the account
    /// whose balance is checked.
    fn svm_word<R: Rng + ?Sized>(&self, rng: &mut R, arguments: &[Value]) -> U256 {
        match (rng.random_range(0..3_u32), arguments.choose(rng).and_then(Value::as_word)) {
            (0, Some(argument)) => argument.into(),
            (1, _) => value::address(rng, &self.source()).into_word().into(),
            _ => number::number(rng, 256, &self.dictionary),
        }
    }
}

/// Whether a call is of a cheatcode that returns an input of the fuzzer.
pub(crate) fn takes_svm_word(node: &CallNode) -> bool {
    node.target == SVM_ADDRESS
        || node.target == CHEATCODE_ADDRESS && random_selectors().any(|selector| node.selector() == Some(selector))
}

/// The number of values that a run has asked cheatcodes for.
fn draws(run: &Observation) -> usize {
    run.calls.nodes().iter().filter(|node| takes_svm_word(node)).count()
}

/// The words that neither a test nor the `setUp()` before it is likely to have taken.
pub fn unused_svm_words(before: &Snapshot, test: &Observation) -> Range<usize> {
    let cheatcodes = draws(test);
    let taken_by_test = if cheatcodes == 0 { 0 } else { cheatcodes + WORDS_OF_CALLDATA };
    let taken_by_setup = before.slot(SVM_ADDRESS, U256::ZERO).saturating_to();
    taken_by_test..WORDS.saturating_sub(taken_by_setup)
}

/// The callback with which every value is zero.
pub(super) fn zeros() -> Box<Callback> {
    returning(vec![U256::ZERO; WORDS])
}

fn returning(words: Vec<U256>) -> Box<Callback> {
    Box::new(Callback::new(SVM_ADDRESS, CallbackAction::Return(words)))
}
