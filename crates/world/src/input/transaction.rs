//! A [`Transaction`] is one external call, with its sender, value and preceding delay. Encoding, generation
//! and execution are elsewhere.

use alloy_primitives::{Address, U256};

use super::env::{BlockReads, BlockWords, EnvStep};
use super::ids::CallId;
use super::interface::Function;
use super::types::Type;
use super::value::Value;
use super::words::{self, Position, Shape, ValuePart};

/// One external call.
#[derive(Clone, Debug, PartialEq)]
pub struct Transaction {
    /// The instance and the function, in the [`CallTable`](super::CallTable) that the transaction was made for.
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
    /// The gas limit, if the sender chose a low one. A call inside a callback has none of its own.
    pub gas_limit: Option<u64>,
    /// The attacker's callback during the transaction.
    pub callback: Option<Box<Callback>>,
}

/// An attacker callback: an actor's account gets code, which runs when a contract calls it during the transaction.
#[derive(Clone, Debug, PartialEq)]
pub struct Callback {
    /// The account that gets code.
    pub account: Address,
    /// Its action.
    pub action: CallbackAction,
    /// Its return value. `None` returns the selector that it is called with, as token hooks require.
    pub answer: Option<U256>,
}

impl Callback {
    /// A callback with this action, which returns the selector that it is called with.
    #[must_use]
    pub fn new(account: Address, action: CallbackAction) -> Self {
        Self { account, action, answer: None }
    }
}

/// The action of an attacker callback.
#[derive(Clone, Debug, PartialEq)]
pub enum CallbackAction {
    /// Reverts on every call.
    Revert,
    /// Consumes all gas of every call.
    BurnGas,
    /// A returndata bomb: returns as many bytes as the gas of each call pays for.
    Bomb,
    /// Accepts every call.
    Answer,
    /// Accepts every call, and returns these words.
    Return(Vec<U256>),
    /// Re-enters with the transaction's own call, the first time that it is called.
    Repeat,
    /// Makes this call from the account, without delay, the first time that it is called. If that call has a
    /// [callback](Transaction::callback_call) of its own, the account makes that call next.
    Call(Box<Transaction>),
}

/// A word-sized input of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Field {
    /// A word in an argument.
    Argument {
        /// The index of the argument.
        index: u16,
        /// The position within it.
        position: Position,
    },
    /// The ether sent, in wei.
    Value,
    /// The sender.
    Sender,
    /// Seconds that pass before it.
    Seconds,
    /// Blocks that pass before it.
    Blocks,
    /// `block.prevrandao` of its block.
    Prevrandao,
    /// `block.basefee` of its block.
    BaseFee,
    /// `block.coinbase` of its block.
    Coinbase,
}

impl Transaction {
    /// Whether it has neither a gas limit nor a callback.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        self.gas_limit.is_none() && self.callback.is_none()
    }

    /// The same call with this gas limit.
    #[must_use]
    pub fn with_gas_limit(self, gas: u64) -> Self {
        Self { gas_limit: Some(gas), ..self }
    }

    /// The words that its callback returns, if they are several.
    pub fn returned_words(&self) -> Option<&[U256]> {
        match &self.callback.as_ref()?.action {
            CallbackAction::Return(words) => Some(words),
            _ => None,
        }
    }

    /// Sets one of the [`returned_words`](Self::returned_words). Returns whether it exists.
    pub fn set_returned_word(&mut self, index: usize, word: U256) -> bool {
        let Some(Callback { action: CallbackAction::Return(words), .. }) = self.callback.as_deref_mut() else {
            return false;
        };
        let Some(old) = words.get_mut(index) else { return false };
        *old = word;
        true
    }

    /// Whether its callback makes a reentrant call.
    #[must_use]
    pub fn calls_back(&self) -> bool {
        self.callback
            .as_ref()
            .is_some_and(|callback| matches!(callback.action, CallbackAction::Repeat | CallbackAction::Call(_)))
    }

    /// The first call of its callback, unless the callback repeats the transaction.
    #[must_use]
    pub fn callback_call(&self) -> Option<&Self> {
        match &self.callback.as_ref()?.action {
            CallbackAction::Call(call) => Some(call),
            CallbackAction::Revert
            | CallbackAction::BurnGas
            | CallbackAction::Bomb
            | CallbackAction::Answer
            | CallbackAction::Return(_)
            | CallbackAction::Repeat => None,
        }
    }

    /// All calls of its callback, in order.
    pub fn callback_calls(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(self.callback_call(), |call| call.callback_call())
    }

    /// Copies the transaction with a callback that makes these calls. With no calls, the callback only returns.
    pub fn with_callback_calls(&self, calls: impl DoubleEndedIterator<Item = Self>) -> Self {
        let Some(&Callback { account, answer, .. }) = self.callback.as_deref() else { return self.clone() };
        let callback = calls.rfold(None, |callback, call| {
            let call = Self { sender: account, env: EnvStep::default(), gas_limit: None, callback, ..call };
            Some(Box::new(Callback { account, action: CallbackAction::Call(Box::new(call)), answer }))
        });
        let answers = || Box::new(Callback { account, action: CallbackAction::Answer, answer });
        Self { callback: Some(callback.unwrap_or_else(answers)), ..self.clone() }
    }

    /// A mutable reference to the callback's first call.
    pub fn callback_call_mut(&mut self) -> Option<&mut Self> {
        match &mut self.callback.as_mut()?.action {
            CallbackAction::Call(call) => Some(call),
            CallbackAction::Revert
            | CallbackAction::BurnGas
            | CallbackAction::Bomb
            | CallbackAction::Answer
            | CallbackAction::Return(_)
            | CallbackAction::Repeat => None,
        }
    }

    /// The word of a field, if the field exists. An unset block field reads as zero.
    #[must_use]
    pub fn word(&self, field: &Field) -> Option<U256> {
        match field {
            Field::Argument { index, position } => words::word(self.arguments.get(usize::from(*index))?, position),
            Field::Value => Some(self.value),
            Field::Sender => Some(self.sender.into_word().into()),
            Field::Seconds => Some(U256::from(self.env.seconds)),
            Field::Blocks => Some(U256::from(self.env.blocks)),
            Field::Prevrandao => Some(self.env.block.prevrandao.unwrap_or_default()),
            Field::BaseFee => Some(U256::from(self.env.block.base_fee.unwrap_or_default())),
            Field::Coinbase => Some(self.env.block.coinbase.unwrap_or_default().into_word().into()),
        }
    }

    /// Sets one field. Seconds and blocks advance together, and a changed block field needs a new block. Returns
    /// `false`, with nothing changed, if the field cannot hold the word. [`super::Generator::set_word`] also checks
    /// that the sender exists and can pay.
    pub fn set_word(&mut self, function: &Function, field: &Field, word: U256) -> bool {
        match field {
            Field::Argument { index, position } => {
                let index = usize::from(*index);
                match (self.arguments.get_mut(index), function.inputs.get(index)) {
                    (Some(value), Some(parameter)) => words::set_word(value, &parameter.ty, position, word),
                    _ => false,
                }
            }
            Field::Value => {
                self.value = word;
                true
            }
            Field::Sender => {
                let fits = word.bit_len() <= 160;
                if fits {
                    self.sender = Address::from_word(word.into());
                }
                fits
            }
            Field::Seconds => u64::try_from(word).map(|seconds| self.env = self.env.with_seconds(seconds)).is_ok(),
            Field::Blocks => u64::try_from(word).map(|blocks| self.env = self.env.with_blocks(blocks)).is_ok(),
            Field::Prevrandao => self.set_block(BlockWords { prevrandao: Some(word), ..self.env.block }),
            Field::BaseFee => u64::try_from(word)
                .is_ok_and(|fee| self.set_block(BlockWords { base_fee: Some(fee), ..self.env.block })),
            Field::Coinbase => {
                let coinbase = Some(Address::from_word(word.into()));
                word.bit_len() <= 160 && self.set_block(BlockWords { coinbase, ..self.env.block })
            }
        }
    }

    fn set_block(&mut self, block: BlockWords) -> bool {
        self.env = self.env.with_block(block);
        true
    }
}

impl BlockReads {
    /// The block fields that the code reads. Seconds and blocks are not listed, since they are always fuzzed.
    pub(super) fn fields(self) -> impl Iterator<Item = Field> {
        let Self { prevrandao, base_fee, coinbase, .. } = self;
        let fields = [(Field::Prevrandao, prevrandao), (Field::BaseFee, base_fee), (Field::Coinbase, coinbase)];
        fields.into_iter().filter(|(_, is_read)| *is_read).map(|(field, _)| field)
    }
}

impl Field {
    /// The range of this field's word; `None` if the function has no such field.
    #[must_use]
    pub fn shape(&self, function: &Function) -> Option<Shape> {
        match self {
            Self::Argument { index, position } => words::shape(&function.inputs.get(usize::from(*index))?.ty, position),
            Self::Value | Self::Prevrandao => Some(Shape::Unsigned(256)),
            Self::Sender | Self::Coinbase => Some(Shape::Unsigned(160)),
            Self::Seconds | Self::Blocks | Self::BaseFee => Some(Shape::Unsigned(64)),
        }
    }

    /// The type of an argument word; `None` for a length, a chunk of bytes or a string, and any other field.
    #[must_use]
    pub fn leaf<'a>(&self, function: &'a Function) -> Option<&'a Type> {
        let Self::Argument { index, position } = self else { return None };
        let input = function.inputs.get(usize::from(*index))?;
        input.ty.leaf(&position.path).filter(|_| position.part == ValuePart::Word)
    }

    /// Whether two words differ only in an index into an array, as `orders[0].deadline` and `orders[1].deadline` do.
    #[must_use]
    pub fn is_same_in_another_entry(&self, other: &Self, function: &Function) -> bool {
        self != other
            && self.in_first_entry(function).is_some_and(|first| other.in_first_entry(function) == Some(first))
    }

    /// The same argument word with zero for each index into an array.
    fn in_first_entry(&self, function: &Function) -> Option<Self> {
        self.leaf(function)?;
        let Self::Argument { index, position } = self else { return None };
        let argument = &function.inputs[usize::from(*index)].ty;
        let mut first = position.clone();
        for depth in 0..first.path.len() {
            if matches!(argument.leaf(&position.path[..depth]), Some(Type::Array(_) | Type::FixedArray(..))) {
                first.path[depth] = 0;
            }
        }
        Some(Self::Argument { index: *index, position: first })
    }
}
