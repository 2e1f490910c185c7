//! One transaction from start to end: run it, judge it, compute its facts, show them to each feedback, and keep what is new.

use super::{
    budget::TransactionBudget,
    context::Context,
    feedback::{Facts, Feedback, Novelty},
    keep::Uncommitted,
};
use bellwether_evm::evm::{Executor, Observation, Status};
use bellwether_search::{
    corpus::{Keys, State},
    search::KeepState,
};
use bellwether_world::{
    harness::{Action, Harness, HarnessKind},
    input::{InstanceId, Transaction},
    world::foundry::as_forge_calls,
};
use std::sync::Arc;

/// The number of calls that a whole test counts as, since no stage can edit its calls. Heuristic.
const TEST_LENGTH: usize = 16;

/// The result of a transaction.
#[derive(Default)]
pub(super) struct Executed {
    pub(crate) succeeded: bool,
    /// Whether it ran to its end, so that the executor's observation describes it.
    pub(crate) is_observed: bool,
    /// Whether the transaction hit a gas cap, so that the oracles skipped it.
    pub(crate) is_capped: bool,
    /// The resulting state, if a state-changing call succeeded and either the state was requested or the path is new.
    pub(crate) next: Option<Arc<State>>,
}

impl Context {
    /// Runs a transaction on a state, judges it, and keeps it as an entry if it shows something new.
    pub(super) fn execute(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        mut transaction: Transaction,
        keep: KeepState,
        budget: &mut TransactionBudget<'_>,
    ) -> Executed {
        budget.spend();
        if self.session.harness.is_test_call(transaction.call) {
            return self.run_test(executor, state, transaction);
        }
        self.direct(state, &mut transaction);
        if !self.session.harness.calls.restrict(&mut transaction) {
            return Executed::default();
        }
        let state = &match self.start_of(executor, state, &transaction) {
            Ok(start) => start,
            Err(rejection) => {
                self.session.count();
                self.record(executor, state, &transaction, &rejection);
                return Executed::default();
            }
        };
        let session = self.session.clone();
        let harness = &session.harness;
        let has_hashes = harness.calls.property(transaction.call).is_none() && self.keys.wants_hashes(transaction.call);
        executor.keep_preimages(harness.calls.property(transaction.call).is_none());
        let outcome = self.run_and_judge(executor, state, &transaction);
        executor.keep_preimages(false);
        tracing::trace!(
            depth = state.depth,
            planned = *state.setup == harness.setup,
            gas = outcome.gas,
            "{} → {}",
            transaction.to_json(&harness.calls),
            session.describe_outcome(&outcome)
        );
        if outcome.status == Status::Refused && outcome.gas > 0 {
            return Executed { is_capped: true, ..Executed::default() };
        }
        if executor.observation().may_depend_on_isolation {
            self.check_with_isolation(&state.snapshot, &transaction, &outcome);
        }
        self.record(executor, state, &transaction, &outcome);

        let novelty = Novelty::record(&session, &self.corpus, executor, state, &outcome);
        let facts = Facts {
            session: &session,
            executor,
            state,
            transaction: &transaction,
            outcome: &outcome,
            max_depth: self.max_depth,
            novelty,
        };
        self.show(&facts);
        let comes_nearer = self.comes_nearer(&facts);
        // An amount of zero often takes the same path as any other.
        let is_first_write = novelty.has_written
            && harness.calls.can_change_state(transaction.call)
            && !self.successes.has_written(transaction.call);
        let is_entry = novelty.new_path || novelty.covers_more || comes_nearer || is_first_write;
        if is_entry {
            self.add_entry(&facts, comes_nearer);
        }
        let (succeeded, keys) = (facts.succeeded(), self.keys.record_call(&facts, has_hashes, is_entry));
        let is_observed = outcome.status != Status::Refused;
        let ran = Uncommitted { transaction, outcome, new_path: novelty.new_path, keys };
        Executed { succeeded, is_observed, is_capped: false, next: self.next_state(executor, state, ran, keep) }
    }

    /// Like `execute`, for a caller that reads no operands from the observation.
    pub(super) fn execute_cheaply(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: Transaction,
        keep: KeepState,
        budget: &mut TransactionBudget<'_>,
    ) -> Executed {
        self.light_runs.are_allowed = self.uses("light-runs");
        let executed = self.execute(executor, state, transaction, keep, budget);
        self.light_runs.are_allowed = false;
        executed
    }

    /// Shows a transaction to each feedback, and to the session.
    fn show(&mut self, facts: &Facts<'_>) {
        let feedbacks: [&mut dyn Feedback; _] =
            [&mut self.generator, &mut self.target_calls, &mut self.leads, &mut self.frontier];
        for feedback in feedbacks {
            feedback.observe(facts);
        }
        self.evaluations.observe(facts, &self.frontier.passed_checks);
        self.discoveries += u64::from(facts.novelty.covers_more);
        self.stale = if facts.novelty.covers_more { 0 } else { self.stale + 1 };
        if facts.novelty.has_written && !self.puts_check_first {
            facts.session.sample_for_hints(facts.state, facts.transaction, facts.novelty.new_path);
        }
        publish(facts);
    }

    /// Whether a transaction came closer to an open branch than all before it.
    fn comes_nearer(&mut self, facts: &Facts<'_>) -> bool {
        let (approach, coverage) = (&mut self.search.approach, &facts.session.coverage);
        let is_nearer = facts.session.techniques.just_missed
            && !facts.executor.was_light()
            && approach.comes_nearer(facts.observation(), coverage);
        if facts.novelty.covers_more {
            approach.forget_taken(coverage);
        }
        is_nearer
    }

    /// Runs a test only to obtain the resulting state. The test contract's own session checks the result.
    fn run_test(&mut self, executor: &mut Executor, state: &Arc<State>, test: Transaction) -> Executed {
        let (session, root, test) = (&self.session, state.ancestor(0), as_forge_calls(test));
        session.count();
        let outcome =
            executor.execute(&root.snapshot, &session.harness.call(Action::Call(&test), root.snapshot.moment()));
        let succeeded = outcome.status == Status::Success;
        let after = || {
            Arc::new(State {
                length: TEST_LENGTH,
                ..State::after(&root, test, Keys::default(), executor.commit(), &session.meter)
            })
        };
        Executed { succeeded, next: succeeded.then(after), ..Executed::default() }
    }
}

/// Updates the records that all fuzzers of the session share.
fn publish(facts: &Facts<'_>) {
    let Facts { session, state, transaction, novelty, .. } = *facts;
    if novelty.covers_more {
        let (harness, observation) = (&session.harness, facts.observation());
        session.shared.reach().add(harness, observation, facts.succeeded(), state.sequence_with(transaction));
        // New paths through covered code never run out, so they do not keep a session awake.
        if concerns_contract(harness, transaction, observation) {
            session.refresh();
        }
    }
}

/// Whether a call involves the fuzzed contract. A dependency's own functions do not, and take long to cover.
fn concerns_contract(harness: &Harness, transaction: &Transaction, observation: &Observation) -> bool {
    let target = transaction.call.target;
    harness.kind() != HarnessKind::Contract
        || target == InstanceId::MAIN
        || harness.calls.is_created(target)
        || observation.blocks.iter().any(|block| harness.programs.get(block.program).contract == harness.contract)
}
