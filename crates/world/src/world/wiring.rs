//! Wiring: the setup calls that connect and initialize the instances, found by trial. A call is kept if it stores an
//! instance's address in empty storage, or if it is an initializer that succeeds only once.

use super::{
    action::Action,
    codeless::replace_codeless,
    draft::Draft,
    environment::World,
    initializer::{is_first_initializer, is_initializer},
};
use crate::input::{CallId, Field, Function, FunctionKind, InstanceId, Transaction, Type, Value};
use alloy_primitives::{Address, B256, U256};
use bellwether_evm::evm::{Snapshot, Status};
use std::collections::BTreeSet;

/// Attempts for one function, each with other arguments. Heuristic.
const TRIES: usize = 8;
/// The maximum attempts for one initializer. Heuristic, and high because an uninitialized contract is unusable.
const INITIALIZER_TRIES: usize = 200;
/// The number of passes over all functions, since one setter may depend on another. Heuristic.
const ROUNDS: usize = 2;
/// The most calls that wire one world. Heuristic.
const MAX_CALLS: usize = 16;
/// This many zero bytes decode as any list of up to 16 words, with empty strings and arrays.
const ENCODED_ZEROS: usize = 16 * 32;
/// The branches before a revert that may belong to its condition. Heuristic.
const LAST_CHECKS: usize = 3;
/// A key that no setter knows.
const UNKNOWN_KEY: B256 = B256::repeat_byte(0xbe);

/// The calls that wire a world.
pub(super) struct Wiring {
    pub(super) calls: Vec<Transaction>,
    /// Whether the main instance has an initializer that could not be called, and none that ran once.
    pub(super) is_locked: bool,
    /// The state after the calls.
    pub(super) state: Snapshot,
}

impl Draft<'_> {
    /// Finds the calls that wire a world, in which all instances are deployed. A function that succeeds only once
    /// is left to the `configured` calls, if they call it.
    pub(super) fn wire(&mut self, mut state: Snapshot, configured: &[Transaction]) -> Wiring {
        let table = self.generator.calls.clone();
        let mut candidates: Vec<(CallId, bool)> = table
            .state_changing()
            .iter()
            .map(|call| (*call, self.is_initializer(*call)))
            .filter(|(call, initializes)| *initializes || takes_contracts(table.function(*call)))
            .collect();
        candidates.sort_by_key(|(call, _)| self.is_reinitializer(*call));
        let (mut calls, mut done) = (Vec::new(), BTreeSet::new());
        let is_main_initializer =
            |(call, initializes): &&(CallId, bool)| *initializes && call.target == InstanceId::MAIN;
        let mut is_initialized = false;
        for _ in 0..ROUNDS {
            for (call, initializes) in &candidates {
                if done.contains(call) || calls.len() >= MAX_CALLS {
                    continue;
                }
                let keyed = if *initializes { Vec::new() } else { self.keyed_calls(*call, &mut state) };
                if !keyed.is_empty() {
                    done.insert(*call);
                    calls.extend(keyed);
                } else if let Some((transaction, after)) = self.wiring_call(*call, *initializes, &state) {
                    is_initialized |= *initializes
                        && call.target == InstanceId::MAIN
                        && self.act(Action::Call(&transaction), &after).0.status != Status::Success;
                    done.insert(*call);
                    let is_configured = configured.iter().any(|it| it.call == *call);
                    if is_configured && self.act(Action::Call(&transaction), &after).0.status != Status::Success {
                        continue;
                    }
                    calls.push(transaction);
                    state = after;
                }
            }
        }
        // An initializer without a guard runs on a locked implementation too.
        let is_locked =
            !is_initialized && candidates.iter().filter(is_main_initializer).any(|(call, _)| !done.contains(call));
        Wiring { calls, is_locked, state }
    }

    /// Makes the wiring calls of a setter such as `file(bytes32 what, address)`, one for each key that it compares `what` with.
    fn keyed_calls(&mut self, id: CallId, state: &mut Snapshot) -> Vec<Transaction> {
        let inputs = &self.generator.calls.function(id).inputs;
        let Some(at) = inputs.iter().rposition(|input| input.ty == Type::FixedBytes(32)) else { return Vec::new() };
        let mut call = self.plain_call(id);
        call.arguments[at] = Value::FixedBytes(UNKNOWN_KEY, 32);
        self.act(Action::Call(&call), state);
        let sides = self
            .observation()
            .branches
            .iter()
            .flat_map(|branch| [[branch.left, branch.right], [branch.right, branch.left]]);
        let keys = BTreeSet::from_iter(
            sides.map(|side| side.map(B256::from)).filter(|it| it[0] == UNKNOWN_KEY).map(|it| it[1]),
        );
        let mut calls = Vec::new();
        for key in keys.into_iter().filter(|key| *key != UNKNOWN_KEY).take(TRIES) {
            call.arguments[at] = Value::FixedBytes(key, 32);
            let (_, after) = self.act(Action::Call(&call), state);
            if self.introduces(&call, state, &after) {
                calls.push(call.clone());
                *state = after;
            }
        }
        calls
    }

    /// Finds a wiring call of a function, and the resulting state.
    fn wiring_call(&mut self, call: CallId, initializes: bool, state: &Snapshot) -> Option<(Transaction, Snapshot)> {
        let mut sender = World::owner();
        for attempt in 0..if initializes { INITIALIZER_TRIES } else { TRIES } {
            let mut transaction = match attempt {
                0 => self.plain_call(call),
                _ if attempt % 2 == 1 => self.mixed_call(call),
                _ => self.generator.transaction(&mut self.rng, call),
            };
            replace_codeless(&mut transaction, &self.generator.calls);
            if initializes && attempt == 0 {
                sender = self.required_sender(&transaction, state).unwrap_or(sender);
            }
            transaction.sender = sender;
            let done = match initializes && attempt == 0 {
                true => self.repaired_initializer(&transaction, state),
                false => self.succeeding(transaction, state),
            };
            let Some((transaction, after)) = done else { continue };
            let wires = self.introduces(&transaction, state, &after)
                || (initializes
                    && !state.changes(&after).is_empty()
                    && self.act(Action::Call(&transaction), &after).0.status != Status::Success);
            if wires {
                return Some((transaction, after));
            }
        }
        None
    }

    fn succeeding(&mut self, call: Transaction, state: &Snapshot) -> Option<(Transaction, Snapshot)> {
        let (outcome, after) = self.act(Action::Call(&call), state);
        (outcome.status == Status::Success).then_some((call, after))
    }

    /// A call that succeeds, with arguments near those of `plain`.
    fn repaired_initializer(&mut self, plain: &Transaction, state: &Snapshot) -> Option<(Transaction, Snapshot)> {
        let pad = |value: &Value| match value {
            Value::Bytes(data) if data.is_empty() => Value::Bytes(vec![0; ENCODED_ZEROS]),
            other => other.clone(),
        };
        let padded = Some(Vec::from_iter(plain.arguments.iter().map(pad))).filter(|padded| *padded != plain.arguments);
        [plain.arguments.clone()]
            .into_iter()
            .chain(padded)
            .find_map(|arguments| self.repair(&Transaction { arguments, ..plain.clone() }, state))
    }

    /// The dependency that a failing call compares its sender with, such as the factory that a constructor was given.
    fn required_sender(&mut self, call: &Transaction, state: &Snapshot) -> Option<Address> {
        if self.act(Action::Call(call), state).0.status == Status::Success {
            return None;
        }
        let (calls, sender) = (self.generator.calls.clone(), U256::from_be_slice(call.sender.as_slice()));
        let checks = self.observation().branches.iter().rev().filter(|branch| branch.in_source).take(LAST_CHECKS);
        let other =
            checks.flat_map(|it| [[it.left, it.right], [it.right, it.left]]).find(|[own, _]| *own == sender)?[1];
        let mut dependencies = calls.deployed().filter(|(id, _)| *id != call.call.target).map(|(_, it)| it.address);
        dependencies.find(|address| U256::from_be_slice(address.as_slice()) == other)
    }

    /// Whether a call stored an instance address from its arguments in empty storage.
    fn introduces(&self, transaction: &Transaction, before: &Snapshot, after: &Snapshot) -> bool {
        let calls = &self.generator.calls;
        let is_instance = |word: &U256| word.bit_len() <= 160 && calls.at(Address::from_word((*word).into())).is_some();
        let words = transaction.words(calls).into_iter();
        let given: Vec<U256> = words
            .filter(|(field, word)| matches!(field, Field::Argument { .. }) && is_instance(word))
            .map(|(_, word)| word)
            .collect();
        stores(before, after, &given)
    }

    pub(super) fn is_initializer(&self, call: CallId) -> bool {
        let function = self.generator.calls.function(call);
        let blueprint = &self.dependencies.blueprints[usize::from(call.target.0)];
        is_initializer(self.build, blueprint.contract(), function)
    }

    /// Such a function is called last, since it uses up the first initializer.
    pub(super) fn is_reinitializer(&self, call: CallId) -> bool {
        let Some(contract) = self.dependencies.blueprints[usize::from(call.target.0)].contract() else { return false };
        self.is_initializer(call) && !is_first_initializer(self.build, contract, self.generator.calls.function(call))
    }
}

/// Whether a function takes contracts.
fn takes_contracts(function: &Function) -> bool {
    function.kind == FunctionKind::Function && function.inputs.iter().any(|input| !input.ty.contract_types().is_empty())
}

/// Whether one of these addresses was written to empty storage.
pub(super) fn stores(before: &Snapshot, after: &Snapshot, addresses: &[U256]) -> bool {
    let is_new = |(_, _, was, is)| addresses.iter().any(|address| holds(is, *address, was));
    before.changes(after).into_iter().any(is_new)
}

/// Whether a word contains an address at a byte offset where `before` is zero.
fn holds(word: U256, address: U256, before: U256) -> bool {
    let mask = (U256::ONE << 160) - U256::ONE;
    (0..=12).any(|byte| {
        let shift: usize = 8 * byte;
        ((word >> shift) & mask) == address && ((before >> shift) & mask) == U256::ZERO
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_found_where_it_shares_a_slot() {
        let address = U256::from(0xdead_beef_u64) << 100;
        let packed = (address << 8) | U256::ONE;
        assert!(holds(address, address, U256::ZERO));
        assert!(holds(packed, address, U256::ONE));
        assert!(!holds(packed, address, packed), "it was there before");
        assert!(!holds(address, U256::from(7), U256::ZERO));
    }
}
