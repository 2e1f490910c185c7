//! Runs setups and sequences on a [`Harness`], from the start or from checkpoints.

use super::{Checkpoints, ExecutedStep, Harness};
use crate::{
    input::{Origin, Sequence, Setup, takes_svm_word},
    world::{ACTORS, Action, STRANGERS_CONTRACT, Scope},
};
use bellwether_evm::evm::{Call, Executor, Moment, Outcome, Snapshot, Status};
use std::ops::ControlFlow;

impl Harness {
    /// An executor with the rules of the EVM version that the contract was compiled for.
    pub fn executor(&self) -> Executor {
        let mut executor = self.world.executor(&self.programs);
        executor.prefer(self.contract);
        let stand_ins = self.calls.instances().iter().filter(|instance| instance.origin == Origin::StandIn);
        executor.set_stand_ins(stand_ins.map(|it| it.address));
        executor.set_attackers(ACTORS.iter().map(|actor| actor.address).chain([STRANGERS_CONTRACT]));
        executor
    }

    pub fn scope(&self) -> Scope<'_> {
        Scope { world: &self.world, calls: &self.calls }
    }

    /// Converts an action to an EVM call, given the current block environment `now`.
    pub fn call(&self, action: Action<'_>, now: Moment) -> Call {
        self.world.call(&self.calls, action, now)
    }

    /// Runs a setup on the world's first state and passes every step to `each`. Returns the result of the last step, and
    /// the state after the setup, or none if a deployment failed. A call that fails changes nothing but the time. The
    /// executor holds the observation of the last step.
    pub fn set_up(
        &self,
        executor: &mut Executor,
        setup: &Setup,
        each: impl FnMut(&ExecutedStep<'_>),
    ) -> (Outcome, Option<Snapshot>) {
        self.set_up_from(executor, setup, &mut Checkpoints::default(), each)
    }

    /// Like [`set_up`](Self::set_up), but skips the prefix shared with the first setup that ran with these checkpoints.
    pub fn set_up_from(
        &self,
        executor: &mut Executor,
        setup: &Setup,
        checkpoints: &mut Checkpoints,
        mut each: impl FnMut(&ExecutedStep<'_>),
    ) -> (Outcome, Option<Snapshot>) {
        let actions: Vec<Action<'_>> = setup.steps().iter().map(Action::of).collect();
        let (common, before) = checkpoints.resume(&self.world.genesis, &actions);
        let is_first = checkpoints.is_empty();
        let mut last = None;
        let ended = self.act_in_turn(executor, before, &actions[common..], |step| {
            each(step);
            last = Some(step.outcome.clone());
            if is_first {
                checkpoints.push(step);
            }
            ControlFlow::Continue(())
        });
        let state = ended.continue_value().flatten().filter(|state| self.has_main_instance(state));
        // A setup of an earlier build is empty if its factory has left the world.
        last.map_or_else(|| (Outcome::failed(Status::Refused, Default::default(), 0), None), |last| (last, state))
    }

    /// The state after a setup, taken from the checkpoints if possible; `None` if a deployment failed.
    pub fn state_after(
        &self,
        executor: &mut Executor,
        setup: &Setup,
        checkpoints: &mut Checkpoints,
    ) -> Option<Snapshot> {
        match checkpoints.state_after(setup) {
            Some(state) => Some(state).filter(|state| self.has_main_instance(state)),
            None => {
                *checkpoints = Checkpoints::default();
                self.set_up_from(executor, setup, checkpoints, |_| ()).1
            }
        }
    }

    /// Whether a sequence takes any of its words for `svm`.
    pub fn calls_svm(&self, sequence: &Sequence) -> bool {
        let mut is_called = false;
        if sequence.transactions.iter().any(|call| call.has_svm_words()) {
            self.run(&mut self.executor(), sequence, |step| {
                is_called |= step.executor.observation().calls.nodes().iter().any(takes_svm_word);
            });
        }
        is_called
    }

    /// Whether the main instance exists after a setup, which may have failed to create it.
    fn has_main_instance(&self, state: &Snapshot) -> bool {
        let main = self.calls.main();
        let is_made = matches!(main.origin, Origin::Created | Origin::SetUp);
        !is_made || state.has_code(main.address)
    }

    /// Runs actions in turn on a state, for as long as `each` continues. Returns the state after all of them, or none if a
    /// deployment failed.
    fn act_in_turn(
        &self,
        executor: &mut Executor,
        mut state: Snapshot,
        actions: &[Action<'_>],
        mut each: impl FnMut(&ExecutedStep<'_>) -> ControlFlow<()>,
    ) -> ControlFlow<(), Option<Snapshot>> {
        for (action, left) in actions.iter().copied().zip((0..actions.len()).rev()) {
            let (outcome, after) = self.world.act(executor, &self.calls, action, &state);
            each(&ExecutedStep { action, outcome: &outcome, before: &state, after: &after, executor, left })?;
            let is_required = || match action {
                Action::Call(call) if self.world.setup_failure.is_none() => {
                    call.is_symbolic_setup(&self.calls)
                        || self.calls.proxy_rules().is_some_and(|rules| rules.must_succeed(call))
                }
                _ => true,
            };
            if outcome.status != Status::Success && is_required() {
                return ControlFlow::Continue(None);
            }
            state = after;
        }
        ControlFlow::Continue(Some(state))
    }

    /// Runs a whole sequence from the start and passes every step to `each`. A transaction that fails changes nothing but
    /// the time. Ends early if the contract cannot be deployed.
    pub fn run(&self, executor: &mut Executor, sequence: &Sequence, mut each: impl FnMut(&ExecutedStep<'_>)) {
        let _ = self.run_while(executor, sequence, &mut Checkpoints::default(), |step| {
            each(step);
            ControlFlow::Continue(())
        });
    }

    /// The outcome of a sequence's last step, if it starts from another genesis, such as that of an earlier build.
    pub fn last_outcome(&self, executor: &mut Executor, genesis: Snapshot, sequence: &Sequence) -> Option<Outcome> {
        let mut last = None;
        let _ = self.act_in_turn(executor, genesis, &actions(sequence), |step| {
            last = (step.left == 0).then(|| step.outcome.clone());
            ControlFlow::Continue(())
        });
        last
    }

    /// Like [`run`](Self::run), while `each` continues. Skips the prefix that the sequence shares with the last one run
    /// with these checkpoints. Returns whether `each` stopped it.
    pub fn run_while(
        &self,
        executor: &mut Executor,
        sequence: &Sequence,
        checkpoints: &mut Checkpoints,
        mut each: impl FnMut(&ExecutedStep<'_>) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        let actions = actions(sequence);
        let (common, before) = checkpoints.resume(&self.world.genesis, &actions);
        checkpoints.truncate(common);
        self.act_in_turn(executor, before, &actions[common..], |step| {
            each(step)?;
            checkpoints.push(step);
            ControlFlow::Continue(())
        })
        .map_continue(drop)
    }
}

/// The setup of a sequence, and then its calls.
fn actions(sequence: &Sequence) -> Vec<Action<'_>> {
    let setup = sequence.setup.steps().iter().map(Action::of);
    setup.chain(sequence.transactions.iter().map(Action::Call)).collect()
}
