//! Converts a [`Transaction`] to calldata and to words, by the functions of a [`CallTable`].

use alloy_primitives::{Address, U256};

use super::calls::CallTable;
use super::encode::{decode, encode};
use super::env::EnvStep;
use super::error::InputError;
use super::ids::{CallId, InstanceId};
use super::interface::FunctionKind;
use super::transaction::{Field, Transaction};
use super::types::Type;
use super::value::Value;
use super::{packed, words};

impl Transaction {
    /// Decodes `data`, if it is the exact encoding of a call to one of the world's functions.
    pub fn encoded_by(data: &[u8], calls: &CallTable) -> Option<Self> {
        let selector = *data.first_chunk::<4>()?;
        (0..).zip(calls.instances()).find_map(|(index, instance)| {
            instance.interface.by_selector(selector).filter(|it| it.kind == FunctionKind::Function)?;
            Self::decode(data, InstanceId(index), calls).ok().filter(|call| call.calldata(calls) == data)
        })
    }

    /// Whether a word belongs to an argument that is calldata of a function of the world.
    pub fn is_nested_call(&self, field: &Field, calls: &CallTable) -> bool {
        matches!(field, Field::Argument { index, .. } if self.has_call_at(usize::from(*index), calls))
    }

    /// Whether this argument is calldata of a function of the world.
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
        Self {
            call,
            arguments,
            sender,
            value: U256::ZERO,
            env: EnvStep::default(),
            at: None,
            gas_limit: None,
            callback: None,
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
        Ok(Self { call, arguments, sender, value, env, at: None, gas_limit: None, callback: None })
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
            || self.callback_call().is_some_and(|call| call.names(account, calls))
    }

    /// This call with other values for the integers that contain an account's bytes; `None` if it has none. The fuzzer's
    /// accounts have small addresses, so an id or an amount can equal one by chance.
    pub fn without_number(&self, account: Address, calls: &CallTable) -> Option<Self> {
        let (function, mut changed) = (calls.function(self.call), self.clone());
        changed.replace_words(calls, |field, word| {
            let is_integer = matches!(field.leaf(function), Some(Type::Uint(_) | Type::Int(_)));
            (is_integer && packed::holds(word, account)).then_some(word >> 1)
        });
        (changed != *self).then_some(changed)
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
