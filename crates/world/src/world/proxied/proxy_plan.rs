//! A [`ProxyPlan`] is an inferred plan whose contract was moved behind the built-in proxy.

use crate::{
    input::{
        CallId, CallTable, Deployment, EnvStep, Generator, Instance, InstanceId, Origin, ProxyRules, Setup, SetupStep,
        Transaction, Value,
    },
    world::{
        action::Action,
        actors::INITIAL_BALANCE,
        blueprint::{Blueprint, upgradeable_proxy_creation},
        defaults::Defaults,
        environment::World,
        initializer::is_initializer,
        plan::Plan,
    },
};
use alloy_primitives::{Address, Bytes, U256, address};
use bellwether_evm::evm::{Executor, Snapshot, Status};
use bellwether_source::compile::Build;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use std::sync::Arc;

/// The calls of an initializer that are tried, each with other arguments. Heuristic.
const TRIES: usize = 32;

/// The account whose call replaces the implementation of the built-in proxy. It stands for a `ProxyAdmin`, a beacon's owner or a
/// diamond cut, and is no sender of the search.
pub const PROXY_ADMIN: Address = address!("0x00000000000000000000000000000000000ad314");

/// A plan under construction. Its main instance is the proxy.
#[derive(Clone)]
pub(crate) struct ProxyPlan {
    pub(crate) world: World,
    pub(crate) calls: CallTable,
    pub(crate) blueprints: Vec<Blueprint>,
    pub(super) implementation: InstanceId,
    /// The planned steps. The call in a proxy's constructor is a step of its own.
    pub(super) steps: Vec<SetupStep>,
}

impl ProxyPlan {
    /// `None` if the plan neither deploys its contract directly nor behind a proxy.
    pub(crate) fn of(plan: Plan) -> Option<Self> {
        let Plan { world, calls, setup, blueprints, .. } = plan;
        let (main, deployment) = (calls.main().clone(), setup.main()?.clone());
        let mut plan = Self { world, calls, blueprints, implementation: InstanceId::MAIN, steps: Vec::new() };
        let proxy = SetupStep::Deploy(Deployment { arguments: Vec::new(), value: U256::ZERO, ..deployment });
        let (contract, in_its_place) = match plan.blueprints[0] {
            Blueprint::Contract(contract) => {
                let instance = Instance { name: "implementation".to_owned(), ..main.clone() };
                plan.implementation =
                    plan.add(instance, Blueprint::Contract(contract), plan.world.creations[0].clone());
                (contract, vec![SetupStep::Deploy(Deployment { instance: plan.implementation, ..deployment }), proxy])
            }
            Blueprint::Proxy { implementation, contract, .. } => {
                plan.implementation = implementation;
                let initializer = call_in_constructor(&deployment, &plan.calls).map(SetupStep::Call);
                (contract, [proxy].into_iter().chain(initializer).collect())
            }
            _ => return None,
        };
        for step in setup.steps() {
            match step {
                SetupStep::Deploy(it) if it.instance == InstanceId::MAIN => plan.steps.extend_from_slice(&in_its_place),
                SetupStep::Call(it) if it.call.target == plan.implementation => {}
                step => plan.steps.push(step.clone()),
            }
        }
        let interface = Arc::new(main.interface.as_ref().clone().with_constructor_of(None));
        plan.calls.instances_mut()[0] = Instance { interface, origin: Origin::Proxy(plan.implementation), ..main };
        plan.blueprints[0] = Blueprint::Proxy { implementation: plan.implementation, contract, by: None };
        plan.calls.hide(plan.implementation);
        plan.calls.fixed_arguments.clear();
        plan.calls.former_main = None;
        plan.world.declared_setup = None;
        plan.world.genesis = plan.world.genesis.with_balance(PROXY_ADMIN, INITIAL_BALANCE);
        plan.world = plan.world.with_names([(PROXY_ADMIN, "proxyAdmin".to_owned())].into_iter());
        plan.start_with(plan.implementation);
        Some(plan)
    }

    /// Finishes the plan of a new proxy. Returns false if the proxy cannot be deployed.
    pub(crate) fn keep_new(&mut self, build: &Build, executor: &mut Executor) -> bool {
        let (start, state) = self.run(executor, self.world.genesis.clone(), &self.steps);
        let contract = self.blueprints[0].contract();
        let is_required = |step: &&SetupStep| match step {
            SetupStep::Deploy(it) => [InstanceId::MAIN, self.implementation].contains(&it.instance),
            SetupStep::Call(it) => {
                it.call.target == InstanceId::MAIN && is_initializer(build, contract, self.calls.function(it.call))
            }
        };
        let required = start.iter().filter(is_required).cloned().collect();
        let rules = ProxyRules { start, required, implementation: self.implementation, upgrade: None };
        self.calls.proxy = Some(Arc::new(rules));
        [InstanceId::MAIN, self.implementation].into_iter().all(|id| state.has_code(self.address(id)))
    }

    /// The setup of a finished plan.
    pub(crate) fn setup(&self) -> Option<Setup> {
        Some(self.calls.proxy_rules()?.setup_with(&[]))
    }

    /// Adds an instance at the next address. The fuzzer does not call it.
    pub(super) fn add(&mut self, instance: Instance, blueprint: Blueprint, creation: Bytes) -> InstanceId {
        let address = World::address(InstanceId(self.blueprints.len() as u16));
        self.blueprints.push(blueprint);
        self.world.creations.push(creation);
        self.calls.add_uncalled(Instance { address, ..instance })
    }

    /// Sets the implementation that the proxy is deployed with.
    pub(super) fn start_with(&mut self, implementation: InstanceId) {
        self.world.creations[0] = upgradeable_proxy_creation(self.address(implementation), PROXY_ADMIN);
    }

    pub(super) fn address(&self, id: InstanceId) -> Address {
        self.calls.instance(id).address
    }

    /// The steps that succeed in turn, and the state after them.
    pub(super) fn run(
        &self,
        executor: &mut Executor,
        mut state: Snapshot,
        steps: &[SetupStep],
    ) -> (Vec<SetupStep>, Snapshot) {
        let mut succeeded = Vec::new();
        for step in steps {
            let (outcome, after) = self.world.act(executor, &self.calls, Action::of(step), &state);
            if outcome.status == Status::Success {
                succeeded.push(step.clone());
                state = after;
            }
        }
        (succeeded, state)
    }

    /// The state after a call, if that succeeds.
    pub(super) fn after(&self, executor: &mut Executor, state: &Snapshot, call: &Transaction) -> Option<Snapshot> {
        let (outcome, after) = self.world.act(executor, &self.calls, Action::Call(call), state);
        (outcome.status == Status::Success).then_some(after)
    }

    /// The owner's calls of a function: the planned one, the one with default arguments, and random ones.
    pub(super) fn attempts(&self, id: CallId) -> Vec<Transaction> {
        let function = self.calls.function(id);
        let accounts = World::senders().into_iter().chain(self.calls.deployed().map(|(_, it)| it.address));
        let generator = Generator::new(Arc::new(self.calls.clone()), vec![World::owner()], accounts.collect());
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let draw = |_| {
            let call = generator.transaction(&mut rng, id);
            Transaction { value: U256::ZERO, env: EnvStep::default(), gas_limit: None, callback: None, ..call }
        };
        let mut drawn = Vec::from_iter((0..if function.inputs.is_empty() { 1 } else { TRIES }).map(draw));
        Defaults::new(&generator, self.calls.main().address).replace_all(&mut drawn[0].arguments, &function.inputs);
        self.proxy_calls().filter(|call| call.call == id).cloned().chain(drawn).collect()
    }

    /// The planned deployment of the implementation.
    pub(super) fn deployment(&self) -> Option<&Deployment> {
        self.steps.iter().find_map(|step| match step {
            SetupStep::Deploy(deployment) if deployment.instance == self.implementation => Some(deployment),
            _ => None,
        })
    }

    /// The planned calls of the proxy.
    pub(super) fn proxy_calls(&self) -> impl Iterator<Item = &Transaction> {
        self.steps.iter().filter_map(|step| match step {
            SetupStep::Call(call) if call.call.target == InstanceId::MAIN => Some(call),
            _ => None,
        })
    }
}

/// The call that a proxy's constructor makes.
fn call_in_constructor(deployment: &Deployment, calls: &CallTable) -> Option<Transaction> {
    let data = deployment.arguments.iter().filter_map(Value::as_bytes).find(|data| !data.is_empty())?;
    let call = Transaction::decode(data, InstanceId::MAIN, calls).ok()?;
    Some(Transaction { sender: deployment.sender, ..call })
}
