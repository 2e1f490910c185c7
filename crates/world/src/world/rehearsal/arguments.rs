//! The calls that a rehearsal tries: default arguments at one order of magnitude, and variations of a single argument.

use crate::{
    input::{CallId, EnvStep, Field, Generator, Origin, Transaction, Type, Value},
    world::{actors::ACTORS, defaults::Defaults, environment::World},
};
use alloy_primitives::{Address, U256};

/// The account that plays the user.
pub(super) const USER: Address = ACTORS[1].address;
/// The user's counterparty.
const OTHER_USER: Address = ACTORS[2].address;
/// Amounts, largest first: ten tokens, half a token (also a valid fraction), one USDC, basis points, an id.
pub(super) const AMOUNTS: [u128; 5] = [10_u128.pow(19), 5 * 10_u128.pow(17), 1_000_000, 100, 1];
/// A wait that outlasts default periods and deadlines, in seconds.
const WAIT: u64 = 31 * 86_400;
/// The most words of one call that are varied. A heuristic.
const MAX_VARIED: usize = 12;

impl Generator {
    /// A call with default arguments, in which each amount is ten tokens and each plain address is the sender's.
    pub fn ordinary_call(&self, call: CallId, sender: Address) -> Transaction {
        default_call(self, call, [sender; 2], AMOUNTS[0])
    }

    /// A call with default arguments, in which each amount is 1 and each plain address is the sender's.
    pub fn modest_call(&self, call: CallId, sender: Address) -> Transaction {
        Transaction { value: U256::ZERO, ..default_call(self, call, [sender; 2], 1) }
    }
}

/// A call that passes `account` for each plain address and `amount` for each amount.
pub(super) fn default_call(
    generator: &Generator,
    call: CallId,
    [sender, account]: [Address; 2],
    amount: u128,
) -> Transaction {
    let (calls, amount) = (&generator.calls, U256::from(amount));
    let function = calls.function(call);
    let mut transaction = Transaction::with_nothing(call, sender, calls);
    let mut plain =
        Defaults { account, amount: Some(amount), ..Defaults::new(generator, calls.instance(call.target).address) };
    plain.replace_all(&mut transaction.arguments, &function.inputs);
    if function.is_payable() {
        transaction.value = amount;
    }
    transaction
}

/// The calls that differ from this one in one argument, the sender, the value or the time. `ids` are hashes worth passing.
pub(super) fn variations(generator: &Generator, call: &Transaction, ids: &[U256]) -> Vec<Transaction> {
    let calls = &generator.calls;
    let function = calls.function(call.call);
    let words: Vec<(Field, U256)> = call.words(calls);
    let is_number =
        |(field, word): &&(Field, U256)| matches!(field.leaf(function), Some(Type::Uint(_))) && !word.is_zero();
    let numbers = words.iter().filter(is_number).count();
    let word_of = |address: &Address| U256::from_be_slice(address.as_slice());
    let mut found = Vec::new();
    for (field, word) in words.iter().take(MAX_VARIED) {
        let others = match field.leaf(function) {
            // A zero amount is a successful no-op, so a sole numeric argument is zeroed only if it is 1, and so may be
            // an id.
            Some(Type::Uint(_)) if numbers > 1 || *word == U256::ONE => vec![U256::ZERO],
            Some(Type::Bool | Type::Enum { .. }) => vec![U256::from(word.is_zero())],
            Some(Type::Address) => vec![word_of(&OTHER_USER)],
            Some(Type::FixedBytes(32)) if word.is_zero() => ids.to_vec(),
            Some(Type::Contract { name, is_declared }) => {
                let fitting = generator.fitting.get(name).into_iter().flatten();
                let is_real =
                    |at: &&Address| calls.at(**at).is_some_and(|id| calls.instance(id).origin != Origin::StandIn);
                let real: Vec<U256> = fitting.filter(is_real).take(2).map(word_of).collect();
                // A recipient is often called only if it has code.
                if real.is_empty() && !is_declared { vec![word_of(&OTHER_USER)] } else { real }
            }
            _ => Vec::new(),
        };
        for other in others {
            let mut varied = call.clone();
            varied.set_word(function, field, other);
            found.push(varied);
        }
    }
    found.extend([World::owner(), OTHER_USER].map(|sender| Transaction { sender, ..call.clone() }));
    found.push(Transaction { value: U256::ZERO, ..call.clone() });
    found.push(Transaction { env: EnvStep::of_seconds(WAIT), ..call.clone() });
    found.retain(|varied| varied != call);
    found
}

/// The struct arguments of a call with their types. A struct often identifies a market or an order.
pub(super) fn structs<'a>(generator: &'a Generator, call: &'a mut Transaction) -> Vec<(&'a Type, &'a mut Value)> {
    let types = generator.calls.function(call.call).inputs.iter().map(|input| &input.ty);
    types.zip(&mut call.arguments).filter(|(ty, _)| matches!(ty, Type::Tuple { .. })).collect()
}
