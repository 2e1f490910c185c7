//! A [`Draft`] is a candidate world under construction. Its instances are deployed and called with default arguments
//! first, and with others if those fail.

use super::{
    action::Action, blueprint::Blueprint, creators::factories, defaults::Defaults, dependencies::Dependencies,
    environment::World, wanted_type::ANY_CONTRACT,
};
use crate::{
    input::{
        CallId, Deployment, Dictionary, EnvStep, Field, FunctionId, Generator, InstanceId, Transaction, Type, Value,
    },
    world::repair::Repairer,
};
use alloy_json_abi::Function as AbiFunction;
use alloy_primitives::U256;
use bellwether_evm::{
    code::{Programs, Stage},
    evm::{DRAWN_CONSTRUCTOR_GAS, Executor, Instruments, Observation, Outcome, Snapshot, Status},
};
use bellwether_source::compile::{Build, ContractId};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::{mem, sync::Arc};

/// Attempts to deploy a dependency, each with other arguments. Heuristic.
const DEPENDENCY_TRIES: usize = 24;
/// Attempts to deploy the main instance while planning; the fuzzer keeps trying afterwards. Heuristic.
const MAIN_TRIES: usize = 64;
/// Gas that deployments may use for one plan. Heuristic. A constructor that loops uses all of a creation's gas.
const MAX_GAS: u64 = 2_000_000_000;

/// The gas limit of the first deployment attempt, which uses default arguments: one mainnet block. The last attempt has
/// the full limit.
const PLAIN_CONSTRUCTOR_GAS: u64 = 60_000_000;
/// The number that is tried next if default arguments run out of gas, since an amount may be a count.
const FEW: u64 = 4;

/// A candidate world under construction.
pub(super) struct Draft<'a> {
    pub(super) dependencies: Dependencies,
    pub(super) world: World,
    pub(super) generator: Generator,
    pub(super) rng: ChaCha8Rng,
    executor: Executor,
    gas: u64,
    pub(super) build: &'a Build,
    pub(super) programs: &'a Arc<Programs>,
    pub(super) main: ContractId,
    /// The functions that failed deployments of the main instance called on the catch-all stub.
    pub(super) asked: Vec<AbiFunction>,
}

/// Calls that belong to a setup.
pub(super) struct Prepared {
    pub(super) calls: Vec<Transaction>,
    /// The state after the calls.
    pub(super) state: Snapshot,
}

impl<'a> Draft<'a> {
    /// A world of these dependencies, in which nothing is deployed.
    pub(super) fn new(dependencies: Dependencies, world: World, build: &'a Build, programs: &'a Arc<Programs>) -> Self {
        let main = dependencies.blueprints[0].contract().expect("the main instance is of a contract");
        let mut executor = Executor::new(programs.clone(), build.contract(main).evm_version);
        executor.prefer(main);
        executor.set_instruments(&Instruments { calls_out: true, ..Instruments::default() });
        executor.set_detailed(dependencies.catch_all_stub().is_some());
        let generator = generator(&dependencies, build, programs);
        let rng = ChaCha8Rng::seed_from_u64(1);
        Self { dependencies, world, generator, rng, executor, gas: 0, build, programs, main, asked: Vec::new() }
    }

    /// Rebuilds the generator after the instances changed.
    pub(super) fn renew_calls(&mut self) {
        self.generator = generator(&self.dependencies, self.build, self.programs);
    }

    /// A deployment of an instance that succeeds, and the state after it.
    pub(super) fn deploy(&mut self, id: InstanceId, state: &Snapshot) -> Option<(Deployment, Snapshot)> {
        let constructor = &self.generator.calls.instance(id).interface.constructor;
        let has_choice = !constructor.inputs.is_empty() || constructor.is_payable();
        let tries = if id == InstanceId::MAIN { MAIN_TRIES } else { DEPENDENCY_TRIES };
        let is_proxy = matches!(self.dependencies.blueprints[usize::from(id.0)], Blueprint::Proxy { .. });
        let (mut is_endless, mut rejected) = (false, None);
        for attempt in 0..if has_choice { tries } else { 1 } {
            if !self.has_gas() {
                return None;
            }
            let mut deployment =
                if attempt == 0 || is_proxy { self.first_deployment(id) } else { self.other_deployment(id) };
            if is_proxy {
                self.set_first_call(&mut deployment, attempt);
            } else if mem::take(&mut is_endless) {
                deployment = self.deployment_with(id, Some(U256::from(FEW)));
            }
            let gas = if attempt == 0 { PLAIN_CONSTRUCTOR_GAS } else { DRAWN_CONSTRUCTOR_GAS };
            self.executor.limit_constructors((has_choice && attempt + 1 < tries && !is_proxy).then_some(gas));
            let (outcome, after) = self.act(Action::Deploy(&deployment), state);
            self.executor.limit_constructors(None);
            is_endless = attempt == 0 && outcome.gas > PLAIN_CONSTRUCTOR_GAS / 4 * 3;
            if outcome.status == Status::Success {
                let repaired = rejected.and_then(|plain| self.repaired(&plain, state));
                let (deployment, after) = repaired.unwrap_or((deployment, after));
                return Some(self.with_owners(deployment, after, state));
            }
            if attempt == 0 && !is_endless && !is_proxy {
                rejected = Some(deployment);
            }
            if id == InstanceId::MAIN && self.asked.is_empty() {
                self.record_stub_calls();
            }
        }
        let (deployment, after) = self.repaired(&rejected.filter(|_| self.has_no_other_way(id))?, state)?;
        Some(self.with_owners(deployment, after, state))
    }

    /// Whether nothing replaces an instance that fails to deploy. Stored sequences rely on the factory or the other
    /// dependency that does.
    pub(super) fn has_no_other_way(&self, id: InstanceId) -> bool {
        match id {
            InstanceId::MAIN => factories(self.build, self.programs, self.main).is_empty(),
            _ => self.dependencies.is_appended(id),
        }
    }

    /// Runs an action, and reads its detailed observation.
    pub(super) fn observe<T>(&mut self, action: Action<'_>, state: &Snapshot, read: fn(&Observation) -> T) -> T {
        self.executor.set_detailed(true);
        self.act(action, state);
        let seen = read(self.executor.observation());
        self.executor.set_detailed(self.dependencies.catch_all_stub().is_some());
        seen
    }

    fn repaired(&mut self, plain: &Deployment, state: &Snapshot) -> Option<(Deployment, Snapshot)> {
        self.executor.limit_constructors(Some(PLAIN_CONSTRUCTOR_GAS));
        let repaired = self.repair(&plain.as_call(), state);
        self.executor.limit_constructors(None);
        let (call, after) = repaired?;
        let mut deployment = Deployment::of_call(&call);
        self.generator.calls.fix_arguments(&mut deployment);
        (deployment.arguments == call.arguments).then_some((deployment, after))
    }

    /// A variant of a step that succeeds, and the state after it. Random arguments that pass are usually unrealistic.
    /// The variant keeps the step's accounts and ether, and the arguments that the configuration fixes.
    pub(super) fn repair(&mut self, call: &Transaction, state: &Snapshot) -> Option<(Transaction, Snapshot)> {
        let calls = &self.generator.calls;
        let mut pinned = vec![Field::Sender, Field::Value, Field::Seconds, Field::Blocks];
        for (field, _) in call.words(calls) {
            let Field::Argument { index, .. } = field else { continue };
            let index = usize::from(index);
            let is_fixed = call.call == CallId::main(FunctionId::CONSTRUCTOR)
                && calls.fixed_arguments.iter().any(|(fixed, _)| *fixed == index);
            if is_fixed || calls.function(call.call).inputs[index].ty.is_address() {
                pinned.push(field);
            }
        }
        let Prepared { mut calls, state } = self.unblock(call, &pinned, 0, state)?;
        Some((calls.pop()?, state))
    }

    /// A variant of a step that succeeds, after enablers that are nested at most `depth` deep.
    pub(super) fn unblock(
        &mut self,
        call: &Transaction,
        pinned: &[Field],
        depth: u32,
        state: &Snapshot,
    ) -> Option<Prepared> {
        self.with_repairer(state.clone(), |repairer| {
            let calls = repairer.setup_steps(call.clone(), pinned, depth)?;
            Some(Prepared { calls, state: repairer.point.state.clone() })
        })
    }

    /// Lends a repairer that starts from `state`, while the draft has gas left.
    pub(super) fn with_repairer<T>(
        &mut self,
        state: Snapshot,
        work: impl FnOnce(&mut Repairer<'_>) -> Option<T>,
    ) -> Option<T> {
        if !self.has_gas() {
            return None;
        }
        let mut repairer = Repairer::new(&self.world, &self.generator, &mut self.executor, state);
        let result = work(&mut repairer);
        self.gas = self.gas.saturating_add(repairer.spent.gas);
        result
    }

    pub(super) fn has_gas(&self) -> bool {
        self.gas <= MAX_GAS
    }

    /// Passes the owner for each untyped address where the deployment still succeeds. Such an address may be an admin,
    /// which must be able to send transactions. Returns the deployment and the resulting state.
    fn with_owners(&mut self, mut deployment: Deployment, after: Snapshot, state: &Snapshot) -> (Deployment, Snapshot) {
        let parameters = &self.generator.calls.instance(deployment.instance).interface.constructor.inputs;
        let is_anything = |ty: &Type| matches!(ty, Type::Contract { name, .. } if name == ANY_CONTRACT);
        let fixed = &self.generator.calls.fixed_arguments;
        let is_fixed = |at| deployment.instance == InstanceId::MAIN && fixed.iter().any(|(fixed, _)| *fixed == at);
        let places: Vec<usize> =
            (0..parameters.len()).filter(|at| is_anything(&parameters[*at].ty) && !is_fixed(*at)).collect();
        let mut found = after;
        for at in places {
            let given = mem::replace(&mut deployment.arguments[at], Value::Address(World::owner()));
            match self.act(Action::Deploy(&deployment), state) {
                (outcome, after) if outcome.status == Status::Success => found = after,
                _ => deployment.arguments[at] = given,
            }
        }
        (deployment, found)
    }

    /// Records the functions that the last run called on the catch-all stub.
    fn record_stub_calls(&mut self) {
        let Some(stand_in) = self.dependencies.catch_all_stub() else { return };
        let at = World::address(stand_in);
        let calls = self.executor.observation().calls.nodes().iter();
        for selector in calls.filter(|call| call.target == at).filter_map(|call| call.selector()) {
            let mut functions = self.build.contracts.iter().flat_map(|contract| contract.abi.functions());
            self.asked.extend(functions.find(|function| function.selector() == selector).cloned());
        }
    }

    /// A call in which each argument word is the default, zero, one, or mutated.
    pub(super) fn mixed_call(&mut self, call: CallId) -> Transaction {
        let mut transaction = self.plain_call(call);
        let function = self.generator.calls.function(call).clone();
        for (field, _) in transaction.words(&self.generator.calls.clone()) {
            let Field::Argument { index, position } = &field else { continue };
            let is_contract =
                function.inputs[usize::from(*index)].ty.contract_types().len() == 1 && position.path.is_empty();
            match self.rng.random_range(0..5_u32) {
                0 | 1 if !is_contract => drop(transaction.set_word(&function, &field, U256::ZERO)),
                2 if !is_contract => drop(transaction.set_word(&function, &field, U256::ONE)),
                3 => drop(self.generator.mutate_transaction(&mut self.rng, &mut transaction)),
                _ => {}
            }
        }
        transaction
    }

    /// The observation of the last call.
    pub(super) fn observation(&self) -> &Observation {
        self.executor.observation()
    }

    /// A call with default arguments.
    pub(super) fn plain_call(&mut self, call: CallId) -> Transaction {
        let mut transaction = self.generator.transaction(&mut self.rng, call);
        let instance = self.generator.calls.instance(call.target);
        let mut plain = Defaults::new(&self.generator, instance.address);
        plain.replace_all(&mut transaction.arguments, &instance.interface.function(call.function).inputs);
        Transaction { value: U256::ZERO, env: EnvStep::default(), ..transaction }
    }

    pub(super) fn act(&mut self, action: Action<'_>, state: &Snapshot) -> (Outcome, Snapshot) {
        let (outcome, after) = self.world.act(&mut self.executor, &self.generator.calls, action, state);
        self.gas = self.gas.saturating_add(outcome.gas);
        (outcome, after)
    }

    fn other_deployment(&mut self, id: InstanceId) -> Deployment {
        Deployment { sender: World::owner(), ..self.generator.deployment_of(&mut self.rng, id) }
    }

    /// The deployment with default arguments.
    pub(super) fn first_deployment(&mut self, id: InstanceId) -> Deployment {
        self.deployment_with(id, None)
    }

    /// The deployment with default arguments, using `amount` for amounts.
    fn deployment_with(&mut self, id: InstanceId, amount: Option<U256>) -> Deployment {
        let mut deployment = self.other_deployment(id);
        let instance = self.generator.calls.instance(id);
        let mut plain = Defaults { amount, ..Defaults::new(&self.generator, instance.address) };
        plain.replace_all(&mut deployment.arguments, &instance.interface.constructor.inputs);
        deployment.value = U256::ZERO;
        self.generator.calls.fix_arguments(&mut deployment);
        deployment
    }
}

/// The call generator for a world with these dependencies.
fn generator(dependencies: &Dependencies, build: &Build, programs: &Programs) -> Generator {
    let calls = dependencies.calls(build);
    let mut accounts = World::senders();
    accounts.extend(calls.deployed().map(|(_, instance)| instance.address));
    let mut generator = Generator::new(Arc::new(calls), vec![World::owner()], accounts);
    let code = dependencies.blueprints.iter().flat_map(Blueprint::code);
    let stages = code.flat_map(|contract| [Stage::Creation, Stage::Runtime].map(|stage| programs.id(contract, stage)));
    generator.dictionary = Dictionary::from_words(stages.flat_map(|id| programs.get(id).constants().iter().copied()));
    generator
}
