//! A [`Trial`] looks for calls that break rules, in one world. It replays a corpus, which has each path once, and walks on from
//! those states. It attacks successful calls: a stranger repeats them, and they are repeated behind closed locks.
//!
//! It does not know the rules. An [`Observer`] learns them from its calls, or checks them.

use crate::{
    call::ObservedCall,
    cells::Cells,
    effect::Effect,
    lock::Lock,
    reader::{Executed, Reader, name_writes},
    state::State,
    stranger::copies_by_stranger,
    terms::Terms,
    walk::Walker,
};
use bellwether_evm::evm::{Call, Observation, Snapshot, Status};
use bellwether_oracle::experiment::Access;
use bellwether_world::{
    harness::{Checkpoints, Harness},
    input::{CallId, EnvStep, Sequence, Setup, Transaction},
    world::STRANGER,
};
use rand::RngExt;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

// These limits are heuristics.
/// The gas of one turn, after which a trial can be paused.
pub const TURN_GAS: u64 = 20_000_000;
/// The most replayed states that are kept, so that a common prefix runs once.
const MAX_STATES: usize = 3_000;
/// The most sequences that wait for their replay.
const MAX_BACKLOG: usize = 4_000;
/// The most calls in a sequence, and in one walk.
const MAX_DEPTH: usize = 60;
const WALK: usize = 24;
/// The first calls of a function with the same effects that are all attacked. Of the later ones, one in this many is.
const ALWAYS_ATTACKED: u32 = 6;
const LATER_ATTACKS: u32 = 8;
/// The calls that are tried in order to close a lock before one call. The first call of a function with some effects gets more,
/// since it may be the only one.
const LOCK_ATTEMPTS: usize = 2;
const FIRST_LOCK_ATTEMPTS: usize = 8;
/// The days after which most deadlines have passed.
const LONG_WAIT_DAYS: u64 = 400;
/// The gas that stands for the work around a step that executes nothing.
const IDLE_GAS: u64 = 50_000;

pub trait Observer {
    /// Whether walks should prefer a call, and attack it every time.
    fn favours(&self, _: &Observation) -> bool {
        false
    }

    /// Called for each deployment, and for each successful call.
    fn observe(&mut self, step: Step<'_>, reader: &mut Reader<'_>);

    #[expect(private_interfaces, reason = "only this crate learns locks")]
    fn observe_revert(&mut self, _function: String, _locks: Vec<Lock>) {}

    /// A call has succeeded without changing anything, while these locks were closed.
    #[expect(private_interfaces, reason = "only this crate learns locks")]
    fn observe_idle_success(&mut self, _function: String, _locks: BTreeSet<Lock>) {}
}

/// A deployment or a successful call.
pub struct Step<'a> {
    /// `None` if it has changed no term.
    pub observed: Option<ObservedCall>,
    /// The state before it, the call and its output; `None` for a deployment.
    pub(crate) execution: Option<(&'a Snapshot, &'a Call, &'a [u8])>,
    pub(crate) state: &'a State,
}

impl Step<'_> {
    /// The setup and the calls up to here.
    pub fn sequence(&self) -> Sequence {
        self.state.sequence()
    }

    /// `None` for a deployment.
    pub fn transaction(&self) -> Option<&Transaction> {
        self.state.last_call()
    }
}

pub struct Trial {
    harness: Arc<Harness>,
    terms: Arc<Terms>,
    cells: Cells,
    progress: Progress,
}

struct Progress {
    backlog: VecDeque<Sequence>,
    /// The replayed states, each with the indices of those that follow it.
    tree: Vec<(Arc<State>, Vec<usize>)>,
    /// The index of the state after each setup; `None` if that fails.
    roots: Vec<(Setup, Option<usize>)>,
    checkpoints: Checkpoints,
    walker: Walker,
    /// How often each function has had some effects.
    counts: BTreeMap<(CallId, BTreeSet<Effect>), u32>,
    replay_gas: u64,
    walk_gas: u64,
}

/// One turn of a trial.
struct Turn<'a> {
    progress: &'a mut Progress,
    reader: Reader<'a>,
    observer: &'a mut dyn Observer,
}

impl Trial {
    pub fn new(harness: Arc<Harness>, terms: Arc<Terms>, seed: u64) -> Self {
        let planned = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
        let progress = Progress {
            backlog: VecDeque::from([planned]),
            tree: Vec::new(),
            roots: Vec::new(),
            checkpoints: Checkpoints::default(),
            walker: Walker::new(&harness, seed),
            counts: BTreeMap::new(),
            replay_gas: 0,
            walk_gas: 0,
        };
        Self { harness, terms, cells: Cells::default(), progress }
    }

    /// Queues sequences for a replay. A setup that leaves steps out is skipped, since anyone may then initialize the contract.
    pub fn add(&mut self, sequences: impl IntoIterator<Item = Sequence>) {
        let planned_steps = self.harness.setup.steps().len();
        let whole = sequences.into_iter().filter(|sequence| sequence.setup.steps().len() >= planned_steps);
        self.progress.backlog.extend(whole.take(MAX_BACKLOG.saturating_sub(self.progress.backlog.len())));
    }

    /// Like [`add`](Self::add), before all others.
    pub fn add_urgent(&mut self, sequences: impl IntoIterator<Item = Sequence>) {
        let waiting = self.progress.backlog.len();
        self.add(sequences);
        self.progress.backlog.rotate_left(waiting);
    }

    pub fn has_backlog(&self) -> bool {
        !self.progress.backlog.is_empty()
    }

    /// The work so far, in gas.
    pub fn gas(&self) -> u64 {
        self.progress.replay_gas + self.progress.walk_gas
    }

    /// Works for about this much gas, half of it on replays. Returns the number of transactions.
    pub fn run(&mut self, gas: u64, observer: &mut dyn Observer, stop: &dyn Fn() -> bool) -> u64 {
        let reader = Reader::new(&self.harness, &self.terms, &mut self.cells, self.harness.executor());
        let mut turn = Turn { progress: &mut self.progress, reader, observer };
        while turn.reader.gas < gas && !stop() {
            let start = turn.reader.gas;
            let progress = &mut *turn.progress;
            let is_replay_due = progress.replay_gas <= progress.walk_gas || !progress.walker.can_walk();
            if let Some(sequence) = progress.backlog.pop_front_if(|_| is_replay_due) {
                turn.replay(&sequence);
                turn.progress.replay_gas += turn.reader.gas - start;
            } else {
                turn.walk();
                turn.reader.gas += IDLE_GAS;
                turn.progress.walk_gas += turn.reader.gas - start;
            }
        }
        turn.reader.runs()
    }
}

impl Turn<'_> {
    fn replay(&mut self, sequence: &Sequence) {
        let known = self.progress.roots.iter().find(|(setup, _)| *setup == sequence.setup).map(|(_, root)| *root);
        let Some(root) = known.unwrap_or_else(|| self.deploy(&sequence.setup)) else { return };
        let mut node = Some(root);
        let mut state = self.progress.tree[root].0.clone();
        for transaction in &sequence.transactions {
            let tree = &self.progress.tree;
            let children = node.map_or(&[][..], |node| &tree[node].1);
            if let Some(child) = children.iter().find(|child| tree[**child].0.last_call() == Some(transaction)) {
                node = Some(*child);
                state = tree[*child].0.clone();
                continue;
            }
            state = self.step_and_attack(&state, transaction);
            node = node.and_then(|parent| self.keep(parent, &state));
        }
    }

    /// Adds a state to the tree, unless that is full.
    fn keep(&mut self, parent: usize, state: &Arc<State>) -> Option<usize> {
        let tree = &mut self.progress.tree;
        let index = tree.len();
        (index < MAX_STATES).then(|| {
            tree.push((state.clone(), Vec::new()));
            tree[parent].1.push(index);
            index
        })
    }

    fn deploy(&mut self, setup: &Setup) -> Option<usize> {
        if self.progress.tree.len() >= MAX_STATES {
            return None;
        }
        let Reader { harness, terms, cells, account, executor, gas, .. } = &mut self.reader;
        let (_, snapshot) = harness.set_up_from(executor, setup, &mut self.progress.checkpoints, |step| {
            // Most of a deployment's gas pays for its code, which takes no time.
            *gas += IDLE_GAS + step.outcome.gas / 8;
            name_writes(cells, terms, *account, [step.before, step.after], step.executor);
        });
        let root = snapshot.map(|snapshot| {
            let values = self.reader.values_in(&snapshot);
            let observed = self.reader.deployment(&values);
            let state = State::after_setup(setup, snapshot, values);
            self.observer.observe(Step { observed, execution: None, state: &state }, &mut self.reader);
            self.progress.walker.add_root(&state);
            self.progress.tree.push((state, Vec::new()));
            self.progress.tree.len() - 1
        });
        self.progress.roots.push((setup.clone(), root));
        root
    }

    fn walk(&mut self) {
        let Some(mut state) = self.progress.walker.start().filter(|state| state.depth < MAX_DEPTH) else { return };
        for transaction in self.progress.walker.imitation(self.reader.harness, &state) {
            state = self.advance(state, &transaction);
        }
        for _ in 0..WALK.min(MAX_DEPTH.saturating_sub(state.depth)) {
            let Some(transaction) = self.progress.walker.next_call(&self.reader, &state) else { continue };
            state = self.advance(state, &transaction);
        }
    }

    /// The state after a call. A reverted call would only lengthen the sequence, so it is left out.
    fn advance(&mut self, state: Arc<State>, transaction: &Transaction) -> Arc<State> {
        let next = self.step_and_attack(&state, transaction);
        if Arc::ptr_eq(&next.values, &state.values) { state } else { next }
    }

    /// Runs a call, attacks it if it is due, and returns the next state.
    fn step_and_attack(&mut self, before: &Arc<State>, transaction: &Transaction) -> Arc<State> {
        let mut executed = self.execute(before, transaction);
        let state = before.then(transaction, executed.snapshot.clone(), executed.values.clone());
        let harness = self.reader.harness;
        let is_favoured = self.observer.favours(self.reader.executor.observation());
        if is_favoured && harness.calls.can_change_state(transaction.call) && !harness.is_test_call(transaction.call) {
            self.progress.walker.favour(transaction.call);
        }
        if executed.outcome.status != Status::Success {
            return state;
        }
        let effects = executed.observed.as_ref().map(|observed| observed.effects.clone()).unwrap_or_default();
        let count = self.progress.counts.entry((transaction.call, effects.clone())).or_default();
        *count += 1;
        let is_early = *count <= ALWAYS_ATTACKED;
        let lock_attempts = if *count == 1 { FIRST_LOCK_ATTEMPTS } else { LOCK_ATTEMPTS };
        if harness.calls.can_change_state(transaction.call) && !harness.is_test_call(transaction.call) {
            let writes = executed.observed.iter().flat_map(|observed| &observed.writes);
            let may_close_lock = writes.clone().any(|write| Lock::may_close(self.reader.terms, write));
            self.progress.walker.add(&state, is_early, may_close_lock);
        }

        let is_due = is_early || is_favoured || self.progress.walker.rng.random_ratio(1, LATER_ATTACKS);
        let is_attacked = is_due && !effects.is_empty() && transaction.sender != STRANGER;
        if is_attacked && let Some(observed) = &mut executed.observed {
            let access = self.repeat_as_stranger(before, transaction);
            // A payment that fails looks like a missing role.
            observed.access = Some(if observed.is_paid(self.reader.terms) { Access::Public } else { access });
        }
        let access = executed.observed.as_ref().and_then(|observed| observed.access);
        self.show(before, executed, &state);
        if is_attacked {
            self.repeat_behind_locks(before, transaction, access, lock_attempts);
        }
        state
    }

    /// Lets a stranger repeat the call that has just run, and returns why it cannot.
    fn repeat_as_stranger(&mut self, before: &Arc<State>, transaction: &Transaction) -> Access {
        let passed = self.reader.executor.observation().branches.clone();
        let mut access = None;
        for copy in copies_by_stranger(&self.reader.harness.calls, transaction) {
            let executed = self.reader.execute(&before.snapshot, &before.values, &copy);
            if executed.observed.is_some() {
                access = Some(Access::Public);
                let state = before.then(&copy, executed.snapshot.clone(), executed.values.clone());
                self.show(before, executed, &state);
            } else if access.is_none() {
                let denied = &self.reader.executor.observation().branches;
                access = Some(Access::of_denied(transaction.sender, &passed, denied));
            }
        }
        access.unwrap_or(Access::Public)
    }

    /// Repeats a call without its wait, after a long one, and after calls that may close a lock.
    fn repeat_behind_locks(
        &mut self,
        before: &Arc<State>,
        call: &Transaction,
        access: Option<Access>,
        attempts: usize,
    ) {
        let at_once = Transaction { env: EnvStep::default(), ..call.clone() };
        if at_once != *call {
            self.step(before, &at_once, access);
        }
        let long_wait = EnvStep { seconds: LONG_WAIT_DAYS * 86_400, blocks: LONG_WAIT_DAYS * 7_200, ..call.env };
        let mut late = Transaction { env: long_wait, ..call.clone() };
        if self.reader.harness.calls.restrict(&mut late) {
            self.step(before, &late, access);
        }
        for closing in self.progress.walker.closing_calls(attempts) {
            if let Some(locked) = self.step(before, &closing, None) {
                self.step(&locked, call, access);
            }
        }
    }

    /// Runs a call without attacks. Returns the next state if it succeeds.
    fn step(&mut self, before: &Arc<State>, transaction: &Transaction, access: Option<Access>) -> Option<Arc<State>> {
        let mut executed = self.execute(before, transaction);
        if executed.outcome.status != Status::Success {
            return None;
        }
        if let Some(observed) = &mut executed.observed {
            observed.access = access;
        }
        let state = before.then(transaction, executed.snapshot.clone(), executed.values.clone());
        self.show(before, executed, &state);
        Some(state)
    }

    fn execute(&mut self, before: &State, transaction: &Transaction) -> Executed {
        let executed = self.reader.execute(&before.snapshot, &before.values, transaction);
        if executed.outcome.status == Status::Revert && transaction.is_plain() {
            let locks = Lock::blocking(&self.reader.storage(&before.snapshot), &executed.call);
            if !locks.is_empty() {
                self.observer.observe_revert(self.reader.function_name(transaction), locks);
            }
        }
        let is_idle = executed.outcome.status == Status::Success && executed.observed.is_none();
        if is_idle && self.reader.harness.calls.can_change_state(transaction.call) {
            let locks = Lock::closed(&self.reader.storage(&before.snapshot), &executed.call, &[]);
            self.observer.observe_idle_success(self.reader.function_name(transaction), locks);
        }
        executed
    }

    fn show(&mut self, before: &State, executed: Executed, state: &State) {
        let execution = Some((&before.snapshot, &executed.call, &executed.outcome.output[..]));
        self.observer.observe(Step { observed: executed.observed, execution, state }, &mut self.reader);
    }
}
