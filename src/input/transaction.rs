//! The released [`Transaction`], which has no field for a gas limit. It carries one as a callback of the zero address.

use crate::{
    convert::{IntoReleased, ToEngine, edit},
    input::{CallId, CallTable, EnvStep, Field, Function, InputError, InstanceId, Value},
};
use alloy_primitives::{Address, U256};
use bellwether_world::input as engine;
use serde_json::Value as Json;

/// One external call.
#[derive(Clone, Debug, PartialEq)]
pub struct Transaction {
    /// The instance and the function, in the `CallTable` that the transaction was made for.
    pub call: CallId,
    /// A value for each of its parameters.
    pub arguments: Vec<Value>,
    /// The sender.
    pub sender: Address,
    /// The ether sent with it, in wei.
    pub value: U256,
    /// The change of the block environment before it.
    pub env: EnvStep,
    /// The target address, for an instance that a run creates. `None` means the instance's own address.
    pub at: Option<Address>,
    /// The attacker's callback during the transaction, or its [gas limit](Self::gas_limit).
    pub reaction: Option<Box<Reaction>>,
}

/// An attacker callback: an actor's account gets code, which runs when a contract calls it during the transaction.
#[derive(Clone, Debug, PartialEq)]
pub struct Reaction {
    /// The account that gets code.
    pub account: Address,
    /// Its action.
    pub deed: Deed,
    /// Its return value. `None` returns the selector that it is called with, as token hooks require.
    pub answer: Option<U256>,
}

/// The action of an attacker callback.
#[derive(Clone, Debug, PartialEq)]
pub enum Deed {
    /// Reverts on every call.
    Refuse,
    /// Consumes all gas of every call.
    BurnGas,
    /// A returndata bomb: returns as many bytes as the gas of each call pays for.
    Bomb,
    /// Accepts every call.
    Answer,
    /// Re-enters with the transaction's own call, the first time that it is called.
    Repeat,
    /// Makes this call from the account, without delay, the first time that it is called. If that call has a
    /// [callback](Transaction::call_back) of its own, the account makes that call next.
    Call(Box<Transaction>),
}

/// The function of a call that stands for the words that a callback returns. No real callback calls a constructor.
const WORDS_CARRIER: CallId = CallId { target: engine::InstanceId::MAIN, function: engine::FunctionId::CONSTRUCTOR };

fn carrier_of(words: Vec<U256>) -> Transaction {
    Transaction {
        call: WORDS_CARRIER,
        arguments: words.into_iter().map(|word| Value::Uint(word, 256)).collect(),
        sender: Address::ZERO,
        value: U256::ZERO,
        env: EnvStep::default(),
        at: None,
        reaction: None,
    }
}

impl IntoReleased for engine::CallbackAction {
    type Released = Deed;

    fn into_released(self) -> Deed {
        match self {
            Self::Revert => Deed::Refuse,
            Self::BurnGas => Deed::BurnGas,
            Self::Bomb => Deed::Bomb,
            Self::Answer => Deed::Answer,
            Self::Return(words) => Deed::Call(Box::new(carrier_of(words))),
            Self::Repeat => Deed::Repeat,
            Self::Call(call) => Deed::Call(call.into_released()),
        }
    }
}

impl ToEngine for Deed {
    type Engine = engine::CallbackAction;

    fn to_engine(&self) -> Self::Engine {
        match self.clone() {
            Self::Refuse => engine::CallbackAction::Revert,
            Self::BurnGas => engine::CallbackAction::BurnGas,
            Self::Bomb => engine::CallbackAction::Bomb,
            Self::Answer => engine::CallbackAction::Answer,
            Self::Repeat => engine::CallbackAction::Repeat,
            Self::Call(carrier) if carrier.call == WORDS_CARRIER => engine::CallbackAction::Return(
                carrier.arguments.iter().filter_map(|word| Some(word.as_uint()?.0)).collect(),
            ),
            Self::Call(call) => engine::CallbackAction::Call(call.to_engine()),
        }
    }
}

impl Transaction {
    /// Parses a call. The sender defaults to `sender`, and the target to the main instance. `account` resolves a name
    /// to its address.
    ///
    /// # Errors
    ///
    /// A description of the mistake and of what was expected, without a location.
    pub fn from_text(
        text: &str,
        calls: &CallTable,
        sender: Address,
        account: &dyn Fn(&str) -> Option<Address>,
    ) -> Result<Self, String> {
        engine::Transaction::from_text(text, calls, sender, account).into_released()
    }

    /// A call with default arguments, no ether and no delay.
    #[must_use]
    pub fn with_nothing(call: CallId, sender: Address, calls: &CallTable) -> Self {
        engine::Transaction::with_nothing(call, sender, calls).into_released()
    }

    /// Decodes calldata for an instance, repairing malformed arguments. Sender, value and delay are zero.
    ///
    /// # Errors
    ///
    /// [`InputError::UnknownCalldata`] if no function of the contract accepts the calldata.
    pub fn decode(calldata: &[u8], target: InstanceId, calls: &CallTable) -> Result<Self, InputError> {
        engine::Transaction::decode(calldata, target, calls).into_released()
    }

    /// Parses a transaction. `value` and the delays default to zero.
    ///
    /// # Errors
    ///
    /// If a field is missing or malformed, or the function is unknown. The error names the field.
    pub fn from_json(json: &Json, calls: &CallTable) -> Result<Self, InputError> {
        engine::Transaction::from_json(json, calls).into_released()
    }

    /// The calldata.
    #[must_use]
    pub fn calldata(&self, calls: &CallTable) -> Vec<u8> {
        self.to_engine().calldata(calls)
    }

    /// Overwrites `out` with the calldata. This is the hot path, and allocates only to grow `out`.
    pub fn encode_into(&self, calls: &CallTable, out: &mut Vec<u8>) {
        self.to_engine().encode_into(calls, out);
    }

    /// Every fuzzed word: the arguments, the value (if payable or nonzero), the sender, the delay, and the block fields
    /// that the code reads.
    #[must_use]
    pub fn words(&self, calls: &CallTable) -> Vec<(Field, U256)> {
        self.to_engine().words(calls)
    }

    /// Whether an account occurs in its arguments, or in those of its callback's calls.
    pub fn names(&self, account: Address, calls: &CallTable) -> bool {
        self.to_engine().names(account, calls)
    }

    /// Replaces the account `of` with another, as the sender and in the arguments.
    pub fn put_in_place(&mut self, of: Address, replacement: Address, calls: &CallTable) {
        edit(self, |engine| engine.put_in_place(of, replacement, calls));
    }

    /// Replaces each argument word for which `other` returns a value. Returns whether any was replaced.
    pub fn replace_arguments(&mut self, calls: &CallTable, other: impl Fn(U256) -> Option<U256>) -> bool {
        edit(self, |engine| engine.replace_arguments(calls, other))
    }

    /// Replaces each word for which `other` returns a value. Returns whether any was replaced.
    pub fn replace_words(&mut self, calls: &CallTable, other: impl Fn(&Field, U256) -> Option<U256>) -> bool {
        edit(self, |engine| engine.replace_words(calls, other))
    }

    /// The gas limit, if the sender chose a low one.
    #[must_use]
    pub fn gas_limit(&self) -> Option<u64> {
        self.to_engine().gas_limit
    }

    /// The same call with this gas limit, and without a callback.
    #[must_use]
    pub fn with_gas_limit(self, gas: u64) -> Self {
        engine::Transaction { gas_limit: Some(gas), callback: None, ..self.to_engine() }.into_released()
    }

    /// The JSON form.
    #[must_use]
    pub fn to_json(&self, calls: &CallTable) -> Json {
        self.to_engine().to_json(calls)
    }

    /// Whether its callback makes a reentrant call.
    #[must_use]
    pub fn calls_back(&self) -> bool {
        self.to_engine().calls_back()
    }

    /// The first call of its callback, unless the callback repeats the transaction.
    #[must_use]
    pub fn call_back(&self) -> Option<&Self> {
        match &self.reaction.as_ref()?.deed {
            Deed::Call(call) => (call.call != WORDS_CARRIER).then_some(call),
            Deed::Refuse | Deed::BurnGas | Deed::Bomb | Deed::Answer | Deed::Repeat => None,
        }
    }

    /// A mutable reference to the callback's first call.
    pub fn call_back_mut(&mut self) -> Option<&mut Self> {
        match &mut self.reaction.as_mut()?.deed {
            Deed::Call(call) => (call.call != WORDS_CARRIER).then_some(call),
            Deed::Refuse | Deed::BurnGas | Deed::Bomb | Deed::Answer | Deed::Repeat => None,
        }
    }

    /// The word of a field, if the field exists. An unset block field reads as zero.
    #[must_use]
    pub fn word(&self, field: &Field) -> Option<U256> {
        self.to_engine().word(field)
    }

    /// Sets one field. Seconds and blocks advance together, and a changed block field needs a new block. Returns
    /// `false`, with nothing changed, if the field cannot hold the word. `Generator::set_word` also checks
    /// that the sender exists and can pay.
    pub fn set_word(&mut self, function: &Function, field: &Field, word: U256) -> bool {
        edit(self, |engine| engine.set_word(function, field, word))
    }
}

impl Reaction {
    /// A callback with this action, which returns the selector that it is called with.
    #[must_use]
    pub fn new(account: Address, deed: Deed) -> Self {
        Self { account, deed, answer: None }
    }

    /// The gas limit that this stands for, if any, and the real callback.
    fn decode(&self) -> (Option<u64>, Option<&Self>) {
        let (Address::ZERO, Some(gas)) = (self.account, self.answer) else { return (None, Some(self)) };
        match &self.deed {
            Deed::BurnGas => (Some(gas.saturating_to()), None),
            Deed::Call(carrier) if carrier.at == Some(Address::ZERO) => {
                (Some(gas.saturating_to()), carrier.reaction.as_deref())
            }
            _ => (None, Some(self)),
        }
    }
}

impl IntoReleased for engine::Transaction {
    type Released = Transaction;

    fn into_released(self) -> Transaction {
        let Self { call, arguments, sender, value, env, at, gas_limit, callback } = self;
        let mut released = Transaction { call, arguments, sender, value, env, at, reaction: callback.into_released() };
        if let Some(gas) = gas_limit {
            // A real callback moves to a call of the zero address, which never runs.
            let deed = match released.reaction {
                Some(_) => Deed::Call(Box::new(Transaction { at: Some(Address::ZERO), ..released.clone() })),
                None => Deed::BurnGas,
            };
            released.reaction =
                Some(Box::new(Reaction { account: Address::ZERO, deed, answer: Some(U256::from(gas)) }));
        }
        released
    }
}

impl ToEngine for Transaction {
    type Engine = engine::Transaction;

    fn to_engine(&self) -> Self::Engine {
        let Self { call, sender, value, env, at, .. } = *self;
        let (gas_limit, callback) = self.reaction.as_deref().map(Reaction::decode).unwrap_or_default();
        let callback = callback.map(|callback| Box::new(callback.to_engine()));
        engine::Transaction { call, arguments: self.arguments.clone(), sender, value, env, at, gas_limit, callback }
    }
}

impl IntoReleased for engine::Callback {
    type Released = Reaction;

    fn into_released(self) -> Reaction {
        Reaction { account: self.account, deed: self.action.into_released(), answer: self.answer }
    }
}

impl ToEngine for Reaction {
    type Engine = engine::Callback;

    fn to_engine(&self) -> Self::Engine {
        engine::Callback { account: self.account, action: self.deed.to_engine(), answer: self.answer }
    }
}
