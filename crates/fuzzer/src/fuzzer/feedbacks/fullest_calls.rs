//! [`FullestCalls`] keeps, for each function, the successful call with the fewest amounts of zero and empty lists.

use crate::fuzzer::facts::Facts;
use alloy_primitives::map::HashSet;
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction, Value};
use std::{collections::BTreeMap, sync::Arc};

#[derive(Default)]
pub(crate) struct FullestCalls {
    /// The fewest empty arguments with which each function has succeeded.
    fewest: BTreeMap<CallId, usize>,
    /// That call, while it still has an empty argument.
    unfilled: BTreeMap<CallId, FullestCall>,
}

#[derive(Clone)]
pub(crate) struct FullestCall {
    /// The state before the call.
    pub(crate) state: Arc<State>,
    pub(crate) call: Transaction,
}

impl FullestCalls {
    /// Considers a transaction. Returns whether it has fewer empty arguments than an earlier success, and than all of them.
    pub(super) fn observe(&mut self, facts: &Facts<'_>) -> bool {
        if !facts.succeeded() || facts.state.is_impossible {
            return false;
        }
        let function = facts.transaction.call;
        let empty = empty_arguments(facts.transaction).count();
        let fewest = self.fewest.entry(function).or_insert(empty);
        let is_fuller = empty < *fewest;
        *fewest = empty.min(*fewest);
        if *fewest == 0 {
            self.unfilled.remove(&function);
        } else if is_fuller || empty == *fewest && !self.unfilled.contains_key(&function) {
            self.unfilled.insert(function, FullestCall { state: facts.state.clone(), call: facts.transaction.clone() });
        }
        is_fuller
    }

    /// The fullest calls of those functions that have succeeded only with an empty argument.
    pub(crate) fn unfilled<'a>(&'a self, functions: &'a [CallId]) -> impl Iterator<Item = &'a FullestCall> {
        self.unfilled.values().filter(|fullest| functions.contains(&fullest.call.call))
    }

    /// Drops the calls whose states are not among the `kept` pointers. The next such success takes their place.
    pub(super) fn retain(&mut self, kept: &HashSet<usize>) {
        self.unfilled.retain(|_, fullest| kept.contains(&(Arc::as_ptr(&fullest.state) as usize)));
    }
}

/// The indices of the arguments that are zero or an empty list.
pub(crate) fn empty_arguments(call: &Transaction) -> impl Iterator<Item = usize> {
    let is_empty = |argument: &Value| match argument {
        Value::Uint(word, _) => word.is_zero(),
        Value::Array(items) => items.is_empty(),
        _ => false,
    };
    call.arguments.iter().enumerate().filter(move |(_, argument)| is_empty(argument)).map(|(index, _)| index)
}
