//! Builds the reentrant calls that an attacker may make during an external call: one for each function, with arguments
//! that fit the outer call. It runs none of them.

use super::{calls::with_word, effects::is_user};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Snapshot;
use bellwether_world::{
    harness::Harness,
    input::{CallId, Field, Function, FunctionKind, MadeCalls, Shape, Transaction, Type},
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
    /// Calls of each other function: with the outer call's arguments where they fit, with the attacker's balances, and
    /// with arguments that worked before.
    pub fn calls_back(&self) -> Vec<Transaction> {
        let mut callbacks = self.generated_calls();
        for call in self.reentry_points() {
            let Some(earlier) = self.made.of(call) else { continue };
            let variants = self.variants_of_earlier_call(earlier);
            // A call that takes only an amount and addresses is already in the list.
            if !variants.iter().any(|variant| callbacks.contains(variant)) {
                callbacks.extend(variants);
            }
        }
        if callbacks.len() > MAX_CALLS {
            // Prefer the outer call's contract, then the functions with which a user has changed the state.
            callbacks.sort_by_key(|callback| {
                let is_other_contract = callback.call.target != self.outer.call.target;
                let worked_for_user = self.made.of(callback.call).is_some_and(|earlier| is_user(earlier.sender));
                (is_other_contract, !worked_for_user)
            });
            callbacks.truncate(MAX_CALLS);
        }
        callbacks
    }

    /// The payable callbacks, with each amount of the outer call as their value.
    pub fn paying_calls_back(&self) -> Vec<Transaction> {
        let amounts = self.outer_amounts();
        let mut paying = Vec::new();
        for callback in self.calls_back() {
            if !self.harness.calls.function(callback.call).is_payable() {
                continue;
            }
            for &value in &amounts {
                paying.push(Transaction { value, ..callback.clone() });
            }
        }
        paying
    }

    /// The outer call's `msg.value` and `uint` arguments that are not zero.
    fn outer_amounts(&self) -> Vec<U256> {
        let table = &self.harness.calls;
        let function = table.function(self.outer.call);
        let mut amounts = Vec::new();
        for (field, word) in self.outer.words(table) {
            if (field == Field::Value || is_uint(&field, function)) && !word.is_zero() {
                amounts.push(word);
            }
        }
        amounts
    }

    /// The state-changing functions other than the outer one. That one counts too in a contract that is created at run
    /// time, which may have several instances.
    fn reentry_points(&self) -> Vec<CallId> {
        let table = &self.harness.calls;
        let functions = table.state_changing().iter().copied();
        functions.filter(|call| *call != self.outer.call || table.is_created(call.target)).collect()
    }

    /// One call of each function with the outer call's arguments, followed by the calls with the attacker's balances.
    fn generated_calls(&self) -> Vec<Transaction> {
        let outer_words = self.outer.words(&self.harness.calls);
        let mut generated = Vec::new();
        let mut with_balances = Vec::new();
        for call in self.reentry_points() {
            let Some(blank) = self.blank_call(call) else { continue };
            let like_outer = self.fill_arguments(&blank, &outer_words, None);
            for &balance in self.held {
                let with_balance = self.fill_arguments(&blank, &outer_words, Some(balance));
                if with_balance != like_outer {
                    with_balances.push(with_balance);
                }
            }
            generated.push(like_outer);
        }
        generated.extend(with_balances);
        generated
    }

    /// The attacker's call of a named function, with default arguments. `None` if its contract does not exist yet.
    fn blank_call(&self, call: CallId) -> Option<Transaction> {
        let table = &self.harness.calls;
        if table.function(call).kind != FunctionKind::Function {
            return None;
        }
        let at = if table.is_created(call.target) { Some(self.created_instance(call)?) } else { None };
        Some(Transaction { at, env: self.outer.env, ..Transaction::with_nothing(call, self.actor, table) })
    }

    /// The address of the first runtime-created contract that has this function.
    fn created_instance(&self, call: CallId) -> Option<Address> {
        let state = self.before?;
        state.created().find(|address| self.harness.kind_at(state, *address) == Some(call.target))
    }

    /// Sets each address argument to the accomplice, and each `uint` to `amount` if there is one. Any other word comes
    /// from the outer call, or else is the largest deposit.
    fn fill_arguments(&self, blank: &Transaction, outer_words: &[(Field, U256)], amount: Option<U256>) -> Transaction {
        let table = &self.harness.calls;
        let function = table.function(blank.call);
        let mut filled = blank.clone();
        for (field, _) in blank.words(table) {
            let Field::Argument { index, .. } = &field else { continue };
            let word = if function.inputs[usize::from(*index)].ty.is_address() {
                self.accomplice_word()
            } else if let Some(amount) = amount
                && is_uint(&field, function)
            {
                amount
            } else {
                self.outer_argument(outer_words, field.shape(function)).unwrap_or(self.paid_in)
            };
            filled.set_word(function, &field, word);
        }
        filled
    }

    /// The first word of this shape among the outer call's arguments.
    fn outer_argument(&self, outer_words: &[(Field, U256)], shape: Option<Shape>) -> Option<U256> {
        let function = self.harness.calls.function(self.outer.call);
        for (field, word) in outer_words {
            if matches!(field, Field::Argument { .. }) && field.shape(function) == shape {
                return Some(*word);
            }
        }
        None
    }

    /// Variants of an earlier call, sent by the attacker for the accomplice: with each balance in each `uint` argument,
    /// and with the original amounts.
    fn variants_of_earlier_call(&self, earlier: &Transaction) -> Vec<Transaction> {
        let table = &self.harness.calls;
        let function = table.function(earlier.call);
        let mut by_attacker = Transaction { sender: self.actor, env: self.outer.env, ..earlier.clone() };
        by_attacker.replace_words(table, |field, _| {
            let is_address = field.leaf(function) == Some(&Type::Address);
            is_address.then(|| self.accomplice_word())
        });

        let mut uint_arguments = by_attacker.words(table);
        uint_arguments.retain(|(field, _)| is_uint(field, function));
        let amounts = self.held.iter().copied().chain([self.paid_in]);
        let mut variants = Vec::new();
        for amount in amounts.filter(|amount| !amount.is_zero()) {
            for (field, _) in &uint_arguments {
                if variants.len() < MAX_AMOUNTS
                    && let Some(variant) = with_word(table, &by_attacker, field, amount)
                {
                    variants.push(variant);
                }
            }
        }
        variants.push(by_attacker);
        variants
    }

    fn accomplice_word(&self) -> U256 {
        self.accomplice.into_word().into()
    }
}

fn is_uint(field: &Field, function: &Function) -> bool {
    matches!(field.leaf(function), Some(Type::Uint(_)))
}
