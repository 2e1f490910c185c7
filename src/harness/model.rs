//! The released [`Harness`]. Its owner may change its fields, so each use checks that the engine's copy is current.

use crate::{
    code::{ProgramId, Programs},
    compile::{Build, Contract, ContractId, SourceId, Span},
    convert::{IntoReleased, ToEngine, Twins},
    evm::{Call, Executor, Moment, Outcome, Snapshot},
    harness::{Checkpoints, HarnessKind, Key, Member, Step},
    input::{CallId, CallTable, InstanceId, Interface, Sequence, Setup},
    project::Config,
    world::{Action, Plans, World, WorldError},
};
use alloy_primitives::{Address, Bytes};
use bellwether_world::harness as engine;
use std::{
    collections::BTreeSet,
    ops::ControlFlow,
    sync::{Arc, Mutex, PoisonError},
};

static HARNESSES: Twins<Harness> = Twins::new();

/// A contract, ready to be deployed and called.
#[derive(Debug)]
pub struct Harness {
    /// The build that it belongs to.
    pub build: Arc<Build>,
    /// All code of the build.
    pub programs: Arc<Programs>,
    /// The contract.
    pub contract: ContractId,
    /// The accounts and the genesis state.
    pub world: World,
    /// The functions that can be called.
    pub calls: Arc<CallTable>,
    /// The planned setup. Every other setup is a variation of it.
    pub setup: Setup,
    /// The number of user-configured calls at the end of the setup. Every variation keeps them unchanged.
    pub configured_calls: usize,
    /// The engine's harness as it was planned.
    engine: Arc<engine::Harness>,
    current: Mutex<Current>,
}

/// The engine's harness with the owner's changes, and the world that it was made from.
#[derive(Debug)]
struct Current {
    harness: Arc<engine::Harness>,
    world: World,
}

impl Harness {
    /// Prepares the contract.
    ///
    /// # Errors
    ///
    /// If a library that it is linked to cannot be deployed.
    pub fn new(build: Arc<Build>, programs: Arc<Programs>, contract: ContractId) -> Result<Self, WorldError> {
        engine::Harness::new(build, programs, contract).into_released()
    }

    /// Prepares the contract, in the world that a configuration asks for.
    ///
    /// # Errors
    ///
    /// If a library that it is linked to cannot be deployed, or its world cannot be as it is configured.
    pub fn with_config(
        build: Arc<Build>,
        programs: Arc<Programs>,
        contract: ContractId,
        config: &Config,
    ) -> Result<Self, WorldError> {
        engine::Harness::with_config(build, programs, contract, config).into_released()
    }

    /// Prepares the contract in its configured world, reusing the cached plans that are still valid.
    ///
    /// # Errors
    ///
    /// If a linked library cannot be deployed, or the configuration cannot be honoured.
    pub fn planned_by(
        plans: &Plans,
        build: Arc<Build>,
        programs: Arc<Programs>,
        contract: ContractId,
        config: &Config,
    ) -> Result<Self, WorldError> {
        engine::Harness::planned_by(&plans.engine, build, programs, contract, config).into_released()
    }

    /// The harness for `contract` in the world that the `setUp()` of `suite` builds. `None` if that does not deploy it.
    pub fn made_in(suite: &Self, contract: ContractId) -> Option<Self> {
        engine::Harness::made_in(&suite.to_engine(), contract).into_released()
    }

    /// The instance that represents created contracts with this code; `None` if the world expects none.
    pub fn created_kind(&self, code: &Bytes) -> Option<InstanceId> {
        self.to_engine().created_kind(code)
    }

    /// For a contract fuzzed in a test's world, the test contract whose `setUp()` builds it.
    pub fn suite(&self) -> Option<&Arc<Contract>> {
        self.engine.suite()
    }

    /// Whether the user wrote the setup, so that it is never mutated.
    pub fn has_fixed_setup(&self) -> bool {
        self.to_engine().has_fixed_setup()
    }

    /// Whether any of its code reads `tx.origin`.
    pub fn reads_origin(&self) -> bool {
        self.to_engine().reads_origin()
    }

    /// The kind of contract that is fuzzed.
    pub fn kind(&self) -> HarnessKind {
        self.to_engine().kind()
    }

    /// The configured senders, or else all actors.
    pub fn senders(&self) -> Vec<Address> {
        self.to_engine().senders()
    }

    /// The key that identifies this harness across builds.
    pub fn key(&self) -> Key {
        self.to_engine().key()
    }

    /// The functions of the main instance.
    pub fn interface(&self) -> &Arc<Interface> {
        &self.calls.main().interface
    }

    /// The compiled contract.
    pub fn compiled(&self) -> &Arc<Contract> {
        self.build.contract(self.contract)
    }

    /// The contract of an instance; `None` for a stub.
    pub fn contract_of(&self, instance: InstanceId) -> Option<ContractId> {
        self.to_engine().contract_of(instance)
    }

    /// The contract whose creation code deploys an instance; `None` if that code is not in the build.
    pub fn deployed_contract(&self, instance: InstanceId) -> Option<ContractId> {
        self.to_engine().deployed_contract(instance)
    }

    /// The contracts of the instances that the `setUp()` of a test contract makes.
    pub fn members_made_by_setup(&self) -> impl Iterator<Item = ContractId> {
        self.engine.members_made_by_setup()
    }

    /// Whether a contract of another build runs the same code as this one.
    pub fn runs_code_of(&self, other: ContractId, programs: &Programs) -> bool {
        self.to_engine().runs_code_of(other, programs)
    }

    /// The instances of its world, the main one first.
    pub fn members(&self) -> Vec<Member> {
        self.to_engine().members()
    }

    /// The world in one line: `Pool(stakeToken_ = token, feed_ = a stand-in for IPriceFeed)`.
    pub fn told_world(&self) -> String {
        self.to_engine().told_world()
    }

    /// The programs that sequences may run: the code of all instances, linked libraries and embedded contracts. Among
    /// programs with identical code, the harness's own is preferred, then the first.
    pub fn code(&self) -> &BTreeSet<ProgramId> {
        self.engine.code()
    }

    /// Whether every run has the same effect on both harnesses: code, world, rules and ids are equal. Source positions
    /// and names may differ.
    pub fn runs_the_same(&self, other: &Self) -> bool {
        self.to_engine().runs_the_same(&other.to_engine())
    }

    /// The definition of a function: its source and span, as far as the syntax tree shows them.
    pub fn definition(&self, call: CallId) -> Option<(SourceId, Span)> {
        self.to_engine().definition(call)
    }

    /// An executor with the rules of the EVM version that the contract was compiled for.
    pub fn executor(&self) -> Executor {
        self.to_engine().executor()
    }

    /// Converts an action to an EVM call, given the current block environment `now`.
    pub fn call(&self, action: Action<'_>, now: Moment) -> Call {
        action.in_engine(|action| self.to_engine().call(action, now)).into_released()
    }

    /// Runs a setup on the world's first state and passes every step to `each`. Returns the result of the last step, and
    /// the state after the setup, or none if a deployment failed. A call that fails changes nothing but the time. The
    /// executor holds the observation of the last step.
    pub fn set_up(
        &self,
        executor: &mut Executor,
        setup: &Setup,
        mut each: impl FnMut(&Step<'_>),
    ) -> (Outcome, Option<Snapshot>) {
        self.to_engine().set_up(executor, &setup.to_engine(), |step| Step::lend(step, &mut each))
    }

    /// Like `set_up`, but skips the prefix shared with the first setup that ran with these checkpoints.
    pub fn set_up_from(
        &self,
        executor: &mut Executor,
        setup: &Setup,
        checkpoints: &mut Checkpoints,
        mut each: impl FnMut(&Step<'_>),
    ) -> (Outcome, Option<Snapshot>) {
        self.to_engine().set_up_from(executor, &setup.to_engine(), checkpoints, |step| Step::lend(step, &mut each))
    }

    /// The state after a setup, taken from the checkpoints if possible; `None` if a deployment failed.
    pub fn state_after(
        &self,
        executor: &mut Executor,
        setup: &Setup,
        checkpoints: &mut Checkpoints,
    ) -> Option<Snapshot> {
        self.to_engine().state_after(executor, &setup.to_engine(), checkpoints)
    }

    /// Runs a whole sequence from the start and passes every step to `each`. A transaction that fails changes nothing but
    /// the time. Ends early if the contract cannot be deployed.
    pub fn run(&self, executor: &mut Executor, sequence: &Sequence, mut each: impl FnMut(&Step<'_>)) {
        self.to_engine().run(executor, &sequence.to_engine(), |step| Step::lend(step, &mut each));
    }

    /// Like `run`, while `each` continues. Skips the prefix that the sequence shares with the last one run
    /// with these checkpoints. Returns whether `each` stopped it.
    pub fn run_while(
        &self,
        executor: &mut Executor,
        sequence: &Sequence,
        checkpoints: &mut Checkpoints,
        mut each: impl FnMut(&Step<'_>) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        self.to_engine().run_while(executor, &sequence.to_engine(), checkpoints, |step| Step::lend(step, &mut each))
    }

    /// The released form of a harness that the engine lends to an oracle.
    pub(crate) fn of_borrowed(harness: &engine::Harness) -> Arc<Self> {
        HARNESSES.get(harness).unwrap_or_else(|| Arc::new(harness.clone().into_released()))
    }

    fn wrap(engine: Arc<engine::Harness>) -> Self {
        let world = engine.world.clone().into_released();
        Self {
            build: engine.build.clone(),
            programs: engine.programs.clone(),
            contract: engine.contract,
            world: world.clone(),
            calls: engine.calls.clone(),
            setup: engine.setup.clone().into_released(),
            configured_calls: engine.configured_calls,
            current: Mutex::new(Current { harness: engine.clone(), world }),
            engine,
        }
    }

    fn matches(&self, Current { harness, world }: &Current) -> bool {
        Arc::ptr_eq(&self.build, &harness.build)
            && Arc::ptr_eq(&self.programs, &harness.programs)
            && Arc::ptr_eq(&self.calls, &harness.calls)
            && self.contract == harness.contract
            && self.configured_calls == harness.configured_calls
            && self.setup.to_engine() == harness.setup
            && self.world.is_copy_of(world)
    }
}

impl IntoReleased for engine::Harness {
    type Released = Harness;

    fn into_released(self) -> Harness {
        Harness::wrap(Arc::new(self))
    }
}

impl IntoReleased for Arc<engine::Harness> {
    type Released = Arc<Harness>;

    fn into_released(self) -> Arc<Harness> {
        HARNESSES.get_or_wrap(self, Harness::wrap)
    }
}

impl ToEngine for Harness {
    type Engine = Arc<engine::Harness>;

    fn to_engine(&self) -> Self::Engine {
        let mut current = self.current.lock().unwrap_or_else(PoisonError::into_inner);
        if !self.matches(&current) {
            let mut harness = engine::Harness::clone(&self.engine);
            harness.build = self.build.clone();
            harness.programs = self.programs.clone();
            harness.contract = self.contract;
            harness.world = self.world.to_engine();
            harness.calls = self.calls.clone();
            harness.setup = self.setup.to_engine();
            harness.configured_calls = self.configured_calls;
            *current = Current { harness: Arc::new(harness), world: self.world.clone() };
        }
        current.harness.clone()
    }
}

impl ToEngine for Arc<Harness> {
    type Engine = Arc<engine::Harness>;

    fn to_engine(&self) -> Self::Engine {
        let engine = Harness::to_engine(self);
        HARNESSES.insert(&*engine, self);
        engine
    }
}
