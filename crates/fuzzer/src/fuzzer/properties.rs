//! Calls properties: invariants after state changes that may affect them, and unit tests once.

use super::{budget::TransactionBudget, context::Context};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Stage,
    evm::{Changes, Executor, Observation, Outcome, Status},
};
use bellwether_search::{
    corpus::{Keys, State},
    search::KeepState,
};
use bellwether_world::{
    harness::{Action, Harness, HarnessKind},
    input::{CallId, InstanceId, PropertyKind, Transaction},
};
use std::sync::Arc;

/// The first transactions, in which accounts are learned from a `setUp()` that calls `svm`, and the most accounts. Heuristics.
const LEARNING: u64 = 64;
const MAX_ACCOUNTS: usize = 16;

impl Context {
    /// The state that a transaction starts from. A test starts after `setUp()` and its prelude; a call that would make its sequence too
    /// long replaces the last one. The error is that of a `setUp()` which rejects the test's inputs.
    pub(super) fn start_of(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: &Transaction,
    ) -> Result<Arc<State>, Box<Outcome>> {
        let harness = &self.session.harness;
        match (harness.calls.property(transaction.call), harness.calls.rules().max_calls) {
            (Some(kind), _) if !kind.holds_in_all_states() => {
                let mut state = state.ancestor(0);
                for call in harness.calls.prelude(transaction) {
                    let learns_holders = self.clock < LEARNING && call.is_symbolic_setup(&harness.calls);
                    executor.keep_preimages(learns_holders);
                    let (outcome, after) =
                        harness.world.act(executor, &harness.calls, Action::Call(&call), &state.snapshot);
                    executor.keep_preimages(false);
                    if learns_holders {
                        add_holders(&mut self.generator.accounts, executor.observation());
                    }
                    if outcome.status != Status::Success && call.is_symbolic_setup(&harness.calls) {
                        return Err(Box::new(outcome));
                    }
                    state = Arc::new(State::after(&state, call, Keys::default(), after, &self.session.meter));
                }
                Ok(state)
            }
            (None, Some(most)) if state.depth >= most => Ok(state.ancestor(most.saturating_sub(1))),
            _ => Ok(state.clone()),
        }
    }

    /// Records a call's outcome. A state in which an optimization property reaches a new maximum is kept.
    pub(super) fn record(
        &mut self,
        executor: &Executor,
        state: &Arc<State>,
        transaction: &Transaction,
        outcome: &Outcome,
    ) {
        let kind = self.session.harness.calls.property(transaction.call);
        let harness = &self.session.harness;
        // Each created instance has its own slots, so its reads are not remembered.
        if kind.is_some_and(PropertyKind::holds_in_all_states) && !harness.calls.is_created(transaction.call.target) {
            self.invariants.learn(transaction.call, executor, &harness.programs);
        }
        if kind.is_none() && outcome.status == Status::Success && ran_other_code(harness, transaction.call, executor) {
            return;
        }
        if self.records.record(transaction.call, kind, (outcome, executor), || state.sequence_with(transaction)) {
            self.keep_state(state);
        }
    }

    /// The invariants that may end differently after these changes.
    fn affected<'a>(&'a self, changes: &'a Changes) -> impl Iterator<Item = CallId> + 'a {
        let properties = self.session.harness.calls.rules().properties.iter();
        let invariants =
            properties.filter(|property| property.kind.holds_in_all_states()).map(|property| property.call);
        invariants.filter(|call| self.invariants.is_affected(*call, changes))
    }

    /// The changes of the last call, if they may break an invariant.
    pub(super) fn changes_to_check(&self, executor: &Executor) -> Option<Changes> {
        let mut properties = self.session.harness.calls.rules().properties.iter();
        let changes = properties.any(|property| property.kind.holds_in_all_states()).then(|| executor.changes());
        changes.filter(|changes| self.affected(changes).next().is_some())
    }

    /// Calls the invariants in the states to which the last step led.
    pub(super) fn check_properties(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        while let Some(unchecked) = self.invariants.next(self.cost.total - self.cost.fast) {
            let mut affected: Vec<CallId> = self.affected(&unchecked.changes).collect();
            affected.retain(|call| !self.invariants.is_skipped(*call, &self.session, &mut self.rng));
            if budget.left() < affected.len() as u64 {
                return self.invariants.unchecked.push(unchecked);
            }
            let before = self.cost.total;
            for invariant in affected {
                self.call_property(executor, &unchecked.state, (invariant, 0), budget);
            }
            self.invariants.gas += self.cost.total - before;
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
        self.execute_cheaply(executor, state, transaction, KeepState::IfNewPath, budget);
    }
}

/// Adds the mapping keys of a `setUp()` that may be accounts, such as `address(0x1001)`.
fn add_holders(accounts: &mut Vec<Address>, setup: &Observation) {
    for preimage in setup.preimages.iter().filter(|preimage| preimage.bytes.len() == 64) {
        let key = U256::from_be_slice(&preimage.bytes[..32]);
        let account = Address::from_word(key.into());
        if (9..=160).contains(&key.bit_len()) && accounts.len() < MAX_ACCOUNTS && !accounts.contains(&account) {
            accounts.push(account);
        }
    }
}

/// Whether a call of the fuzzed contract returned without running its code, as after an upgrade or a self-destruct.
fn ran_other_code(harness: &Harness, call: CallId, executor: &Executor) -> bool {
    let own = harness.programs.id(harness.contract, Stage::Runtime);
    call.target == InstanceId::MAIN
        && harness.kind() == HarnessKind::Contract
        && executor.kept_blocks().iter().all(|visit| visit.program != own)
}
