//! Repeats the tests of a recording, each from its own fixture, and fuzzes onward from the states along them.

use super::{scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget,
    context::Context,
    created::know_created,
    deployments,
    effort::Effort,
    repetition::{Repetition, call_beyond},
};
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::State;
use bellwether_world::{
    input::{InstanceId, Transaction},
    world::recorded::{RecordedSeed, SeedStep},
};
use std::{collections::BTreeSet, ops::ControlFlow, sync::Arc};

#[derive(Default)]
pub(super) struct FromRecording {
    /// The number of seeds run so far.
    done: usize,
    has_unrun_tests: bool,
    /// The state after the current seed's fixture, and after each of its steps. Seeds often share a prefix.
    states: Vec<Arc<State>>,
}

impl Stage for FromRecording {
    /// Seeds come right after the start of an earlier corpus.
    fn claim(&mut self, cx: &mut Context) -> Claim {
        let session = &cx.session;
        let Some(recorded) = session.harness.recorded() else { return Claim::None };
        self.has_unrun_tests = !session.settings.replays_only && self.done < session.harness.recorded_seeds().len();
        if recorded.is_broken {
            return Claim::First;
        }
        let replays = &session.shared.replays;
        Claim::Next
            .when(self.has_unrun_tests && !cx.store.roots.is_empty() && (replays.is_empty() || replays.may_wait()))
    }

    fn has_unrun_tests(&self) -> bool {
        self.has_unrun_tests
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let harness = cx.session.harness.clone();
        let seeds = harness.recorded_seeds();
        // No fixture runs to its end, so there is no world to fuzz.
        let Some(seed) = seeds.get(self.done) else { return cx.session.finish() };
        cx.runner.cost.is_uncapped = true;
        let flow = self.repeat(cx, executor, seed, budget);
        cx.runner.cost.is_uncapped = false;
        if flow.is_continue() {
            self.done += 1;
            let next = seeds.get(self.done).filter(|next| next.setup == seed.setup);
            self.states.truncate(
                next.map_or(0, |next| 1 + next.steps.iter().zip(&seed.steps).take_while(|(a, b)| a == b).count()),
            );
        }
    }
}

impl FromRecording {
    /// Breaks if the budget is spent. The next turn resumes there.
    fn repeat(
        &mut self,
        cx: &mut Context,
        executor: &mut Executor,
        seed: &RecordedSeed,
        budget: &mut TransactionBudget<'_>,
    ) -> ControlFlow<()> {
        if self.states.is_empty() {
            self.states.extend(set_up_fixture(cx, executor, seed, budget));
        }
        let Some(mut repetition) = self.states.last().cloned().map(Repetition::new) else {
            return ControlFlow::Continue(());
        };
        for step in &seed.steps[self.states.len() - 1..] {
            let next = match step {
                _ if budget.is_spent() => return ControlFlow::Break(()),
                // The state inside a fixture is no starting point.
                SeedStep::Call(call) if seed.is_broken => {
                    cx.run_and_judge(Effort::Usual, executor, &repetition.state, call);
                    break;
                }
                SeedStep::Fixed(_) if seed.is_broken => break,
                SeedStep::Call(call) => {
                    repetition.make_room(cx, executor, &seed.name);
                    cx.generator.know_sender(call.sender, &repetition.state.snapshot);
                    repetition.call(cx, executor, call.clone(), budget)
                }
                SeedStep::Fixed(step) => {
                    budget.spend();
                    let Some(next) = repetition.cheat(cx, executor, Some(&seed.name), step.clone()) else { break };
                    Some(next)
                }
            };
            repetition.state = next.unwrap_or(repetition.state);
            self.states.push(repetition.state.clone());
        }
        if !seed.is_broken {
            cx.store.keep_state(&cx.session, &repetition.state, &mut cx.rng);
            call_beyond(cx, executor, &repetition.state, budget);
        }
        ControlFlow::Continue(())
    }
}

/// The state after a seed's fixture. The fixture's calls of the contract are tried again there, as examples of valid arguments.
fn set_up_fixture(
    cx: &mut Context,
    executor: &mut Executor,
    seed: &RecordedSeed,
    budget: &mut TransactionBudget<'_>,
) -> Option<Arc<State>> {
    budget.spend();
    cx.session.count();
    let (snapshot, setup) = (deployments::set_up(cx, executor, &seed.setup).1?, seed.setup.clone());
    know_created(cx, &snapshot);
    let root = Arc::new(match cx.store.roots.first() {
        Some(base) => State::root_beside(base, snapshot, setup, &cx.session.meter),
        None => State::root(snapshot, setup, &cx.session.meter),
    });
    let mut seen = BTreeSet::new();
    for call in (0..seed.setup.steps().len()).filter_map(|at| seed.setup.call(at)) {
        let is_wanted =
            call.call.target == InstanceId::MAIN && !cx.feedbacks.successes.has(call.call) && seen.insert(call.call);
        if is_wanted && !seed.is_broken && !budget.is_spent() && cx.generator.senders.contains(&call.sender) {
            Repetition::new(root.clone()).call(
                cx,
                executor,
                Transaction { env: Default::default(), ..call.clone() },
                budget,
            );
        }
    }
    Some(root)
}
