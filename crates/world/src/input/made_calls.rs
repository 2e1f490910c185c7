//! [`MadeCalls`] keeps one call per function that reached a new state, as a source of arguments that succeed.

use super::calls::{CallId, CallTable};
use super::transaction::Transaction;
use std::collections::BTreeMap;

/// The latest call of each function that led to a new state.
#[derive(Debug, Clone, Default)]
pub struct MadeCalls(BTreeMap<CallId, Transaction>);

impl MadeCalls {
    /// Records a call that reached a new state. Skips instances that a run created, which other states may lack.
    pub fn note(&mut self, transaction: &Transaction, calls: &CallTable) {
        let call = transaction.call;
        let is_kept = transaction.is_plain() && calls.can_change_state(call) && !calls.is_created(call.target);
        if is_kept {
            self.0.insert(call, transaction.clone());
        }
    }

    /// The call of a function that led to a new state, if there was one.
    pub fn of(&self, call: CallId) -> Option<&Transaction> {
        self.0.get(&call)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::{
        calls::InstanceId,
        transaction::{Callback, CallbackAction},
        value::Value,
    };
    use alloy_primitives::{Address, U256};

    #[test]
    fn keeps_the_latest_state_changing_call_without_a_callback() {
        let calls = CallTable::sample(&["function give(uint256 amount)", "function look(uint256 at) view"]);
        let sender = Address::repeat_byte(7);
        let call =
            |index: usize| CallId { target: InstanceId::MAIN, function: calls.main().interface.functions[index].id };
        let made = |index: usize, number: u64| Transaction {
            arguments: vec![Value::Uint(U256::from(number), 256)],
            ..Transaction::with_nothing(call(index), sender, &calls)
        };
        let callback = Some(Box::new(Callback::new(sender, CallbackAction::Repeat)));
        let mut known = MadeCalls::default();
        for transaction in [made(0, 1), made(0, 2), Transaction { callback, ..made(0, 3) }, made(1, 4)] {
            known.note(&transaction, &calls);
        }
        assert_eq!(known.of(call(0)), Some(&made(0, 2)));
        assert_eq!(known.of(call(1)), None);
    }
}
