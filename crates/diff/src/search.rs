//! A [`DiffSearch`] looks for differences in one world. It compares the fuzzer's sequences that run an edit, then mutates them and
//! steers them to the boundaries of changed and removed conditions.

use super::{
    change::ChangeKind,
    conditions::ConditionId,
    confirm::{Group, confirm},
    lockstep::{Lockstep, PairedCall, Prefixes},
    needs::{Matched, Need},
    report::Diff,
};
use bellwether_evm::evm::{Branch, Status};
use bellwether_finding::Shrinker;
use bellwether_fork::budget::{catch, check};
use bellwether_oracle::experiment::boundary;
use bellwether_search::{
    corpus::{Entry, Shared},
    tuning::overrides::search_rng,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{Callback, CallbackAction, Field, Generator, Sequence, Transaction},
    world::users,
};
use rand::{RngExt, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::{BTreeMap, HashSet, VecDeque},
    sync::{Arc, Weak},
};

// These limits are heuristics.
/// The maximum number of sequences kept for mutation.
const MAX_POOL: usize = 128;
/// The length beyond which no call is added.
const MAX_CALLS: usize = 24;
/// Mutations of one sequence in a row. They share its prefix.
const BURST: usize = 6;
/// The maximum number of confirmation replays per group.
const MAX_ATTEMPTS: u32 = 8;
/// A longer setup is not shrunk, since each attempt deploys it twice.
const SHORT_SETUP: usize = 6;
/// The budget of one turn, in transactions and gas.
const TURN: (u64, u64) = (256, 40_000_000);

/// How near a sequence came to the other outcome of a condition.
struct Approach {
    taken: bool,
    /// The bits of the distance between the operands, so that only real progress counts.
    distance: usize,
    sequence: Sequence,
}

/// The search of one world.
pub struct DiffSearch {
    diff: Arc<Diff>,
    harness: Arc<Harness>,
    generator: Generator,
    rng: ChaCha8Rng,
    /// Sequences and corpus entries that are still to be compared.
    seeds: VecDeque<Sequence>,
    entries: VecDeque<Weak<Entry>>,
    /// Sequences whose last call runs an edit, each on a distinct path.
    pool: Vec<Sequence>,
    paths: HashSet<u64>,
    /// The paths of the reverted calls that repair has tried.
    repaired_paths: HashSet<u64>,
    /// For each changed condition, the sequence that came closest to flipping it; `None` once both outcomes were seen.
    closest: BTreeMap<ConditionId, Option<Approach>>,
    /// Sequences that lead to states of the corpus.
    starts: Vec<Sequence>,
    realigned: Prefixes,
    /// Prefixes in which each build keeps its own state, which is needed to measure gains.
    separate: Prefixes,
    attempts: BTreeMap<Group, u32>,
    shrinking: VecDeque<(Group, Shrinker)>,
    /// Sequences of new changes, for the oracles to judge.
    pub found: Vec<Sequence>,
    /// Turns since the last new path or change.
    pub stale_turns: u64,
}

impl DiffSearch {
    pub fn new(diff: Arc<Diff>, harness: Arc<Harness>, generator: Generator, seed: u64, seeds: Vec<Sequence>) -> Self {
        let start = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
        Self {
            diff,
            harness,
            generator,
            rng: search_rng(seed),
            seeds: seeds.into_iter().chain([start.clone()]).collect(),
            entries: VecDeque::new(),
            pool: Vec::new(),
            paths: HashSet::new(),
            repaired_paths: HashSet::new(),
            closest: BTreeMap::new(),
            starts: vec![start],
            realigned: Prefixes::realigning(),
            separate: Prefixes::default(),
            attempts: BTreeMap::new(),
            shrinking: VecDeque::new(),
            found: Vec::new(),
            stale_turns: 0,
        }
    }

    /// Receives the fuzzers' new corpus entries and states.
    pub fn receive(&mut self, new_entries: Vec<Shared>) {
        for shared in new_entries {
            match shared {
                Shared::Entry(entry) => self.entries.push_back(Arc::downgrade(&entry)),
                Shared::State(state) => keep(&mut self.starts, state.sequence(), &mut self.rng),
            }
        }
    }

    /// Adds sequences whose states and calls mutations may use.
    pub(super) fn start_from(&mut self, sequences: &[Sequence]) {
        let step = sequences.len().div_ceil(MAX_POOL).max(1);
        self.starts.extend(sequences.iter().step_by(step).cloned());
    }

    /// Whether any sequence is waiting to be compared or shrunk.
    pub fn has_backlog(&self) -> bool {
        !(self.seeds.is_empty() && self.entries.is_empty() && self.shrinking.is_empty())
    }

    /// Whether a change is not shrunk yet.
    pub fn is_shrinking(&self) -> bool {
        !self.shrinking.is_empty()
    }

    /// Works for one turn. Returns the transactions and the gas that it took.
    pub fn run(&mut self, stop: &dyn Fn() -> bool) -> (u64, u64) {
        self.stale_turns += 1;
        if !self.has_backlog() && self.pool.is_empty() {
            return (0, 0);
        }
        let (diff, harness) = (self.diff.clone(), self.harness.clone());
        let lockstep = &mut Lockstep::new(&diff.builds, &harness);
        let is_over = |lockstep: &Lockstep<'_>| lockstep.runs() >= TURN.0 || lockstep.gas >= TURN.1 || stop();
        if let Some(mut next) = self.shrinking.pop_front() {
            let is_done = catch(|| self.shrink(lockstep, &mut next, &is_over));
            if is_done != Ok(true) {
                self.shrinking.push_front(next);
            }
            is_done.unwrap_or_else(|interrupted| interrupted.resume());
        } else {
            for _ in 0..TURN.0 {
                if is_over(lockstep) || self.is_shrinking() {
                    break;
                }
                self.step(lockstep, stop);
            }
        }
        diff.count(std::mem::take(&mut lockstep.tally));
        (lockstep.runs(), lockstep.gas)
    }

    fn step(&mut self, lockstep: &mut Lockstep<'_>, stop: &dyn Fn() -> bool) {
        if let Some(sequence) = self.seeds.pop_front() {
            self.compare_or_keep(lockstep, sequence);
        } else if let Some(entry) = self.entries.pop_front_if(|_| self.rng.random_ratio(7, 8)) {
            if let Some(entry) = entry.upgrade().filter(|it| lockstep.runs_an_edit(&it.state.snapshot, &it.transaction))
            {
                self.compare_or_keep(lockstep, entry.state.sequence_with(&entry.transaction));
            }
        } else if let Some(sequence) = self.next_to_mutate() {
            for _ in 0..BURST {
                if let Some(mutant) = self.mutate(sequence.clone()).filter(|_| !stop()) {
                    self.compare_past_guards(lockstep, mutant);
                }
            }
            self.approach_boundary(lockstep, sequence, stop);
        }
    }

    /// Compares a sequence. If its last call reverts on both builds in a new way, also compares it after repair.
    fn compare_past_guards(&mut self, lockstep: &mut Lockstep<'_>, mut sequence: Sequence) -> Option<()> {
        let step = self.compare(lockstep, &sequence)?;
        let last = sequence.transactions.pop()?;
        let is_blocked = step.sides.iter().all(|side| side.outcome.status == Status::Revert);
        let is_test = calls_test(&self.harness, &last);
        if !is_blocked || is_test || self.repaired_paths.len() == MAX_POOL || !self.repaired_paths.insert(step.path) {
            return None;
        }
        sequence.transactions.extend(lockstep.unblock(&self.generator, &step.sides[1].before, &last)?);
        if sequence.transactions.len() <= MAX_CALLS && self.harness.calls.allows_all(&sequence) {
            self.compare(lockstep, &sequence);
        }
        Some(())
    }

    /// A random sequence from the pool or, half of the time, the sequence closest to flipping some condition.
    fn next_to_mutate(&mut self) -> Option<Sequence> {
        let open = Vec::from_iter(self.closest.values().flatten().map(|it| &it.sequence));
        let closest = open.choose(&mut self.rng).copied().filter(|_| self.rng.random());
        closest.or_else(|| self.pool.choose(&mut self.rng)).cloned()
    }

    /// Keeps a sequence whose last call comes at least as close as any to the other outcome of a changed condition.
    fn record_conditions(&mut self, step: &PairedCall, sequence: impl Fn() -> Sequence) {
        for &Matched { condition, branch, .. } in &step.changed {
            let (taken, distance) = (branch.taken, branch.left.abs_diff(branch.right).bit_len());
            let approach = || Some(Approach { taken, distance, sequence: sequence() });
            let known = self.closest.entry(condition).or_insert_with(approach);
            match known {
                Some(best) if best.taken != taken => *known = None,
                Some(best) if distance < best.distance => (*known, self.stale_turns) = (approach(), 0),
                // An equal distance gives no guidance, as with a boolean flag. Switch occasionally, since another state
                // may be closer.
                Some(best) if distance == best.distance && self.rng.random_ratio(1, 8) => *known = approach(),
                _ => {}
            }
        }
    }

    /// Compares a sequence from the backlog, and requeues it as the last seed if interrupted.
    fn compare_or_keep(&mut self, lockstep: &mut Lockstep<'_>, sequence: Sequence) {
        if let Err(interrupted) = catch(|| self.compare(lockstep, &sequence)) {
            self.seeds.push_back(sequence);
            interrupted.resume();
        }
    }

    /// Runs a sequence on both builds and reports its differences. Returns its last step, if that was compared.
    fn compare(&mut self, lockstep: &mut Lockstep<'_>, sequence: &Sequence) -> Option<Arc<PairedCall>> {
        let sequence = &*lockstep.comparable(sequence);
        let (steps, setup) = (lockstep.run(sequence, &mut self.realigned), sequence.setup.steps().len());
        for (at, step) in steps.iter().enumerate().filter(|(_, step)| !step.edits.is_empty()) {
            let transactions = &sequence.transactions[..(at + 1).saturating_sub(setup)];
            let prefix = || Sequence { setup: sequence.setup.clone(), transactions: transactions.to_vec() };
            if at >= setup && self.paths.insert(step.path) {
                if self.pool.len() < MAX_POOL {
                    self.stale_turns = 0;
                }
                keep(&mut self.pool, prefix(), &mut self.rng);
            }
            if at >= setup {
                self.record_conditions(step, prefix);
            }
            let Some(group) = Group::of(&self.harness, sequence, at, step) else { continue };
            let may_open = group.kind == ChangeKind::NowSucceeds && group.function.is_some();
            let access = may_open.then(|| Group { kind: ChangeKind::AccessOpened, ..group.clone() });
            for group in access.into_iter().chain([group]) {
                if self.diff.wants(&group, transactions) {
                    self.report(lockstep, group, prefix(), &steps[..=at]);
                }
            }
        }
        if let Some((group, _)) =
            Group::of_gain(&self.harness, sequence, &steps).filter(|it| self.diff.wants(&it.0, &sequence.transactions))
        {
            let steps = lockstep.run(sequence, &mut self.separate);
            self.report(lockstep, group, sequence.clone(), &steps);
        }
        steps.get(sequence.len() - 1).cloned()
    }

    fn report(&mut self, lockstep: &mut Lockstep<'_>, group: Group, sequence: Sequence, steps: &[Arc<PairedCall>]) {
        let attempts = self.attempts.entry(group.clone()).or_default();
        if *attempts >= MAX_ATTEMPTS || group.shown_by(lockstep, &sequence, steps).is_none() {
            return;
        }
        *attempts += 1;
        if let Some(change) = confirm(lockstep, &group, &sequence) {
            self.diff.publish(group.clone(), change);
            self.stale_turns = 0;
            if !sequence.transactions.is_empty() {
                self.found.push(sequence.clone());
                self.shrinking.push_back((group, Shrinker::of(sequence)));
            }
        }
    }

    /// Shrinks the example of a change, and returns whether that is done.
    fn shrink(
        &mut self,
        lockstep: &mut Lockstep<'_>,
        (group, shrinker): &mut (Group, Shrinker),
        is_over: &dyn Fn(&Lockstep<'_>) -> bool,
    ) -> bool {
        let setup = shrinker.best().setup.clone();

        let is_done = shrinker.run(&self.harness, |candidate| {
            if candidate.transactions.is_empty() || setup.steps().len() > SHORT_SETUP && candidate.setup != setup {
                return Some(false);
            }
            if is_over(lockstep) {
                return None;
            }
            let mut shows = |prefixes| {
                let steps = lockstep.run(candidate, prefixes);
                group.shown_by(lockstep, candidate, &steps).is_some()
            };
            // The last call must differ both from equal states and from the states that each build reaches on its own.
            let is_gain = group.kind == ChangeKind::AssetGain;
            catch(|| shows(&mut self.separate) && (is_gain || shows(&mut self.realigned))).ok()
        });
        check();
        if is_done && let Some(change) = confirm(lockstep, group, shrinker.best()) {
            self.diff.publish(group.clone(), change);
        }
        is_done
    }

    fn mutate(&mut self, mut sequence: Sequence) -> Option<Sequence> {
        let (rng, calls) = (&mut self.rng, &mut sequence.transactions);
        let (last, at) = (calls.last()?.clone(), rng.random_range(0..calls.len()));
        let is_test = |call: &Transaction| calls_test(&self.harness, call);
        let start = self.starts.choose(rng)?;
        match rng.random_range(0..if is_test(&last) { 1 } else { 13 }) {
            0..=3 => {
                let field = self.generator.mutate_transaction(rng, calls.last_mut()?)?;
                if is_test(&last) && !matches!(field, Field::Argument { .. }) {
                    return None;
                }
            }
            4 if !is_test(&calls[at]) => drop(self.generator.mutate_transaction(rng, &mut calls[at])?),
            5 => calls.last_mut()?.sender = *self.generator.senders.choose(rng)?,
            6 => {
                let user = *Vec::from_iter(users()).choose(rng)?;
                calls
                    .iter_mut()
                    .filter(|call| !is_test(call))
                    .for_each(|call| call.put_in_place(last.sender, user, &self.harness.calls));
            }
            7 => calls.push(last),
            8 => {
                let other = start.transactions.choose(rng).filter(|it| !is_test(it))?;
                calls.push(Transaction { sender: last.sender, ..other.clone() });
            }
            9 => calls.insert(calls.len() - 1, start.transactions.choose(rng).filter(|it| !is_test(it))?.clone()),
            10 => {
                *calls.last_mut()? = Transaction { sender: last.sender, ..self.generator.transaction(rng, last.call) }
            }
            11 => {
                // A dropped reentrancy guard shows only if a callee calls back.
                let callees = Vec::from_iter(
                    users().filter(|user| *user == last.sender || last.names(*user, &self.harness.calls)),
                );
                let inner = Transaction {
                    gas_limit: None,
                    callback: None,
                    ..self.pool.choose(rng)?.transactions.last().filter(|transaction| !is_test(transaction))?.clone()
                };
                let outer = calls.last_mut()?;
                outer.gas_limit = None;
                outer.callback =
                    Some(Box::new(Callback::new(*callees.choose(rng)?, CallbackAction::Call(Box::new(inner)))));
            }
            _ => {
                sequence = start.clone();
                sequence.transactions.push(last);
            }
        }
        (sequence.transactions.len() <= MAX_CALLS && self.harness.calls.allows_all(&sequence)).then_some(sequence)
    }

    /// Picks a condition that the edit changed, added or removed, and a number that may decide it.
    fn approach_boundary(
        &mut self,
        lockstep: &mut Lockstep<'_>,
        mut sequence: Sequence,
        stop: &dyn Fn() -> bool,
    ) -> Option<()> {
        let step = self.compare(lockstep, &sequence)?;
        let key = |it: &Branch| (it.operator as u8, it.negated, it.left, it.right);
        let known = step.branches.each_ref().map(|branches| branches.iter().map(key).collect::<HashSet<_>>());
        let (builds, weighted) = (lockstep.builds, &mut Vec::new());
        let side_of = |it: &Matched| usize::from(!builds.conditions.all[it.condition].in_baseline);
        for (side, branches) in step.branches.iter().enumerate() {
            weighted.extend(branches.iter().map(|it| match known[1 - side].contains(&key(it)) {
                true => (side, *it, u32::from(builds.is_edited(it, side == 0))),
                false => (side, *it, 16),
            }));
        }
        // A comparison whose result is stored or returned has no branch.
        let comparisons = step.changed.iter().filter(|it| !builds.conditions.all[it.condition].is_branch);
        weighted.extend(comparisons.map(|comparison| {
            (side_of(comparison), comparison.branch, if comparison.need == Need::Boundary { 16 } else { 4 })
        }));
        let (side, branch, _) = *weighted.choose_weighted(&mut self.rng, |(.., weight)| *weight).ok()?;
        let visits = |step: &PairedCall| {
            let comparisons =
                step.changed.iter().filter(|it| side_of(it) == side && !builds.conditions.all[it.condition].is_branch);
            let all = step.branches[side].iter().copied().chain(comparisons.map(|comparison| comparison.branch));
            Vec::from_iter(all.filter(|it| (it.program, it.pc) == (branch.program, branch.pc)))
        };
        let visit = visits(&step).iter().position(|visit| *visit == branch)?;
        let count = sequence.transactions.len();
        let at = if self.rng.random_ratio(2, 3) { count - 1 } else { self.rng.random_range(0..count) };
        let words = sequence.transactions[at].words(&self.harness.calls);
        let weight = |(field, word): &(Field, _)| match field {
            Field::Argument { .. } if [branch.left, branch.right].contains(word) => 8,
            Field::Argument { .. } => 2,
            Field::Sender => 0,
            _ => u32::from(self.harness.kind() != HarnessKind::Test),
        };
        let (field, start) = words.choose_weighted(&mut self.rng, weight).ok()?;
        boundary::approach(*start, branch, |word| {
            if stop() || !self.generator.set_word(&mut sequence.transactions[at], field, word) {
                return None;
            }
            visits(&*self.compare(lockstep, &sequence)?).get(visit).copied()
        });
        Some(())
    }
}

/// Adds a sequence to a bounded pool.
fn keep(pool: &mut Vec<Sequence>, sequence: Sequence, rng: &mut ChaCha8Rng) {
    if pool.len() >= MAX_POOL {
        pool.swap_remove(rng.random_range(0..pool.len()));
    }
    pool.push(sequence);
}

fn calls_test(harness: &Harness, call: &Transaction) -> bool {
    harness.kind() == HarnessKind::Test || harness.is_test_call(call.call)
}
