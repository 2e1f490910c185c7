//! [`Withdrawals`] keeps one ether withdrawal and one deposit for each function. They are retried from new states, in
//! which the last sender may be able to withdraw more.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{FailureKind, Observation};
use bellwether_search::corpus::State;
use bellwether_world::{
    input::{CallId, CallTable, Field, Transaction, ValuePart},
    world::{ACTORS, is_deployer},
};
use std::{collections::BTreeMap, sync::Arc};

/// A call that paid ether to its sender.
#[derive(Debug, Clone)]
pub(super) struct Withdrawal {
    /// The call.
    pub(super) transaction: Transaction,
    /// The payout, in wei.
    pub(super) paid: U256,
}

impl Withdrawal {
    /// The withdrawal as another account makes it: once for each of `amounts` if it takes an amount, or else once.
    pub(super) fn by(&self, user: Address, amounts: &[U256], calls: &CallTable) -> Vec<Transaction> {
        let mut own = self.transaction.clone();
        own.put_in_place(own.sender, user, calls);
        let of = |amount: &U256| {
            let mut other = own.clone();
            other.replace_arguments(calls, |word| (word == self.paid).then_some(*amount)).then_some(other)
        };
        let sized: Vec<Transaction> = amounts.iter().filter_map(of).collect();
        if sized.is_empty() { vec![own] } else { sized }
    }

    /// Consecutive withdrawals by another account. If several values were `passed`, each replaces the first non-account
    /// argument once. Otherwise the call is repeated `times` times. Empty if it takes an amount.
    pub(super) fn in_turn(&self, user: Address, passed: &[U256], times: usize, calls: &CallTable) -> Vec<Transaction> {
        let mut own = self.transaction.clone();
        own.put_in_place(own.sender, user, calls);
        let words = passed_words(&own, calls);
        if words.iter().any(|(_, word)| *word == self.paid) {
            return Vec::new();
        }
        let Some((first, _)) = words.first().filter(|_| passed.len() > 1) else { return vec![own; times] };
        let function = calls.function(own.call);
        let of = |word: &U256| {
            let mut other = own.clone();
            other.set_word(function, first, *word).then_some(other)
        };
        passed.iter().filter_map(of).collect()
    }
}

/// A call's argument values, without actor addresses and lengths.
pub(super) fn passed_words(transaction: &Transaction, calls: &CallTable) -> Vec<(Field, U256)> {
    let is_passed = |(field, word): &(Field, U256)| {
        let is_word = matches!(field, Field::Argument { position, .. } if position.part == ValuePart::Word);
        is_word && ACTORS.iter().all(|actor| U256::from_be_bytes(actor.address.into_word().0) != *word)
    };
    transaction.words(calls).into_iter().filter(is_passed).collect()
}

/// The ether deposits and withdrawals seen so far.
#[derive(Debug, Default)]
pub(super) struct Withdrawals {
    known: BTreeMap<CallId, Withdrawal>,
    payments: BTreeMap<CallId, Transaction>,
    /// The smallest nonzero `msg.value` that each function has accepted, in wei.
    least: BTreeMap<CallId, U256>,
    next: Option<Arc<State>>,
}

impl Withdrawals {
    /// Records a successful call. `balances` returns the sender's balance before and after it. Each function keeps the
    /// withdrawal with the fewest argument words, which is the most likely to work in other states.
    pub(super) fn record(
        &mut self,
        transaction: &Transaction,
        observation: &Observation,
        is_new: bool,
        calls: &CallTable,
        balances: impl FnOnce() -> [U256; 2],
    ) {
        let (call, sender) = (transaction.call, transaction.sender);
        if !transaction.value.is_zero() {
            let least = self.least.entry(call).or_insert(transaction.value);
            *least = transaction.value.min(*least);
            if is_new || !self.payments.contains_key(&call) {
                self.payments.insert(call, transaction.clone());
            }
        }
        let is_paid = |kind| matches!(kind, FailureKind::CallOut { to, pays: true, .. } if to == sender);
        let is_withdrawal = transaction.is_plain()
            && !is_deployer(sender)
            && observation.failures.iter().any(|failure| is_paid(failure.kind));
        let words = |made: &Transaction| made.words(calls).len();
        if is_withdrawal && self.known.get(&call).is_none_or(|known| words(transaction) < words(&known.transaction)) {
            let [before, after] = balances();
            let paid = after.saturating_add(transaction.value).saturating_sub(before);
            self.known.insert(call, Withdrawal { transaction: transaction.clone(), paid });
        }
    }

    /// Queues a state on a new path for withdrawals.
    pub(super) fn follow(&mut self, state: &Arc<State>) {
        if !self.known.is_empty() {
            self.next = Some(state.clone());
        }
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.next.is_some()
    }

    /// Takes the queued state.
    pub(super) fn take(&mut self) -> Option<Arc<State>> {
        self.next.take()
    }

    /// Whether no withdrawal is known yet.
    pub(super) fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// The known withdrawals.
    pub(super) fn known(&self) -> impl Iterator<Item = &Withdrawal> {
        self.known.values()
    }

    /// The smallest nonzero `msg.value` that a function has accepted, in wei.
    pub(super) fn least(&self, call: CallId) -> Option<U256> {
        self.least.get(&call).copied()
    }

    /// The known deposits.
    pub(super) fn payments(&self) -> impl Iterator<Item = &Transaction> {
        self.payments.values()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_world::{
        input::{InstanceId, Value},
        world::users,
    };

    /// A withdrawal by which one user was paid 7 wei, and another user.
    fn withdrawal(signature: &str, arguments: fn(Address) -> Vec<Value>) -> (CallTable, Withdrawal, Address) {
        let calls = CallTable::sample(&[signature]);
        let [one, other] = [users().next(), users().next_back()].map(|user| user.expect("there are users"));
        let call = CallId { target: InstanceId::MAIN, function: calls.main().interface.functions[0].id };
        let transaction = Transaction { arguments: arguments(one), ..Transaction::with_nothing(call, one, &calls) };
        (calls, Withdrawal { transaction, paid: U256::from(7) }, other)
    }

    /// The arguments of another user's withdrawals of `amounts`, given a call that paid 7 wei.
    fn withdrawn(signature: &str, arguments: fn(Address) -> Vec<Value>, amounts: &[u64]) -> Vec<Vec<Value>> {
        let (calls, withdrawal, other) = withdrawal(signature, arguments);
        let amounts: Vec<U256> = amounts.iter().map(|amount| U256::from(*amount)).collect();
        let made = withdrawal.by(other, &amounts, &calls);
        assert!(made.iter().all(|made| made.sender == other));
        made.into_iter().map(|made| made.arguments).collect()
    }

    fn number(number: u64) -> Value {
        Value::Uint(U256::from(number), 256)
    }

    #[test]
    fn the_amount_argument_takes_each_stored_value() {
        let withdrawn =
            withdrawn("function take(uint256 kind, uint256 amount)", |_| vec![number(3), number(7)], &[5, 9]);
        assert_eq!(withdrawn, [[number(3), number(5)], [number(3), number(9)]]);
    }

    #[test]
    fn without_an_amount_the_call_is_made_once() {
        assert_eq!(withdrawn("function take(uint256 kind)", |_| vec![number(3)], &[5, 9]), [[number(3)]]);
        assert_eq!(withdrawn("function take(uint256 amount)", |_| vec![number(7)], &[]), [[number(7)]]);
    }

    /// The arguments of another user's consecutive withdrawals, given a call that paid 7 wei.
    fn in_turn(signature: &str, arguments: fn(Address) -> Vec<Value>, passed: &[u64]) -> Vec<Vec<Value>> {
        let (calls, withdrawal, other) = withdrawal(signature, arguments);
        let passed: Vec<U256> = passed.iter().map(|word| U256::from(*word)).collect();
        withdrawal.in_turn(other, &passed, 2, &calls).into_iter().map(|made| made.arguments).collect()
    }

    #[test]
    fn each_passed_id_is_withdrawn() {
        let other = users().next_back().expect("there are users");
        assert_eq!(in_turn("function refund(uint256 id)", |_| vec![number(3)], &[5, 9]), [[number(5)], [number(9)]]);
        assert_eq!(
            in_turn("function refund(address to, uint256 id)", |one| vec![Value::Address(one), number(3)], &[5, 9]),
            [[Value::Address(other), number(5)], [Value::Address(other), number(9)]]
        );
    }

    #[test]
    fn without_several_ids_the_call_is_repeated() {
        assert_eq!(in_turn("function refund(uint256 id)", |_| vec![number(3)], &[5]), [[number(3)], [number(3)]]);
        assert_eq!(in_turn("function refund()", |_| vec![], &[5, 9]), [[], []] as [[Value; 0]; 2]);
    }

    #[test]
    fn a_withdrawal_with_an_amount_is_not_repeated() {
        assert_eq!(in_turn("function take(uint256 amount)", |_| vec![number(7)], &[5, 9]), [] as [[Value; 1]; 0]);
    }

    #[test]
    fn the_new_sender_becomes_the_recipient() {
        let other = users().next_back().expect("there are users");
        let withdrawn = withdrawn("function take(address to)", |one| vec![Value::Address(one)], &[5]);
        assert_eq!(withdrawn, [[Value::Address(other)]]);
    }
}
