//! A [`Repairer`] is the [`Runner`] for work outside the fuzzer. No oracle sees its runs, and the same requests always have
//! the same results.

use super::{
    attempts::Attempts,
    guard::Guards,
    guesses::Guesses,
    renaming::Renaming,
    runner::{Runner, RunnerParts},
    step::KnownCall,
};
use crate::{
    input::{Field, Generator, Transaction},
    world::{
        action::{Action, Scope},
        environment::World,
    },
};
use bellwether_evm::evm::{Executor, Snapshot, Status};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use std::{rc::Rc, sync::Arc};

/// The most work for one step of a setup. Heuristic.
const SETUP_STEP_WORK: Work = Work { runs: 400, gas: 500_000_000 };
/// The repairs in a row that may bring a step of a setup no further. Fixes draw their values. Heuristic.
const MAX_SETBACKS: u32 = 3;

pub struct Repairer<'a> {
    world: &'a World,
    pub(crate) generator: &'a Generator,
    pub(crate) executor: &'a mut Executor,
    pub(crate) guards: Guards,
    pub(super) renaming: Renaming,
    rng: ChaCha8Rng,
    pub(crate) point: Rc<Point>,
    pub(crate) prefers_ordinary_numbers: bool,
    pub(crate) attempts: Attempts,
    pub spent: Work,
    limit: Work,
}

/// An amount of work. A trace counts as a run.
#[derive(Debug, Clone, Copy, Default)]
pub struct Work {
    pub runs: u64,
    pub gas: u64,
}

/// A state, with the step that led to it and the point before that.
#[derive(Debug)]
pub struct Point {
    pub(crate) state: Snapshot,
    pub(crate) from: Option<(Rc<Point>, Arc<KnownCall>)>,
}

impl Work {
    pub(crate) fn reaches(self, limit: Self) -> bool {
        self.runs >= limit.runs || self.gas >= limit.gas
    }
}

impl Point {
    pub(crate) fn start(state: Snapshot) -> Rc<Self> {
        Rc::new(Self { state, from: None })
    }

    pub fn last_step(&self) -> Option<&Arc<KnownCall>> {
        self.from.as_ref().map(|(_, step)| step)
    }
}

impl std::fmt::Debug for Repairer<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Repairer").field("spent", &self.spent).finish_non_exhaustive()
    }
}

impl<'a> Repairer<'a> {
    /// A repairer without a limit on its work.
    pub fn new(world: &'a World, generator: &'a Generator, executor: &'a mut Executor, state: Snapshot) -> Self {
        Self {
            world,
            generator,
            executor,
            guards: Guards::default(),
            renaming: Renaming::default(),
            rng: ChaCha8Rng::seed_from_u64(0),
            point: Point::start(state),
            prefers_ordinary_numbers: false,
            attempts: Attempts::default(),
            spent: Work::default(),
            limit: Work { runs: u64::MAX, gas: u64::MAX },
        }
    }

    /// Limits the work from now on.
    pub fn allow(&mut self, work: Work) {
        self.limit = Work { runs: self.spent.runs + work.runs, gas: self.spent.gas.saturating_add(work.gas) };
    }

    /// The calls that it has appended.
    pub fn calls(&self) -> Vec<Transaction> {
        self.steps().iter().map(|(_, step)| step.call.clone()).collect()
    }

    /// Appends a call as it is, if it succeeds.
    pub fn append_unchanged(&mut self, call: &Transaction) -> bool {
        let Some((true, point)) = self.run(call) else { return false };
        self.point = point;
        true
    }

    /// A variant of a setup's step that succeeds, after the enablers that it needs.
    pub(crate) fn setup_steps(
        &mut self,
        mut call: Transaction,
        pinned: &[Field],
        depth: u32,
    ) -> Option<Vec<Transaction>> {
        self.prefers_ordinary_numbers = true;
        self.allow(SETUP_STEP_WORK);
        let mut furthest = 0;
        let mut setbacks = 0;
        while let Err(blocked) = Guesses::unblock(self, &call, pinned, depth) {
            setbacks = if blocked.length > furthest { 0 } else { setbacks + 1 };
            if setbacks == MAX_SETBACKS || self.is_spent() {
                return None;
            }
            furthest = furthest.max(blocked.length);
            call = blocked.call;
        }
        Some(self.calls())
    }
}

impl Runner for Repairer<'_> {
    type Run = Rc<Point>;
    type Position = Rc<Point>;

    fn run(&mut self, call: &Transaction) -> Option<(bool, Rc<Point>)> {
        if self.is_spent() {
            return None;
        }
        let Self { world, generator, executor, point, .. } = self;
        executor.keep_preimages(true);
        let (outcome, state) = world.act(executor, &generator.calls, Action::Call(call), &point.state);
        executor.keep_preimages(false);
        self.spent.runs += 1;
        self.spent.gas = self.spent.gas.saturating_add(outcome.gas);
        if outcome.status == Status::Refused {
            return None;
        }
        let succeeded = outcome.status == Status::Success;
        let previous = point.last_step().cloned();
        let step = Arc::new(KnownCall::new(call.clone(), previous, executor, &outcome, [&point.state, &state]));
        self.attempts.record(&step, &point.state, executor.observation(), succeeded);
        Some((succeeded, Rc::new(Point { state, from: Some((point.clone(), step)) })))
    }

    fn append(&mut self, point: Rc<Point>) {
        self.point = point;
    }

    fn position(&self) -> Rc<Point> {
        self.point.clone()
    }

    fn go_to(&mut self, point: Rc<Point>) {
        self.point = point;
    }

    fn steps(&self) -> Vec<(Rc<Point>, Arc<KnownCall>)> {
        let mut steps =
            Vec::from_iter(std::iter::successors(self.point.from.clone(), |(before, _)| before.from.clone()));
        steps.reverse();
        steps
    }

    fn prefers_ordinary_numbers(&self) -> bool {
        self.prefers_ordinary_numbers
    }

    fn is_spent(&self) -> bool {
        self.spent.reaches(self.limit)
    }

    fn pay_for_trace(&mut self) -> bool {
        self.spent.runs += 1;
        !self.is_spent()
    }

    fn parts(&mut self) -> RunnerParts<'_> {
        let Self { world, executor, generator, rng, guards, renaming, point, .. } = self;
        let scope = Scope { world, calls: &generator.calls };
        RunnerParts {
            scope,
            executor,
            generator,
            rng,
            guards,
            renaming,
            state: &point.state,
            last_step: point.last_step(),
        }
    }
}
