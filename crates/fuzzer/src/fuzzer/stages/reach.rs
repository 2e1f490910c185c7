//! Extends the states that came nearest to an assertion, a property, an annotation or any other uncovered branch. A step
//! takes such a state from the frontier, changes what the condition reads, and measures again.

use super::{goal_kind::GoalKind, scheduler::Claim, stage::Stage};
use crate::fuzzer::{
    budget::TransactionBudget,
    chain::{Chain, Demand, MAX_SOLVED},
    context::Context,
    goals::frontier::{Aim, Miss, Wanted},
    runner::cost::USUAL_GAS,
};
use bellwether_evm::evm::{Edge, Executor};
use bellwether_search::corpus::State;
use bellwether_world::{
    input::{Field, Transaction},
    world::repair::{Goal, Path, Place, Renaming, Variable, solve_with_earlier, with_solved_length},
};
use rand::RngExt;

/// The transactions that other stages get first, in which functions have their first successes. A new check or a target does not
/// wait. Heuristic.
const START: u64 = 256;
/// The nesting of writers that enable each other. Heuristic.
const DEPTH: u32 = 2;
/// What an aim is charged if no known call changes its condition, in transactions. Heuristic.
const FUTILE: u64 = 1 << 18;
/// The most comparisons of a property that are aimed at. Heuristic.
const MAX_VERDICTS: usize = 8;

/// Aims at the open checks, and at the branches before a target.
pub(super) struct ReachChecks;

/// Aims at the other branches, and at the checks that have long come no nearer.
pub(super) struct ReachBranches;

impl Stage for ReachChecks {
    fn is_solver(&self) -> bool {
        true
    }

    fn claim(&mut self, cx: &mut Context) -> Claim {
        claim_for_checks(cx).when(cx.goals.frontier.has_aim(Wanted::Urgent))
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let wanted = if aims_at_new_check(cx) { Wanted::NewChecks } else { Wanted::Urgent };
        approach_next_aim(cx, executor, wanted, budget);
    }
}

impl Stage for ReachBranches {
    fn is_solver(&self) -> bool {
        true
    }

    fn claim(&mut self, cx: &mut Context) -> Claim {
        Claim::For(GoalKind::Coverage).when(may_reach(cx) && cx.goals.frontier.has_aim(Wanted::Others))
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        approach_next_aim(cx, executor, Wanted::Others, budget);
    }
}

/// The claim of a stage that builds on known calls to break a check.
pub(super) fn claim_for_checks(cx: &Context) -> Claim {
    let goal = if aims_at_new_check(cx) { GoalKind::NewCheck } else { GoalKind::Checks };
    Claim::For(goal).when(may_reach(cx))
}

fn may_reach(cx: &Context) -> bool {
    let techniques = cx.session.settings.techniques;
    let has_calls = !cx.feedbacks.examples.is_empty() || cx.session.harness.calls.state_changing().is_empty();
    let has_way_to_target = || cx.goals.frontier.functions_before_targets().next().is_some();
    techniques.just_missed
        && techniques.demand_driven
        && has_calls
        && (cx.progress.clock >= START || aims_at_new_check(cx) || has_way_to_target())
}

fn aims_at_new_check(cx: &Context) -> bool {
    cx.goals.puts_check_first && !cx.feedbacks.examples.is_empty() && cx.goals.frontier.has_way_to_new_check()
}

/// Makes one attempt at an aim, which is charged if it comes no nearer.
fn approach_next_aim(cx: &mut Context, executor: &mut Executor, wanted: Wanted, budget: &mut TransactionBudget<'_>) {
    let Some((aim, miss)) = cx.goals.frontier.pick(&cx.session, &cx.feedbacks.examples, wanted, &mut cx.rng) else {
        return;
    };
    let left = budget.left();
    let gas_before = cx.runner.cost.total;
    let gains_before = gains(cx, aim);
    let part = miss.part;

    let chain = Chain::new(cx, executor, budget, miss.state.clone());
    let mut approach = Approach { chain, aim, miss, penalty: 1, compares_arguments: false };
    let has_tried = approach.run().is_some();
    let penalty = approach.penalty;
    if gains(cx, aim) == gains_before && (has_tried || !budget.is_spent()) {
        let work = (left - budget.left()).max((cx.runner.cost.total - gas_before) / USUAL_GAS).max(1);
        cx.goals.frontier.charge(&cx.session, aim, part, if has_tried { penalty * work } else { FUTILE });
    }
}

fn gains(cx: &mut Context, aim: Aim) -> u64 {
    cx.goals.frontier.front(aim).map_or(0, |front| front.gains)
}

/// One attempt to come nearer to an aim than a miss did.
struct Approach<'a, 'b> {
    chain: Chain<'a, 'b>,
    aim: Aim,
    miss: Miss,
    /// The factor on the cost of a failure, for a miss that promises little.
    penalty: u64,
    /// Whether the condition is computed from the arguments or the ether of the call that tests it.
    compares_arguments: bool,
}

impl Approach<'_, '_> {
    /// `None` if neither a known call nor an argument changes the condition.
    fn run(&mut self) -> Option<()> {
        let places = self.places()?;
        if self.chain.cx.rng.random_ratio(1, 3)
            && let Some(ids) = self.chain.grow_batch(&mut self.miss.call)
        {
            self.chain.achieve(self.miss.call.clone(), &self.miss.path, &ids, DEPTH);
            return Some(());
        }
        if self.aim.is_check(&self.chain.cx.session)
            && (places.is_empty() || self.chain.cx.rng.random_ratio(1, 4))
            && let Some(resized) = with_solved_length(&mut self.chain, &self.miss.call, self.aim.goal())
        {
            self.measure(resized);
            return Some(());
        }
        let Some(place) = self.chain.writable(&places) else {
            return self.solve_arguments().or_else(|| self.change_setup(&places));
        };
        if self.chain.cx.rng.random_ratio(1, 12) && self.change_setup(&places).is_some() {
            return Some(());
        }
        if self.chain.cx.store.setups.repaired.is_some() && self.chain.cx.rng.random() {
            self.chain.move_to_repaired_setup();
        }
        if self.chain.state.oddities > 0 && self.chain.cx.rng.random() {
            self.chain.leave_oddities();
        }
        self.aim_at_flag(place);
        match self.chain.cx.rng.random_range(0..16_u32) {
            0..4 => self.append_writers(&places),
            4..7 => self.insert_writer(place),
            7..10 => {
                self.chain.leave_test_steps();
                self.chain.edit();
                self.probe();
            }
            10 => self.append_examples(),
            11 | 12 => drop(self.cross_over(place)),
            13 => self.prune(),
            _ => self.solve(),
        }
        Some(())
    }

    /// Solves a check that no storage decides. The search stage keeps one miss for a branch, which may stop at another part of
    /// the condition.
    fn solve_arguments(&mut self) -> Option<()> {
        if !self.compares_arguments || !self.aim.is_check(&self.chain.cx.session) {
            return None;
        }
        self.solve();
        Some(())
    }

    /// Measures in a world with another setup, which may also allow other amounts.
    fn change_setup(&mut self, places: &[Place]) -> Option<()> {
        if self.penalty > 16 {
            return None;
        }
        self.chain.change_setup(&self.miss.call, places, self.aim.goal())?;
        self.penalty = 16;
        self.probe();
        self.solve();
        Some(())
    }

    fn is_open(&self) -> bool {
        self.chain.cx.goals.frontier.is_open(self.aim, &self.chain.cx.session, &self.chain.cx.feedbacks.examples)
    }

    /// If calls write a place and never change it, they may store a comparison, which then becomes an aim of its own.
    fn aim_at_flag(&mut self, place: &Place) {
        if !self.chain.cx.feedbacks.examples.has_changed(place.variable)
            && let Some(writer) = self.chain.writer_of(place)
        {
            self.penalty *= 16;
            self.measure_flag(place.variable, &writer.after);
        }
    }

    /// Measures the comparison that the last step before a state stored.
    fn measure_flag(&mut self, variable: Variable, after: &State) -> Option<()> {
        let (before, step) = after.own_step().filter(|(_, step)| step.write_to(variable).is_some())?;
        let comparison = self
            .chain
            .trace(&before, &step.call)?
            .comparison(Goal::Flag(variable), self.chain.executor.observation())?;
        let (cx, part) = (&mut *self.chain.cx, self.chain.executor.observation().edges);
        cx.goals.frontier.add(
            &cx.session,
            Aim::Flag(variable),
            part,
            comparison.distance,
            (&before, &step.call),
            || step.path.clone(),
        );
        Some(())
    }

    /// The storage to change: mostly what the deciding part of the condition reads, or else what any part does.
    fn places(&mut self) -> Option<Vec<Place>> {
        let trace = self.chain.trace(&self.miss.state, &self.miss.call)?;
        let comparison = trace.comparison(self.aim.goal(), self.chain.executor.observation());
        let (cx, observation) = (&mut *self.chain.cx, self.chain.executor.observation());
        let last_reads =
            || observation.reads.iter().rev().take(8).map(|read| Place::of(*read, &observation.preimages)).collect();
        let mut operands = comparison.iter().flat_map(|comparison| &comparison.operands);
        self.compares_arguments = operands.any(|field| matches!(field, Field::Argument { .. } | Field::Value));
        let has_array = self.miss.call.arguments.iter().any(|argument| argument.as_array().is_some());
        let places = match comparison {
            // Only arguments are compared, but earlier calls may limit those.
            Some(comparison) if comparison.places.is_empty() => {
                let limits = trace.limits(&comparison.operands, observation);
                if limits.is_empty() {
                    self.penalty = 16;
                    last_reads()
                } else {
                    limits
                }
            }
            Some(comparison) => {
                // Another miss has got past this part of the condition.
                let is_passed = |taken: Edge| {
                    !cx.goals.frontier.is_open(Aim::Edge(taken.other()), &cx.session, &cx.feedbacks.examples)
                        && !cx.goals.frontier.open_checks.would_fail_at(self.miss.call.call, taken.other())
                };
                if comparison.taken.is_some_and(is_passed) {
                    self.penalty = 16;
                }
                comparison.places
            }
            // A trace takes the length of an array for a constant.
            None if has_array => {
                self.penalty = 16;
                last_reads()
            }
            // A count that a loop makes depends on storage only through the loop's branches. But mostly this is a check
            // that the compiler has added.
            None => {
                self.penalty = 1_024;
                last_reads()
            }
        };
        let front = cx.goals.frontier.front(self.aim)?;
        front.watch(&places);
        Some(if cx.rng.random_ratio(1, 6) { front.places.clone() } else { places })
    }

    /// Calls writers, and repeats those that bring the condition nearer for as long as they do.
    fn append_writers(&mut self, places: &[Place]) {
        for _ in 0..self.chain.cx.rng.random_range(1..=3_u32) {
            let Some(place) = self.chain.writable(places) else { return };
            let length = self.chain.state.steps().len();
            if !self.chain.change(Demand { place, reader: &self.miss.call, distance: self.miss.distance }, DEPTH) {
                continue;
            }
            self.miss.call = self.chain.reading_last_write(place, &self.miss.call);
            let added = Vec::from_iter(self.chain.state.steps().into_iter().skip(length).map(|(_, step)| step));
            while self.probe() {
                self.chain.renaming = Renaming::default();
                self.chain.repeat_all(&added);
            }
        }
        if self.chain.cx.rng.random() {
            self.solve();
        }
    }

    /// Calls a writer of the place or of one of its sources earlier in the sequence, where it may still be allowed.
    fn insert_writer(&mut self, place: &Place) {
        let sources = self.chain.writer_of(place).map(|writer| self.chain.sources(&writer, place)).unwrap_or_default();
        if let Some(front) = self.chain.cx.goals.frontier.front(self.aim) {
            front.watch(&sources);
        }
        let place = self.chain.writable(&sources).filter(|_| self.chain.cx.rng.random_ratio(3, 4)).unwrap_or(place);
        self.chain.leave_test_steps();
        let since_write =
            self.chain.state.steps().iter().rev().position(|(_, step)| step.write_to(place.variable).is_some());
        let later = match since_write.filter(|_| self.chain.cx.rng.random()) {
            Some(count) => self.chain.rewind_by(count),
            None => self.chain.rewind(),
        };
        if self.chain.change(Demand { place, reader: &self.miss.call, distance: self.miss.distance }, DEPTH - 1) {
            self.chain.repeat_all(&later);
            self.probe();
            if self.chain.cx.rng.random_ratio(1, 3) {
                self.solve();
            }
        }
    }

    /// Makes calls that need not write what the condition reads, and varies the call that tests it.
    fn append_examples(&mut self) {
        for _ in 0..self.chain.cx.tuning.max_walk {
            if self.chain.cx.rng.random() {
                self.chain.vary(&mut self.miss.call);
            } else {
                self.chain.append_example();
            }
            self.probe();
        }
    }

    /// Crossover (sFuzz, Algorithm 1): the miss's sequence follows one that wrote the place.
    fn cross_over(&mut self, place: &Place) -> Option<()> {
        let reads = &self.chain.executor.observation().reads;
        let causes = self.miss.state.last_step.as_ref().map(|last| last.causes_of(reads)).unwrap_or_default();
        self.chain.state = self.chain.writer_of(place)?.after;
        if self.chain.state.is_impossible {
            self.chain.leave_test_steps();
        }
        self.miss.call = self.chain.reading_last_write(place, &self.miss.call);
        self.probe();
        self.chain.repeat_missing(&causes);
        self.probe();
        Some(())
    }

    /// Leaves out the steps that the miss does not depend on, which makes room for more.
    fn prune(&mut self) {
        let Some(last) = &self.miss.state.last_step else { return };
        let causes = last.causes_of(&self.chain.executor.observation().reads);
        let steps = self.miss.state.steps();
        let Some((before, _)) =
            steps.iter().find(|(_, step)| !causes.iter().any(|cause| std::sync::Arc::ptr_eq(cause, step)))
        else {
            return;
        };
        self.chain.state = before.clone();
        self.chain.repeat_missing(&causes);
        self.probe();
    }

    /// Solves for the arguments and delays of the last steps.
    fn solve(&mut self) {
        let count = self.chain.cx.rng.random_range(1..=MAX_SOLVED);
        if self.is_open()
            && let Some(solved) = solve_with_earlier(&mut self.chain, count, &self.miss.call, self.aim.goal())
        {
            self.measure(solved);
        }
    }

    /// Tests the condition in the chain's state. Returns whether it came nearer, and is still open.
    fn probe(&mut self) -> bool {
        let cx = &mut *self.chain.cx;
        let mut call = self.chain.renaming.apply(&self.miss.call, &cx.generator, &cx.feedbacks.guards);
        if !self.chain.keeps_delays {
            call.env = Default::default();
        }
        let before = self.miss.distance;
        self.measure(call.clone());
        // The new state may allow a larger amount.
        if self.compares_arguments
            && self.is_open()
            && let Some(solved) = solve_with_earlier(&mut self.chain, 0, &call, self.aim.goal())
        {
            self.measure(solved);
        }
        self.miss.distance < before - (before >> 4_usize) && self.is_open()
    }

    fn measure(&mut self, call: Transaction) {
        let state = self.chain.state.clone();
        if let Some(front) = self.chain.cx.goals.frontier.front(self.aim) {
            front.latest = None;
        }
        match self.aim {
            Aim::Edge(_) | Aim::SharedCheck(..) | Aim::Change(..) => {
                self.chain.achieve(call.clone(), &self.miss.path, &[], 1);
            }
            Aim::Verdict(..) => self.measure_verdicts(&call),
            Aim::Flag(variable) => {
                if self.chain.achieve(call.clone(), &self.miss.path, &[], 1) {
                    self.measure_flag(variable, &self.chain.state.clone());
                }
            }
        }
        self.chain.state = state.clone();
        if let Some(front) = self.chain.cx.goals.frontier.front(self.aim)
            && let Some(distance) = front.latest
        {
            self.miss.distance = distance;
            front.consider(Miss { state, call, ..self.miss.clone() });
        }
    }

    /// Only a trace shows the distance of a comparison without a branch.
    fn measure_verdicts(&mut self, property: &Transaction) {
        let state = self.chain.state.clone();
        let _ = self.chain.call(property.clone(), &Path::default(), &[]);
        let Some(trace) = self.chain.trace(&state, property) else { return };
        let (cx, observation) = (&mut *self.chain.cx, self.chain.executor.observation());
        for index in 0..trace.verdicts().min(MAX_VERDICTS) {
            let distance = trace.comparison(Goal::Verdict(index), observation).unwrap_or_default().distance;
            cx.goals.frontier.add(
                &cx.session,
                Aim::Verdict(property.call, index),
                observation.edges,
                distance,
                (&state, property),
                Path::default,
            );
        }
    }
}
