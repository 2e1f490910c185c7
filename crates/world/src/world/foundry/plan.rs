//! Plans a test contract's world: deploys the contract, calls `setUp()`, and makes instances of the contracts that it
//! creates. This setup is never mutated.

use super::{
    dummy_keys,
    inputs::Inputs,
    instances::Instances,
    run_setup::set_up,
    senders::{senders, spare_senders},
    suite::is_script,
    symbolic::{has_called_svm, may_call_svm, may_draw, symbolic_tests, with_symbolic_setup},
    targets::Targets,
};
use crate::{
    input::{
        BlockReads, CallId, CallRules, CallTable, Delays, Deployment, EnvStep, Fitting, FunctionId, Instance,
        InstanceId, Interface, Omission, Property, PropertyKind, Setup, SetupStep, TestRules, Transaction,
    },
    world::{
        blueprint::Blueprint,
        dependencies::Choice,
        environment::{World, WorldError},
        plan::Plan,
    },
};
use alloy_primitives::U256;
use bellwether_evm::{code::Programs, evm::DEFAULT_SENDER};
use bellwether_source::{
    compile::{Build, ContractId},
    project::{ChainConfig, TestConfig, WorldConfig},
};
use std::{collections::BTreeSet, sync::Arc};

const SKIPPED: &str = "`setUp()` calls `vm.skip`";

/// Plans the world of a test contract.
pub(in crate::world) fn plan(
    build: &Arc<Build>,
    programs: &Arc<Programs>,
    main: ContractId,
) -> Result<Plan, WorldError> {
    let (refused, config) = (BTreeSet::new(), WorldConfig::default());
    let choice = Choice { build, programs, refused: &refused, asked: None, configured: (main, &config) };
    let mut all = Instances::new(choice);
    let address = super::settings::of_suite(build, main, &[]).1.test_address;
    all.add(Blueprint::Contract(main), address, None);
    let (test, blueprints) = (all.instances[0].clone(), all.blueprints.clone());
    let symbolic = symbolic_tests(build, main);
    let symbolic = test.interface.functions.iter().filter(|function| symbolic.contains(function.name.as_str()));
    let symbolic: BTreeSet<FunctionId> = symbolic.map(|function| function.id).collect();
    let uses_svm = !symbolic.is_empty() && (may_call_svm(build, main) || may_draw(programs, main));
    let mut properties = properties(&test.interface, &symbolic, uses_svm);
    let tools = build.tools();
    properties.retain(|property| tools.filter.runs_test(&test.interface.function(property.call.function).signature));
    let tests: Vec<_> =
        properties.iter().filter_map(|property| test.interface.function(property.call.function).selector).collect();
    let (config, mut chain) = super::settings::of_suite(build, main, &tests);
    let mut world = World::of_tests_on(&chain, build, programs, &blueprints, config)?;
    let table = CallTable::new(vec![test.clone()], Fitting::new(), BlockReads::default());
    let is_script = is_script(build, main);
    let setup = setup(&test.interface, is_script);
    let mut executor = world.executor(programs);
    executor.set_light(true);
    let mut result = set_up(&mut executor, &world, &table, &setup, build, programs);
    if result.is_err() && uses_svm && has_called_svm(&executor) {
        let plan = Plan { world, calls: table, setup, configured_calls: 1, blueprints };
        return Ok(with_symbolic_setup(plan, properties, symbolic));
    }
    if result.is_err()
        && is_script
        && let Some(keys) = dummy_keys::find(&world, &table, &setup, world.executor(programs))
    {
        executor = world.executor(programs);
        world = world.with_dummy_keys(&keys, &mut executor);
        result = set_up(&mut executor, &world, &table, &setup, build, programs);
    }
    let reverts = result.as_ref().is_err_and(|failure| !failure.outcome.is_skipped() && !failure.is_out_of_gas());
    if reverts && chain.is_isolation_guessed() {
        // A setup that works only under isolation shows that the project runs with it.
        let isolated = ChainConfig { isolate: true, isolate_source: None, ..chain.clone() };
        let world = World::of_tests_on(&isolated, build, programs, &blueprints, config)?;
        if let Ok(state) = set_up(&mut world.executor(programs), &world, &table, &setup, build, programs) {
            (result, chain) = (Ok(state), isolated);
        }
    }
    let state = match result {
        Ok(state) => state,
        Err(failure) => {
            let is_skipped = failure.outcome.is_skipped();
            let skipped = properties
                .iter()
                .filter(|_| is_skipped)
                .map(|property| (property.call.function, Omission::Skipped(SKIPPED.to_owned())));
            let table = table.with_test_rules(TestRules {
                omitted: skipped.collect(),
                has_handlers: true,
                ..TestRules::default()
            });
            let rules = CallRules { properties, allowed: Some(BTreeSet::new()), ..CallRules::default() };
            let mut plan = Plan { world, calls: table.with_rules(rules), setup, configured_calls: 1, blueprints };
            if is_skipped {
                plan.world.setup_failure = Some(format!("skipped: {SKIPPED}"));
                return Ok(plan);
            }
            return super::failed_setup::plan(plan, main, failure, &executor, build, programs);
        }
    };

    let inputs = Inputs { executor: &mut executor, state: &state, interface: &test.interface }.read(&mut properties);
    let mut accounts = all.add_made(&state);
    if is_script {
        let deployers = state
            .deployers()
            .filter(|deployer| accounts.iter().all(|(known, _)| known != deployer))
            .collect::<Vec<_>>();
        accounts.extend(deployers.into_iter().map(|address| (address, format!("{}.deployer", test.contract))));
    }
    let targets = Targets::ask(&mut executor, &state);
    for (address, names) in targets.interfaces.iter().filter(|(other, _)| **other != address) {
        all.set_interfaces(*address, names);
    }
    if targets.includes_created() {
        all.add_created_later(1);
    }
    let (calls, Instances { instances, blueprints, .. }) = (all.calls(), all);
    let (senders, sender_tiers) = senders(&targets, &accounts.iter().map(|(address, _)| *address).collect::<Vec<_>>());
    let rules = CallRules { senders, ..rules(&instances, &blueprints, &targets, build, (properties, config)) };
    let fails_in_setup = state.has_failed();
    chain.resets_failure_flag =
        !fails_in_setup && rules.properties.iter().any(|property| property.kind.holds_in_all_states());
    let calls = calls.with_rules(rules);
    let fixtures = Inputs { executor: &mut executor, state: &state, interface: &test.interface }.fixtures(&calls);
    let is_random = |blueprint: &Blueprint| blueprint.contract().is_some_and(|contract| may_draw(programs, contract));
    let random_handlers =
        (0..).map(InstanceId).zip(&blueprints).filter(|(_, it)| is_random(it)).map(|(id, _)| id).collect();
    let calls = calls.with_test_rules(TestRules {
        sender_tiers,
        fixtures,
        symbolic,
        uses_svm,
        random_handlers,
        fails_in_setup,
        pays: chain.invariant_runs_pay,
        ..inputs
    });
    let implementations = super::proxied::implementations(&world, programs, &state);
    let mut world = World::of_tests_on(&chain, build, programs, &blueprints, config)?
        .with_accounts(accounts.into_iter())
        .with_names(spare_senders())
        .with_dummy_keys(&world.dummy_keys, &mut executor);
    world.implementations = implementations;
    Ok(Plan { world, calls, setup, configured_calls: 1, blueprints })
}

/// Deploys the test contract and calls `setUp()` if it has one. For a script, `run()` follows.
fn setup(interface: &Interface, is_script: bool) -> Setup {
    let deployment =
        Deployment { instance: InstanceId::MAIN, arguments: Vec::new(), sender: DEFAULT_SENDER, value: U256::ZERO };
    let call = |function: FunctionId| Transaction {
        call: CallId::main(function),
        arguments: Vec::new(),
        sender: DEFAULT_SENDER,
        value: U256::ZERO,
        env: EnvStep::default(),
        at: None,
        gas_limit: None,
        callback: None,
    };
    let functions = ["setUp()"].into_iter().chain(is_script.then_some("run()"));
    let set_up =
        functions.filter_map(|function| interface.by_signature(function)).map(|it| SetupStep::Call(call(it.id)));
    let steps = std::iter::once(SetupStep::Deploy(deployment)).chain(set_up).collect();
    Setup::new(steps).expect("the test contract is deployed once")
}

/// The tests and invariants of a test contract.
fn properties(interface: &Interface, symbolic: &BTreeSet<FunctionId>, uses_svm: bool) -> Vec<Property> {
    let property = |function: &crate::input::Function| {
        let kind = match symbolic.contains(&function.id) {
            true if function.inputs.is_empty() && !uses_svm => PropertyKind::UnitTest,
            true => PropertyKind::FuzzTest,
            // A `check_` or `prove_` function that is not a symbolic test is a helper.
            false if ["check_", "prove_"].iter().any(|prefix| function.name.starts_with(prefix)) => return None,
            false => PropertyKind::of_test(function)?,
        };
        Some(Property { call: CallId::main(function.id), kind })
    };
    interface.functions.iter().filter_map(property).collect()
}

/// The allowed calls and their limits.
fn rules(
    instances: &[Instance],
    blueprints: &[Blueprint],
    targets: &Targets,
    build: &Build,
    (properties, config): (Vec<Property>, TestConfig),
) -> CallRules {
    let has_invariants = properties.iter().any(|property| property.kind.holds_in_all_states());
    let mut allowed = BTreeSet::new();
    for ((target, instance), blueprint) in (0..).map(InstanceId).zip(instances).zip(blueprints) {
        let Some(contract) = blueprint.contract().filter(|_| has_invariants) else { continue };
        // The test contract is a target only if it lists itself.
        let is_named =
            targets.contracts.contains(&instance.address) || targets.selectors.contains_key(&instance.address);
        if target == InstanceId::MAIN && !is_named {
            continue;
        }
        for function in &instance.interface.functions {
            if targets.calls(instance.address, build.qualified_name(contract), function)
                && (target != InstanceId::MAIN || !is_called_by_forge(&function.name))
            {
                allowed.insert(CallId { target, function: function.id });
            }
        }
    }
    let bare = Some(Delays { seconds: config.max_time_delay, blocks: config.max_block_delay });
    let fail_on_revert = config.fail_on_revert;
    CallRules {
        properties,
        allowed: Some(allowed),
        caller: Some(DEFAULT_SENDER),
        bare,
        fail_on_revert,
        ..CallRules::default()
    }
}

/// Whether forge calls a function of a test contract by itself.
fn is_called_by_forge(name: &str) -> bool {
    name == "setUp" || name == "afterInvariant" || PropertyKind::is_name_of_test(name)
}
