//! [`Lockstep`] runs a sequence on both builds, call by call.

use super::{
    builds::{BuildPair, Reached},
    change::ChangeKind,
    edits::EditId,
    effects::{Comparison, Effects},
    needs::{Matched, Matcher, Need},
    substitution::OTHER_BASE,
    tally::Tally,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Branch, Call, CallNode, CallTarget, Executor, Snapshot, Status};
use bellwether_fork::{
    budget::catch,
    fork::{
        Missing,
        reads::{self, OnMiss},
    },
};
use bellwether_oracle::proof::Skip;
use bellwether_world::{
    harness::{Action, Harness},
    input::{Generator, Sequence, Setup, Transaction},
    world::repair::{Guesses, Repairer, Work},
};
use revm::{bytecode::opcode, context::result::HaltReason};
use std::{borrow::Cow, sync::Arc};

/// The maximum number of setups with cached states.
const MAX_SETUPS: usize = 8;
/// A call that uses more gas may have run out of it on one side only.
const MAX_GAS: u64 = 9_000_000;

/// The most work to get one call past its guards, and the nesting of its enablers. Heuristics.
const REPAIR_WORK: Work = Work { runs: 64, gas: 10_000_000 };
const ENABLER_DEPTH: u32 = 2;

/// One call on both builds. Pairs have the baseline first.
#[derive(Debug)]
pub(super) struct PairedCall {
    pub(super) call: Call,
    pub(super) sides: [Effects; 2],
    /// The edits that the call ran.
    pub(super) edits: Vec<EditId>,
    pub(super) kinds: Vec<ChangeKind>,
    /// The source-level branches, if the call ran an edit.
    pub(super) branches: [Vec<Branch>; 2],
    /// The evaluations of the conditions that the edits change.
    pub(super) changed: Vec<Matched>,
    /// Identifies the edges taken on both sides.
    pub(super) path: u64,
    /// The states that the next call starts from; `None` if nothing can be compared after this one.
    next: Option<[Snapshot; 2]>,
}

/// The steps of recent sequences, so that a common prefix runs once.
#[derive(Debug, Default)]
pub(super) struct Prefixes {
    /// Whether the baseline continues from the current build's state after a difference. Then one edit does not hide the next.
    realigns: bool,
    /// The cached setups with their steps, most recently used first.
    setups: Vec<(Setup, Vec<Arc<PairedCall>>)>,
    calls: Vec<(Transaction, Arc<PairedCall>)>,
}

impl Prefixes {
    pub(super) fn realigning() -> Self {
        Self { realigns: true, ..Self::default() }
    }
}

/// The executors of both builds in one world.
pub(super) struct Lockstep<'a> {
    pub(super) builds: &'a BuildPair,
    pub(super) harness: &'a Arc<Harness>,
    executors: [Executor; 2],
    genesis: [Snapshot; 2],
    /// Whether storage has the same layout on both sides.
    is_aligned: bool,
    pub(super) tally: Tally,
    pub(super) gas: u64,
}

impl<'a> Lockstep<'a> {
    pub(super) fn new(builds: &'a BuildPair, harness: &'a Arc<Harness>) -> Self {
        let (executor, genesis) = builds.baseline.prepare(harness);
        let is_aligned = builds.baseline.contracts.values().all(|contract| contract.layouts.is_same());
        let (mut executors, genesis) = ([executor, harness.executor()], [genesis, harness.world.genesis.clone()]);
        executors.iter_mut().for_each(Executor::skip_annotations);
        (0..2).for_each(|side| executors[side].watch_comparisons(builds.conditions.comparisons(side)));
        let mut this = Self { builds, harness, executors, genesis, is_aligned, tally: Tally::default(), gas: 0 };
        this.name_slots(false);
        this
    }

    /// Records hash preimages, which name mapping slots. Comparing storage by name always needs them.
    pub(super) fn name_slots(&mut self, on: bool) {
        self.executors.iter_mut().for_each(|executor| executor.set_detailed(on || !self.is_aligned));
    }

    /// Transactions so far.
    pub(super) fn runs(&self) -> u64 {
        self.executors.iter().map(Executor::runs).sum()
    }

    /// Runs a call on one side.
    pub(super) fn effects(&mut self, side: usize, state: &Snapshot, call: &Call) -> Effects {
        let effects = Effects::of(&mut self.executors[side], state, call);
        self.gas += effects.outcome.gas;
        effects
    }

    /// The branches of the last call on one side.
    pub(super) fn last_branches(&self, side: usize) -> &[Branch] {
        &self.executors[side].observation().branches
    }

    /// The calls that a step makes on each side.
    pub(super) fn inner_calls(&mut self, step: &PairedCall) -> [Vec<CallNode>; 2] {
        self.name_slots(true);
        let calls = [0, 1].map(|side| {
            self.effects(side, &step.sides[side].before, &step.call);
            self.executors[side].observation().calls.nodes().to_vec()
        });
        self.name_slots(false);
        calls
    }

    /// Whether a transaction runs an edit.
    pub(super) fn runs_an_edit(&mut self, state: &Snapshot, transaction: &Transaction) -> bool {
        self.gas += self.executors[1].execute(state, &self.harness.call(Action::Call(transaction), state.moment())).gas;
        !self.builds.touched(&self.executors[1].observation().blocks, &mut Reached::default()).is_empty()
    }

    /// A variant of a call that succeeds on the current build, after the enablers that it needs.
    pub(super) fn unblock(
        &mut self,
        generator: &Generator,
        state: &Snapshot,
        call: &Transaction,
    ) -> Option<Vec<Transaction>> {
        let mut repairer = Repairer::new(&self.harness.world, generator, &mut self.executors[1], state.clone());
        repairer.allow(REPAIR_WORK);
        let result = Guesses::unblock(&mut repairer, call, &[], ENABLER_DEPTH);
        self.gas += repairer.spent.gas;
        result.ok().map(|()| repairer.calls())
    }

    /// The steps of a sequence, its setup first, as far as they can be compared.
    pub(super) fn run(&mut self, sequence: &Sequence, known: &mut Prefixes) -> Vec<Arc<PairedCall>> {
        let at = known.setups.iter().position(|(setup, _)| *setup == sequence.setup);
        if at != Some(0) {
            let set_up = at.map(|at| known.setups.remove(at));
            let set_up =
                set_up.unwrap_or_else(|| (sequence.setup.clone(), self.set_up(&sequence.setup, known.realigns)));
            known.setups.insert(0, set_up);
            known.setups.truncate(MAX_SETUPS);
            known.calls.clear();
        }
        let common = known.calls.iter().zip(&sequence.transactions).take_while(|(known, it)| known.0 == **it).count();
        known.calls.truncate(common);
        let mut steps = known.setups[0].1.clone();
        steps.extend(known.calls.iter().map(|(_, step)| step.clone()));
        for transaction in &sequence.transactions[common..] {
            let Some(states) = steps.last().and_then(|step| step.next.as_ref()) else { break };
            if self.has_unshared_selector(transaction) {
                break;
            }
            let step = Arc::new(self.step(Action::Call(transaction), states, known.realigns, OnMiss::WaitIfRepeated));
            known.calls.push((transaction.clone(), step.clone()));
            steps.push(step);
        }
        steps
    }

    fn set_up(&mut self, setup: &Setup, realigns: bool) -> Vec<Arc<PairedCall>> {
        let (mut steps, mut states) = (Vec::new(), Some(self.genesis.clone()));
        for action in setup.steps().iter().map(Action::of) {
            let Some(before) = &states else { break };
            let differed = self.tally.differed.clone();
            let mut step = self.step(action, before, realigns, OnMiss::Wait);
            let harness = self.harness;
            let (is_written, name) = (harness.has_fixed_setup(), &harness.suite().unwrap_or(harness.compiled()).name);
            let mut obstacle = missing_state(&step.sides).map(|(skip, _)| skip);
            if (is_written || action.transaction().is_none()) && !step.sides.iter().all(Effects::succeeded) {
                step.next = None;
                if step.sides[1].succeeded() && *setup == harness.setup {
                    obstacle.get_or_insert(Skip::new(
                        "setup",
                        format!("{name} cannot be deployed on the base"),
                        OTHER_BASE,
                    ));
                }
            }
            let is_unfit = is_written && !self.builds.baseline.suits_tests() && !step.kinds.is_empty();
            if is_unfit || action.transaction().is_some_and(|it| self.has_unshared_selector(it)) {
                let reason = format!("the setup of {name} does not run the same way on the base");
                obstacle = Some(Skip::new("setup", reason, OTHER_BASE));
                self.tally.differed = differed;
                step.kinds.clear();
                step.next = None;
            }
            if let Some(skip) = obstacle {
                self.tally.obstacles.extend(self.builds.edits_in(harness).into_iter().map(|edit| (edit, skip.clone())));
                self.tally.skipped.insert(skip);
            }
            states.clone_from(&step.next);
            steps.push(Arc::new(step));
        }
        steps
    }

    /// A sequence without the calls that the baseline cannot make, so that later calls are compared.
    pub(super) fn comparable<'s>(&self, sequence: &'s Sequence) -> Cow<'s, Sequence> {
        let mut sequence = Cow::Borrowed(sequence);
        if sequence.transactions.iter().any(|transaction| self.has_unshared_selector(transaction)) {
            sequence.to_mut().transactions.retain(|transaction| !self.has_unshared_selector(transaction));
        }
        sequence
    }

    /// Whether a transaction calls a function that only one build has: directly, in a callback or inside its arguments.
    fn has_unshared_selector(&self, transaction: &Transaction) -> bool {
        let baseline = &self.builds.baseline;
        let mut selectors = baseline.contracts.values().flat_map(|contract| &contract.unshared_selectors);
        selectors.any(|selector| transaction.calldata(&self.harness.calls).windows(4).any(|window| window == selector))
            || transaction.callback_call().is_some_and(|inner| self.has_unshared_selector(inner))
            || self.harness.is_test_call(transaction.call) && !baseline.suits_tests()
    }

    fn step(&mut self, action: Action<'_>, states: &[Snapshot; 2], realigns: bool, on_miss: OnMiss) -> PairedCall {
        let call = self.harness.call(action, states[1].moment());
        let (sides, missing) = reads::with_last_miss(|| {
            let (old, _) = reads::with_policy(on_miss, || self.effects(0, &states[0], &call));
            let on_miss = if old.outcome.is_void() { OnMiss::Drop } else { OnMiss::Wait };
            [old, reads::with_policy(on_miss, || self.effects(1, &states[1], &call)).0]
        });
        let observations = self.executors.each_ref().map(Executor::observation);
        let (mut reached, mut kept) = (Reached::default(), Reached::default());
        let mut edits = self.builds.touched(&observations[1].blocks, &mut reached);
        if missing.is_some() {
            if let Some((skip, is_lasting)) = missing_state(&sides) {
                let affected = if is_lasting { &mut self.tally.lack_state } else { &mut self.tally.obstacles };
                affected.extend(edits.iter().map(|edit| (*edit, skip.clone())));
                self.tally.skipped.extend(is_lasting.then_some(skip));
            }
            let (edits, kinds, branches, changed) = Default::default();
            return PairedCall { call, sides, edits, kinds, branches, changed, path: 0, next: None };
        }
        let succeeded = self.builds.kept(self.executors[1].kept_blocks(), &mut kept);
        let mut changed = self.evaluations(&edits, !succeeded.is_empty());
        let runs_baseline = observations[0].blocks.iter().any(|block| self.builds.baseline.is_old_code(block.program));
        let mut branches: [Vec<Branch>; 2] = observations.map(|observation| {
            observation.branches.iter().filter(|branch| branch.in_source && !edits.is_empty()).copied().collect()
        });
        branches[0].retain(|branch| !self.builds.baseline.is_switch(branch));
        let path = observations[0].edges.rotate_left(1) ^ observations[1].edges;
        let mut kinds = self.comparison(&call, sides.each_ref()).kinds();
        let has_diverged = kinds.iter().any(|kind| *kind <= ChangeKind::Assets || *kind == ChangeKind::Storage);
        // Running out of gas where the other side needs little is a change: a loop no longer ends.
        let is_costly = sides.iter().all(|side| side.outcome.gas > MAX_GAS / 20);
        let is_void = |Effects { outcome, .. }: &Effects| {
            let is_invalid = outcome.status == Status::Halt(HaltReason::InvalidFEOpcode);
            outcome.is_given_up() || is_costly && outcome.gas > MAX_GAS && !is_invalid && outcome.created.is_none()
        };
        if sides.iter().any(is_void) || !runs_baseline && kinds.is_empty() {
            (edits, kinds) = Default::default();
        } else if !kinds.is_empty() {
            self.drop_noise(&mut kinds, &call, &sides, &edits);
        } else if changed.iter().any(|it| it.need == Need::Boundary) && self.measures_gas() {
            // Any edit moves the operands of a condition on `gasleft()`.
            self.kinds_with_steady_gas(&call, sides.each_ref());
            changed = self.evaluations(&edits, !succeeded.is_empty());
        }
        if !edits.is_empty() {
            self.tally.reached.extend(reached);
            self.tally.kept.extend(kept);
            self.tally.succeeded.extend(&succeeded);
        }
        for edit in &edits {
            *self.tally.calls.entry(*edit).or_default() += 1;
            // Without realignment, the states may differ because of another edit.
            if realigns && kinds.is_empty() {
                let all = &self.builds.conditions.all;
                let own = changed.iter().filter(|it| all[it.condition].edit.is_none_or(|of| of == *edit));
                self.tally.evidence.entry(*edit).or_default().record(all, own, succeeded.contains(edit));
            } else if realigns {
                self.tally.differed.insert(*edit);
            }
        }
        changed.retain(|it| it.need > Need::Nothing);
        let [old, new] = sides.each_ref().map(|side| side.after.clone());
        let next = match realigns && has_diverged {
            true => self.is_aligned.then(|| [self.with_code_of(&new, &old), new]),
            false => Some([old, new]),
        };
        PairedCall { call, sides, edits, kinds, branches, changed, path, next }
    }

    /// The conditions that the last call evaluated on both builds, if it ran an edit.
    fn evaluations(&self, edits: &[EditId], succeeded: bool) -> Vec<Matched> {
        if edits.is_empty() {
            return Vec::new();
        }
        let BuildPair { conditions, baseline, .. } = self.builds;
        let sizes =
            baseline.contracts.values().map(|it| [&it.old, &it.new].map(|it| U256::from(it.runtime.code.len())));
        let has_global_edit = edits.iter().any(|edit| self.builds.edits[*edit].is_global());
        let mut matched =
            Matcher { conditions: &conditions.all, succeeded, has_global_edit, code_sizes: &Vec::from_iter(sizes) }
                .run(&[0, 1].map(|side| conditions.evaluations(side, self.executors[side].observation())));
        matched.retain(|it| !(conditions.all[it.condition].in_baseline && baseline.is_switch(&it.branch)));
        matched
    }

    pub(super) fn comparison<'s>(&'s self, call: &'s Call, sides: [&'s Effects; 2]) -> Comparison<'s> {
        Comparison { builds: self.builds, harness: self.harness, call, sides }
    }

    /// Drops the differences that any edit would cause: those that follow from gas or from the bytecode.
    fn drop_noise(&mut self, kinds: &mut Vec<ChangeKind>, call: &Call, [old, new]: &[Effects; 2], edits: &[EditId]) {
        if self.measures_gas() {
            let is_test =
                matches!(call.target, CallTarget::Account(callee, _) if callee == self.harness.test_address());
            let (steady, all) = (self.kinds_with_steady_gas(call, [old, new]), kinds.len());
            kinds.retain(|kind| *kind <= ChangeKind::NowReverts && !is_test || steady.contains(kind));
            self.tally.depend_on_gas.extend(edits.iter().filter(|_| kinds.len() < all));
        }
        // The control: the current build, with an unused byte appended to its code.
        let pad = |state: Snapshot, at| state.with_code(at, [&state.code(at)[..], &[0]].concat().into());
        let control = self.effects(1, &self.replaced(&new.before, &old.before).fold(new.before.clone(), pad), call);
        let same = |part: fn(&Effects, &Effects) -> bool| part(&control, new);
        kinds.retain(|kind| match kind {
            ChangeKind::ReturnData | ChangeKind::RevertReason => same(|a, b| a.outcome.output == b.outcome.output),
            ChangeKind::Events => same(|a, b| a.outcome.logs == b.outcome.logs),
            ChangeKind::Storage => same(|a, b| a.after.changes(&b.after).is_empty()),

            _ => same(|a, b| a.succeeded() == b.succeeded()),
        });
    }

    /// The differences that remain if `gasleft()` is equal on both sides.
    fn kinds_with_steady_gas(&mut self, call: &Call, real: [&Effects; 2]) -> Vec<ChangeKind> {
        self.executors.iter_mut().for_each(|executor| executor.set_steady_gas(true));
        let sides = catch(|| [0, 1].map(|side| self.effects(side, &real[side].before, call)));
        self.executors.iter_mut().for_each(|executor| executor.set_steady_gas(false));
        let sides = sides.unwrap_or_else(|interrupted| interrupted.resume());
        self.comparison(call, sides.each_ref()).kinds()
    }

    /// Whether the last call on the current build read the remaining gas, other than to forward it.
    fn measures_gas(&self) -> bool {
        self.executors[1].observation().blocks.iter().any(|visit| {
            let program = self.harness.programs.get(visit.program);
            let pairs = program.instructions_of(program.block(visit.block)).windows(2);
            let is_call = |code| matches!(code, opcode::CALL | opcode::STATICCALL | opcode::DELEGATECALL);
            let reads = pairs.filter(|pair| pair[0].opcode == opcode::GAS && !is_call(pair[1].opcode));
            let mut ranges = reads.filter_map(|read| program.range(read[0].pc));
            ranges.any(|range| self.harness.build.semantics().reads_gas(range))
        })
    }

    /// The contracts whose code differs between two states.
    fn replaced<'s>(&self, one: &'s Snapshot, other: &'s Snapshot) -> impl Iterator<Item = Address> + use<'s> {
        one.contracts().filter(|at| other.has_code(*at) && one.code_hash(*at) != other.code_hash(*at))
    }

    fn with_code_of(&self, state: &Snapshot, other: &Snapshot) -> Snapshot {
        self.replaced(state, other).fold(state.clone(), |state, at| state.with_code(at, other.code(at)))
    }
}

/// Why a call lacked state of a fork, and whether waiting would not help.
fn missing_state(sides: &[Effects; 2]) -> Option<(Skip, bool)> {
    let reasons =
        sides.iter().filter(|side| side.outcome.is_void()).map(|side| String::from_utf8_lossy(&side.outcome.output));
    let (is_lasting, reason) = reasons.map(|reason| (reason != Missing::Deferred.to_string(), reason)).max()?;
    Some((Skip::new("fork read", format!("some calls were not compared: {reason}"), ""), is_lasting))
}
