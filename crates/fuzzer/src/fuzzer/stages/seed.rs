//! Runs sequences that are known to work, and fuzzes onward from the states along them: first those of the planner, and
//! then the project's tests.

use super::{goal_kind::GoalKind, rehearsed::Rehearsed, scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{
        budget::TransactionBudget,
        context::Context,
        repetition::{Repetition, call_beyond, repaired},
    },
    session::{Session, seeds::Seeds},
};
use bellwether_evm::evm::{Executor, Instruments};
use bellwether_search::search::KeepState;
use bellwether_world::harness::Key;
use std::collections::BTreeMap;

/// The passes over the tests that get a large share. Heuristic.
const EAGER_PASSES: usize = 3;

#[derive(Default)]
pub(super) struct Seed {
    rehearsed: Rehearsed,
    seeds: Seeds,
    /// The result of replaying each test contract's `setUp()` in this world.
    set_up: BTreeMap<Key, Repetition>,
}

impl Stage for Seed {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        if self.rehearsed.has_next(cx) {
            return Claim::Next;
        }
        match self.seeds.passes() {
            None => Claim::None,
            // The kept states have the seeds of the last build.
            Some(_) if cx.goals.puts_check_first && cx.goals.frontier.has_way_to_new_check() => {
                Claim::For(GoalKind::Coverage)
            }
            Some(..EAGER_PASSES) => Claim::For(GoalKind::Seeds),
            Some(_) => Claim::For(GoalKind::Coverage),
        }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        if self.rehearsed.has_next(cx) {
            return self.rehearsed.run_next(cx, executor, budget);
        }
        let (harness, root) = (cx.session.harness.clone(), cx.store.roots[0].clone());
        budget.spend();
        cx.session.count();
        executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
        executor.set_light(true);
        let seed = self.seeds.next(&harness, executor, &mut cx.rng);
        executor.set_light(false);
        harness.world.prepare(executor);
        executor.set_instruments(cx.judge.oracles.instruments());
        let Some(seed) = seed.filter(|seed| !seed.calls.is_empty()) else { return };

        let suite = &seed.suite.name;
        if !self.set_up.contains_key(&seed.suite) {
            let mut repetition = Repetition::new(root.clone());
            if repetition.follow(cx, executor, (&format!("{suite}.setUp"), &seed.set_up), true, budget).is_break() {
                return;
            }
            self.set_up.insert(seed.suite.clone(), repetition);
        }
        let (mut repetition, name) = (self.set_up[&seed.suite].clone(), format!("{suite}.{}", seed.name));
        if repetition.follow(cx, executor, (&name, &seed.calls), seed.is_unit_test, budget).is_break() {
            return;
        }
        let mut state = repetition.state;
        // The test's calls depend on state that is not replayed, such as a clock that was turned back.
        if let Some(test) = seed.test.filter(|_| !repetition.is_faithful && !budget.is_spent())
            && let Some(after) = cx.execute(executor, &root, test, KeepState::Yes, budget).next
        {
            state = after.clone();
            // Its calls may work there, and then become examples.
            let mut end = after;
            for call in seed.calls.iter().filter(|call| call.succeeded && !call.is_cheat) {
                end = repaired(cx, executor, &end, call.transaction.clone(), budget).unwrap_or(end);
            }
        }
        if seed.is_unit_test && !std::sync::Arc::ptr_eq(&state, &root) {
            cx.store.keep_state(&cx.session, &state, &mut cx.rng);
        }
        call_beyond(cx, executor, &state, budget);
    }

    fn join(&mut self, session: &Session) {
        self.seeds.set_suites(&session.suites);
        self.set_up.clear();
    }
}
