//! A [`Plan`] is a world for a contract and the setup that builds it. The setup is found by deploying a draft's
//! instances and running the calls that connect them.

use super::{
    action::Action,
    blueprint::Blueprint,
    configured_values::fixed_arguments,
    creators::factories,
    dependencies::Dependencies,
    draft::Draft,
    environment::{World, WorldError},
};
use crate::input::{CallId, CallTable, FunctionId, Generator, InstanceId, Origin, Setup, SetupStep, Transaction};
use alloy_json_abi::Function as AbiFunction;
use bellwether_evm::{
    code::Programs,
    evm::{Executor, Instruments, Status},
};
use bellwether_source::{compile::ContractId, project::WorldConfig};
use std::{collections::BTreeSet, sync::Arc};

/// The most functions of a stub whose return values the setup sets. Heuristic.
const MAX_ANSWERS: usize = 12;

/// A world for a contract.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The accounts, and the code of the instances.
    pub world: World,
    /// The calls of the world.
    pub calls: CallTable,
    /// The best setup that was found.
    pub setup: Setup,
    /// The number of calls at the end of the setup that the user wrote.
    pub configured_calls: usize,
    /// The blueprint of each instance.
    pub blueprints: Vec<Blueprint>,
}

impl Plan {
    pub(super) fn generator(&self) -> Generator {
        let mut accounts = World::senders();
        accounts.extend(self.calls.deployed().map(|(_, instance)| instance.address));
        Generator::new(Arc::new(self.calls.clone()), World::senders(), accounts)
    }

    /// An executor that observes what repair needs.
    pub(super) fn executor(&self, programs: &Arc<Programs>) -> Executor {
        let mut executor = self.world.executor(programs);
        executor.set_instruments(&Instruments { calls_out: true, ..Instruments::default() });
        executor
    }

    /// Whether each step of the setup succeeds, and the main instance exists afterwards.
    pub(super) fn sets_up(&self, programs: &Arc<Programs>) -> bool {
        let Self { world, calls, setup, .. } = self;
        let mut executor = world.executor(programs);
        let act = |state, step| {
            let (outcome, after) = world.act(&mut executor, calls, Action::of(step), &state);
            (outcome.status == Status::Success).then_some(after)
        };
        setup.steps().iter().try_fold(world.genesis.clone(), act).is_some_and(|it| it.has_code(calls.main().address))
    }
}

/// The result of running a draft.
pub(super) struct Settled {
    /// The plan; an error if the configuration cannot be honoured.
    pub(super) plan: Result<Plan, WorldError>,
    /// Its instances.
    pub(super) dependencies: Dependencies,
    /// Whether the main instance was deployed.
    pub(super) is_deployed: bool,
    /// Whether the main instance has an initializer that could not be called, and none that ran once.
    pub(super) is_locked: bool,
    /// The functions that revert with default arguments, if a missing proxy may be the cause.
    pub(super) refused: BTreeSet<[u8; 4]>,
    /// The functions that failed deployments called on the catch-all stub.
    pub(super) asked: Vec<AbiFunction>,
}

impl Draft<'_> {
    /// Deploys and wires the world. The error is a dependency that cannot be deployed.
    pub(super) fn settle(mut self, config: &WorldConfig) -> Result<Settled, ContractId> {
        // Errors in the fixed arguments are reported later, for the chosen world.
        let fixed = fixed_arguments(config, &self.generator.calls).unwrap_or_default();
        Arc::make_mut(&mut self.generator.calls).fixed_arguments = fixed;
        let mut state = self.world.genesis.clone();
        let (mut steps, mut is_deployed) = (Vec::new(), true);
        for id in self.dependencies.deployment_order() {
            let deployed =
                self.deploy(id, &state).map(|(it, after)| ([&steps[..], &[SetupStep::Deploy(it)]].concat(), after));
            match deployed.or_else(|| self.admit(id, &steps, &state)) {
                Some((longer, after)) => {
                    steps = longer;
                    if self.dependencies.creator == Some(id) && !self.has_creating_function(id) {
                        // Otherwise its constructor may have stored the creation code for its functions.
                        self.locate_main(&state, &after);
                    }
                    state = after;
                }
                None if id == InstanceId::MAIN => {
                    is_deployed = false;
                    steps.push(SetupStep::Deploy(self.first_deployment(id)));
                }
                None => match self.dependencies.blueprints[usize::from(id.0)] {
                    Blueprint::Contract(contract)
                        if !self.is_needed_by_main(id) && self.dependencies.added.name(id).is_none() =>
                    {
                        return Err(contract);
                    }
                    _ => is_deployed = false,
                },
            }
            for answer in self.answers(id) {
                state = self.act(Action::Call(&answer), &state).1;
                steps.push(SetupStep::Call(answer));
            }
        }
        if is_deployed && self.is_created() && self.dependencies.created_at.is_none() {
            match self.create_main(&state) {
                Some(created) => {
                    steps.extend(created.calls.into_iter().map(SetupStep::Call));
                    state = created.state;
                }
                None => is_deployed = false,
            }
        }
        let mut is_locked = false;
        if is_deployed {
            let registered = self.register(state);
            steps.extend(registered.calls.into_iter().map(SetupStep::Call));
            let configured = self.configured_calls(config, None).unwrap_or_default();
            let wiring = self.wire(registered.state, &configured);
            is_locked = wiring.is_locked && !steps.iter().any(|step| self.initializes(step));
            let funding = self.fund(wiring.state);
            steps.extend(wiring.calls.into_iter().chain(funding.calls).map(SetupStep::Call));
            state = funding.state;
        }
        let refused = if is_deployed { self.reverting_selectors(&state) } else { BTreeSet::new() };
        let dependencies = self.dependencies.clone();
        let configured =
            self.check_added(config, &state).and_then(|()| self.configured_calls(config, is_deployed.then_some(state)));
        let plan = configured.map(|calls| {
            let configured_calls = calls.len();
            steps.extend(calls.into_iter().map(SetupStep::Call));
            let setup = Setup::new(steps).expect("the main instance is deployed once");
            let calls = Arc::unwrap_or_clone(self.generator.calls);
            Plan { world: self.world, calls, setup, configured_calls, blueprints: self.dependencies.blueprints }
        });
        Ok(Settled { plan, dependencies, is_deployed, is_locked, refused, asked: self.asked })
    }

    /// Whether another instance creates the main one.
    fn is_created(&self) -> bool {
        self.dependencies.blueprints[0] == Blueprint::Created(self.main)
    }

    /// Whether a factory creates the main instance in a function, and not only in its constructor.
    fn has_creating_function(&self, factory: InstanceId) -> bool {
        let contract = self.dependencies.blueprints[usize::from(factory.0)].contract();
        contract.is_some_and(|contract| factories(self.build, self.programs, self.main).contains(&contract))
    }

    /// Whether an instance is the main one's factory or implementation.
    fn is_needed_by_main(&self, id: InstanceId) -> bool {
        match self.dependencies.blueprints[0] {
            Blueprint::Proxy { implementation, .. } | Blueprint::Delegator { implementation, .. } => {
                implementation == id
            }
            Blueprint::Created(_) => id == self.dependencies.factory(),
            Blueprint::Contract(_) | Blueprint::StandIn(_) | Blueprint::SetUp(_) => false,
        }
    }

    /// The calls that set a stub's initial return values.
    fn answers(&mut self, id: InstanceId) -> Vec<Transaction> {
        if self.generator.calls.instance(id).origin != Origin::StandIn {
            return Vec::new();
        }
        let functions = self.generator.calls.instance(id).interface.functions.len().min(MAX_ANSWERS);
        (0..functions as u16)
            .map(|function| self.plain_call(CallId { target: id, function: FunctionId(function) }))
            .collect()
    }
}
