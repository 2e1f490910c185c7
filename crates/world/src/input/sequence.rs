//! A [`Sequence`] is a setup followed by transactions: the fuzzer's input, and a finding's counterexample.

use super::{
    env::EnvStep,
    setup::{Setup, SetupStep},
    transaction::Transaction,
};
use alloy_primitives::U256;
use bellwether_evm::evm::signatures::has_test_key;

/// A setup and the transactions after it.
#[derive(Clone, Debug, PartialEq)]
pub struct Sequence {
    /// The steps that create the world.
    pub setup: Setup,
    /// The calls after it, in order.
    pub transactions: Vec<Transaction>,
}

impl Sequence {
    /// Whether a callback in it returns several words.
    pub fn has_returned_words(&self) -> bool {
        self.transactions.iter().any(|call| call.returned_words().is_some())
    }

    /// Sets a word that the callback of a transaction returns. A test and its `setUp()` share those of `svm`.
    pub fn set_returned_word(&mut self, transaction: usize, index: usize, word: U256) -> bool {
        let shared = self.transactions.get(transaction).and_then(|call| call.callback.clone());
        let mut is_set = false;
        for (position, call) in self.transactions.iter_mut().enumerate() {
            if position == transaction || call.has_svm_words() && call.callback == shared {
                is_set |= call.set_returned_word(index, word);
            }
        }
        is_set
    }

    /// The number of setup steps and transactions. At least one.
    #[must_use]
    #[expect(clippy::len_without_is_empty, reason = "a setup has a step")]
    pub fn len(&self) -> usize {
        self.setup.steps().len() + self.transactions.len()
    }

    /// Whether a call has a gas limit.
    pub fn has_gas_limit(&self) -> bool {
        self.transactions.iter().any(|call| call.gas_limit.is_some())
    }

    /// Whether a call is signed with the key of a test.
    pub fn has_test_key(&self) -> bool {
        let calls = self.setup.steps().iter().filter_map(SetupStep::transaction).chain(&self.transactions);
        let calls = calls.flat_map(|call| std::iter::once(call).chain(call.callback_calls()));
        calls.flat_map(|call| &call.arguments).any(|argument| has_test_key(&argument.abi_encode()))
    }

    /// Whether two calls share a transaction.
    pub fn has_batch(&self) -> bool {
        self.transactions.iter().any(|call| call.env.is_batched)
    }

    /// The last step, unless it is a deployment.
    pub fn last_call(&self) -> Option<&Transaction> {
        self.transactions.last().or_else(|| self.setup.call(self.setup.steps().len() - 1))
    }
}

/// The calls without those that are dropped. Their waits pass before the next call that stays.
pub fn without_calls(calls: &[Transaction], is_dropped: impl Fn(usize, &Transaction) -> bool) -> Vec<Transaction> {
    let mut kept = Vec::new();
    let mut wait = EnvStep::default();
    for (index, call) in calls.iter().enumerate() {
        wait = EnvStep {
            seconds: wait.seconds.saturating_add(call.env.seconds),
            blocks: wait.blocks.saturating_add(call.env.blocks),
            ..call.env
        };
        if !is_dropped(index, call) {
            kept.push(Transaction { env: std::mem::take(&mut wait), ..call.clone() });
        }
    }
    kept
}
