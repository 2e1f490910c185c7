//! The [`Frontier`] keeps the states that came nearest to each [`Aim`], whether or not they took a new edge. Each part of a
//! condition has its own distance: the edges before a branch show at which part `a && b` stopped.

use crate::{
    coverage::variables::{checked_functions, own_checks},
    fuzzer::{
        facts::{Facts, Feedback},
        feedbacks::examples::Examples,
        goals::{
            open_checks::OpenChecks,
            target_distance::{behind, distance_to_target},
        },
    },
    session::Session,
    target::{asserting, fails_check},
};
use alloy_primitives::{
    U256,
    map::{HashMap, HashSet},
};
use bellwether_evm::evm::{Edge, Observation, spread};
use bellwether_oracle::oracle::Violation;
use bellwether_search::{
    corpus::{Objective, State},
    search::TargetDistance,
};
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    harness::Harness,
    input::{CallId, PropertyKind, Transaction},
    world::repair::{Distance, Goal, Path, Place, Variable},
};
use rand::{Rng, RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// The most branches that are aimed at, beside checks. Heuristic.
const MAX_BRANCHES: usize = 512;
/// The most parts of an aim, the most other states that it keeps, and the most variables that it watches. Heuristics.
const MAX_PARTS: usize = 12;
const MAX_OTHERS: usize = 12;
const MAX_PLACES: usize = 12;
/// The most combinations of its variables' values that an aim tells apart. Heuristic.
const MAX_COMBINATIONS: usize = 256;
/// A distance counts as nearer once it has fallen by one part in 2 to this power. A limit that is further away than the
/// longest sequence then keeps no states.
const LEAST_GAIN: usize = 6;

/// How much likelier a branch is picked if a check depends on its function. Heuristic.
const SLICE_WEIGHT: u64 = 4;
/// An urgent aim that has been charged this much is searched like any other branch. Heuristic.
const HOPELESS: u64 = 1 << 18;
/// The work after which a miss is half as likely to be picked, in transactions. Heuristic.
const FRESH: u64 = 64;

/// Something that no call has done yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Aim {
    Edge(Edge),
    /// An edge through which another function of the harness has failed, in a call of this function.
    SharedCheck(CallId, Edge),
    /// Another result of a property's comparison with this index, on which no branch depends.
    Verdict(CallId, usize),
    /// The first change of a variable in which a call stores the result of a comparison.
    Flag(Variable),
    /// The first change of a variable by a function that has so far left it as it was, as a transfer of zero does.
    Change(CallId, Variable),
}

/// The aims that a step may pick.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Wanted {
    /// The checks that the last edit has added or changed.
    NewChecks,
    /// Checks, the parts of their conditions, and the branches before a target.
    Urgent,
    Others,
}

/// A call that missed an aim, with its state.
#[derive(Clone)]
pub(crate) struct Miss {
    pub(crate) state: Arc<State>,
    pub(crate) call: Transaction,
    pub(crate) path: Path,
    pub(crate) distance: U256,
    pub(crate) part: u64,
}

/// The nearest miss of one part, by its absolute or its relative distance.
struct Nearest {
    miss: Miss,
    distance: U256,
    /// The transactions that were spent on it.
    spent: u64,
}

impl Nearest {
    fn is_beaten_by(&self, distance: U256) -> bool {
        distance < self.distance - (self.distance >> LEAST_GAIN)
    }
}

/// The misses of one aim.
pub(crate) struct Front {
    aim: Aim,
    /// Whether reaching the aim breaks an assertion, a property or an annotation, or sets a flag that another aim needs.
    is_check: bool,
    is_assertion: bool,
    /// The open check whose condition has this branch, as in the antecedent of `a && b ==> c`.
    part_of: Option<SourceRange>,
    /// Whether it is a check that the last edit has added or changed, or a flag.
    is_new_check: bool,
    leads_to_target: bool,
    nearest: Vec<Nearest>,
    /// Misses with other values in `places`, and those that were once the nearest.
    others: Vec<Miss>,
    /// The storage that any part is known to read.
    pub(crate) places: Vec<Place>,
    combinations: HashSet<u64>,
    /// The transactions that were spent on it, of which progress forgives most.
    spent: u64,
    /// How often it came nearer.
    pub(crate) gains: u64,
    /// The least distance since a stage reset it.
    pub(crate) latest: Option<U256>,
}

#[derive(Default)]
pub(crate) struct Frontier {
    fronts: Vec<Front>,
    indices: HashMap<Aim, usize>,
    /// The assertions whose branches are in generated code, as with via-IR.
    generated: Vec<Edge>,
    /// The checks that have failed only in sequences that triage rejected. They are covered, and still open.
    rejected: Vec<(Edge, Violation)>,
    /// The failing edges of the open assertions that the last transaction passed.
    pub(crate) passed_checks: Vec<Edge>,
    /// The functions that may evaluate a check, or write what it reads.
    pub(crate) checked_functions: Vec<CallId>,
    pub(crate) open_checks: OpenChecks,
    /// The contract's assertions and annotations that have not failed.
    open_conditions: Vec<SourceRange>,
    /// Whether a call has come nearer to an urgent aim since this was last asked.
    has_urgent_gain: bool,
}

impl Aim {
    pub(crate) fn goal(self) -> Goal {
        match self {
            Self::Edge(edge) | Self::SharedCheck(_, edge) => Goal::Edge(edge),
            Self::Verdict(_, index) => Goal::Verdict(index),
            Self::Flag(variable) => Goal::Flag(variable),
            Self::Change(_, variable) => Goal::Change(variable),
        }
    }

    /// Whether it is a branch on the way to an edit, or to a line that the user has named.
    fn leads_to_target(self, session: &Session) -> bool {
        let Self::Edge(edge) = self else { return false };
        session.targets.has_open_named()
            && match distance_to_target(session, Objective::Edge(edge)) {
                TargetDistance::Zero => true,
                TargetDistance::Blocks(blocks) => blocks < u32::MAX,
                TargetDistance::Unguided | TargetDistance::Unreachable => false,
            }
    }

    fn is_assertion(self, session: &Session) -> bool {
        let Self::Edge(edge) = self else { return false };
        behind(session, Objective::Edge(edge))
            .is_some_and(|(program, block)| asserting(session.harness.programs.get(program)).contains(&block))
    }

    fn is_in_new_check(self, session: &Session) -> bool {
        let Some(edit) = &session.edit else { return false };
        let Self::Edge(edge) = self else { return matches!(self, Self::Flag(_)) };
        // With via-IR, the assertions share a branch in generated code.
        let program = session.harness.programs.get(edge.program);
        !program.is_in_source(edge.pc)
            || program.range(edge.pc).is_some_and(|range| edit.has_check_at(&session.harness.build, range))
    }

    pub(crate) fn is_check(self, session: &Session) -> bool {
        let Self::Edge(edge) = self else { return !matches!(self, Self::Change(..)) };
        behind(session, Objective::Edge(edge)).is_some_and(|block| fails_check(&session.harness, block))
    }
}

impl Feedback for Frontier {
    fn observe(&mut self, facts: &Facts<'_>) {
        let Facts { session, state, transaction, novelty, .. } = *facts;
        self.passed_checks.clear();
        let property = session.harness.calls.property(transaction.call);
        if state.is_impossible
            || facts.executor.was_light()
            || state.depth > facts.max_depth
            || !property.is_none_or(PropertyKind::holds_in_all_states)
        {
            return;
        }
        if property.is_some() && novelty.new_path && facts.succeeded() {
            self.add(
                session,
                Aim::Verdict(transaction.call, 0),
                novelty.edges,
                Distance::default(),
                (state, transaction),
                Path::default,
            );
        }
        let (branches, mut context) = (&facts.observation().branches, 0_u64);
        for (index, branch) in branches.iter().enumerate() {
            let missed = Edge::of(branch).other();
            let aim = Aim::Edge(missed);
            if !branch.in_source && !self.generated.contains(&missed) {
                if !(novelty.covers_more && self.is_open_edge(missed, session) && aim.is_check(session)) {
                    continue;
                }
                self.generated.push(missed);
            }
            if self.is_open_edge(missed, session) {
                self.add(session, aim, context, Distance::of(branch), (state, transaction), || {
                    Path::up_to(branches, index)
                });
                if self.front(aim).is_some_and(|front| front.is_assertion) && !self.passed_checks.contains(&missed) {
                    self.passed_checks.push(missed);
                }
            } else if self.open_checks.would_fail_at(transaction.call, missed) {
                let aim = Aim::SharedCheck(transaction.call, missed);
                self.add(session, aim, context, Distance::of(branch), (state, transaction), || {
                    Path::up_to(branches, index)
                });
            }
            if facts.succeeded() {
                self.open_checks.add_passing_edge(Edge::of(branch));
            }
            context = next_context(context, missed);
        }
    }
}

impl Frontier {
    pub(crate) fn new(session: &Session) -> Self {
        Self {
            checked_functions: checked_functions(&session.harness),
            open_checks: OpenChecks::of(session),
            open_conditions: own_checks(&session.harness),
            ..Self::default()
        }
    }

    /// Continues on the next build, whose checks may stand on other lines. One that has failed is closed again by its next failure.
    pub(super) fn migrate_to(&mut self, harness: &Harness) {
        self.open_conditions = own_checks(harness);
        for front in &mut self.fronts {
            front.part_of = check_around(&self.open_conditions, harness, front.aim);
        }
    }

    /// Considers a call that missed an aim at one part of its condition. Its path is made only if it is kept.
    pub(crate) fn add(
        &mut self,
        session: &Session,
        aim: Aim,
        part: u64,
        distance: Distance,
        (state, call): (&Arc<State>, &Transaction),
        path: impl Fn() -> Path,
    ) {
        let Some(front) = self.front_or_new(session, aim) else { return };
        front.latest = Some(front.latest.map_or(distance.absolute, |latest| latest.min(distance.absolute)));
        let miss =
            |part| Miss { state: state.clone(), call: call.clone(), path: path(), distance: distance.absolute, part };
        let gains = front.gains;
        front.add(part, distance.absolute, state.rank(), miss);
        if front.is_check
            && let Some(relative) = distance.relative()
        {
            front.add(!part, relative, state.rank(), miss);
        }
        self.has_urgent_gain |= front.gains > gains && front.is_urgent();
    }

    /// Whether a call has come nearer to a check or a target since this was last asked.
    pub(super) fn take_urgent_gain(&mut self) -> bool {
        std::mem::take(&mut self.has_urgent_gain)
    }

    /// Whether the contract has an assertion or an annotation that has not failed.
    pub(crate) fn has_open_check(&self) -> bool {
        !self.open_conditions.is_empty()
    }

    /// Ends the search of the check that has failed at this place.
    pub(super) fn close_check(&mut self, place: SourceRange) {
        self.open_conditions.retain(|check| !is_at(*check, place));
        for front in &mut self.fronts {
            front.part_of.take_if(|check| is_at(*check, place));
        }
    }

    /// Aims at the writes that the last step before a state left idle, unless its function has changed those variables.
    pub(crate) fn add_idle_writes(&mut self, session: &Session, examples: &Examples, after: &State) {
        let Some((before, step)) = after.own_step() else { return };
        if !session.harness.is_fuzzed_instance(step.call.call.target) || after.is_impossible {
            return;
        }
        for place in &step.idle_writes {
            let aim = Aim::Change(step.call.call, place.variable);
            if self.is_open(aim, session, examples) {
                self.add(session, aim, step.writes.len() as u64, Distance::default(), (&before, &step.call), || {
                    step.path.clone()
                });
            }
        }
    }

    pub(crate) fn is_open(&self, aim: Aim, session: &Session, examples: &Examples) -> bool {
        match aim {
            Aim::Edge(edge) => self.is_open_edge(edge, session),
            Aim::SharedCheck(function, edge) => self.open_checks.would_fail_at(function, edge),
            Aim::Verdict(..) => true,
            Aim::Flag(variable) => !examples.has_changed(variable),
            Aim::Change(function, variable) => !examples.is_changed_by(function, variable),
        }
    }

    fn is_open_edge(&self, edge: Edge, session: &Session) -> bool {
        Objective::Edge(edge).is_open(&session.coverage) || self.rejected.iter().any(|(rejected, _)| *rejected == edge)
    }

    /// Keeps the check that failed in a run open, unless a finding settles it.
    pub(crate) fn keep_open(&mut self, session: &Session, violation: Violation, observation: &Observation) {
        if self.rejected.iter().all(|(_, known)| *known != violation) && !session.findings.settles(&violation) {
            let failed = observation.branches.iter().map(Edge::of).rfind(|edge| Aim::Edge(*edge).is_check(session));
            self.rejected.extend(failed.map(|edge| (edge, violation)));
        }
    }

    pub(crate) fn front(&mut self, aim: Aim) -> Option<&mut Front> {
        self.fronts.get_mut(*self.indices.get(&aim)?)
    }

    fn front_or_new(&mut self, session: &Session, aim: Aim) -> Option<&mut Front> {
        if let Some(index) = self.indices.get(&aim) {
            return self.fronts.get_mut(*index);
        }
        let is_check = aim.is_check(session);
        let part_of = check_around(&self.open_conditions, &session.harness, aim);
        if !is_check && part_of.is_none() && self.fronts.len() >= MAX_BRANCHES {
            return None;
        }
        self.indices.insert(aim, self.fronts.len());
        let (nearest, others, places, combinations) = Default::default();
        self.fronts.push(Front {
            aim,
            is_check,
            is_assertion: is_check && aim.is_assertion(session),
            part_of,
            is_new_check: (is_check || part_of.is_some()) && aim.is_in_new_check(session),
            leads_to_target: aim.leads_to_target(session),
            nearest,
            others,
            places,
            combinations,
            spent: 0,
            gains: 0,
            latest: None,
        });
        self.fronts.last_mut()
    }

    /// Finds the aims that lead to the open targets.
    pub(crate) fn steer(&mut self, session: &Session) {
        for front in &mut self.fronts {
            front.leads_to_target = front.aim.leads_to_target(session);
        }
    }

    /// The functions whose calls have missed a branch that leads to a target.
    pub(crate) fn functions_before_targets(&self) -> impl Iterator<Item = CallId> {
        let leading = self.fronts.iter().filter(|front| front.leads_to_target);
        leading.filter_map(|front| Some(front.nearest.first()?.miss.call.call))
    }

    pub(crate) fn has_aim(&self, wanted: Wanted) -> bool {
        self.fronts.iter().any(|front| front.is_among(wanted))
    }

    /// Whether a call has evaluated a new check, and its search is not hopeless.
    pub(crate) fn has_way_to_new_check(&self) -> bool {
        self.has_aim(Wanted::NewChecks)
    }

    /// An open aim and a miss to start from. The more work was spent on one since it came nearer, the less likely it is.
    pub(crate) fn pick(
        &mut self,
        session: &Session,
        examples: &Examples,
        wanted: Wanted,
        rng: &mut impl Rng,
    ) -> Option<(Aim, Miss)> {
        self.drop_reached(session, examples);
        let weight = |spent: u64| (1 << 36) / (FRESH + spent);
        let share = |front: &Front| {
            if !front.is_among(wanted) {
                0
            } else if front.is_urgent() || self.checked_functions.contains(&front.nearest[0].miss.call.call) {
                SLICE_WEIGHT
            } else {
                1
            }
        };
        let front = self.fronts.choose_weighted(rng, |front| share(front) * weight(front.spent)).ok()?;
        let other = front.others.choose(rng).filter(|_| rng.random_ratio(1, 5));
        let nearest = &front.nearest.choose_weighted(rng, |nearest| weight(nearest.spent)).ok()?.miss;
        Some((front.aim, other.unwrap_or(nearest).clone()))
    }

    /// A miss of any open check. Each check is as likely as any other.
    pub(crate) fn pick_check(&self, rng: &mut impl Rng) -> Option<Miss> {
        let front =
            self.fronts.choose_weighted(rng, |front| u32::from(front.is_check && !front.nearest.is_empty())).ok()?;
        Some(front.nearest.choose(rng)?.miss.clone())
    }

    /// Whether a call of a function came nearer to an open check than any miss that is kept.
    pub(crate) fn is_nearer_to_check(&self, function: CallId, observation: &Observation) -> bool {
        let mut context = 0;
        for branch in &observation.branches {
            let missed = Edge::of(branch).other();
            if !branch.in_source && !self.generated.contains(&missed) {
                continue;
            }
            let is_shared = self.open_checks.would_fail_at(function, missed);
            let aim = if is_shared { Aim::SharedCheck(function, missed) } else { Aim::Edge(missed) };
            if let Some(front) = self.indices.get(&aim).map(|index| &self.fronts[*index]).filter(|front| front.is_check)
            {
                let distance = Distance::of(branch);
                let is_relatively_nearer =
                    distance.relative().is_some_and(|relative| front.is_nearer(!context, relative));
                if is_relatively_nearer || front.is_nearer(context, distance.absolute) {
                    return true;
                }
            }
            context = next_context(context, missed);
        }
        false
    }

    /// Charges work that came no nearer. It weighs less near an edit, and more in a dependency or a library.
    pub(crate) fn charge(&mut self, session: &Session, aim: Aim, part: u64, transactions: u64) {
        let Some(front) = self.front(aim) else { return };
        let factor = match aim {
            Aim::SharedCheck(..) | Aim::Verdict(..) | Aim::Flag(_) | Aim::Change(..) => 4,
            Aim::Edge(edge) => match distance_to_target(session, Objective::Edge(edge)) {
                TargetDistance::Zero => 1,
                TargetDistance::Blocks(blocks) if blocks < u32::MAX => 2,
                _ if front.is_urgent() || is_in_own_code(session, edge) => 4,
                _ => 16,
            },
        };
        front.spent += factor * transactions;
        if let Some(nearest) = front.nearest.iter_mut().find(|nearest| nearest.miss.part == part) {
            nearest.spent += transactions;
        }
    }

    /// Forgives the work on the aims that read a variable, which has just got a new writer or its first change.
    pub(crate) fn wake(&mut self, variable: Variable) {
        for front in self.fronts.iter_mut().filter(|front| front.places.iter().any(|place| place.variable == variable))
        {
            front.spent = 0;
            for nearest in &mut front.nearest {
                nearest.spent = 0;
            }
        }
    }

    /// Drops the misses whose states are not among the `kept` pointers.
    pub(crate) fn retain(&mut self, kept: &HashSet<usize>) {
        let is_kept = |miss: &Miss| miss.state.depth == 0 || kept.contains(&(Arc::as_ptr(&miss.state) as usize));
        for front in &mut self.fronts {
            front.nearest.retain(|nearest| is_kept(&nearest.miss));
            front.others.retain(is_kept);
        }
    }

    fn drop_reached(&mut self, session: &Session, examples: &Examples) {
        self.rejected.retain(|(_, violation)| !session.findings.settles(violation));
        self.open_checks.close_failed(&session.call_records());
        let mut fronts = std::mem::take(&mut self.fronts);
        fronts.retain(|front| self.is_open(front.aim, session, examples));
        self.fronts = fronts;
        if self.fronts.len() != self.indices.len() {
            self.indices = self.fronts.iter().map(|front| front.aim).zip(0..).collect();
        }
    }
}

/// Whether a check is the one that fails at this place, which may be a part of it or the statement around it.
pub(super) fn is_at((source, check): SourceRange, (failing_source, failing): SourceRange) -> bool {
    source == failing_source && (check.contains(failing) || failing.contains(check))
}

/// The one of these checks whose condition has the branch of an aim.
fn check_around(checks: &[SourceRange], harness: &Harness, aim: Aim) -> Option<SourceRange> {
    let Aim::Edge(edge) = aim else { return None };
    let (source, span) = harness.programs.get(edge.program).range(edge.pc)?;
    checks.iter().copied().find(|check| check.0 == source && check.1.contains(span))
}

/// The last four edges that a run has missed, in 16 bits each. They tell the parts of a condition apart.
fn next_context(context: u64, missed: Edge) -> u64 {
    context << 16 | spread(missed.number()) >> 48
}

/// Whether a branch is of the fuzzed contract, and not inherited from a package.
fn is_in_own_code(session: &Session, edge: Edge) -> bool {
    let harness = &session.harness;
    let program = harness.programs.get(edge.program);
    program.contract == harness.contract
        && program.range(edge.pc).is_none_or(|(source, _)| !harness.build.source(source).foreign)
}

impl Front {
    fn is_urgent(&self) -> bool {
        self.is_check || self.part_of.is_some() || self.leads_to_target
    }

    fn is_among(&self, wanted: Wanted) -> bool {
        let is_promising = self.spent < HOPELESS;
        let is_wanted = match wanted {
            Wanted::NewChecks => self.is_new_check && is_promising,
            Wanted::Urgent => self.is_urgent() && is_promising,
            Wanted::Others => !self.is_urgent() || !is_promising,
        };
        is_wanted && !self.nearest.is_empty()
    }

    /// Whether a miss of a check would be kept as the nearest of its part.
    fn is_nearer(&self, part: u64, distance: U256) -> bool {
        let known = self.nearest.iter().find(|known| known.miss.part == part);
        known.map_or(self.nearest.len() < MAX_PARTS, |known| known.is_beaten_by(distance))
    }

    /// Keeps a miss if it is the nearest of its part, or as near with a shorter sequence.
    fn add(&mut self, part: u64, distance: U256, rank: usize, miss: impl FnOnce(u64) -> Miss) {
        let Some(known) = self.nearest.iter_mut().find(|known| known.miss.part == part) else {
            if self.nearest.len() < if self.is_check { MAX_PARTS } else { MAX_PARTS / 4 } {
                self.nearest.push(Nearest { miss: miss(part), distance, spent: 0 });
                self.gain();
            }
            return;
        };
        if known.is_beaten_by(distance) {
            let former = std::mem::replace(known, Nearest { miss: miss(part), distance, spent: 0 });
            self.keep_other(former.miss);
            self.gain();
        } else if distance <= known.distance && rank < known.miss.state.rank() {
            known.miss = miss(part);
        }
    }

    /// Adds storage that a part reads.
    pub(crate) fn watch(&mut self, places: &[Place]) {
        for place in places {
            match self.places.iter().position(|known| known.variable == place.variable) {
                Some(index) => self.places[index] = place.clone(),
                None if self.places.len() < MAX_PLACES => self.places.push(place.clone()),
                None => {}
            }
        }
    }

    /// Keeps a miss whose state has a new combination of values in the watched storage. So progress on `b` counts
    /// while `a && b` stops at `a`.
    pub(crate) fn consider(&mut self, miss: Miss) {
        let values = self.places.iter().map(|place| place.value_in(&miss.state.snapshot));
        // Counters and flags count by their values, and amounts by their sizes.
        let class = |word: U256| if word.bit_len() <= 5 { word.to() } else { 32 + word.bit_len() as u64 / 32 };
        let combination = values.fold(1, |hash, word| spread(hash ^ class(word)));
        if self.combinations.len() < MAX_COMBINATIONS && self.combinations.insert(combination) {
            self.keep_other(miss);
        }
    }

    fn keep_other(&mut self, miss: Miss) {
        if self.others.len() == if self.is_check { MAX_OTHERS } else { MAX_OTHERS / 4 } {
            self.others.remove(0);
        }
        self.others.push(miss);
    }

    fn gain(&mut self) {
        self.gains += 1;
        self.spent = (self.spent / 4).min(FRESH * self.gains);
    }
}
