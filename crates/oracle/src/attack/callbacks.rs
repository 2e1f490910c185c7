//! The callbacks that an attacker may make: one for each function, with arguments that fit the outer call.

use super::effects::is_user;
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Snapshot;
use bellwether_world::{
    harness::Harness,
    input::{CallId, Field, FunctionKind, MadeCalls, Shape, Transaction, Type},
};

/// The most callbacks that are tried during one call. Heuristic.
const MAX_CALLS: usize = 64;

/// The most variants of an earlier call with other amounts. Heuristic.
const MAX_AMOUNTS: usize = 4;

/// The outer call, and the attacker that it calls.
#[derive(Debug, Clone, Copy)]
pub struct OpenCall<'a> {
    pub harness: &'a Harness,
    /// The call.
    pub outer: &'a Transaction,
    /// The state before the outer call.
    pub before: Option<&'a Snapshot>,
    /// The attacker.
    pub actor: Address,
    /// The account to which the attacker transfers its balances.
    pub accomplice: Address,
    /// The largest deposit so far, in wei.
    pub paid_in: U256,
    /// The attacker's internal balances.
    pub held: &'a [U256],
    /// Calls that led to new states.
    pub made: &'a MadeCalls,
}

impl OpenCall<'_> {
    /// Calls of each other function: with the outer call's arguments where they fit, with the attacker's balances, and with arguments
    /// that worked before.
    pub fn calls_back(&self) -> Vec<Transaction> {
        let calls = &self.harness.calls;
        let outer = calls.function(self.outer.call);
        let own: Vec<(Field, U256)> = self.outer.words(calls);
        let word_like = |shape: Option<Shape>| {
            let is_like = |field: &Field| matches!(field, Field::Argument { .. }) && field.shape(outer) == shape;
            own.iter().find(|(field, _)| is_like(field)).map(|(_, word)| *word)
        };
        let is_other = |call: &&CallId| **call != self.outer.call || calls.is_created(call.target);
        let (mut all, mut of_held) = (Vec::new(), Vec::new());
        for call in calls.state_changing().iter().filter(is_other) {
            let function = calls.function(*call);
            if function.kind != FunctionKind::Function {
                continue;
            }
            let at = self.created_at(*call);
            if calls.is_created(call.target) && at.is_none() {
                continue;
            }
            let plain = Transaction::with_nothing(*call, self.actor, calls);
            let plain = Transaction { at, env: self.outer.env, ..plain };
            let filled = |amount: Option<U256>| {
                let mut filled = plain.clone();
                for (field, _) in plain.words(calls) {
                    let Field::Argument { index, .. } = &field else { continue };
                    let is_address = function.inputs[usize::from(*index)].ty.is_address();
                    let word = match amount.filter(|_| matches!(field.leaf(function), Some(Type::Uint(_)))) {
                        _ if is_address => self.accomplice.into_word().into(),
                        Some(amount) => amount,
                        None => word_like(field.shape(function)).unwrap_or(self.paid_in),
                    };
                    filled.set_word(function, &field, word);
                }
                filled
            };
            let usual = filled(None);
            of_held.extend(self.held.iter().map(|held| filled(Some(*held))).filter(|call| *call != usual));
            all.push(usual);
        }
        all.append(&mut of_held);
        for call in calls.state_changing().iter().filter(is_other) {
            let of_made = self.made.of(*call).map(|made| self.made_again(made)).unwrap_or_default();
            // A call that takes only an amount and addresses is already in the list.
            if !of_made.iter().any(|made| all.contains(made)) {
                all.extend(of_made);
            }
        }
        if all.len() > MAX_CALLS {
            // Prefer the outer call's contract, then the functions with which a user has changed the state.
            let is_open = |call: CallId| self.made.of(call).is_some_and(|it| is_user(it.sender));
            all.sort_by_key(|it| (it.call.target != self.outer.call.target, !is_open(it.call)));
            all.truncate(MAX_CALLS);
        }
        all
    }

    /// Variants of an earlier call, sent by the attacker for the accomplice: with each balance in each `uint` argument,
    /// and with the original amounts.
    fn made_again(&self, made: &Transaction) -> Vec<Transaction> {
        let calls = &self.harness.calls;
        let function = calls.function(made.call);
        let mut plain = Transaction { sender: self.actor, env: self.outer.env, ..made.clone() };
        let is_address = |field: &Field| field.leaf(function) == Some(&Type::Address);
        plain.replace_words(calls, |field, _| is_address(field).then(|| self.accomplice.into_word().into()));
        let numbers = plain.words(calls).into_iter().map(|(field, _)| field);
        let numbers = numbers.filter(|field| matches!(field.leaf(function), Some(Type::Uint(_))));
        let about = |(amount, field): (U256, Field)| {
            let mut about = plain.clone();
            about.set_word(function, &field, amount).then_some(about)
        };
        let amounts = self.held.iter().chain([&self.paid_in]).filter(|amount| !amount.is_zero());
        let each = amounts.flat_map(|amount| numbers.clone().map(|field| (*amount, field)));
        let mut all: Vec<Transaction> = each.filter_map(about).take(MAX_AMOUNTS).collect();
        all.push(plain);
        all
    }

    /// The payable callbacks, with each amount of the outer call as their value.
    pub fn paying_calls_back(&self) -> Vec<Transaction> {
        let calls = &self.harness.calls;
        let outer = calls.function(self.outer.call);
        let is_amount = |field: &Field| *field == Field::Value || matches!(field.leaf(outer), Some(Type::Uint(_)));
        let words = self.outer.words(calls).into_iter();
        let amounts: Vec<U256> =
            words.filter(|(field, word)| is_amount(field) && !word.is_zero()).map(|word| word.1).collect();
        let paying = self.calls_back().into_iter().filter(|call| calls.function(call.call).is_payable());
        paying
            .flat_map(|call| amounts.iter().map(move |amount| Transaction { value: *amount, ..call.clone() }))
            .collect()
    }

    /// The address of the runtime-created contract that a call targets. `None` for other calls, or if none exists yet.
    fn created_at(&self, call: CallId) -> Option<Address> {
        let state = self.before.filter(|_| self.harness.calls.is_created(call.target))?;
        state.created().find(|at| self.harness.kind_at(state, *at) == Some(call.target))
    }
}
