//! A [`ProxyPlan`] is an inferred plan whose contract was moved behind the built-in proxy. The proxy takes the place of the
//! main instance, so calls keep their targets, and the contract becomes an implementation that the fuzzer does not call.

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
use bellwether_source::compile::{Build, ContractId};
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
        let main = calls.main().clone();
        let deployment = setup.main()?.clone();
        let mut plan = Self { world, calls, blueprints, implementation: InstanceId::MAIN, steps: Vec::new() };

        // These steps replace the deployment of the main instance.
        let mut proxy_steps = Vec::new();
        let deploy_proxy = SetupStep::Deploy(Deployment { arguments: Vec::new(), value: U256::ZERO, ..deployment });
        let contract = match plan.blueprints[0] {
            Blueprint::Contract(contract) => {
                let instance = Instance { name: "implementation".to_owned(), ..main.clone() };
                let creation = plan.world.creations[0].clone();
                plan.implementation = plan.add(instance, Blueprint::Contract(contract), creation);
                proxy_steps.push(SetupStep::Deploy(Deployment { instance: plan.implementation, ..deployment }));
                proxy_steps.push(deploy_proxy);
                contract
            }
            Blueprint::Proxy { implementation, contract, .. } => {
                plan.implementation = implementation;
                proxy_steps.push(deploy_proxy);
                // The built-in proxy takes no initializer data.
                if let Some(initializer) = call_in_constructor(&deployment, &plan.calls) {
                    proxy_steps.push(SetupStep::Call(initializer));
                }
                contract
            }
            _ => return None,
        };
        plan.copy_steps(&setup, &proxy_steps);
        Some(plan.with_proxy_as_main(main, contract))
    }

    /// Copies a setup, with `proxy_steps` in place of the main deployment and without direct calls of the implementation.
    fn copy_steps(&mut self, setup: &Setup, proxy_steps: &[SetupStep]) {
        for step in setup.steps() {
            match step {
                SetupStep::Deploy(deployment) if deployment.instance == InstanceId::MAIN => {
                    self.steps.extend_from_slice(proxy_steps);
                }
                SetupStep::Call(transaction) if transaction.call.target == self.implementation => {}
                _ => self.steps.push(step.clone()),
            }
        }
    }

    /// Turns the main instance into the built-in proxy for `contract`, and adds the proxy's admin to the world.
    fn with_proxy_as_main(mut self, main: Instance, contract: ContractId) -> Self {
        let implementation = self.implementation;
        let interface = Arc::new(main.interface.as_ref().clone().with_constructor_of(None));
        self.calls.instances_mut()[0] = Instance { interface, origin: Origin::Proxy(implementation), ..main };
        self.blueprints[0] = Blueprint::Proxy { implementation, contract, by: None };
        self.calls.hide(implementation);
        self.calls.fixed_arguments.clear();
        self.calls.former_main = None;
        self.world.declared_setup = None;
        self.world.genesis = self.world.genesis.with_balance(PROXY_ADMIN, INITIAL_BALANCE);
        self.world = self.world.with_names([(PROXY_ADMIN, "proxyAdmin".to_owned())].into_iter());
        self.start_with(implementation);
        self
    }

    /// Finishes the plan of a new proxy. Returns false if the proxy cannot be deployed.
    pub(crate) fn keep_new(&mut self, build: &Build, executor: &mut Executor) -> bool {
        let (start, state) = self.run(executor, self.world.genesis.clone(), &self.steps);
        let required = start.iter().filter(|step| self.is_required(build, step)).cloned().collect();
        let rules = ProxyRules { start, required, implementation: self.implementation, upgrade: None };
        self.calls.proxy = Some(Arc::new(rules));
        state.has_code(self.address(InstanceId::MAIN)) && state.has_code(self.address(self.implementation))
    }

    /// Whether every setup needs a step: it deploys the proxy or its implementation, or it initializes the proxy.
    fn is_required(&self, build: &Build, step: &SetupStep) -> bool {
        match step {
            SetupStep::Deploy(deployment) => {
                deployment.instance == InstanceId::MAIN || deployment.instance == self.implementation
            }
            SetupStep::Call(transaction) => {
                let contract = self.blueprints[0].contract();
                transaction.call.target == InstanceId::MAIN
                    && is_initializer(build, contract, self.calls.function(transaction.call))
            }
        }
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

    /// Runs steps in order and skips those that fail. Returns the steps that succeeded, and the state after them.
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
        let deployed = self.calls.deployed().map(|(_, instance)| instance.address);
        let accounts = World::senders().into_iter().chain(deployed).collect();
        let generator = Generator::new(Arc::new(self.calls.clone()), vec![World::owner()], accounts);
        // A fixed seed makes the plan the same in every run.
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let tries = if function.inputs.is_empty() { 1 } else { TRIES };

        let mut attempts: Vec<Transaction> = self.proxy_calls().filter(|planned| planned.call == id).cloned().collect();
        let first_generated = attempts.len();
        for _ in 0..tries {
            let call = generator.transaction(&mut rng, id);
            // Only the arguments vary.
            attempts.push(Transaction {
                value: U256::ZERO,
                env: EnvStep::default(),
                gas_limit: None,
                callback: None,
                ..call
            });
        }
        let arguments = &mut attempts[first_generated].arguments;
        Defaults::new(&generator, self.calls.main().address).replace_all(arguments, &function.inputs);
        attempts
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

/// The call that a proxy's constructor makes: its first `bytes` argument that is not empty, read as calldata.
fn call_in_constructor(deployment: &Deployment, calls: &CallTable) -> Option<Transaction> {
    let data = deployment.arguments.iter().filter_map(Value::as_bytes).find(|data| !data.is_empty())?;
    let call = Transaction::decode(data, InstanceId::MAIN, calls).ok()?;
    Some(Transaction { sender: deployment.sender, ..call })
}
