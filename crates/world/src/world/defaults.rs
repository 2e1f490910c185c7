//! Default arguments: plausible values to try first. An amount is ample for all actors, an address is the deployer's,
//! and bytes are empty. Other numbers follow their names: a start is now, a period is a day, a fee is small.

use super::environment::World;
use crate::input::{CallId, Generator, Parameter, Transaction, Type, Value};
use alloy_primitives::{Address, B256, I256, U256, b256};
use bellwether_evm::evm::START;
use bellwether_source::names::{ENDS, FEW, MOMENTS, PARTS, PERIODS, PRICES, STARTS, Words, words};
use std::collections::BTreeSet;

/// The default amount, ample for all actors: a million tokens with 18 decimals. Heuristic.
const DEFAULT_AMOUNT: u128 = 1_000_000_000_000_000_000_000_000;
/// The default for fees (1 % in basis points) and for types too narrow for an amount. Heuristic.
const DEFAULT_NUMBER: u64 = 100;
/// The default feed price: 2,000 with eight decimals.
const PRICE: u64 = 200_000_000_000;
/// The decimals of a token.
const DECIMALS: u64 = 18;
/// The length of every array, so that parallel arrays match. Heuristic.
const ITEMS: usize = 2;
/// The default duration, in seconds. Heuristic.
pub(super) const PERIOD: u64 = 86_400;
/// Seconds until a deadline. Heuristic.
const UNTIL_END: u64 = 30 * PERIOD;
/// The base point of the curve P-256 (SEC 2), which is a valid public key. Random coordinates never are.
const PUBLIC_KEY: [B256; 2] = [
    b256!("0x6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"),
    b256!("0x4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5"),
];

/// The amount of an ordinary call: ten tokens.
pub(super) const ORDINARY_AMOUNT: u128 = 10_u128.pow(19);

impl Generator {
    /// A call with default arguments, in which each amount is ten tokens and each plain address is the sender's.
    pub fn ordinary_call(&self, call: CallId, sender: Address) -> Transaction {
        self.default_call(call, sender, sender, ORDINARY_AMOUNT)
    }

    /// A call with default arguments, in which each amount is 1 and each plain address is the sender's.
    pub fn modest_call(&self, call: CallId, sender: Address) -> Transaction {
        Transaction { value: U256::ZERO, ..self.default_call(call, sender, sender, 1) }
    }

    /// A call that passes `account` for each plain address and `amount` for each amount.
    pub(super) fn default_call(&self, call: CallId, sender: Address, account: Address, amount: u128) -> Transaction {
        let amount = U256::from(amount);
        let function = self.calls.function(call);
        let callee = self.calls.instance(call.target).address;
        let mut transaction = Transaction::with_nothing(call, sender, &self.calls);
        let mut defaults = Defaults { account, amount: Some(amount), ..Defaults::new(self, callee) };
        defaults.replace_all(&mut transaction.arguments, &function.inputs);
        if function.is_payable() {
            transaction.value = amount;
        }
        transaction
    }
}

/// Replaces arguments with defaults.
pub(super) struct Defaults<'a> {
    pub(super) generator: &'a Generator,
    /// The address of the instance that receives the arguments.
    pub(super) own: Address,
    /// The instances already passed, so that parameters of one type get distinct ones.
    pub(super) used: BTreeSet<Address>,
    /// The default for untyped address parameters.
    pub(super) account: Address,
    /// The default for amounts, used if it fits the parameter's type.
    pub(super) amount: Option<U256>,
}

impl<'a> Defaults<'a> {
    /// The deployer's arguments for the instance at `own`.
    pub(super) fn new(generator: &'a Generator, own: Address) -> Self {
        Self { generator, own, used: BTreeSet::new(), account: World::owner(), amount: None }
    }

    /// Replaces the values of these parameters with defaults.
    pub(super) fn replace_all(&mut self, values: &mut [Value], parameters: &[Parameter]) {
        for (value, parameter) in values.iter_mut().zip(parameters) {
            self.replace(value, &parameter.ty, &parameter.name);
        }
        let is_word = |it: &Parameter| it.ty == Type::FixedBytes(32);
        if let Some(at) = parameters.windows(2).position(|pair| pair.iter().all(is_word))
            && let Some(pair) = values.get_mut(at..at + 2).filter(|_| self.is_for_setup())
        {
            pair.clone_from_slice(&PUBLIC_KEY.map(|word| Value::FixedBytes(word, 32)));
        }
    }

    /// Whether the arguments are for a setup step. A trial call always chooses its amount.
    fn is_for_setup(&self) -> bool {
        self.amount.is_none()
    }

    fn replace(&mut self, value: &mut Value, ty: &Type, name: &str) {
        match (value, ty) {
            (Value::Bool(bit), Type::Bool) => *bit = true,
            (Value::Uint(word, bits), Type::Uint(_)) => {
                let largest = U256::MAX >> (256 - *bits);
                *word = number(name, *bits)
                    .or(self.amount)
                    .filter(|number| *number <= largest)
                    .unwrap_or_else(|| by_size(*bits));
            }
            (Value::Int(word, bits), Type::Int(_)) => {
                let is_price = PRICES.is_in(name);
                let number = self.amount.or(is_price.then(|| U256::from(PRICE)));
                *word = number.filter(|number| number.bit_len() < *bits).map_or(*word, I256::from_raw);
            }
            (Value::Address(address), Type::Address) => *address = self.account,
            (Value::Address(address), Type::Contract { name, .. }) => {
                let fitting = self.generator.calls.fitting().get(name).map_or(&[][..], Vec::as_slice);
                let others = || fitting.iter().filter(|fits| **fits != self.own);
                let unused = others().find(|fits| !self.used.contains(*fits)).or_else(|| others().next());
                *address = unused.or(fitting.first()).copied().unwrap_or_else(World::owner);
                self.used.insert(*address);
            }
            (Value::Bytes(data), Type::Bytes) => data.clear(),
            (Value::String(text), Type::String) => *text = "Token".to_owned(),
            (Value::Array(items), Type::Array(inner)) => {
                items.resize(ITEMS, inner.zero());
                items.iter_mut().for_each(|item| self.replace(item, inner, name));
                // An address array gets distinct accounts. So does a list of signers, which ERC-7913 encodes as bytes.
                for (item, account) in items.iter_mut().zip(World::senders()) {
                    match **inner {
                        Type::Address => *item = Value::Address(account),
                        Type::Bytes if self.is_for_setup() => *item = Value::Bytes(account.to_vec()),
                        _ => {}
                    }
                }
            }
            (Value::FixedArray(items), Type::FixedArray(inner, _)) => {
                items.iter_mut().for_each(|item| self.replace(item, inner, name));
            }
            (Value::Tuple(items), Type::Tuple { fields, .. }) => self.replace_all(items, fields),
            _ => {}
        }
    }
}

/// The default for a number of this width whose name gives no hint.
fn by_size(bits: usize) -> U256 {
    match bits {
        8 => U256::from(DECIMALS),
        256 => U256::from(DEFAULT_AMOUNT),
        _ => U256::from(DEFAULT_NUMBER).min(U256::MAX >> (256 - bits)),
    }
}

/// The default that a parameter's name suggests.
fn number(name: &str, bits: usize) -> Option<U256> {
    let words = words(name);
    let has = |any: &Words| words.iter().any(|word| any.has(word));
    let last = words.last()?.as_str();
    let is_moment = MOMENTS.has(last);
    let is_block = last == "block" || ["block", "number"].iter().all(|it| words.iter().any(|word| word == it));
    let number = match () {
        () if has(&PERIODS) => PERIOD,
        () if is_block && has(&STARTS) => START.number,
        () if is_block && has(&ENDS) => START.number + UNTIL_END / 12,
        () if has(&STARTS) && (is_moment || STARTS.has(last)) => START.timestamp,
        () if has(&ENDS) && (is_moment || ENDS.has(last)) => START.timestamp + UNTIL_END,
        () if matches!(last, "timestamp" | "date") => START.timestamp,
        () if has(&PARTS) => DEFAULT_NUMBER,
        () if last == "decimals" => DECIMALS,
        () if FEW.has(last) => 1,
        () => return None,
    };
    // A narrow type cannot hold a timestamp.
    (bits >= 32 || number < 1_000).then(|| U256::from(number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_numbers_follow_parameter_names() {
        let default_of =
            |name: &str| number(name, 256).map_or_else(|| "an amount".to_owned(), |number| number.to_string());
        for (name, plain) in [
            ("_startDate", "1700000000"),
            ("startTime", "1700000000"),
            ("openingTime", "1700000000"),
            ("start", "1700000000"),
            ("validUntil", "1702592000"),
            ("endTime", "1702592000"),
            ("deadline", "1702592000"),
            ("releaseTime", "1702592000"),
            ("startBlock", "18500000"),
            ("endBlock", "18716000"),
            ("gracePeriodSeconds", "86400"),
            ("minDelay", "86400"),
            ("_cliff", "86400"),
            ("feeBps", "100"),
            ("_rate", "100"),
            ("decimals", "18"),
            ("_threshold", "1"),
            ("marketId", "1"),
            ("startPrice", "an amount"),
            ("amount", "an amount"),
            ("_initialSupply", "an amount"),
            ("startingBalance", "an amount"),
            ("", "an amount"),
        ] {
            assert_eq!(default_of(name), plain, "{name}");
        }
        assert_eq!(number("start", 16), None, "no room for a moment");
    }
}
