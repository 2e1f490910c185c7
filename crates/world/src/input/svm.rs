//! The inputs behind Halmos's `svm` cheatcodes. They are the words that the `svm` account returns during a test, so the
//! search solves, shrinks and stores them like those of any other callee.

use super::{CallId, CallTable, Callback, CallbackAction, Generator, Transaction, Value, number, value};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Observation, SVM_ADDRESS, Scripted, Snapshot};
use rand::{
    Rng, RngExt,
    seq::{IndexedMutRandom, IndexedRandom},
};
use std::ops::Range;

/// The words of one run. A test takes them from the front, and its `setUp()` from the back. Heuristic.
const WORDS: usize = 32;

impl CallTable {
    /// Whether a call is of a symbolic test that may call `svm`.
    pub(super) fn takes_svm_words(&self, call: CallId) -> bool {
        self.is_symbolic_test(call) && self.test_rules().is_some_and(|rules| rules.uses_svm)
    }
}

impl Transaction {
    pub fn has_svm_words(&self) -> bool {
        self.returned_words().is_some()
            && self.callback.as_ref().is_some_and(|callback| callback.account == SVM_ADDRESS)
    }

    /// Whether this is the `setUp()` of a test, with the test's words. If it reverts, those are rejected.
    pub fn is_symbolic_setup(&self, calls: &CallTable) -> bool {
        self.has_svm_words() && calls.property(self.call).is_none()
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
        // Among many values of any size, some nearly always overflow.
        let bits = [8, 64, 96, 256][rng.random_range(0..4_usize)];
        let words = (0..WORDS).map(|_| self.svm_word(rng) & (U256::MAX >> (256_usize - bits)));
        Some(returning(words.collect()))
    }

    /// Replaces a word, more likely one near either end, since few tests take all.
    pub(super) fn mutate_svm_word<R: Rng + ?Sized>(&self, rng: &mut R, call: &mut Transaction) {
        let reach = rng.random_range(1..=WORDS / 2);
        let offset = rng.random_range(0..reach);
        let is_for_setup = !self.calls.prelude(call).is_empty() && rng.random();
        let index = if is_for_setup { WORDS - 1 - offset } else { offset };
        // A value often has to equal an argument, such as the account whose balance is checked.
        let argument = call.arguments.choose(rng).and_then(Value::as_word);
        let word = match argument {
            Some(word) if rng.random_ratio(1, 3) => word.into(),
            _ => self.svm_word(rng),
        };
        call.set_returned_word(index, word);
        // Such tests name their accounts by small constants, which are seldom drawn for an address.
        if let Some(Value::Address(account)) = call.arguments.choose_mut(rng)
            && word.bit_len() <= 160
            && rng.random()
        {
            *account = Address::from_word(word.into());
        }
    }

    /// The type of a word is unknown until a cheatcode takes it.
    fn svm_word<R: Rng + ?Sized>(&self, rng: &mut R) -> U256 {
        if rng.random_ratio(1, 4) {
            return value::address(rng, &self.source()).into_word().into();
        }
        number::number(rng, 256, &self.dictionary)
    }
}

/// The words that neither a test nor the `setUp()` before it has taken. A cheatcode takes no more than it returns.
pub fn unused_svm_words(before: &Snapshot, test: &Observation) -> Range<usize> {
    let answers = test.calls.nodes().iter().filter(|node| node.target == SVM_ADDRESS);
    let taken_by_setup = before.slot(SVM_ADDRESS, U256::ZERO).saturating_to();
    answers.map(|node| node.output.len() / 32).sum()..WORDS.saturating_sub(taken_by_setup)
}

/// The callback with which every value is zero.
pub(super) fn zeros() -> Box<Callback> {
    returning(vec![U256::ZERO; WORDS])
}

fn returning(words: Vec<U256>) -> Box<Callback> {
    Box::new(Callback::new(SVM_ADDRESS, CallbackAction::Return(words)))
}
