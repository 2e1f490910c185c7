//! Changes the choice of an inferred setup on which a call depends, and repeats the chain's steps in the new world.

use super::model::Chain;
use crate::fuzzer::{
    deployments::try_setup,
    setup_variants::{inferred_steps, setup_variant, with_other_number},
};
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::Action,
    input::{CallId, Field, FunctionId, Setup, Transaction},
    world::{
        World,
        repair::{Goal, KnownCall, Place, Runner, Trace},
    },
};
use rand::{RngExt, seq::IndexedRandom};
use std::sync::Arc;

/// Changed setups get at most one part in this many of all gas. Heuristic.
const GAS_SHARE: u64 = 4;
/// The changes that are drawn before a setup counts as having none. Heuristic.
const DRAWS: usize = 16;
/// How much likelier a step is changed if the call depends on it directly. Heuristic.
const DIRECT_WEIGHT: u32 = 32;

impl Chain<'_, '_> {
    /// Moves to a world in which `reader` may find other values in `places`, or other immutables. Returns its root.
    pub(crate) fn change_setup(&mut self, reader: &Transaction, places: &[Place], goal: Goal) -> Option<Arc<State>> {
        if !self.may_change_setup() {
            return None;
        }
        // Other roots may have random arguments, of which one change leaves too many.
        let planned = self.cx.store.setups.repaired.as_ref().map_or(&self.cx.session.harness.setup, |root| &root.setup);
        let base = (*[planned, &self.state.setup].choose(&mut self.cx.rng)?).clone();
        let weights = self.setup_weights(&base, reader, places);
        if weights.is_empty() {
            return None;
        }
        let deciding = self.deciding_numbers(reader, places, goal);
        // The calls of `[world]` name their own sender.
        let is_signed = self.cx.session.harness.configured_calls == 0 && reader.is_signed(&self.cx.generator.calls);
        let setup = (0..DRAWS).find_map(|_| {
            if is_signed && self.cx.rng.random() {
                return base.with_signers(World::owner(), &World::senders()).filter(|signed| *signed != base);
            }
            if let Some((call, field)) = deciding.choose(&mut self.cx.rng)
                && self.cx.rng.random_ratio(3, 4)
            {
                let (step, _) = weights.iter().find(|(step, _)| base.steps()[*step].call_id() == *call)?;
                return with_other_number(self.cx, &base, *step, field);
            }
            let (step, _) = weights.choose_weighted(&mut self.cx.rng, |(_, weight)| *weight).ok()?;
            setup_variant(self.cx, &base, *step)
        })?;
        self.move_to_setup(setup)
    }

    /// Whether changed setups have yet to use up their share.
    pub(super) fn may_change_setup(&self) -> bool {
        !self.is_spent()
            && GAS_SHARE * self.cx.store.setups.repair_gas <= self.cx.runner.cost.total
            && self.cx.uses("setup-repair")
    }

    /// Runs a setup, and repeats the chain's steps after it. Returns its root.
    pub(crate) fn move_to_setup(&mut self, setup: Setup) -> Option<Arc<State>> {
        let gas_before = self.cx.runner.cost.total;
        let (_, snapshot) = try_setup(self.cx, self.executor, &setup);
        self.cx.store.setups.repair_gas += self.cx.runner.cost.total - gas_before;
        // With `CREATE2`, other arguments of a factory move the main instance.
        let snapshot = snapshot.filter(|snapshot| snapshot.has_code(self.cx.generator.calls.main().address))?;

        let root = Arc::new(State::root(snapshot, setup, &self.cx.session.meter));
        self.move_to(root.clone());
        Some(root)
    }

    /// Repeats the chain's steps in the world that was last repaired, in which more functions may work.
    pub(crate) fn move_to_repaired_setup(&mut self) {
        if let Some(root) = self.cx.store.setups.repaired.clone()
            && root.setup != self.state.setup
        {
            self.move_to(root);
        }
    }

    /// Mostly repeats the chain's steps without their [oddities](State::oddities).
    pub(crate) fn leave_oddities(&mut self) {
        if self.state.oddities == 0 || self.cx.rng.random_ratio(1, 3) {
            return;
        }
        let mut steps = Vec::new();
        for state in self.state.ancestors() {
            steps
                .extend(state.own_step().filter(|(before, _)| before.oddities == state.oddities).map(|(_, step)| step));
        }
        self.state = self.state.ancestor(0);
        let ordinary = Vec::from_iter(self.cx.store.roots.iter().filter(|root| root.oddities == 0));
        if self.state.oddities > 0
            && let Some(root) = ordinary.choose(&mut self.cx.rng)
        {
            self.state = Arc::clone(root);
        }
        self.repeat_all(steps.iter().rev());
    }

    fn move_to(&mut self, root: Arc<State>) {
        let steps = self.rewind_by(self.state.depth);
        self.state = root;
        self.repeat_all(&steps);
    }

    /// The numbers of the setup from which a goal's condition is computed. A trace of the setup shows them, and is
    /// seldom repeated.
    fn deciding_numbers(&mut self, reader: &Transaction, places: &[Place], goal: Goal) -> Vec<(CallId, Field)> {
        let key = (reader.call, goal, places.first().map(|place| place.variable));
        if let Some(known) = self.cx.store.setups.deciding_numbers.get(&key)
            && self.cx.rng.random_ratio(15, 16)
        {
            return known.clone();
        }
        let harness = &self.cx.session.harness;
        let setup = &self.state.setup;
        let calls = setup.as_calls();
        let mut states = Vec::new();
        harness.set_up(self.executor, setup, |step| states.push(step.before.clone()));
        let mut trace = Trace::with_state();
        for (index, weight) in self.setup_weights(setup, reader, places) {
            if weight == DIRECT_WEIGHT
                && let Some(state) = states.get(index)
            {
                trace.run(
                    harness.scope(),
                    self.executor,
                    state,
                    Action::of(&setup.steps()[index]),
                    Some((index, &calls[index])),
                );
            }
        }
        trace.run(harness.scope(), self.executor, &self.state.snapshot, Action::Call(reader), None);
        let numbers =
            Vec::from_iter(trace.inputs_of(goal).into_iter().map(|(index, field)| (calls[index].call, field)));
        self.cx.store.setups.deciding_numbers.insert(key, numbers.clone());
        numbers
    }

    /// The index of each inferred step, with a weight for how directly the reader depends on it.
    fn setup_weights(&self, setup: &Setup, reader: &Transaction, places: &[Place]) -> Vec<(usize, u32)> {
        let harness = &self.cx.session.harness;
        let setup_writes = &self.cx.feedbacks.guards.setup;
        let history = self.state.last_step.iter().flat_map(KnownCall::history);
        let spent_from = Vec::from_iter(history.flat_map(|step| &step.writes));
        let mut weights = Vec::new();
        for (index, step) in setup.as_calls().iter().enumerate().take(inferred_steps(&self.cx.session.harness, setup)) {
            let has_written =
                |place: &Place| setup_writes.of(place.variable).iter().any(|(writer, _)| *writer == step.call);
            let deploys_callee =
                step.call.target == reader.call.target && step.call.function == FunctionId::CONSTRUCTOR;
            let weight = if deploys_callee || places.iter().any(has_written) {
                DIRECT_WEIGHT
            } else if spent_from.iter().copied().any(has_written) {
                DIRECT_WEIGHT / 4
            } else {
                u32::from(harness.contract_of(step.call.target).is_some())
            };
            weights.push((index, weight));
        }
        weights
    }
}
