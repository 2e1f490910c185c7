//! A [`Repairer`] is the [`Runner`] for work outside the fuzzer. No oracle sees its runs, and the same requests always have
//! the same results.

use super::{
    guard::Guards,
    runner::{Runner, RunnerParts},
    step::KnownCall,
    unblock::unblock,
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
use std::sync::Arc;

/// The most runs and the most gas for one step of a setup. Heuristics.
const MAX_SETUP_RUNS: u64 = 400;
const MAX_SETUP_GAS: u64 = 500_000_000;
/// The repairs in a row that may bring a step of a setup no further. Fixes draw their values. Heuristic.
const MAX_SETBACKS: u32 = 3;

pub struct Repairer<'a> {
    world: &'a World,
    pub(super) generator: &'a Generator,
    pub(super) executor: &'a mut Executor,
    pub(super) guards: Guards,
    rng: ChaCha8Rng,
    pub(crate) state: Snapshot,
    last_step: Option<Arc<KnownCall>>,
    /// Whether it repairs a step of a setup, which needs realistic numbers and has a budget.
    is_for_setup: bool,
    runs: u64,
    pub(crate) gas: u64,
}

impl std::fmt::Debug for Repairer<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Repairer").field("runs", &self.runs).finish_non_exhaustive()
    }
}

impl<'a> Repairer<'a> {
    pub fn new(world: &'a World, generator: &'a Generator, executor: &'a mut Executor, state: Snapshot) -> Self {
        let rng = ChaCha8Rng::seed_from_u64(0);
        Self {
            world,
            generator,
            executor,
            guards: Guards::default(),
            rng,
            state,
            last_step: None,
            is_for_setup: false,
            runs: 0,
            gas: 0,
        }
    }

    /// A variant of a setup's step that succeeds, after the enablers that it needs. See [`unblock`].
    pub(crate) fn setup_steps(
        &mut self,
        mut call: Transaction,
        pinned: &[Field],
        depth: u32,
    ) -> Option<Vec<Transaction>> {
        self.is_for_setup = true;
        let mut furthest = 0;
        let mut setbacks = 0;
        while let Err(blocked) = unblock(self, &call, pinned, depth) {
            setbacks = if blocked.length > furthest { 0 } else { setbacks + 1 };
            if setbacks == MAX_SETBACKS || self.is_spent() {
                return None;
            }
            furthest = furthest.max(blocked.length);
            call = blocked.call;
        }
        let mut steps = Vec::from_iter(self.last_step.as_ref()?.history().map(|step| step.call.clone()));
        steps.reverse();
        Some(steps)
    }
}

impl Runner for Repairer<'_> {
    type Run = (Arc<KnownCall>, Snapshot);
    type Position = (Option<Arc<KnownCall>>, Snapshot);

    fn run(&mut self, call: &Transaction) -> Option<(bool, Self::Run)> {
        if self.is_spent() {
            return None;
        }
        let Self { world, generator, executor, state, .. } = self;
        executor.keep_preimages(true);
        let (outcome, after) = world.act(executor, &generator.calls, Action::Call(call), state);
        executor.keep_preimages(false);
        self.runs += 1;
        self.gas = self.gas.saturating_add(outcome.gas);
        let step = KnownCall::new(call.clone(), self.last_step.clone(), executor, &outcome, [state, &after]);
        (outcome.status != Status::Refused).then(|| (outcome.status == Status::Success, (Arc::new(step), after)))
    }

    fn append(&mut self, (step, state): Self::Run) {
        self.go_to((Some(step), state));
    }

    fn position(&self) -> Self::Position {
        (self.last_step.clone(), self.state.clone())
    }

    fn go_to(&mut self, (last_step, state): Self::Position) {
        self.last_step = last_step;
        self.state = state;
    }

    fn prefers_ordinary_numbers(&self) -> bool {
        self.is_for_setup
    }

    fn is_spent(&self) -> bool {
        self.is_for_setup && (self.runs >= MAX_SETUP_RUNS || self.gas >= MAX_SETUP_GAS)
    }

    fn pay_for_trace(&mut self) -> bool {
        self.runs += 1;
        !self.is_spent()
    }

    fn parts(&mut self) -> RunnerParts<'_> {
        let Self { world, executor, generator, rng, guards, state, last_step, .. } = self;
        let scope = Scope { world, calls: &generator.calls };
        RunnerParts { scope, executor, generator, rng, guards, state, last_step: last_step.as_ref() }
    }
}
