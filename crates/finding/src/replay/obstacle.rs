//! An [`Obstacle`] keeps a replay from the code that failed. A revert is none if it rejects the finding's input: that
//! is how most bugs are fixed.

use crate::{saved::Saved, story::ending};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CallKind, Instruments, Status};
use bellwether_oracle::proof::Skip;
use bellwether_world::{
    harness::{Checkpoints, ExecutedStep, Harness},
    input::{CallId, Deployment, FunctionId, InstanceId, Origin, Sequence, Setup, SetupStep, Transaction},
    world::World,
};
use std::ops::ControlFlow;

/// The label of an inconclusive replay.
pub const NOT_REPLAYED: &str = "not replayed";
/// The remedy for a finding whose world is gone.
pub const RESTORE_WORLD: &str = "undo that change, or clear the stored findings and fuzz again";

/// Why a replay without a failure is inconclusive.
pub(super) struct Obstacle {
    pub(super) skip: Skip,
    /// The same calls with a setup or an address that may avoid it.
    pub(super) repaired: Option<Sequence>,
}

impl Obstacle {
    /// The first obstacle in a run of the sequence.
    pub(super) fn first(saved: &Saved, harness: &Harness, sequence: &Sequence) -> Option<Self> {
        let calls = [sequence.setup.as_calls(), sequence.transactions.clone()].concat();
        let mut run = SavedReplay { saved, harness, sequence, calls, created: Vec::new() };
        let (mut executor, mut found) = (harness.executor(), None);
        executor.set_instruments(&Instruments { calls: true, calls_out: true, ..Instruments::default() });
        let _ = harness.run_while(&mut executor, sequence, &mut Checkpoints::default(), |step| {
            run.inspect(step).map_break(|obstacle| found = obstacle)
        });
        found
    }

    fn new(reason: String, remedy: &'static str, repaired: Option<Sequence>) -> Self {
        Self { skip: Skip::new(NOT_REPLAYED, reason, remedy), repaired }
    }
}

struct SavedReplay<'a> {
    saved: &'a Saved,
    harness: &'a Harness,
    sequence: &'a Sequence,
    /// The setup steps, then the transactions.
    calls: Vec<Transaction>,
    /// The contracts that were created so far.
    created: Vec<Address>,
}

impl SavedReplay<'_> {
    /// Breaks at an obstacle, or without one where the code rejects the finding's input.
    fn inspect(&mut self, step: &ExecutedStep<'_>) -> ControlFlow<Option<Obstacle>> {
        let Self { harness, sequence, saved, .. } = *self;
        let at = self.calls.len() - 1 - step.left;
        let (call, observation) = (self.calls[at].call, step.executor.observation());
        let creations = observation.calls.nodes().iter().filter(|node| node.kind == CallKind::Create);
        self.created.extend(creations.map(|creation| creation.target));
        let has_failed = step.outcome.status != Status::Success;
        let failure = || format!("`{}` ends with {}", self.name(call), ending(harness, step.outcome));
        if step.outcome.is_void() {
            return ControlFlow::Break(Some(Obstacle::new(
                String::from_utf8_lossy(&step.outcome.output).into(),
                "",
                None,
            )));
        }
        if has_failed && observation.lacks_cheatcode() {
            return ControlFlow::Break(Some(Obstacle::new(failure(), "avoid the unsupported cheatcode", None)));
        }
        if let Some(obstacle) = self.missing_target(step, at).or_else(|| self.missing_dependency(step, at)) {
            return ControlFlow::Break(Some(obstacle));
        }
        let is_required = call.function == FunctionId::CONSTRUCTOR || harness.world.setup_failure.is_some();
        if !has_failed || step.left == 0 || !is_required && saved.has_failed(&harness.calls.function(call).signature) {
            return ControlFlow::Continue(());
        }
        // Test steps are calls like any other, except for their cheatcodes.
        let planned = sequence.setup.steps().len() - harness.test_steps(&sequence.setup).len();
        if at >= planned && !is_required && harness.cheat_step(call).is_none() {
            return ControlFlow::Break(None);
        }
        let repaired = with_planned_arguments(harness, sequence, |index| index == at);
        let is_rejection = repaired.is_none() && harness.recorded().is_none() && self.accepts_planned(call);
        ControlFlow::Break((!is_rejection).then(|| Obstacle::new(failure(), "make the setup succeed again", repaired)))
    }

    /// A call of an address without code. The address of a created contract may depend on its code.
    fn missing_target(&self, step: &ExecutedStep<'_>, at: usize) -> Option<Obstacle> {
        let (harness, call) = (self.harness, step.action.transaction()?);
        let target = call.call.target;
        let address = call.at.unwrap_or(harness.calls.instance(target).address);
        if harness.cheat_step(call.call).is_some() || step.before.has_code(address) {
            return None;
        }
        let is_it = |created: &&Address| {
            harness.kind_at(step.before, **created) == Some(target)
                && self.calls.iter().all(|other| other.at != Some(**created))
        };
        let moved = self.created.iter().find(is_it).filter(|_| call.at.is_some());
        let moved = moved.map(|to| self.sequence.with_addresses(|it| *it = if *it == address { *to } else { *it }));
        let repaired = moved.or_else(|| self.with_deployment(target, at));
        // Until it is shrunk, a sequence may hold calls that never had an effect.
        let matters = repaired.is_some() || step.left == 0 || self.saved.shrunk;
        let reason = format!("`{}` goes to an address without code", self.name(call.call));
        matters.then(|| Obstacle::new(reason, RESTORE_WORLD, repaired))
    }

    /// An inner call of a dependency that the setup does not deploy.
    fn missing_dependency(&self, step: &ExecutedStep<'_>, at: usize) -> Option<Obstacle> {
        step.executor.observation().codeless.iter().find_map(|address| {
            let repaired =
                self.with_deployment(self.harness.calls.at(*address).filter(|id| self.is_left_out(*id))?, at);
            let reason = format!("`{}` calls a dependency that is not deployed", self.name(self.calls[at].call));
            Some(Obstacle::new(reason, RESTORE_WORLD, repaired))
        })
    }

    /// Whether the setup could deploy an instance, and does not.
    fn is_left_out(&self, id: InstanceId) -> bool {
        !self.harness.has_fixed_setup()
            && !matches!(self.harness.calls.instance(id).origin, Origin::Created | Origin::SetUp)
            && self.sequence.setup.deployments().all(|deployment| deployment.instance != id)
    }

    /// The sequence with the planned steps of a left-out instance, before the step `at`.
    fn with_deployment(&self, instance: InstanceId, at: usize) -> Option<Sequence> {
        let planned = self.harness.setup.steps().iter().zip(self.harness.setup.as_calls());
        let mut added =
            Vec::from_iter(planned.filter(|(_, it)| it.call.target == instance).map(|(step, _)| step.clone()));
        if added.is_empty() {
            let inputs = &self.harness.calls.instance(instance).interface.constructor.inputs;
            let arguments = inputs.iter().map(|input| input.ty.zero()).collect();
            added.push(SetupStep::Deploy(Deployment {
                instance,
                arguments,
                sender: World::owner(),
                value: U256::ZERO,
            }));
        }
        let steps = self.sequence.setup.steps();
        let (before, after) = steps.split_at(at.min(steps.len()));
        let setup = Setup::new([before, &added[..], after].concat()).filter(|_| self.is_left_out(instance))?;
        Some(Sequence { setup, ..self.sequence.clone() })
    }

    /// Whether a function of production code succeeds in the planned setup, so that it rejects only some inputs.
    fn accepts_planned(&self, call: CallId) -> bool {
        let Harness { build, setup, .. } = self.harness;
        let (planned, mut succeeds) = (setup.as_calls(), false);
        self.harness.set_up(&mut self.harness.executor(), setup, |step| {
            succeeds |= planned[planned.len() - 1 - step.left].call == call && step.outcome.status == Status::Success;
        });
        let is_production = |id| !build.source(build.contract(id).source).is_test;
        succeeds
            && (call.target == InstanceId::MAIN || self.harness.contract_of(call.target).is_some_and(is_production))
    }

    fn name(&self, call: CallId) -> String {
        let contract = &self.harness.calls.instance(call.target).contract;
        match call.function == FunctionId::CONSTRUCTOR {
            true => format!("new {contract}"),
            false => format!("{contract}.{}", self.harness.calls.function(call).name),
        }
    }
}

/// The sequence with planned values for the zero arguments of some setup steps; a new parameter is zero. `None` if that
/// changes nothing.
pub(super) fn with_planned_arguments(
    harness: &Harness,
    sequence: &Sequence,
    is_wanted: impl Fn(usize) -> bool,
) -> Option<Sequence> {
    let (planned, mut steps) = (harness.setup.as_calls(), sequence.setup.as_calls());
    for (at, step) in steps.iter_mut().enumerate() {
        let Some(twin) = planned.iter().find(|it| it.call == step.call) else { continue };
        let inputs = &harness.calls.function(step.call).inputs;
        for ((value, planned), input) in step.arguments.iter_mut().zip(&twin.arguments).zip(inputs) {
            if *value == input.ty.zero() && is_wanted(at) {
                value.clone_from(planned);
            }
        }
    }
    let setup = sequence.setup.with_words_of(&steps);
    (setup != sequence.setup).then(|| Sequence { setup, ..sequence.clone() })
}
