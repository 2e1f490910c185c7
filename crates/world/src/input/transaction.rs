//! A [`Transaction`] is one external call, with its sender, value and preceding delay. This module converts it to
//! calldata and words; generation and execution are elsewhere.

use alloy_primitives::{Address, U256};

use super::calls::{CallId, CallTable, InstanceId};
use super::encode::{decode, encode};
use super::env::{BlockReads, BlockWords, EnvStep};
use super::error::InputError;
use super::interface::{Function, FunctionKind};
use super::packed;
use super::types::Type;
use super::value::Value;
use super::words::{self, Position, Shape, ValuePart};

/// One external call.
#[derive(Clone, Debug, PartialEq)]
pub struct Transaction {
    /// The instance and the function, in the [`CallTable`] that the transaction was made for.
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

impl Reaction {
    /// A callback with this action, which returns the selector that it is called with.
    #[must_use]
    pub fn new(account: Address, deed: Deed) -> Self {
        Self { account, deed, answer: None }
    }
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
    /// Decodes `data`, if it is the exact encoding of a call to one of the world's functions.
    #[doc(hidden)]
    pub fn encoded_by(data: &[u8], calls: &CallTable) -> Option<Self> {
        let selector = *data.first_chunk::<4>()?;
        (0..).zip(calls.instances()).find_map(|(index, instance)| {
            instance.interface.by_selector(selector).filter(|it| it.kind == FunctionKind::Function)?;
            Self::decode(data, InstanceId(index), calls).ok().filter(|call| call.calldata(calls) == data)
        })
    }

    /// Whether a word belongs to an argument that is calldata of a function of the world.
    #[doc(hidden)]
    pub fn is_nested_call(&self, field: &Field, calls: &CallTable) -> bool {
        matches!(field, Field::Argument { index, .. } if self.has_call_at(usize::from(*index), calls))
    }

    /// Whether this argument is calldata of a function of the world.
    #[doc(hidden)]
    pub fn has_call_at(&self, argument: usize, calls: &CallTable) -> bool {
        self.arguments
            .get(argument)
            .and_then(Value::as_bytes)
            .is_some_and(|data| Self::encoded_by(data, calls).is_some())
    }

    /// A call with default arguments, no ether and no delay.
    #[must_use]
    pub fn with_nothing(call: CallId, sender: Address, calls: &CallTable) -> Self {
        let arguments = calls.function(call).inputs.iter().map(|input| input.ty.zero()).collect();
        Self { call, arguments, sender, value: U256::ZERO, env: EnvStep::default(), at: None, reaction: None }
    }

    /// Whether its callback makes a reentrant call.
    #[must_use]
    pub fn calls_back(&self) -> bool {
        self.reaction.as_ref().is_some_and(|reaction| matches!(reaction.deed, Deed::Repeat | Deed::Call(_)))
    }

    /// The first call of its callback, unless the callback repeats the transaction.
    #[must_use]
    pub fn call_back(&self) -> Option<&Self> {
        match &self.reaction.as_ref()?.deed {
            Deed::Call(call) => Some(call),
            Deed::Refuse | Deed::BurnGas | Deed::Bomb | Deed::Answer | Deed::Repeat => None,
        }
    }

    /// All calls of its callback, in order.
    #[doc(hidden)]
    pub fn callback_calls(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(self.call_back(), |call| call.call_back())
    }

    /// Copies the transaction with a callback that makes these calls. With no calls, the callback only returns.
    #[doc(hidden)]
    pub fn with_callback_calls(&self, calls: impl DoubleEndedIterator<Item = Self>) -> Self {
        let Some(&Reaction { account, answer, .. }) = self.reaction.as_deref() else { return self.clone() };
        let reaction = calls.rfold(None, |reaction, call| {
            let call = Self { sender: account, env: EnvStep::default(), reaction, ..call };
            Some(Box::new(Reaction { account, deed: Deed::Call(Box::new(call)), answer }))
        });
        let answers = || Box::new(Reaction { account, deed: Deed::Answer, answer });
        Self { reaction: Some(reaction.unwrap_or_else(answers)), ..self.clone() }
    }

    /// A mutable reference to the callback's first call.
    pub fn call_back_mut(&mut self) -> Option<&mut Self> {
        match &mut self.reaction.as_mut()?.deed {
            Deed::Call(call) => Some(call),
            Deed::Refuse | Deed::BurnGas | Deed::Bomb | Deed::Answer | Deed::Repeat => None,
        }
    }

    /// The calldata.
    #[must_use]
    pub fn calldata(&self, calls: &CallTable) -> Vec<u8> {
        let mut out = Vec::with_capacity(4 + 32 * self.arguments.len());
        self.encode_into(calls, &mut out);
        out
    }

    /// Overwrites `out` with the calldata. This is the hot path, and allocates only to grow `out`.
    pub fn encode_into(&self, calls: &CallTable, out: &mut Vec<u8>) {
        out.clear();
        let function = calls.function(self.call);
        if function.kind == FunctionKind::Fallback {
            if let Some(Value::Bytes(calldata)) = self.arguments.first() {
                out.extend_from_slice(calldata);
            }
            return;
        }
        if let Some(selector) = function.selector {
            out.extend_from_slice(&selector);
        }
        encode(&self.arguments, out);
    }

    /// Decodes calldata for an instance, repairing malformed arguments. Sender, value and delay are zero.
    ///
    /// # Errors
    ///
    /// [`InputError::UnknownCalldata`] if no function of the contract accepts the calldata.
    pub fn decode(calldata: &[u8], target: InstanceId, calls: &CallTable) -> Result<Self, InputError> {
        let function =
            calls.instance(target).interface.dispatch(calldata).ok_or_else(|| InputError::UnknownCalldata {
                field: "calldata".to_owned(),
                start: alloy_primitives::hex::encode_prefixed(&calldata[..calldata.len().min(4)]),
            })?;
        let arguments = match function.kind {
            FunctionKind::Fallback => vec![Value::Bytes(calldata.to_vec())],
            _ => decode(&function.inputs, calldata.get(4..).unwrap_or_default()),
        };
        let call = CallId { target, function: function.id };
        let (sender, value, env) = (Address::ZERO, U256::ZERO, EnvStep::default());
        Ok(Self { call, arguments, sender, value, env, at: None, reaction: None })
    }

    /// Every fuzzed word: the arguments, the value (if payable or nonzero), the sender, the delay, and the block fields
    /// that the code reads.
    #[must_use]
    pub fn words(&self, calls: &CallTable) -> Vec<(Field, U256)> {
        let function = calls.function(self.call);
        let mut all = Vec::new();
        for (index, (value, parameter)) in (0..).zip(self.arguments.iter().zip(&function.inputs)) {
            let words = words::words(value, &parameter.ty).into_iter();
            all.extend(words.map(|(position, word)| (Field::Argument { index, position }, word)));
        }
        let ether = function.is_payable() || !self.value.is_zero();
        let others = [Field::Value, Field::Sender, Field::Seconds, Field::Blocks];
        let others =
            others.into_iter().filter(|field| *field != Field::Value || ether).chain(calls.block_reads.fields());
        all.extend(others.filter_map(|field| Some((field.clone(), self.word(&field)?))));
        all
    }

    /// Whether an account occurs in its arguments, or in those of its callback's calls.
    pub fn names(&self, account: Address, calls: &CallTable) -> bool {
        let word: U256 = account.into_word().into();
        let mut arguments = self.arguments.iter().zip(&calls.function(self.call).inputs);
        arguments.any(|(value, parameter)| words::contains(value, &parameter.ty, word))
            || self.call_back().is_some_and(|call| call.names(account, calls))
    }

    /// This call with other values for the integers that contain an account's bytes; `None` if it has none. The fuzzer's
    /// accounts have small addresses, so an id or an amount can equal one by chance.
    #[doc(hidden)]
    pub fn without_number(&self, account: Address, calls: &CallTable) -> Option<Self> {
        let (function, mut changed) = (calls.function(self.call), self.clone());
        changed.replace_words(calls, |field, word| {
            let is_integer = matches!(field.leaf(function), Some(Type::Uint(_) | Type::Int(_)));
            (is_integer && packed::holds(word, account)).then_some(word >> 1)
        });
        (changed != *self).then_some(changed)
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

    /// Replaces the account `of` with another, as the sender and in the arguments.
    pub fn put_in_place(&mut self, of: Address, replacement: Address, calls: &CallTable) {
        if self.sender == of {
            self.sender = replacement;
        }
        let [of, replacement]: [U256; 2] = [of, replacement].map(|account| account.into_word().into());
        self.replace_arguments(calls, |word| (word == of).then_some(replacement));
    }

    /// Replaces each argument word for which `other` returns a value. Returns whether any was replaced.
    pub fn replace_arguments(&mut self, calls: &CallTable, other: impl Fn(U256) -> Option<U256>) -> bool {
        self.replace_words(calls, |field, word| matches!(field, Field::Argument { .. }).then(|| other(word)).flatten())
    }

    /// Replaces each word for which `other` returns a value. Returns whether any was replaced.
    pub fn replace_words(&mut self, calls: &CallTable, other: impl Fn(&Field, U256) -> Option<U256>) -> bool {
        let function = calls.function(self.call);
        let words = self.words(calls).into_iter();
        let replaced = words.filter_map(|(field, word)| other(&field, word).map(|other| (field, other)));
        replaced.fold(false, |any, (field, other)| self.set_word(function, &field, other) | any)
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
}

impl Transaction {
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
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calldata_of_a_call() {
        let token = CallTable::sample(&["function transfer(address to, uint256 amount)"]);
        let mut transfer = Transaction::decode(&[0xa9, 0x05, 0x9c, 0xbb], InstanceId::MAIN, &token).expect("transfer");
        transfer.arguments = vec![Value::Address(Address::repeat_byte(0x11)), Value::Uint(U256::from(258), 256)];
        let expected = [&[0xa9, 0x05, 0x9c, 0xbb][..], &[0; 12], &[0x11; 20], &[0; 30], &[1, 2]].concat();
        assert_eq!(transfer.calldata(&token), expected);
        assert_eq!(Transaction::decode(&expected, InstanceId::MAIN, &token), Ok(transfer));
    }

    #[test]
    fn unknown_calldata_is_an_error() {
        let token = CallTable::sample(&["function transfer(address to, uint256 amount)"]);
        let error = Transaction::decode(&[1, 2], InstanceId::MAIN, &token).map_err(|e| e.to_string());
        let expected = "calldata: no function of this contract takes calldata that starts with `0x0102`";
        assert_eq!(error, Err(expected.to_owned()));
    }
}
