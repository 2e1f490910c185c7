//! Tries constructor arguments until the contract deploys, and later redeploys it with different arguments.

use crate::{
    fuzzer::{
        budget::TransactionBudget,
        context::Context,
        created::know_created,
        failed_deployment::{FailedDeployment, FailedDeployments},
        runner::{InFlight, cost::gas_of},
        setup_variants::{has_choice, inferred_steps, lacks_initializer, setup_variant},
        store::FirstRoot,
    },
    session::{Triage, rejections::account_of},
    work::Meter,
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Call, CallTarget, DRAWN_CONSTRUCTOR_GAS, Executor, Outcome, Snapshot, Status};
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::{ExecutedStep, HarnessKind},
    input::{Deployment, Generator, InstanceId, Sequence, Setup, SetupStep},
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

/// Tries constructor arguments until the contract is deployed.
pub(super) fn try_deployments(cx: &mut Context, executor: &mut Executor, budget: &TransactionBudget<'_>) {
    let mut failures = FailedDeployments::default();
    let attempts = if has_choice(&cx.session.harness) { MAX_DEPLOYMENTS } else { 1 };
    for attempt in 0..attempts {
        if budget.is_stopped() || cx.store.setups.gas > MAX_DEPLOYMENT_GAS {
            break;
        }
        if attempt == PATIENT_DEPLOYMENTS && cx.store.roots.is_empty() {
            // Perhaps one of the addresses has to be a contract, such as an implementation that a stub returns.
            know_instances(&mut cx.generator);
            // A contract without dependencies has had only random arguments so far.
            let planned = cx.session.harness.setup.clone();
            if planned.steps().len() == 1
                && let (_, Some(snapshot)) = try_setup(cx, executor, &planned)
            {
                keep_root(cx, Arc::new(State::root(snapshot, planned, &cx.session.meter)));
            }
        }
        // If the dependencies cannot be deployed, the main instance may work without them.
        let alone = attempt >= PATIENT_DEPLOYMENTS && attempt % 2 == 1 && cx.store.roots.is_empty();
        match deploy(cx, executor, alone) {
            Ok(()) if cx.store.roots.len() >= cx.tuning.roots => return,
            Ok(()) => {}
            Err(failure) => failure.into_iter().for_each(|failure| failures.add(failure)),
        }
        // One deployment is enough to start; others are tried later.
        let is_enough = attempt >= EAGER_DEPLOYMENTS || cx.store.setups.steps >= EAGER_STEPS;
        if is_enough && !cx.store.roots.is_empty() {
            return;
        }
    }
    if cx.store.roots.is_empty() && !budget.is_stopped() {
        let harness = &cx.session.harness;
        cx.session.give_up(harness.world.setup_failure.clone().unwrap_or_else(|| failures.explain(harness)));
    }
}

/// Tries one setup with new arguments, of the main instance `alone` or of all instances. If the main instance's
/// constructor fails, the error describes that deployment.
pub(super) fn deploy(
    cx: &mut Context,
    executor: &mut Executor,
    alone: bool,
) -> Result<(), Option<Box<FailedDeployment>>> {
    let mut setup = draw_setup(cx, alone);
    let harness = &cx.session.harness;
    if harness.calls.signs
        && !harness.has_fixed_setup()
        && harness.proxied().is_none()
        && !cx.store.roots.is_empty()
        && (cx.store.roots.len() == 1 || cx.rng.random_ratio(1, 3))
    {
        let base = if cx.store.roots.len() == 1 || cx.rng.random() { &cx.store.roots[0].setup } else { &setup };
        setup = base.with_signers(World::owner(), &World::senders()).unwrap_or(setup);
    }
    let (outcome, snapshot) = try_setup(cx, executor, &setup);
    cx.store.setups.gas = cx.store.setups.gas.saturating_add(outcome.gas);
    let Some(snapshot) = snapshot else {
        let harness = &cx.session.harness;
        let creates_main =
            |call: &Call| matches!(call.target, CallTarget::Create(at, _) if at == harness.calls.main().address);
        let is_main = executor.last_call().is_some_and(creates_main);
        let refused = setup.main().filter(|_| is_main);
        return Err(refused.map(|main| Box::new(FailedDeployment::new(harness, main.clone(), &outcome, executor))));
    };
    let is_impossible = !cx.store.roots.is_empty() && lacks_initializer(&cx.session.harness, &setup);
    let planned = &cx.session.harness.setup;
    let is_ordinary = setup == *planned
        || cx.session.harness.world.seeds.is_empty()
        || planned.with_signers(World::owner(), &World::senders()).as_ref() == Some(&setup);
    let oddities = usize::from(!is_ordinary);
    keep_root(cx, Arc::new(State { is_impossible, oddities, ..State::root(snapshot, setup, &cx.session.meter) }));
    Ok(())
}

/// Keeps the state after a setup as a root.
pub(super) fn keep_root(cx: &mut Context, root: Arc<State>) {
    know_created(cx, &root.snapshot);
    know_instances(&mut cx.generator);
    // The planned world stays if it is known to work.
    let first = if cx.session.harness.world.seeds.is_empty() { FirstRoot::MayGo } else { FirstRoot::Stays };
    cx.store.add_root(root, first, &mut cx.rng);
}

/// Keeps the root of a changed setup in which a function has got further.
pub(super) fn keep_repaired(cx: &mut Context, root: Arc<State>) {
    keep_root(cx, root.clone());
    cx.store.setups.repaired = Some(root);
}

/// A mutation of the planned setup: new arguments for the main instance half of the time, and for some other steps.
/// With `alone`, only the main instance is deployed.
fn draw_setup(cx: &mut Context, alone: bool) -> Setup {
    let harness = cx.session.harness.clone();
    let planned = &harness.setup;
    if harness.has_fixed_setup() || harness.proxied().is_some() {
        return planned.clone();
    }

    if cx.store.roots.len() > 1
        && cx.rng.random()
        && let Some(step) = (0..inferred_steps(&cx.session.harness, planned)).choose(&mut cx.rng)
        && let Some(variant) = setup_variant(cx, planned, step)
    {
        return variant;
    }
    if planned.main().is_some() && (alone || planned.steps().len() == 1) {
        let main = cx.generator.deployment(&mut cx.rng);
        let sender = planned.main().map_or_else(World::owner, |main| main.sender);
        return Setup::of(Deployment { sender, ..main });
    }
    if cx.store.roots.is_empty() && cx.store.setups.gas == 0 {
        return planned.clone();
    }
    // The setup's calls may hide bugs of the unconfigured state.
    let is_bare = planned.main().is_some() && cx.rng.random_range(0..8_u32) == 0;
    let (found, configured) = planned.steps().split_at(planned.steps().len() - harness.configured_calls);
    let kept = found.iter().filter(|step| !is_bare || matches!(step, SetupStep::Deploy(_)));
    let deployments = planned.deployments().count();
    let shares = [deployments, found.len().saturating_sub(deployments)].map(|steps| (steps / VARIED) as u32);
    let mut steps: Vec<SetupStep> = kept.map(|step| vary(cx, step, shares)).collect();
    steps.extend_from_slice(configured);
    Setup::new(steps).expect("the main instance is deployed once")
}

/// Mutates a setup step with a probability of at most one in `deployments` or `calls`, or one in two for the main
/// instance.
fn vary(cx: &mut Context, step: &SetupStep, [deployments, calls]: [u32; 2]) -> SetupStep {
    match step {
        SetupStep::Deploy(deployment) => {
            let share = if deployment.instance == InstanceId::MAIN { 2 } else { deployments.max(8) };
            if cx.rng.random_range(0..share) > 0_u32 {
                return step.clone();
            }
            let drawn = cx.generator.deployment_of(&mut cx.rng, deployment.instance);
            SetupStep::Deploy(Deployment { sender: deployment.sender, ..drawn })
        }
        SetupStep::Call(transaction) => {
            let mut transaction = transaction.clone();
            if cx.rng.random_range(0..calls.max(4)) == 0 {
                cx.generator.mutate_transaction(&mut cx.rng, &mut transaction);
                replace_codeless(&mut transaction, &cx.generator.calls);
            }
            SetupStep::Call(transaction)
        }
    }
}

/// Runs a setup with random or solved arguments. After the first successful setup, constructor gas is capped near
/// the cost of that setup's most expensive step.
pub(super) fn try_setup(cx: &mut Context, executor: &mut Executor, setup: &Setup) -> (Outcome, Option<Snapshot>) {
    let is_drawn = !cx.store.roots.is_empty() && !cx.session.harness.has_fixed_setup();
    executor.limit_constructors(is_drawn.then_some(DRAWN_CONSTRUCTOR_GAS + cx.runner.cost.largest_step));
    let ended = set_up(cx, executor, setup);
    executor.limit_constructors(None);
    ended
}

/// Runs a setup, adds its coverage and confirms its violations. The prefix that it shares with the first setup is
/// not rerun.
pub(super) fn set_up(cx: &mut Context, executor: &mut Executor, setup: &Setup) -> (Outcome, Option<Snapshot>) {
    cx.runner.in_flight = InFlight::Setup(setup.clone());
    let session = cx.session.clone();
    if !session.harness.calls.allows_setup(setup) {
        return (Outcome::failed(Status::Refused, Bytes::new(), 0), None);
    }
    let mut first = mem::take(&mut cx.store.setups.first);
    let is_first = cx.store.roots.is_empty() && session.harness.kind() == HarnessKind::Contract;
    executor.keep_preimages(is_first && session.settings.techniques.dictionary);
    // The calls of a `setUp()` show the accounts that it pranks as.
    executor.set_detailed(is_first && session.harness.suite().is_some());
    let ended = session.harness.set_up_from(executor, setup, &mut first, |step| {
        let observation = step.executor.observation();
        let path = observation.path;
        let function = setup.steps()[setup.steps().len() - 1 - step.left].call_id();
        session.cover(observation);
        cx.feedbacks.credit.add_code(&session, function, observation);
        if session.harness.observed_in().is_none() && session.harness.kind() != HarnessKind::Test {
            cx.feedbacks.credit.add(&session, step.executor, None, step.outcome);
        } else if step.outcome.status == Status::Success {
            session.credit_test_setup(step.executor);
        }
        if is_first && step.outcome.status == Status::Success {
            learn_keys(&mut cx.generator, step);
            if session.harness.suite().is_some() {
                let pranked = observation.calls.nodes().iter().filter(|node| node.depth > 0);
                pranked.for_each(|node| cx.generator.know_sender(node.caller, step.after));
            }
            cx.feedbacks.guards.setup.add(function, observation);
        }
        cx.store.setups.steps += 1;
        cx.runner.cost.total += gas_of(step.outcome, observation);
        if cx.store.roots.is_empty() && step.outcome.status == Status::Success {
            cx.runner.cost.largest_step = cx.runner.cost.largest_step.max(step.outcome.gas);
        }
        // A finding must occur in the last step of its sequence.
        let is_judged = step.left == 0 && session.harness.test_steps(setup).is_empty();
        let judged = if is_judged { cx.judge.oracles.judge(step.executor, step.outcome) } else { Vec::new() };
        for violation in judged {
            let sequence = || Sequence { setup: setup.clone(), transactions: Vec::new() };
            let confirm = || {
                Triage::of(&session)
                    .confirm_if_claimed(&mut cx.judge.oracles, &sequence(), None, violation)
                    .unwrap_or(false)
            };
            let meter = Meter::start();
            let is_new = Triage::of(&session).claim(violation, None, true, || path, confirm);
            cx.judge.experiments.charge(&session, account_of(violation.oracle), meter.read(0), is_new);
        }
    });
    executor.keep_preimages(false);
    executor.set_detailed(false);
    cx.store.setups.first = first;
    ended
}

/// Adds the deployed instances to the candidates for address arguments.
pub(super) fn know_instances(generator: &mut Generator) {
    for (_, instance) in generator.calls.deployed() {
        if !generator.accounts.contains(&instance.address) {
            generator.accounts.push(instance.address);
        }
    }
}
