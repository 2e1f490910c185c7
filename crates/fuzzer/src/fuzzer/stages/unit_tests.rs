//! Runs each unit test, table row and invariant once, right after the setup. Tests of edited code come first, and slow ones last.

use super::{scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context, properties::call_property},
    session::{Session, priority::Priority},
};
use bellwether_evm::evm::Executor;
use bellwether_fork::budget::{QUICK_BLOCKS, check, within};
use bellwether_world::{
    harness::HarnessKind,
    input::{CallId, PropertyKind},
};
use std::{cmp::Reverse, collections::VecDeque};

/// The basic blocks that a test gets at first. Most tests need fewer, and a longer one starts again after them. Heuristic.
const FIRST_ATTEMPT: u64 = QUICK_BLOCKS / 32;
/// Each attempt gets this many times the blocks of the last, so that a test of medium length does not wait for all long ones.
/// Heuristic.
const GROWTH: u64 = 6;

pub(super) struct UnitTests {
    /// The next one is last.
    unrun: Vec<Attempt>,
    /// The properties and table rows that took too long in each attempt.
    slow: VecDeque<(CallId, usize)>,
}

/// A run of a property or a table row, which is given up after `blocks`.
struct Attempt {
    property: (CallId, usize),
    priority: Priority,
    blocks: u64,
}

impl UnitTests {
    pub(super) fn of(session: &Session) -> Self {
        let calls = &session.harness.calls;
        let mut unrun = Vec::new();
        for property in calls.rules().properties.iter().rev() {
            if property.kind.is_drawn() || property.kind == PropertyKind::AfterInvariant {
                continue;
            }
            for row in (0..calls.rows(property.call).map_or(1, <[_]>::len)).rev() {
                let priority = priority(session, property.call, row);
                unrun.push(Attempt { property: (property.call, row), priority, blocks: FIRST_ATTEMPT });
            }
        }
        unrun.sort_by_key(|attempt| Reverse(attempt.priority));
        Self { unrun, slow: VecDeque::new() }
    }

    /// The blocks after which an attempt is given up. A long test that holds up no other has no reason to start again, except in
    /// an editor, where it gives way to the search of the edit.
    fn limit(&self, attempt: &Attempt, cx: &Context) -> u64 {
        let is_alone = self.unrun.is_empty() && self.slow.is_empty() && !cx.runner.has_untried_tests;
        if is_alone && attempt.blocks > FIRST_ATTEMPT && !cx.session.settings.keeps_states {
            u64::MAX
        } else {
            attempt.blocks
        }
    }

    fn postpone(&mut self, attempt: Attempt) {
        if attempt.blocks == QUICK_BLOCKS {
            self.slow.push_back(attempt.property);
            return;
        }
        let last_of_priority = self.unrun.partition_point(|other| other.priority > attempt.priority);
        let blocks = (attempt.blocks * GROWTH).min(QUICK_BLOCKS);
        self.unrun.insert(last_of_priority, Attempt { blocks, ..attempt });
    }
}

fn priority(session: &Session, test: CallId, row: usize) -> Priority {
    // An earlier fuzzer of the session may have run it.
    let has_run = session.call_records().0.get(&test).is_some_and(|record| record.calls > row as u64);
    if has_run || session.harness.kind() != HarnessKind::Test {
        Priority::Search
    } else if session.relevance.affects(test) {
        Priority::UnitTests
    } else {
        Priority::OtherTests
    }
}

impl Stage for UnitTests {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::Next.when(self.has_unrun_tests() || !self.slow.is_empty() && !cx.runner.has_untried_tests)
    }

    fn has_unrun_tests(&self) -> bool {
        !self.unrun.is_empty()
    }

    fn priority(&self, _: &Context) -> Priority {
        let of_slow = if self.slow.is_empty() { Priority::Search } else { Priority::FuzzRuns };
        self.unrun.last().map_or(of_slow, |attempt| attempt.priority)
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let _phase = tracing::trace_span!(target: "phase", "tests").entered();
        let (root, priority) = (cx.store.roots[0].clone(), self.priority(cx));
        if let Some(&property) = self.slow.front().filter(|_| self.unrun.is_empty()) {
            call_property(cx, executor, &root, property, budget);
            self.slow.pop_front();
        }
        while !budget.is_spent()
            && let Some(attempt) = self.unrun.pop_if(|attempt| attempt.priority == priority)
        {
            let limit = self.limit(&attempt, cx);
            if within(limit, || call_property(cx, executor, &root, attempt.property, budget)).is_err() {
                self.postpone(attempt);
                cx.recover(executor);
                check();
            }
            // Verdicts are published between steps, so they do not wait for a long test.
            if self.unrun.last().is_some_and(|next| next.blocks > FIRST_ATTEMPT) {
                break;
            }
        }
    }
}
