//! Runs each unit test, table row and invariant once, right after the setup. Slow tests are deferred.

use super::stage::Stage;
use crate::{
    budget::{QUICK_BLOCKS, check, within},
    evm::Executor,
    fuzz::fuzzer::{budget::TransactionBudget, context::Context},
    input::{CallId, CallTable, PropertyKind},
};
use std::collections::VecDeque;

pub(super) struct UnitTests {
    /// The properties and table rows that were not run yet, the next one last.
    unrun: Vec<(CallId, usize)>,
    /// The properties and table rows whose first run took too long.
    slow: VecDeque<(CallId, usize)>,
}

impl UnitTests {
    pub(super) fn of(calls: &CallTable) -> Self {
        let properties = calls.rules().properties.iter().rev();
        let unrun = properties.filter(|it| !it.kind.is_drawn() && it.kind != PropertyKind::AfterInvariant);
        let rows = |call: CallId| (0..calls.rows(call).map_or(1, <[_]>::len)).rev().map(move |row| (call, row));
        Self { unrun: unrun.flat_map(|it| rows(it.call)).collect(), slow: VecDeque::new() }
    }
}

impl Stage for UnitTests {
    fn is_due(&mut self, cx: &mut Context) -> bool {
        cx.has_unrun_tests = !self.unrun.is_empty();
        cx.has_unrun_tests || !self.slow.is_empty() && !cx.has_untried_tests
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let root = cx.roots[0].clone();
        if let Some(&property) = self.slow.front().filter(|_| self.unrun.is_empty()) {
            cx.call_property(executor, &root, property, budget);
            self.slow.pop_front();
        }
        while !budget.is_spent()
            && let Some(property) = self.unrun.pop()
        {
            if within(QUICK_BLOCKS, || cx.call_property(executor, &root, property, budget)).is_err() {
                self.slow.push_back(property);
                cx.recover(executor);
                check();
            }
        }
    }
}
