//! Takes over the states of the session before an edit. Those that need no call come at once. Then the calls that ran the
//! edited code run again, each from its state.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::{
    fuzzer::{
        budget::TransactionBudget,
        context::Context,
        created::know_created,
        deployments,
        deployments::keep_root,
        experience::{know_accounts_of, record_experience},
        migration::{Migration, OutOfBudget},
    },
    session::priority::Priority,
    work::{Meter, SECOND},
};
use bellwether_evm::evm::Executor;
use bellwether_search::{
    corpus::{Entry, Shared, State},
    search::KeepState,
};
use std::{collections::VecDeque, sync::Arc};

/// The most entries and further states that are taken over beside the examples. Heuristics.
const MAX_ENTRIES: usize = 64;
const MAX_STATES: usize = 256;
/// After this much work, the stage takes turns with the others. Heuristic.
const URGENT_WORK: u64 = SECOND / 4;

#[derive(Default)]
pub(super) struct Migrate {
    migration: Option<Migration>,
    left: VecDeque<Item>,
    work: u64,
}

/// A part of the old session.
enum Item {
    Example(Arc<State>),
    /// An entry that may run the edit.
    Entry(Arc<Entry>),
    State(Arc<State>),
}

impl Stage for Migrate {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        if self.is_urgent(cx) {
            return Claim::First;
        }
        let goal = if cx.goals.puts_check_first { GoalKind::ReplayForNewCheck } else { GoalKind::Replay };
        Claim::For(goal).when(self.migration.is_some())
    }

    fn priority(&self, cx: &Context) -> Priority {
        if self.is_urgent(cx) && cx.session.is_due_for_edit() { Priority::Corpus } else { Priority::Search }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let _phase = tracing::trace_span!(target: "phase", "replay").entered();
        let Some(migration) = &mut self.migration else { return self.start(cx, executor, budget) };
        let meter = Meter::start();
        let left = budget.left();
        while let Some(item) = self.left.front()
            && budget.left() == left
            && item.take_over(migration, cx, executor, budget).is_ok()
        {
            self.left.pop_front();
        }
        self.work += meter.read(left - budget.left());
        if self.left.is_empty() {
            self.finish(cx);
        }
    }
}

impl Migrate {
    fn is_urgent(&self, cx: &Context) -> bool {
        match self.migration {
            Some(_) => self.work < URGENT_WORK,
            None => cx.session.settings.keeps_states && cx.session.shared.kept_states().change.is_some(),
        }
    }

    fn start(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let session = cx.session.clone();
        let Some(handover) = session.shared.kept_states().handover.clone() else { return };
        let old_setup = handover.setup_of(&handover.experience.root, &session.harness);
        if cx.store.roots.is_empty()
            && let (_, Some(snapshot)) = deployments::set_up(cx, executor, &old_setup)
        {
            keep_root(cx, Arc::new(State::root(snapshot, old_setup, &session.meter)));
        }
        let Some(change) = session.shared.kept_states().change.take() else { return };
        let Some(root) = cx.store.roots.first() else { return self.finish(cx) };
        let mut migration = Migration::new(handover, &change, &session, root);
        if migration.has_same_root() && migration.handover.harness.calls.rules() == session.harness.calls.rules() {
            know_accounts_of(&mut cx.generator, &migration.handover.experience);
        }

        let mut no_calls = TransactionBudget::new(0, &|| false);
        self.left = items(&migration).into();
        let count = self.left.len();
        self.left
            .retain(|item| budget.is_stopped() || item.take_over(&mut migration, cx, executor, &mut no_calls).is_err());
        tracing::debug!(
            world = session.harness.told_world(),
            swapped = count - self.left.len(),
            left = self.left.len(),
            "states kept"
        );
        self.migration = Some(migration);
    }

    fn finish(&mut self, cx: &Context) {
        self.migration = None;
        record_experience(cx);
        cx.session.shared.kept_states().handover = None;
    }
}

/// What is taken over. Calls that may run the edit come first, of those the ones that succeeded, and short sequences
/// before long ones.
fn items(migration: &Migration) -> Vec<Item> {
    let mut entries = Vec::new();
    let mut states = Vec::new();
    for shared in &migration.handover.corpus {
        match shared {
            Shared::Entry(entry) if migration.affects(entry.transaction.call) => {
                entries.push(Item::Entry(entry.clone()));
            }
            Shared::Entry(_) => {}
            Shared::State(state) => states.push(Item::State(state.clone())),
        }
    }
    entries.truncate(MAX_ENTRIES);
    let stride = states.len().div_ceil(MAX_STATES).max(1);

    let mut items = Vec::from_iter(migration.handover.experience.examples.iter().cloned().map(Item::Example));
    items.extend(entries);
    items.sort_by_key(|item| (!item.may_run_edit(migration), matches!(item, Item::Entry(_)), item.state().rank()));
    items.extend(states.into_iter().step_by(stride));
    items
}

impl Item {
    fn state(&self) -> &Arc<State> {
        match self {
            Self::Example(state) | Self::State(state) => state,
            Self::Entry(entry) => &entry.state,
        }
    }

    fn may_run_edit(&self, migration: &Migration) -> bool {
        matches!(self, Self::Entry(_))
            || self.state().from.as_ref().is_some_and(|(_, call)| migration.affects(call.call))
    }

    fn take_over(
        &self,
        migration: &mut Migration,
        cx: &mut Context,
        executor: &mut Executor,
        budget: &mut TransactionBudget<'_>,
    ) -> Result<(), OutOfBudget> {
        let Some(state) = migration.state(cx, executor, self.state(), budget)? else { return Ok(()) };
        if let Self::Entry(entry) = self {
            if budget.is_spent() {
                return Err(OutOfBudget);
            }
            if let Some(call) = migration.adaptation.transaction(&entry.transaction) {
                cx.execute(executor, &state, call, KeepState::IfNewPath, budget);
            }
            return Ok(());
        }
        if matches!(self, Self::Example(_)) {
            for variable in cx.feedbacks.examples.add(&state, &cx.generator.calls, &mut cx.rng) {
                cx.goals.frontier.wake(variable);
            }
        }
        know_created(cx, &state.snapshot);
        cx.store.keep_state(&cx.session, &state, &mut cx.rng);
        Ok(())
    }
}
