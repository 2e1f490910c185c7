//! Generation and mutation of calls.

use crate::{
    convert::{IntoReleased, ToEngine, edit, mirror},
    input::{CallId, CallTable, Deployment, Dictionary, Field, Fitting, InstanceId, Transaction, ValueSource},
};
use alloy_primitives::{Address, U256};
use bellwether_world::input as engine;
use rand::Rng;
use std::sync::Arc;

pub use engine::generate::MAX_SECONDS;

mirror! {
    /// Generates and mutates the calls of one world.
    #[derive(Clone, Debug)]
    pub struct Generator copies engine::Generator {
        /// The calls of the world.
        pub calls: Arc<CallTable>,
        /// The senders. Never empty in a world; if it is, the zero address sends.
        pub senders: Vec<Address>,
        /// The addresses that exist, for arguments: senders, attackers, contracts.
        pub accounts: Vec<Address>,
        /// The addresses of the instances that fit each contract type.
        pub fitting: Fitting,
        /// Values that the contract treats specially. New ones may be inserted at any time.
        pub dictionary: Dictionary,
        /// The most ether that one call sends, in wei: 10,000 ether unless changed.
        pub max_value: U256,
    }
}

impl Generator {
    /// A generator with an empty dictionary.
    #[must_use]
    pub fn new(calls: Arc<CallTable>, senders: Vec<Address>, accounts: Vec<Address>) -> Self {
        engine::Generator::new(calls, senders, accounts).into_released()
    }

    /// Records that a run created a copy of this instance, so that arguments can use its address.
    pub fn know_created(&mut self, id: InstanceId, address: Address) {
        edit(self, |engine| engine.know_created(id, address));
    }

    /// A deployment of the main instance.
    pub fn deployment<R: Rng + ?Sized>(&self, rng: &mut R) -> Deployment {
        self.to_engine().deployment(rng)
    }

    /// A deployment of an instance.
    pub fn deployment_of<R: Rng + ?Sized>(&self, rng: &mut R, id: InstanceId) -> Deployment {
        self.to_engine().deployment_of(rng, id)
    }

    /// A transaction with this call.
    pub fn transaction<R: Rng + ?Sized>(&self, rng: &mut R, call: CallId) -> Transaction {
        self.to_engine().transaction(rng, call).into_released()
    }

    /// A call of any function, drawn uniformly in a world of one instance; `None` if there is none.
    pub fn any_transaction<R: Rng + ?Sized>(&self, rng: &mut R) -> Option<Transaction> {
        self.to_engine().any_transaction(rng).into_released()
    }

    /// A call of any function that may change state, drawn like any call; `None` if there is none.
    pub fn state_changing_transaction<R: Rng + ?Sized>(&self, rng: &mut R) -> Option<Transaction> {
        self.to_engine().state_changing_transaction(rng).into_released()
    }

    /// Mutates one field of a call and returns the field: an argument's leaf or length, the sender, the value, or the
    /// delay (seconds and blocks are both zero or both nonzero). The call always changes, unless it is a property
    /// without arguments or belongs to an invariant test. Returns `None` if the attacker's callback was mutated
    /// instead.
    pub fn mutate_transaction<R: Rng + ?Sized>(&self, rng: &mut R, transaction: &mut Transaction) -> Option<Field> {
        edit(transaction, |call| self.to_engine().mutate_transaction(rng, call))
    }

    /// Sets a field within the world's limits: an existing sender, an affordable value and only for a payable function,
    /// a delay of at most ten years. Otherwise returns `false` and changes nothing.
    pub fn set_word(&self, transaction: &mut Transaction, field: &Field, word: U256) -> bool {
        edit(transaction, |call| self.to_engine().set_word(call, field, word))
    }

    /// Whether the value and the delay of a call are within the world's limits.
    pub fn allows(&self, transaction: &Transaction) -> bool {
        self.to_engine().allows(&transaction.to_engine())
    }

    /// The special values of this world.
    #[must_use]
    pub fn source(&self) -> ValueSource<'_> {
        ValueSource {
            dictionary: &self.dictionary,
            accounts: &self.accounts,
            fitting: &self.fitting,
            is_strict: false,
            is_uniform: self.calls.rules().bare.is_some() || self.calls.has_handlers(),
        }
    }

    /// Swaps one sender of a sequence with another sender of the world. Returns whether it did.
    pub fn change_places<R: Rng + ?Sized>(&self, rng: &mut R, transactions: &mut [Transaction]) -> bool {
        let mut calls = transactions.to_engine();
        let has_changed = self.to_engine().change_places(rng, &mut calls);
        transactions.clone_from_slice(&calls.into_released());
        has_changed
    }
}
