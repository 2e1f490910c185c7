//! Deploys a harness as Echidna or Medusa does: predeploys first, then the targets in order.

use super::{arguments, rules};
use crate::{
    input::{BlockReads, CallTable, Fitting, FixedSetup, InstanceId, Origin, TestRules},
    world::{
        actors::{INITIAL_BALANCE, users},
        blueprint::Blueprint,
        dependencies::Choice,
        environment::{World, WorldError},
        foundry::{Instances, artifact, may_cheat, set_up},
        plan::Plan,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Programs,
    evm::{Call, CallTarget, Status},
};
use bellwether_fork::fork::ForkTarget;
use bellwether_source::{
    compile::{Build, ContractId},
    project::{
        ChainConfig, WorldConfig,
        crytic::{CryticConfig, DEPLOYER, SENDERS, Tool},
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Echidna's default `balanceAddr`.
const ECHIDNA_BALANCE: u32 = 0xffff_ffff;
/// The most contracts that a configuration may deploy.
const MAX_DEPLOYMENTS: usize = 1_000;

/// A contract that the configuration deploys.
struct Listed {
    contract: ContractId,
    address: Address,
    value: U256,
}

/// Plans the world of a harness. A harness with unconfigured constructor arguments, or with a `[world]` in
/// bellwether.toml, gets the `inferred` world of a production contract.
pub(crate) fn plan(
    build: &Arc<Build>,
    programs: &Arc<Programs>,
    (main, wanted): (ContractId, &WorldConfig),
    config: &CryticConfig,
    inferred: impl FnOnce() -> Result<Plan, WorldError>,
) -> Result<Plan, WorldError> {
    let contract = build.contract(main);
    let takes_arguments = contract.abi.constructor.as_ref().is_some_and(|constructor| !constructor.inputs.is_empty());
    let is_configured = config.arguments.contains_key(&contract.name) || config.has_target(&contract.name);
    if takes_arguments && !is_configured || *wanted != WorldConfig::default() {
        if fork(build, config).is_some() {
            let problem = "on a fork it cannot get an inferred world; remove its `[world]`, and deploy its dependencies in a constructor without arguments";
            return Err(WorldError::Configured { place: contract.name.clone(), problem: problem.to_owned() });
        }
        return adopt(inferred()?, config);
    }
    let listed = listed(build, main, config)?;
    let refused = BTreeSet::new();
    let mut all =
        Instances::new(Choice { build, programs, refused: &refused, asked: None, configured: (main, wanted) });
    let (own, others): (Vec<_>, Vec<_>) = listed.iter().partition(|it| it.contract == main);
    own.into_iter().chain(others).for_each(|it| all.add(Blueprint::Contract(it.contract), it.address, None));
    let table = CallTable::new(all.instances.clone(), Fitting::new(), BlockReads::default());
    let fixed = setup(&listed, &table, config)?;
    let setup = table.setup_of(&fixed);
    let mut world = world(build, programs, &all.blueprints, &listed, &table, config)?;
    let state = set_up(&mut world.executor(programs), &world, &table, &setup, build, programs)
        .map_err(|failure| failure.error)?;
    let accounts = all.add_made(&state);
    // Without `allContracts`, created contracts are not called, but are still passed as arguments.
    all.add_created_later(0);
    world.creations.resize(all.blueprints.len(), Default::default());
    // Without these signs of test code, this may be a production contract with inline properties, to which all oracles
    // apply.
    let has_handlers = build.source(contract.source).is_test
        || config.deployer() != DEPLOYER
        || config.failing_panics.iter().any(|code| *code != 0x01)
        || listed.iter().any(|it| !it.value.is_zero() || may_cheat(&build.contract(it.contract).creation.code));
    let is_target = |calls: &CallTable, id| {
        id == InstanceId::MAIN || config.tool == Tool::Medusa && calls.instance(id).origin == Origin::Deployed
    };
    let tests = TestRules {
        has_handlers,
        setup: Some(fixed),
        moved: moved(config, table.main().address),
        ..TestRules::default()
    };
    let calls = rules::apply(all.calls(), config, is_target, tests)?;
    let accounts = accounts.into_iter().filter(|(address, _)| !config.senders().contains(address));
    Ok(Plan { world: world.with_accounts(accounts), calls, setup, configured_calls: 0, blueprints: all.blueprints })
}

fn fork(build: &Build, config: &CryticConfig) -> Option<ForkTarget> {
    config.chain.fork.clone().or_else(|| build.tools().harness_fork.clone())
}

/// Applies a configuration to an inferred world. That world is set up for Bellwether's own accounts, so they are the default.
fn adopt(mut plan: Plan, config: &CryticConfig) -> Result<Plan, WorldError> {
    let mut config = config.clone();
    if config.calls.senders.is_empty() {
        config.calls.senders = World::senders();
    }
    for account in config.senders().iter().chain(&config.calls.deployer) {
        plan.world.genesis = plan.world.genesis.with_balance(*account, INITIAL_BALANCE);
    }
    for main in plan.setup.deployments_mut().filter(|deployment| deployment.instance == InstanceId::MAIN) {
        main.sender = config.calls.deployer.unwrap_or(main.sender);
    }
    let calls = rules::apply(plan.calls, &config, |calls, id| !calls.is_created(id), TestRules::default())?;
    Ok(Plan { calls, ..plan })
}

/// Maps the accounts of an inferred world to their configured addresses.
fn moved(config: &CryticConfig, main: Address) -> BTreeMap<Address, Address> {
    let users = users().zip(config.senders().iter().copied().cycle());
    users.chain([(World::owner(), config.deployer()), (World::address(InstanceId::MAIN), main)]).collect()
}

fn mistake(config: &CryticConfig, problem: String) -> WorldError {
    WorldError::Configured { place: config.file.clone(), problem }
}

/// The contracts in the order of their deployment.
fn listed(build: &Build, main: ContractId, config: &CryticConfig) -> Result<Vec<Listed>, WorldError> {
    let own = &build.contract(main).name;
    let alone = [(own.clone(), config.balance)];
    let targets = if config.has_target(own) { &config.targets[..] } else { &alone };
    if targets.len() + config.predeploys.len() + config.bytecodes.len() > MAX_DEPLOYMENTS {
        return Err(mistake(config, format!("it deploys more than {MAX_DEPLOYMENTS} contracts; list fewer")));
    }
    let predeploys = config.predeploys.iter().filter(|(name, _)| targets.iter().all(|(target, _)| target != name));
    let fixed = |name| config.predeploys.iter().find(|(other, _)| other == name).map(|(_, at)| *at).or(config.address);
    let all = predeploys
        .map(|(name, at)| (name, Some(*at), U256::ZERO))
        .chain(targets.iter().map(|(name, value)| (name, fixed(name), *value)));
    let mut listed: Vec<Listed> = Vec::new();
    for (nonce, (name, address, value)) in (0..).zip(all) {
        let contract = if name == own { Some(main) } else { artifact(build, name) };
        let contract = contract.filter(|id| !build.contract(*id).creation.code.is_empty()).ok_or_else(|| {
            mistake(
                config,
                format!("`{name}` is not a deployable contract of the project; correct the name or import its file"),
            )
        })?;
        let address = address.unwrap_or_else(|| config.deployer().create(nonce));
        if listed.iter().any(|other| other.address == address) {
            return Err(mistake(
                config,
                format!("two contracts are deployed at {address}; give `{name}` another address"),
            ));
        }
        listed.push(Listed { contract, address, value });
    }
    Ok(listed)
}

fn setup(listed: &[Listed], table: &CallTable, config: &CryticConfig) -> Result<FixedSetup, WorldError> {
    let mut deployments = Vec::new();
    for Listed { address, value, .. } in listed {
        let instance = table.at(*address).expect("each listed contract is an instance");
        let (name, constructor) = (&table.instance(instance).contract, &table.instance(instance).interface.constructor);
        let given = config.arguments.get(name).unwrap_or(&serde_json::Value::Null);
        let arguments = arguments::read(given, &constructor.inputs, table.instances())
            .map_err(|problem| mistake(config, format!("in the constructor arguments of {name}, {problem}")))?;
        // A configuration shared by several harnesses funds only the payable ones.
        let value = if constructor.is_payable() { *value } else { U256::ZERO };
        deployments.push((*address, arguments, value));
    }
    let function = |signature| table.main().interface.by_signature(signature);
    let set_up = function("IS_TEST()").and(function("setUp()")).filter(|_| config.tool == Tool::Echidna);
    Ok(FixedSetup { deployer: config.deployer(), deployments, set_up: set_up.map(|function| function.id) })
}

/// Builds the chain state before the setup.
fn world(
    build: &Arc<Build>,
    programs: &Arc<Programs>,
    blueprints: &[Blueprint],
    listed: &[Listed],
    table: &CallTable,
    config: &CryticConfig,
) -> Result<World, WorldError> {
    let chain = ChainConfig {
        keeps_reverted_events: config.tests_assertions(),
        lenient_cheatcodes: true,
        resets_failure_flag: true,
        fork: fork(build, config),
        fork_access: build.tools().chain.fork_access.clone(),
        ..config.chain.clone()
    };
    let names = SENDERS.into_iter().map(|sender| (sender, format!("{:#x}", U256::from_be_slice(sender.as_slice()))));
    let mut world = World::of_harness(build, programs, blueprints, chain)?.with_names(names);
    // Echidna sends ether without charging the sender. Here a sender needs the ether that it sends.
    let sends_ether = config.calls.all_contracts || table.calls().iter().any(|call| table.function(*call).is_payable());
    let balance =
        config.sender_balance.unwrap_or(if sends_ether { INITIAL_BALANCE } else { U256::from(ECHIDNA_BALANCE) });
    for sender in config.senders() {
        world.genesis = world.genesis.with_balance(*sender, balance);
    }
    let funds = listed.iter().fold(balance, |sum, it| sum.saturating_add(it.value));
    world.genesis =
        world.genesis.with_balance(config.deployer(), funds).on_configured_fork().map_err(WorldError::of_fork)?;
    for (code, address) in &config.bytecodes {
        let (target, moment) = (CallTarget::Create(*address, code.clone()), world.genesis.moment());
        let mut executor = world.executor(programs);
        let outcome = executor.execute(
            &world.genesis,
            &Call {
                sender: config.deployer(),
                target,
                value: U256::ZERO,
                moment,
                gas_limit: None,
                is_batched: false,
                scripted: None,
            },
        );
        if outcome.status != Status::Success {
            return Err(mistake(
                config,
                format!("the creation code for {address} in `deployBytecodes` fails: {}", outcome.told(|_| None)),
            ));
        }
        world.genesis = executor.commit();
    }
    Ok(world)
}
