//! Runs one transaction on a state, passes it to the oracles, and adds it to the corpus if it is interesting.

use super::{
    budget::TransactionBudget,
    context::{Context, InFlight},
    invariants::Unchecked,
    keys,
    sampling::SampleGroup,
    steer::distance_to_target,
};
use crate::{
    corpus::{Entry, Keys, Objective, PathInfo, Shared, State},
    evm::{Edge, Executor, FailureKind, Observation, Outcome, SlotWrite, Snapshot, Status, spread},
    finding::finding_id,
    fork::reads::{self, OnMiss},
    fuzz::session::Session,
    harness::{Action, Harness, HarnessKind},
    input::{CallId, CallTable, InstanceId, PropertyKind, Transaction},
    oracle::{SAMPLED, WriteGoal, fails_tests, is_stated},
    search::KeepState,
    witness::Checked,
    world::{foundry::as_forge_calls, is_deployer},
};
use alloy_primitives::{Address, Bytes, U256};
use rand::RngExt;
use std::{
    collections::{BTreeSet, hash_map::DefaultHasher},
    hash::{Hash, Hasher},
    sync::Arc,
};

/// The maximum gas charged for one run of an oracle's experiment. Heuristic.
const TRIAL_GAS: u64 = 200_000;

/// The result of a transaction.
#[derive(Default)]
pub(super) struct Executed {
    pub(crate) succeeded: bool,
    /// Whether the transaction hit a gas cap, so that the oracles skipped it.
    pub(crate) is_capped: bool,
    /// The resulting state, if a state-changing call succeeded and either the state was requested or the path is new.
    pub(crate) next: Option<Arc<State>>,
}

impl Context {
    /// The open objectives that a run nearly reached, each with its distance: edges and the oracles' write goals.
    /// Dispatcher edges are excluded, since calling another function takes them.
    fn missed_objectives(&self, executor: &Executor, outcome: &Outcome) -> Vec<(Objective, U256)> {
        let session = &self.session;
        let mut missed: Vec<(Objective, U256)> = Vec::new();
        let mut record_miss = |goal: Objective, cost: U256| match missed.iter_mut().find(|(known, _)| *known == goal) {
            Some((_, known)) => *known = cost.min(*known),
            None => missed.push((goal, cost)),
        };
        let mut before = None;
        let mut turns = 0;
        for branch in &executor.observation().branches {
            let edge = Edge::of(branch).other();
            let goal = Objective::Edge(edge);
            let turn = before.map(|context| Objective::EdgeInContext { context, edge });
            if branch.in_source {
                before = Some(Edge::of(branch));
            } else if self.selectors.contains(&branch.left) || self.selectors.contains(&branch.right) {
                continue;
            }
            if goal.is_open(&session.coverage) {
                record_miss(goal, branch.cost());
            }
            // The same edge in this context may be open even if the edge itself is not.
            if let Some(turn) = turn
                && turns < self.tuning.max_contexts_per_run
                && turn.is_open(&session.coverage)
            {
                turns += 1;
                record_miss(turn, branch.cost());
            }
        }
        for WriteGoal { program, pc, distance } in self.oracles.goals(executor, outcome) {
            let goal = Objective::ArbitraryWrite { program, pc };
            if goal.is_open(&session.coverage) {
                record_miss(goal, distance);
            }
        }
        missed
    }

    /// Adds the objectives that an entry missed to the queue. Returns whether it is the first entry to come to a branch at a
    /// target.
    pub(super) fn queue_objectives(&mut self, entry: &Arc<Entry>) -> bool {
        let session = &self.session;
        let (written, distance_to_target) =
            (|goal| is_written(session, goal), |goal| distance_to_target(session, goal));
        self.search.queue.add(entry, &session.coverage, written, distance_to_target)
    }

    /// Adds words that the contract stored to the dictionary.
    fn learn_words(&mut self, writes: &[SlotWrite]) {
        for write in writes.iter().filter(|write| write.value >= U256::from(self.tuning.least_learned_word)) {
            self.generator.dictionary.insert(write.value);
        }
    }

    /// Runs a transaction and counts its cost. Returns `None` if the run is inconclusive: it needed missing fork state,
    /// or hit its function's gas cap and could end differently with the full limit.
    pub(super) fn run_capped(
        &mut self,
        executor: &mut Executor,
        state: &Snapshot,
        transaction: &Transaction,
    ) -> Option<Outcome> {
        let harness = &self.session.harness;
        let call = harness.call(Action::Call(transaction), state.moment());
        // A unit test or an invariant has only one possible input.
        let has_other_inputs = harness.calls.property(transaction.call).is_none_or(PropertyKind::is_drawn);
        let may_cap = !self.is_uncapped && call.scripted.is_none() && has_other_inputs;
        let cap = self.cost.cap(transaction.call).or(self.has_untried_tests.then(|| self.cost.heavy_above()));
        let cap = cap.filter(|_| may_cap);
        let run = || match cap {
            Some(cap) => executor.run_with_gas(state, &call, cap),
            None => executor.run(state, &call),
        };
        let is_generated = has_other_inputs && !self.is_uncapped && state.chain().is_some();
        let policy = if is_generated { self.patience.next(transaction.call) } else { OnMiss::Wait };
        let (ran, has_waited) = reads::with_policy(policy, || reads::all_ran(run));
        if has_waited {
            self.patience.count_wait(transaction.call);
        }
        let outcome = ran.map_err(|missing| self.records.record_missing(transaction.call, missing)).ok()?;
        self.cost.count(transaction.call, &outcome, executor.observation());
        // A test continues after a subcall burns its gas, so burnt gas counts too.
        let is_test = self.session.harness.kind() != HarnessKind::Contract;
        let is_cut_short = |cap| executor.lacks_gas(&outcome, cap) || is_test && outcome.gas > cap / 2;
        (!cap.is_some_and(is_cut_short)).then_some(outcome)
    }

    /// Runs a transaction on a state and passes it to the oracles. A transaction that hits a gas cap ends as
    /// `Status::Refused` with nonzero gas.
    pub(super) fn run_and_judge(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: &Transaction,
    ) -> Outcome {
        let session = self.session.clone();
        session.count();
        self.in_flight = InFlight::Call(state.clone(), transaction.clone());
        let Some(outcome) = self.run_capped(executor, &state.snapshot, transaction) else {
            return Outcome::failed(Status::Refused, Bytes::new(), 1);
        };
        if outcome.status == Status::Success {
            session.shared.count_success();
            if !session.harness.programs.annotations().all.is_empty() {
                session.shared.tallies().variables.add(&session.harness, &state.setup, transaction.call, executor);
            }
        }
        self.credit.add(&session, executor, Some(transaction), &outcome);

        let path = executor.observation().path;
        let is_sampled = self.oracles.samples() && !session.is_support();
        let group = is_sampled.then(|| SampleGroup::of(transaction, executor, &outcome)).flatten();
        if is_sampled && outcome.status == Status::Success {
            Arc::make_mut(&mut self.oracles.roles).learn(&session.harness.calls, transaction, executor, &outcome);
        }
        let mut skipped = group.map_or(SAMPLED.map(|_| true), |group| self.sampling.skipped(group, self.clock));
        let revisiting = group.and_then(|group| self.sampling.revisit(group, skipped, state, self.clock));
        if let Some(oracle) = revisiting {
            skipped[oracle] = false;
        }
        self.sampling.postpone(group, skipped, state, transaction);
        let (violations, missing) = reads::with_last_miss(|| self.oracles.judge_without(skipped, executor, &outcome));
        missing.into_iter().for_each(|missing| self.records.record_missing(transaction.call, missing));
        for violation in violations {
            // Other oracles would mistake a test's cheatcodes, or force-sent ether, for an attacker's actions.
            let mut calls = state.ancestors().filter_map(|state| Some(&state.from.as_ref()?.1)).chain([transaction]);
            let is_test = |it: &Transaction| session.harness.is_test_call(it.call);
            if !is_stated(violation.oracle) && calls.any(|it| is_test(it) || session.harness.forces_ether(it)) {
                continue;
            }
            if !session.harness.calls.allows(transaction) {
                continue;
            }
            if fails_tests(violation.oracle) {
                let id = || finding_id(&session.harness, &violation);
                self.records.record_violation(transaction.call, violation, executor.observation(), id);
                self.invariants.record_violation(transaction.call, violation);
            }
            let fingerprint = || fingerprint(state, transaction, path, &session.harness.calls);
            let before = self.oracles.runs();
            // Discard the result of an earlier violation.
            self.oracles.take_triage();
            let confirm = || session.confirm_call(&mut self.oracles, state, transaction, violation);
            match reads::with_last_miss(|| session.claim(violation, Some((state, transaction)), fingerprint, confirm)) {
                (true, _) => session.refresh(),
                (false, Some(missing)) => self.records.record_missing(transaction.call, missing),
                (false, None) => match self.oracles.take_triage() {
                    Checked::Skipped(skip) => self.records.record_unjudged(transaction.call, violation.oracle, skip),
                    Checked::Held(()) if violation.oracle == "token-standard" => {
                        self.records.record_held_standard(transaction.call)
                    }
                    _ => {}
                },
            }
            let runs = self.oracles.runs() - before;
            self.cost.total += runs * outcome.gas.min(TRIAL_GAS);
            if revisiting.is_some_and(|oracle| SAMPLED[oracle] == violation.oracle) {
                self.sampling.count_revisit(runs);
            } else if let Some((group, oracle)) = group.zip(SAMPLED.iter().position(|id| *id == violation.oracle)) {
                self.sampling.count(group, oracle, runs, self.clock);
            }
        }
        outcome
    }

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
        let state = &self.start_of(executor, state, &transaction);
        let session = self.session.clone();
        let harness = &session.harness;
        let has_hashes = harness.calls.property(transaction.call).is_none() && self.keys.wants_hashes(transaction.call);
        executor.keep_preimages(has_hashes);
        let outcome = self.run_and_judge(executor, state, &transaction);
        executor.keep_preimages(false);
        if outcome.status == Status::Refused && outcome.gas > 0 {
            return Executed { is_capped: true, ..Executed::default() };
        }
        self.record(executor, state, &transaction, &outcome);
        let observation = executor.observation();
        let covers_more = session.cover(observation);
        if covers_more {
            self.learn_sender(&transaction, &observation.branches);
            let succeeded = outcome.status == Status::Success;
            session.shared.reach().add(harness, observation, succeeded, state.sequence_with(&transaction));
        }
        if self.guidance.is_on {
            self.guidance.schedule.count(observation);
        }
        self.stale = if covers_more { 0 } else { self.stale + 1 };
        // A stored overflow counts as a new path, so that the resulting state is kept.
        let stores = outcome.status == Status::Success && !observation.writes.is_empty();
        let wraps = if stores { wraps(observation) } else { 0 };
        let (path, edges, length) = (observation.path ^ wraps, observation.edges ^ wraps, observation.length);
        let new_path = (covers_more || !session.shared.knows_path(path))
            && self.corpus.wants(edges, length, covers_more)
            && session.shared.add_path(path, &session.meter);
        let comes_nearer =
            session.techniques.just_missed && self.search.approach.comes_nearer(observation, &session.coverage);
        let unpaid = observation.unpaid;
        self.record_codeless(observation, state, &transaction, new_path);
        self.record_unpaid(unpaid, state, &transaction, new_path);
        if outcome.status == Status::Success {
            let sender = transaction.sender;
            let balances = || [state.snapshot.balance(sender), executor.balance_after(sender)];
            self.withdrawals.record(&transaction, executor.observation(), new_path, &harness.calls, balances);
        }
        let is_change = |it: &SlotWrite| it.value != state.snapshot.slot(it.address, it.slot);
        let has_written = stores && executor.observation().writes.iter().any(is_change);
        if has_written {
            session.sample_accounting(state, &transaction, new_path);
        }
        let mut keys = Keys::default();
        if covers_more {
            self.search.approach.forget_taken(&session.coverage);
            // New paths through covered code never run out, so they do not keep a session awake.
            if concerns_contract(harness, &transaction, executor.observation()) {
                session.refresh();
            }
        }
        if new_path || covers_more || comes_nearer {
            let missed = self.missed_objectives(executor, &outcome);
            let taken = PathInfo { path, edges, length, covers_more, missed };
            let entry = Arc::new(Entry::new(state.clone(), transaction.clone(), taken, &session.meter));
            if comes_nearer {
                self.keep_start(state);
            }
            if self.queue_objectives(&entry) {
                // No other objective of the search is as close to a target.
                self.search.break_off();
            }
            if outcome.status == Status::Success {
                let is_writer = has_written && harness.calls.can_change_state(transaction.call);
                self.successes.add(&entry, is_writer, &mut self.rng);
            } else {
                self.successes.add_revert(&entry, executor.observation().blocks.len());
            }
            self.keep_entry(entry.clone());
            session.share(self.index, Shared::Entry(entry));
            self.follow_evictions();
        }
        if has_hashes && (new_path || covers_more || comes_nearer) {
            keys = keys::hashed(&transaction, &harness.calls, executor.observation());
        }
        self.keys.record_call(transaction.call, covers_more, &keys);

        let changes = outcome.status == Status::Success
            && harness.calls.can_change_state(transaction.call)
            && state.depth < self.max_depth;
        if !changes {
            self.keys.record_wanted(&keys.words, &transaction);
        }
        let is_asked = keep != KeepState::IfNewPath || new_path;
        let unchecked = changes.then(|| self.changes_to_check(executor)).flatten();
        let succeeded = outcome.status == Status::Success;
        if !changes || !(is_asked || unchecked.is_some()) {
            let waits = !changes && keep != KeepState::IfNewPath && outcome.status != Status::Refused;
            return Executed {
                succeeded,
                is_capped: false,
                next: waits.then(|| self.after_delay(executor, state, transaction)).flatten(),
            };
        }
        let snapshot = executor.commit();
        if !snapshot.has_created_the_same(&state.snapshot) {
            self.know_created(&snapshot);
        }
        let writes = &executor.observation().writes;
        // A state that was changed on a new path is worth starting from, whatever the change.
        let new_words = match keep {
            KeepState::IfNewPath | KeepState::Yes if is_asked => {
                self.corpus.new_words(&state.snapshot, &snapshot, writes)
            }
            _ => Vec::new(),
        };
        let is_new = !new_words.is_empty()
            || (new_path
                && state.snapshot.differs_at(&snapshot, writes.iter().map(|write| (write.address, write.slot))));
        self.search.writers.record(&mut self.rng, state, &transaction, &snapshot, writes);
        if is_new && session.techniques.dictionary {
            self.learn_words(writes);
        }
        if has_hashes && !(new_path || covers_more || comes_nearer) {
            keys = keys::hashed(&transaction, &harness.calls, executor.observation());
        }
        if is_new {
            self.oracles.record_made(&transaction, &harness.calls);
            keys = keys.with_returned(keys::returned(&transaction, &harness.calls, &outcome));
        }
        let next = Arc::new(State::after(state, transaction, keys, snapshot, &session.meter));
        // A test's author chooses its senders, so no attacker acts there.
        if is_new && new_path && !harness.calls.has_handlers() {
            self.withdrawals.follow(&next);
        }
        if is_new {
            self.keep_state(&next);
            self.search.queue.reactivate(&next, &new_words);
        }
        if let Some(changes) = unchecked {
            // The invariants run after this step, because the search still needs the observation.
            self.invariants.unchecked.push(Unchecked { state: next.clone(), changes, is_new });
        }
        Executed { succeeded, is_capped: false, next: is_asked.then_some(next) }
    }

    /// Runs a call with detailed tracing. The call is charged to the budget, but only its observation is kept.
    pub(super) fn peek_in_detail(
        &mut self,
        executor: &mut Executor,
        snapshot: &Snapshot,
        transaction: &Transaction,
        budget: &mut TransactionBudget<'_>,
    ) -> Option<Outcome> {
        budget.spend();
        self.session.count();
        executor.set_detailed(true);
        let outcome = self.run_capped(executor, snapshot, transaction);
        executor.set_detailed(false);
        outcome
    }

    /// Runs a test only to obtain the resulting state. The test contract's own session checks the result.
    fn run_test(&mut self, executor: &mut Executor, state: &Arc<State>, test: Transaction) -> Executed {
        let (session, root, test) = (&self.session, state.ancestor(0), as_forge_calls(test));
        session.count();
        let outcome = executor.run(&root.snapshot, &session.harness.call(Action::Call(&test), root.snapshot.moment()));
        let succeeded = outcome.status == Status::Success;
        let after = || Arc::new(State::after(&root, test, Keys::default(), executor.commit(), &session.meter));
        Executed { succeeded, is_capped: false, next: succeeded.then(after) }
    }

    /// Keeps the state from which a run came closer to an objective, since further calls may come closer still.
    fn keep_start(&mut self, state: &Arc<State>) {
        if state.depth > 0 && !self.corpus.states.iter().any(|kept| Arc::ptr_eq(kept, state)) {
            self.keep_state(state);
        }
    }

    /// Keeps a state to start from, and shares it with the other fuzzers.
    pub(super) fn keep_state(&mut self, state: &Arc<State>) {
        let rng = &mut self.rng;
        self.corpus.keep_state(state.clone(), |count| rng.random_range(0..count));
        self.session.share(self.index, Shared::State(state.clone()));
        self.follow_evictions();
    }
}

/// Whether a call involves the fuzzed contract. A dependency's own functions do not, and take long to cover.
fn concerns_contract(harness: &Harness, transaction: &Transaction, observation: &Observation) -> bool {
    let target = transaction.call.target;
    harness.kind() != HarnessKind::Contract
        || target == InstanceId::MAIN
        || harness.calls.is_created(target)
        || observation.blocks.iter().any(|it| harness.programs.get(it.program).contract == harness.contract)
}

/// A hash of the set of instructions that overflowed. 0 if none did, or arithmetic is not instrumented.
fn wraps(observation: &Observation) -> u64 {
    let wraps = observation.failures.iter().filter(|failure| matches!(failure.kind, FailureKind::Wrap(_)));
    let sites: BTreeSet<u64> = wraps.map(|wrap| u64::from(wrap.program.0) << 32 | u64::from(wrap.pc)).collect();
    // Inverted to differ from the edge numbers, which go into the same hash.
    sites.into_iter().fold(0, |hash, site| hash ^ spread(!site))
}

/// The sender of an earlier call, relative to the last sender. All other users are interchangeable.
#[derive(Hash, PartialEq, Eq, PartialOrd, Ord)]
enum Caller {
    Same,
    Deployer,
    Another,
}

/// A fingerprint of how a call was reached: its path, the functions called before it, their senders, and whether
/// another sender passed its sender's address, which may be a gift or a grant.
fn fingerprint(before: &State, last: &Transaction, path: u64, calls: &CallTable) -> u64 {
    let caller = |sender: Address| match sender {
        same if same == last.sender => Caller::Same,
        other if is_deployer(other) => Caller::Deployer,
        _ => Caller::Another,
    };
    let made = before.ancestors().filter_map(|state| state.from.as_ref());
    let gives = |call: &Transaction| call.sender != last.sender && call.names(last.sender, calls);
    let made: BTreeSet<(CallId, Caller, bool)> =
        made.map(|(_, call)| (call.call, caller(call.sender), gives(call))).collect();
    let mut hasher = DefaultHasher::new();
    (path, is_deployer(last.sender), made).hash(&mut hasher);
    hasher.finish()
}

/// Whether the branch or write that decides an objective is in the source, not generated by the compiler.
fn is_written(session: &Session, goal: Objective) -> bool {
    let (program, pc) = match goal {
        Objective::Edge(Edge { program, pc, .. }) | Objective::EdgeInContext { edge: Edge { program, pc, .. }, .. } => {
            (program, pc)
        }
        Objective::ArbitraryWrite { program, pc } => (program, pc),
        Objective::StorageValue { .. } => return true,
    };
    session.harness.programs.get(program).is_in_source(pc)
}
