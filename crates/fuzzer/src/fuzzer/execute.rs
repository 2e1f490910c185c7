//! One transaction from start to end: run it, ask the goals, ask the feedbacks, and store what is new.

use crate::{
    fuzzer::{
        budget::TransactionBudget,
        context::Context,
        created,
        effort::Effort,
        facts::{Facts, Novelty, can_vary},
        feedbacks::successes::Successes,
        judge::{JudgedCall, isolation::check_with_isolation},
        keep::{Uncommitted, add_entry, next_state},
        properties,
        runner::InFlight,
    },
    session::{Session, hints::sample_for_hints},
};
use bellwether_evm::evm::{Executor, Observation, Outcome, Status};
use bellwether_search::{
    corpus::{Keys, LocalCorpus, State},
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
        transaction: Transaction,
        keep: KeepState,
        budget: &mut TransactionBudget<'_>,
    ) -> Executed {
        self.execute_with(Effort::Usual, executor, state, transaction, keep, budget)
    }

    /// The same with more or less effort.
    pub(super) fn execute_with(
        &mut self,
        effort: Effort,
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
        let Some(state) = &self.prepare(executor, state, &mut transaction) else { return Executed::default() };
        let session = self.session.clone();

        // Run.
        let is_property = session.harness.calls.property(transaction.call).is_some();
        executor.keep_preimages(!is_property);
        let outcome = self.run_and_judge(effort, executor, state, &transaction);
        executor.keep_preimages(false);
        let Some(outcome) = outcome else { return Executed { is_capped: true, ..Executed::default() } };
        properties::record(self, executor, state, &transaction, &outcome);
        let facts = Facts {
            session: &session,
            executor,
            state,
            transaction: &transaction,
            outcome: &outcome,
            max_depth: self.store.max_depth,
            novelty: Novelty::record(&session, &self.store.corpus, executor, state, &outcome),
        };

        // Ask the goals and the feedbacks.
        let is_nearer = self.goals.observe(&facts, &mut self.progress);
        let is_new = self.feedbacks.observe(&facts, &mut self.generator, &mut self.progress);
        self.progress.count_call(facts.novelty.covers_more);
        publish(&facts, self.goals.puts_check_first);

        // Store.
        if is_new || is_nearer {
            add_entry(self, &facts, is_nearer);
        }
        let keys = self.feedbacks.keys.record_call(&facts, is_new || is_nearer);
        let succeeded = facts.succeeded();
        let is_observed = outcome.status != Status::Refused;
        let ran = Uncommitted { new_path: facts.novelty.new_path, transaction, outcome, keys };
        let next = next_state(self, executor, state, ran, keep);
        self.follow_evictions();
        Executed { succeeded, is_observed, is_capped: false, next }
    }

    /// Runs a transaction on a state, and has it judged. `None` if the run was inconclusive, as under a gas cap.
    pub(super) fn run_and_judge(
        &mut self,
        effort: Effort,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: &Transaction,
    ) -> Option<Outcome> {
        let outcome = self.run(effort, executor, state, transaction)?;
        let session = &*self.session;
        self.generator.count_svm_draws(transaction, executor.observation());
        self.feedbacks.credit.add_call(session, &state.setup, transaction, executor, &outcome);

        let clock = self.progress.clock;
        let call = JudgedCall { session, executor, state, transaction, outcome: &outcome, effort, clock };
        let violations = self.judge.judge(call, &mut self.runner, &mut self.progress);
        self.goals.add_violations(session, transaction.call, &violations, executor, &mut self.progress);
        if outcome.status == Status::Success && executor.observation().may_depend_on_isolation {
            check_with_isolation(session, &mut self.runner.records, &state.snapshot, transaction);
        }
        Some(outcome)
    }

    /// Fits a transaction to its world, and returns the state that it starts from. `None` if the world rejects it.
    fn prepare(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: &mut Transaction,
    ) -> Option<Arc<State>> {
        created::direct(self, state, transaction);
        if !self.session.harness.calls.restrict(transaction) {
            return None;
        }
        match properties::start_of(self, executor, state, transaction) {
            Ok(start) => Some(start),
            Err(rejection) => {
                self.session.count();
                properties::record(self, executor, state, transaction, &rejection);
                None
            }
        }
    }

    fn run(
        &mut self,
        effort: Effort,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: &Transaction,
    ) -> Option<Outcome> {
        let session = &*self.session;
        session.count();
        if let Some(edit) = &session.edit {
            edit.log_first_transaction();
        }
        self.runner.in_flight = InFlight::Call(state.clone(), transaction.clone());
        let outcome = if effort == Effort::Light && self.uses("light-runs") {
            self.runner.run_lightly(&session.harness, executor, &state.snapshot, transaction, |executor, outcome| {
                needs_operands(session, &self.feedbacks.successes, &self.store.corpus, transaction, executor, outcome)
            })
        } else {
            self.runner.run(&session.harness, executor, &state.snapshot, transaction)
        }?;
        tracing::trace!(
            depth = state.depth,
            planned = *state.setup == session.harness.setup,
            gas = outcome.gas,
            "{} → {}",
            transaction.to_json(&session.harness.calls),
            session.describe_outcome(&outcome)
        );
        Some(outcome)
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

/// Whether an oracle, a report or the search may read the operands of the executor's last run.
fn needs_operands(
    session: &Session,
    successes: &Successes,
    corpus: &LocalCorpus,
    transaction: &Transaction,
    executor: &Executor,
    outcome: &Outcome,
) -> bool {
    let calls = &session.harness.calls;
    let observation = executor.observation();
    let is_test = calls.property(transaction.call).is_some();
    let is_usual_revert = successes.has(transaction.call) && (!is_test || outcome.is_given_up());
    if !observation.failures.is_empty() || outcome.status != Status::Success && !is_usual_revert {
        return true;
    }
    if is_test {
        // Most inputs of a long test take a path of their own.
        return can_vary(calls, transaction) && session.coverage.would_grow(observation);
    }
    !session.shared.knows_path(observation.path) && corpus.wants(observation.edges, observation.length, false)
}

/// Updates the records that all fuzzers of the session share. Hints wait while a new check comes first.
fn publish(facts: &Facts<'_>, puts_check_first: bool) {
    let Facts { session, state, transaction, novelty, .. } = *facts;
    if novelty.has_written && !puts_check_first {
        sample_for_hints(session, state, transaction, novelty.new_path);
    }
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
