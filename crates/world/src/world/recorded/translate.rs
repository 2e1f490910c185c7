//! Translates a scenario into calls of a world's table. Steps run only as far as is needed to learn where their
//! factories put new contracts.

use super::{
    addresses::replaced,
    effect::created_by,
    history::{History, ReplayedStep, StepKind, StepResult},
    scenario::Scenario,
    table::Cast,
};
use crate::{
    input::{CallId, CallTable, Deployment, EnvStep, InstanceId, Setup, SetupStep, Transaction, Value, encode::decode},
    world::{action::Action, blueprint::Blueprint, environment::World, foundry::MARK},
};
use alloy_primitives::{Address, map::AddressMap};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, Executor, Snapshot, TEST_ADDRESS};

/// The longest title of a test, in characters.
const MAX_TITLE: usize = 100;

/// One recorded test.
#[derive(Debug, Clone)]
pub struct RecordedSeed {
    /// Its title.
    pub name: String,
    /// Its fixture.
    pub setup: Setup,
    /// The steps after it.
    pub steps: Vec<SeedStep>,
    /// Whether the fixture ends early. Its last deployment then panics, or else the only step does.
    pub is_broken: bool,
}

/// A step of a test.
#[derive(Debug, Clone, PartialEq)]
pub enum SeedStep {
    /// A call that the fuzzer may mutate.
    Call(Transaction),
    /// A step that only a setup can hold: a deployment, a cheatcode, or a call in the name of a contract.
    Fixed(SetupStep),
}

/// The world into which scenarios are translated.
#[derive(Clone, Copy)]
pub(super) struct Target<'a> {
    pub(super) history: &'a History,
    pub(super) world: &'a World,
    pub(super) calls: &'a CallTable,
    pub(super) blueprints: &'a [Blueprint],
    /// The instance for calls that no ABI describes.
    pub(super) untyped: InstanceId,
}

pub(super) struct Translation<'a> {
    to: Target<'a>,
    cast: &'a Cast,
    /// The address in the world for each address of the history.
    pub(super) moved: AddressMap<Address>,
    /// The instances that stand for created contracts, by their address in the world.
    kinds: AddressMap<InstanceId>,
    steps: Vec<SetupStep>,
    /// The state after the first `ran` steps.
    state: Snapshot,
    ran: usize,
    /// The timestamp and the block number after all steps.
    clock: (u64, u64),
}

impl<'a> Translation<'a> {
    pub(super) fn new(to: Target<'a>, cast: &'a Cast) -> Self {
        let moved =
            cast.iter().map(|(account, id)| (to.history.accounts[*account].address, to.calls.instance(*id).address));
        let (state, start) = (to.world.genesis.clone(), to.world.genesis.moment());
        let (kinds, clock) = (AddressMap::default(), (start.timestamp, start.number));
        Self { to, cast, moved: moved.collect(), kinds, steps: Vec::new(), state, ran: 0, clock }
    }

    /// The scenario's calls. If a factory would put the subject elsewhere than the main instance, as with a random
    /// salt, the `planned` creation takes the place of that step. The executor must keep call trees.
    pub(super) fn seed(
        &mut self,
        scenario: &Scenario,
        planned: Option<&SetupStep>,
        executor: &mut Executor,
    ) -> Option<(RecordedSeed, Option<SetupStep>)> {
        let history = self.to.history;
        let title = &history.recording.segments[history.steps[*scenario.steps.last()?].segment].name;
        let name = String::from_iter(title.chars().take(MAX_TITLE));
        let (mut setup, mut steps, mut creation) = (None, Vec::new(), None);
        for (at, step) in scenario.steps(history).enumerate() {
            let (first, test) = (self.steps.len(), setup.as_ref().map(|_| name.as_str()));
            self.add(step, test)?;
            let subject = step.created.iter().position(|it| *it == scenario.subject);
            if !step.created.is_empty() {
                self.follow_created(step, subject.zip(planned), executor)?;
            }
            if subject.is_some() {
                creation = self.steps.last().cloned();
            }
            if at + 1 == scenario.fixture {
                if step.ending == StepResult::Success {
                    self.mark((TEST_ADDRESS, &history.file), EnvStep::default())?;
                }
                setup = Setup::new(self.steps.clone());
            } else if at >= scenario.fixture {
                let is_call = matches!(step.kind, StepKind::Call | StepKind::Initializer);
                steps.extend(self.steps[first..].iter().cloned().map(|it| match it {
                    SetupStep::Call(call) if is_call && call.call.target != self.to.untyped => SeedStep::Call(call),
                    fixed => SeedStep::Fixed(fixed),
                }));
            }
        }
        Some((RecordedSeed { name, setup: setup?, steps, is_broken: scenario.is_broken }, creation))
    }

    fn add(&mut self, step: &ReplayedStep, test: Option<&str>) -> Option<()> {
        let (calls, data, value) = (self.to.calls, replaced(&step.data, &self.moved), step.value);
        let [sender, target] = [step.sender, step.target].map(|it| self.moved.get(&it).copied().unwrap_or(it));
        if let StepKind::Deploy { account, reads_clock } = step.kind {
            // A deployment has no delay of its own.
            if let Some(delay) = reads_clock.then(|| self.delay(step)).filter(|it| it.blocks > 0) {
                let history = self.to.history;
                self.mark(test.map_or((Address::ZERO, &history.file), |it| (CHEATCODE_ADDRESS, it)), delay)?;
            }
            let instance = *self.cast.get(&account)?;
            let arguments = decode(&calls.instance(instance).interface.constructor.inputs, &data);
            self.steps.push(SetupStep::Deploy(Deployment { instance, arguments, sender, value }));
            return Some(());
        }
        let own = calls.at(target).map(|id| (id, None));
        let others = self.kinds.get(&target).into_iter().chain([&self.to.untyped]).map(|id| (*id, Some(target)));
        let call = own.into_iter().chain(others).find_map(|(id, at)| {
            let call = Transaction::decode(&data, id, calls).ok().filter(|it| it.calldata(calls) == data)?;
            Some(Transaction { sender, value, at, ..call })
        })?;
        let env = self.delay(step);
        self.steps.push(SetupStep::Call(Transaction { env, ..call }));
        Some(())
    }

    /// Advances the clock to a step's block.
    fn delay(&mut self, step: &ReplayedStep) -> EnvStep {
        let (time, block) = self.clock;
        let delay = EnvStep { blocks: step.block.saturating_sub(block), ..EnvStep::default() };
        let delay = delay.with_seconds(step.time.saturating_sub(time));
        self.clock = (time + delay.seconds, block.saturating_add(delay.blocks));
        delay
    }

    /// Adds a step without effect. It names the test or the recording. Labelling the test address ends the fixture.
    fn mark(&mut self, (labelled, text): (Address, &str), env: EnvStep) -> Option<()> {
        let (calls, target) = (self.to.calls, self.to.calls.at(CHEATCODE_ADDRESS)?);
        let call = CallId { target, function: calls.instance(target).interface.by_signature(MARK)?.id };
        let arguments = vec![Value::Address(labelled), Value::String(text.to_owned())];
        let mark = Transaction { arguments, env, ..Transaction::with_nothing(call, TEST_ADDRESS, calls) };
        self.steps.push(SetupStep::Call(mark));
        Some(())
    }

    /// Runs the steps so far, and maps the contracts that the last one creates. `main` has the subject's index among
    /// them, and the step that creates the main instance.
    fn follow_created(
        &mut self,
        step: &ReplayedStep,
        main: Option<(usize, &SetupStep)>,
        executor: &mut Executor,
    ) -> Option<()> {
        let Target { history, world, calls, blueprints, .. } = self.to;
        let (last, earlier) = self.steps[self.ran..].split_last_mut()?;
        let before =
            earlier.iter().fold(self.state.clone(), |state, it| world.act(executor, calls, Action::of(it), &state).1);
        let mut run = |step: &SetupStep| {
            self.state = world.act(executor, calls, Action::of(step), &before).1;
            created_by(executor)
        };
        let mut created = run(last);
        if let Some((at, planned)) = main.filter(|(at, _)| created.get(*at) != Some(&calls.main().address)) {
            let (SetupStep::Call(own), SetupStep::Call(planned)) = (&mut *last, planned) else { return None };
            *own = Transaction { env: own.env, ..planned.clone() };
            created = run(last);
            created.get(at).filter(|it| **it == calls.main().address)?;
        }
        self.ran = self.steps.len();
        for (account, address) in step.created.iter().zip(created) {
            self.moved.insert(history.accounts[*account].address, address);
            let kind = history
                .role(*account)
                .and_then(|of| blueprints.iter().position(|blueprint| *blueprint == Blueprint::Created(of)));
            self.kinds.extend(kind.map(|at| (address, InstanceId(at as u16))));
        }
        Some(())
    }
}
