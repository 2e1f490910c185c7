//! Runs each unit test, table row and invariant once, right after the setup. Tests of edited code come first, and slow ones last.

use super::{shares::Claim, stage::Stage};
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context},
    session::{Session, priority::Priority},
};
use bellwether_evm::evm::Executor;
use bellwether_fork::budget::{QUICK_BLOCKS, check, within};
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, PropertyKind},
};
use std::{cmp::Reverse, collections::VecDeque};

pub(super) struct UnitTests {
    /// The properties and table rows that were not run yet, the next one last.
    unrun: Vec<(Priority, (CallId, usize))>,
    /// The properties and table rows whose first run took too long.
    slow: VecDeque<(CallId, usize)>,
}

impl UnitTests {
    pub(super) fn of(session: &Session) -> Self {
        let (calls, records) = (&session.harness.calls, session.call_records());
        let properties = calls.rules().properties.iter().rev();
        let unrun =
            properties.filter(|property| !property.kind.is_drawn() && property.kind != PropertyKind::AfterInvariant);
        let rows = |call: CallId| (0..calls.rows(call).map_or(1, <[_]>::len)).rev().map(move |row| (call, row));
        let priority = |test: CallId, row: usize| match records.0.get(&test) {
            // An earlier fuzzer of the session has run it.
            Some(record) if record.calls > row as u64 => Priority::Search,
            _ if session.harness.kind() != HarnessKind::Test => Priority::Search,
            _ if session.relevance.affects(test) => Priority::UnitTests,
            _ => Priority::OtherTests,
        };
        let mut unrun =
            Vec::from_iter(unrun.flat_map(|it| rows(it.call)).map(|(test, row)| (priority(test, row), (test, row))));
        unrun.sort_by_key(|(priority, _)| Reverse(*priority));
        Self { unrun, slow: VecDeque::new() }
    }
}

impl Stage for UnitTests {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::Next.when(self.has_unrun_tests() || !self.slow.is_empty() && !cx.has_untried_tests)
    }

    fn has_unrun_tests(&self) -> bool {
        !self.unrun.is_empty()
    }

    fn priority(&self, _: &Context) -> Priority {
        let of_slow = if self.slow.is_empty() { Priority::Search } else { Priority::FuzzRuns };
        self.unrun.last().map_or(of_slow, |(priority, _)| *priority)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let _phase = tracing::trace_span!(target: "phase", "tests").entered();
        let (root, priority) = (cx.roots[0].clone(), self.priority(cx));
        if let Some(&property) = self.slow.front().filter(|_| self.unrun.is_empty()) {
            cx.call_property(executor, &root, property, budget);
            self.slow.pop_front();
        }
        while !budget.is_spent()
            && let Some((_, property)) = self.unrun.pop_if(|(its, _)| *its == priority)
        {
            if within(QUICK_BLOCKS, || cx.call_property(executor, &root, property, budget)).is_err() {
                self.slow.push_back(property);
                cx.recover(executor);
                check();
            }
        }
    }
}
