//! Tries constructor arguments until the contract deploys, and later redeploys it with different arguments.

use crate::{
    fuzzer::{
        budget::TransactionBudget,
        context::{Context, InFlight},
        cost::gas_of,
        failed_deployment::{FailedDeployment, FailedDeployments},
    },
    session::rejections::account_of,
    work::Meter,
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Call, CallTarget, DRAWN_CONSTRUCTOR_GAS, Executor, Outcome, Snapshot, Status};
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::{ExecutedStep, HarnessKind},
    input::{Deployment, Generator, Instance, InstanceId, Sequence, Setup, SetupStep},
    world::{World, replace_codeless},
};
use rand::{RngExt, seq::IteratorRandom};
use std::{mem, sync::Arc};

/// Deployments that are tried, each with other arguments, before the contract is given up. Heuristic.
const MAX_DEPLOYMENTS: u32 = 4_000;
/// Gas that one fuzzer spends on deployments: a constructor that loops until it is out of gas takes a second each time. Heuristic.
const MAX_DEPLOYMENT_GAS: u64 = 4_000_000_000;
/// After this many failed setups, every second attempt deploys the main instance alone. Heuristic.
const PATIENT_DEPLOYMENTS: u32 = 16;
/// The deployment attempts after which fuzzing starts, provided one succeeded. Heuristic.
const EAGER_DEPLOYMENTS: u32 = 64;
/// The setup steps after which fuzzing starts, provided a setup succeeded. In a world of many contracts, a setup takes
/// as long as hundreds of transactions. Heuristic.
const EAGER_STEPS: usize = 128;
/// The maximum number of hashes per step that are scanned for mapping keys. Heuristic.
const MAX_KEYS: usize = 256;
/// The approximate number of deployments, and of calls, whose arguments are mutated in a random setup. Heuristic.
const VARIED: usize = 2;
/// A setup's mapping keys are not added as accounts once this many are known. Heuristic.
const MAX_ACCOUNTS: usize = 24;

/// Adds the mapping keys that a setup step wrote under to the dictionary or to the known accounts.
fn learn_keys(generator: &mut Generator, step: &ExecutedStep<'_>) {
    let observation = step.executor.observation();
    let hashes = observation.preimages.iter().filter(|preimage| preimage.bytes.len() == 64);
    // A struct's members follow its hash, and an inner mapping hashes it again.
    let is_written = |hash: U256| observation.writes.iter().any(|write| write.slot.wrapping_sub(hash).bit_len() <= 4);
    let is_parent = |hash: &[u8]| hashes.clone().any(|inner| inner.bytes.ends_with(hash));
    let used =
        hashes.clone().take(MAX_KEYS).filter(|hash| is_written(hash.hash.into()) || is_parent(hash.hash.as_slice()));
    for key in used.map(|preimage| U256::from_be_slice(&preimage.bytes[..32])) {
        let account = Address::from_word(key.into());
        if key.bit_len() <= 8 {
            continue;
        } else if !(140..=160).contains(&key.bit_len()) {
            generator.dictionary.insert(key);
        } else if generator.accounts.len() < MAX_ACCOUNTS
            && !generator.accounts.contains(&account)
            && !step.after.has_code(account)
        {
            generator.accounts.push(account);
        }
    }
}

impl Context {
    /// Tries constructor arguments until the contract is deployed.
    pub(super) fn first_deployments(&mut self, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        self.try_deployments(executor, budget);
        self.deploy_with_small_numbers(executor, budget);
    }

    fn try_deployments(&mut self, executor: &mut Executor, budget: &TransactionBudget<'_>) {
        let mut failures = FailedDeployments::default();
        let attempts = if self.has_choice() { MAX_DEPLOYMENTS } else { 1 };
        for attempt in 0..attempts {
            if budget.is_stopped() || self.setups.gas > MAX_DEPLOYMENT_GAS {
                break;
            }
            if attempt == PATIENT_DEPLOYMENTS && self.roots.is_empty() {
                // Perhaps one of the addresses has to be a contract, such as an implementation that a stub returns.
                self.know_instances();
                // A contract without dependencies has had only random arguments so far.
                let planned = self.session.harness.setup.clone();
                if planned.steps().len() == 1
                    && let (_, Some(snapshot)) = self.try_setup(executor, &planned)
                {
                    self.keep_root(Arc::new(State::root(snapshot, planned, &self.session.meter)));
                }
            }
            // If the dependencies cannot be deployed, the main instance may work without them.
            let alone = attempt >= PATIENT_DEPLOYMENTS && attempt % 2 == 1 && self.roots.is_empty();
            match self.deploy(executor, alone) {
                Ok(()) if self.roots.len() >= self.tuning.roots => return,
                Ok(()) => {}
                Err(failure) => failure.into_iter().for_each(|failure| failures.add(failure)),
            }
            // One deployment is enough to start; others are tried later.
            let is_enough = attempt >= EAGER_DEPLOYMENTS || self.setups.steps >= EAGER_STEPS;
            if is_enough && !self.roots.is_empty() {
                return;
            }
        }
        if self.roots.is_empty() && !budget.is_stopped() {
            let harness = &self.session.harness;
            self.session.give_up(harness.world.setup_failure.clone().unwrap_or_else(|| failures.explain(harness)));
        }
    }

    /// Whether two setups can differ.
    pub(super) fn has_choice(&self) -> bool {
        let harness = &self.session.harness;
        if harness.has_fixed_setup() || harness.proxied().is_some() {
            return false;
        }
        let has_choice = |instance: &Instance| {
            let constructor = &instance.interface.constructor;
            !constructor.inputs.is_empty() || constructor.is_payable()
        };
        let found = harness.setup.steps().len() - harness.configured_calls;
        let calls = harness.setup.steps()[..found].iter().any(|step| matches!(step, SetupStep::Call(_)));
        calls || harness.calls.signs || harness.calls.instances().iter().any(has_choice)
    }

    /// Tries one setup with new arguments, of the main instance `alone` or of all instances. If the main instance's
    /// constructor fails, the error describes that deployment.
    pub(super) fn deploy(&mut self, executor: &mut Executor, alone: bool) -> Result<(), Option<Box<FailedDeployment>>> {
        let mut setup = self.draw_setup(alone);
        let harness = &self.session.harness;
        if harness.calls.signs
            && !harness.has_fixed_setup()
            && harness.proxied().is_none()
            && !self.roots.is_empty()
            && (self.roots.len() == 1 || self.rng.random_ratio(1, 3))
        {
            let base = if self.roots.len() == 1 || self.rng.random() { &self.roots[0].setup } else { &setup };
            setup = base.with_signers(World::owner(), &World::senders()).unwrap_or(setup);
        }
        let (outcome, snapshot) = self.try_setup(executor, &setup);
        self.setups.gas = self.setups.gas.saturating_add(outcome.gas);
        let Some(snapshot) = snapshot else {
            let harness = &self.session.harness;
            let creates_main =
                |call: &Call| matches!(call.target, CallTarget::Create(at, _) if at == harness.calls.main().address);
            let is_main = executor.last_call().is_some_and(creates_main);
            let refused = setup.main().filter(|_| is_main);
            return Err(refused.map(|main| Box::new(FailedDeployment::new(harness, main.clone(), &outcome, executor))));
        };
        let is_impossible = !self.roots.is_empty() && self.lacks_initializer(&setup);
        let planned = &self.session.harness.setup;
        let is_ordinary = setup == *planned
            || self.session.harness.world.seeds.is_empty()
            || planned.with_signers(World::owner(), &World::senders()).as_ref() == Some(&setup);
        let oddities = usize::from(!is_ordinary);
        self.keep_root(Arc::new(State {
            is_impossible,
            oddities,
            ..State::root(snapshot, setup, &self.session.meter)
        }));
        Ok(())
    }

    /// Keeps the state after a setup as a root. If the roots are full, it replaces a random one.
    pub(super) fn keep_root(&mut self, root: Arc<State>) {
        self.know_created(&root.snapshot);
        self.know_instances();
        if self.roots.len() < self.tuning.roots {
            self.roots.push(root);
        } else {
            let at = self.rng.random_range(0..self.tuning.roots);
            // The first root is the planned world, which stays if it is known to work.
            if at > 0 || self.session.harness.world.seeds.is_empty() {
                self.roots[at] = root;
            }
        }
    }

    /// Keeps the root of a changed setup in which a function has got further.
    pub(super) fn keep_repaired(&mut self, root: Arc<State>) {
        self.keep_root(root.clone());
        self.setups.repaired = Some(root);
    }

    /// A mutation of the planned setup: new arguments for the main instance half of the time, and for some other steps.
    /// With `alone`, only the main instance is deployed.
    fn draw_setup(&mut self, alone: bool) -> Setup {
        let harness = self.session.harness.clone();
        let planned = &harness.setup;
        if harness.has_fixed_setup() || harness.proxied().is_some() {
            return planned.clone();
        }

        if self.roots.len() > 1
            && self.rng.random()
            && let Some(step) = (0..self.inferred_steps(planned)).choose(&mut self.rng)
            && let Some(variant) = self.setup_variant(planned, step)
        {
            return variant;
        }
        if planned.main().is_some() && (alone || planned.steps().len() == 1) {
            let main = self.generator.deployment(&mut self.rng);
            let sender = planned.main().map_or_else(World::owner, |main| main.sender);
            return Setup::of(Deployment { sender, ..main });
        }
        if self.roots.is_empty() && self.setups.gas == 0 {
            return planned.clone();
        }
        // The setup's calls may hide bugs of the unconfigured state.
        let is_bare = planned.main().is_some() && self.rng.random_range(0..8_u32) == 0;
        let (found, configured) = planned.steps().split_at(planned.steps().len() - harness.configured_calls);
        let kept = found.iter().filter(|step| !is_bare || matches!(step, SetupStep::Deploy(_)));
        let deployments = planned.deployments().count();
        let shares = [deployments, found.len().saturating_sub(deployments)].map(|steps| (steps / VARIED) as u32);
        let mut steps: Vec<SetupStep> = kept.map(|step| self.vary(step, shares)).collect();
        steps.extend_from_slice(configured);
        Setup::new(steps).expect("the main instance is deployed once")
    }

    /// Mutates a setup step with a probability of at most one in `deployments` or `calls`, or one in two for the main
    /// instance.
    fn vary(&mut self, step: &SetupStep, [deployments, calls]: [u32; 2]) -> SetupStep {
        match step {
            SetupStep::Deploy(deployment) => {
                let share = if deployment.instance == InstanceId::MAIN { 2 } else { deployments.max(8) };
                if self.rng.random_range(0..share) > 0_u32 {
                    return step.clone();
                }
                let drawn = self.generator.deployment_of(&mut self.rng, deployment.instance);
                SetupStep::Deploy(Deployment { sender: deployment.sender, ..drawn })
            }
            SetupStep::Call(transaction) => {
                let mut transaction = transaction.clone();
                if self.rng.random_range(0..calls.max(4)) == 0 {
                    self.generator.mutate_transaction(&mut self.rng, &mut transaction);
                    replace_codeless(&mut transaction, &self.generator.calls);
                }
                SetupStep::Call(transaction)
            }
        }
    }

    /// Runs a setup with random or solved arguments. After the first successful setup, constructor gas is capped near
    /// the cost of that setup's most expensive step.
    pub(super) fn try_setup(&mut self, executor: &mut Executor, setup: &Setup) -> (Outcome, Option<Snapshot>) {
        let is_drawn = !self.roots.is_empty() && !self.session.harness.has_fixed_setup();
        executor.limit_constructors(is_drawn.then_some(DRAWN_CONSTRUCTOR_GAS + self.cost.largest_step));
        let ended = self.set_up(executor, setup);
        executor.limit_constructors(None);
        ended
    }

    /// Runs a setup, adds its coverage and confirms its violations. The prefix that it shares with the first setup is
    /// not rerun.
    pub(super) fn set_up(&mut self, executor: &mut Executor, setup: &Setup) -> (Outcome, Option<Snapshot>) {
        self.in_flight = InFlight::Setup(setup.clone());
        let session = self.session.clone();
        if !session.harness.calls.allows_setup(setup) {
            return (Outcome::failed(Status::Refused, Bytes::new(), 0), None);
        }
        let mut first = mem::take(&mut self.setups.first);
        let is_first = self.roots.is_empty() && session.harness.kind() == HarnessKind::Contract;
        executor.keep_preimages(is_first && session.techniques.dictionary);
        // The calls of a `setUp()` show the accounts that it pranks as.
        executor.set_detailed(is_first && session.harness.suite().is_some());
        let ended = session.harness.set_up_from(executor, setup, &mut first, |step| {
            let observation = step.executor.observation();
            let path = observation.path;
            let function = setup.steps()[setup.steps().len() - 1 - step.left].call_id();
            session.cover(observation);
            self.credit.add_code(&session, function, observation);
            if session.harness.observed_in().is_none() && session.harness.kind() != HarnessKind::Test {
                self.credit.add(&session, step.executor, None, step.outcome);
            } else if step.outcome.status == Status::Success {
                session.credit_test_setup(step.executor);
            }
            if is_first && step.outcome.status == Status::Success {
                learn_keys(&mut self.generator, step);
                if session.harness.suite().is_some() {
                    let pranked = observation.calls.nodes().iter().filter(|node| node.depth > 0);
                    pranked.for_each(|node| self.generator.know_sender(node.caller, step.after));
                }
                self.guards.setup.add(function, observation);
            }
            self.setups.steps += 1;
            self.cost.total += gas_of(step.outcome, observation);
            if self.roots.is_empty() && step.outcome.status == Status::Success {
                self.cost.largest_step = self.cost.largest_step.max(step.outcome.gas);
            }
            // A finding must occur in the last step of its sequence.
            let is_judged = step.left == 0 && session.harness.test_steps(setup).is_empty();
            let judged = if is_judged { self.oracles.judge(step.executor, step.outcome) } else { Vec::new() };
            for violation in judged {
                let sequence = || Sequence { setup: setup.clone(), transactions: Vec::new() };
                let confirm =
                    || session.confirm_if_claimed(&mut self.oracles, &sequence(), None, violation).unwrap_or(false);
                let meter = Meter::start();
                let is_new = session.claim(violation, None, true, || path, confirm);
                self.experiments.charge(&session, account_of(violation.oracle), meter.read(0), is_new);
            }
        });
        executor.keep_preimages(false);
        executor.set_detailed(false);
        self.setups.first = first;
        ended
    }

    /// Adds the deployed instances to the candidates for address arguments.
    pub(super) fn know_instances(&mut self) {
        let calls = &self.session.harness.calls;
        for (_, instance) in calls.deployed() {
            if !self.generator.accounts.contains(&instance.address) {
                self.generator.accounts.push(instance.address);
            }
        }
    }
}
