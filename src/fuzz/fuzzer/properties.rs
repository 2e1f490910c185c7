//! Properties: functions that state something about the world are called where that may have changed, and unit tests once.

use super::{budget::TransactionBudget, context::Context};
use crate::{
    corpus::{Keys, State},
    evm::{Executor, Outcome, SlotWrite},
    harness::Action,
    input::{CallId, Property, Transaction},
    search::KeepState,
};

use std::sync::Arc;

impl Context {
    /// The state that a transaction starts from. A test starts after `setUp()` and its prelude; a call that would make its sequence too
    /// long replaces the last one.
    pub(super) fn start_of(
        &self,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: &Transaction,
    ) -> Arc<State> {
        let harness = &self.session.harness;
        match (harness.calls.property(transaction.call), harness.calls.rules().max_calls) {
            (Some(kind), _) if !kind.holds_in_all_states() => {
                harness.calls.prelude(transaction).into_iter().fold(state.ancestor(0), |state, call| {
                    let (_, after) = harness.world.act(executor, &harness.calls, Action::Call(&call), &state.snapshot);
                    Arc::new(State::after(&state, call, Keys::default(), after, &self.session.meter))
                })
            }
            (None, Some(most)) if state.depth >= most => state.ancestor(most.saturating_sub(1)),
            _ => state.clone(),
        }
    }

    /// Notes how a call ended. A state in which a number is larger than before is worth starting from.
    pub(super) fn record(
        &mut self,
        executor: &Executor,
        state: &Arc<State>,
        transaction: &Transaction,
        outcome: &Outcome,
    ) {
        let kind = self.session.harness.calls.property(transaction.call);
        let ended = (outcome, executor.observation());
        if self.records.note(transaction.call, kind, ended, || state.sequence_with(transaction)) {
            self.keep_state(state);
        }
    }

    /// The properties that are about every state and may say something else after these writes.
    fn affected(&self, writes: &[SlotWrite]) -> impl Iterator<Item = &Property> {
        let properties = self.session.harness.calls.rules().properties.iter();
        let lasting = properties.filter(|property| property.kind.holds_in_all_states());
        lasting.filter(|property| self.property_reads.get(&property.call).is_none_or(|reads| reads.may_change(writes)))
    }

    /// Whether any property may say something else after these writes.
    pub(super) fn may_break_properties(&self, writes: &[SlotWrite]) -> bool {
        self.affected(writes).next().is_some()
    }

    /// Calls the properties that may say something else in the states to which the last step led.
    pub(super) fn check_properties(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        while let Some((state, writes)) = self.unchecked.pop() {
            let affected: Vec<Property> = self.affected(&writes).copied().collect();
            if budget.left() < affected.len() as u64 {
                self.unchecked.push((state, writes));
                return;
            }
            for property in affected {
                self.call_property(executor, &state, (property.call, 0), budget);
            }
        }
    }

    /// Calls a property with a row of its table, or with drawn arguments.
    pub(super) fn call_property(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        (property, row): (CallId, usize),
        budget: &mut TransactionBudget<'_>,
    ) {
        let mut transaction = self.generator.transaction(&mut self.rng, property);
        if let Some(rows) = self.session.harness.calls.rows(property) {
            transaction.arguments.clone_from(&rows[row]);
        }
        if self.session.harness.calls.is_created(property.target) {
            // Each instance has its own slots, so its reads are not remembered.
            for at in self.instances_of(state, property.target) {
                if !budget.is_over() {
                    self.execute(
                        executor,
                        state,
                        Transaction { at: Some(at), ..transaction.clone() },
                        KeepState::IfNewPath,
                        budget,
                    );
                }
            }
            return;
        }
        self.execute(executor, state, transaction, KeepState::IfNewPath, budget);
        self.property_reads.entry(property).or_default().learn(executor.observation(), &self.session.harness.programs);
    }
}
