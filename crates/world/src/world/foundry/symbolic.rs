//! Which functions of a test contract are written for a symbolic executor: Halmos, hevm or `forge test --symbolic`.

use crate::{
    input::{CallRules, FunctionId, Omission, Property, Setup, TestRules},
    world::{inherited, plan::Plan},
};
use bellwether_evm::{
    code::{Programs, Stage},
    evm::{CallTarget, DEFAULT_SENDER, Executor, SVM_ADDRESS, random_selectors},
};
use bellwether_source::compile::{Build, ContractId, NodeKind};
use memchr::memmem;
use std::collections::BTreeSet;

/// The names of a contract's symbolic tests.
///
/// `check_…` and `prove_…` always count. Without the underscore, these prefixes also match helpers and callbacks, so
/// the contract must have `setUp()` or `IS_TEST`. Then `prove…` counts if the contract has no forge tests, and both
/// prefixes count if `foundry.toml` enables symbolic tests. In a contract with forge tests, a function that the
/// contract calls is a helper, as is one that another heir of its base calls.
pub fn symbolic_tests(build: &Build, id: ContractId) -> BTreeSet<&str> {
    let abi = &build.contract(id).abi;
    let starts = |name: &str, prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
    let has_forge_tests = || abi.functions.keys().any(|name| starts(name, &["test", "invariant", "statefulFuzz"]));
    let is_marked = || ["IS_TEST", "setUp"].iter().any(|name| abi.function(name).is_some());
    let is_helper = |name: &str| has_forge_tests() && is_called_by_an_heir(build, id, name);
    let named = abi
        .functions()
        .filter(|function| starts(&function.name, &["check", "prove"]) && !function.name.starts_with("proveFail"));
    let tests = named.filter(|function| {
        let name = function.name.as_str();
        starts(name, &["check_", "prove_"])
            || function.outputs.is_empty()
                && is_marked()
                && (name.starts_with("prove") && !has_forge_tests() || build.tools().runs_symbolic_tests)
    });
    tests.map(|function| function.name.as_str()).filter(|name| !is_helper(name)).collect()
}

/// Whether a contract calls its function of this name, or another contract that inherits the same function does.
fn is_called_by_an_heir(build: &Build, id: ContractId, name: &str) -> bool {
    let definition_in = |contract: ContractId| {
        let mut nodes = inherited::nodes(build, contract);
        let (source, node) = nodes.find(|(_, node)| node.kind == NodeKind::Function && node.name == name)?;
        Some((source, node.span))
    };
    let calls_it = |contract: ContractId| {
        inherited::nodes(build, contract).any(|(_, node)| node.kind == NodeKind::Call && node.name == name)
    };
    let definition = definition_in(id);
    let mut with_name = build.contract_ids().filter(|contract| build.contract(*contract).abi.function(name).is_some());
    with_name.any(|contract| definition_in(contract) == definition && calls_it(contract))
}

/// Whether a contract, or one that it creates, knows the address of Halmos's cheatcodes.
pub(super) fn may_call_svm(build: &Build, id: ContractId) -> bool {
    [SVM_ADDRESS.as_slice(), b"svm cheat code"]
        .iter()
        .any(|part| memmem::find(&build.contract(id).creation.code, part).is_some())
}

/// Whether a contract may call `vm.random…`.
pub(super) fn may_draw(programs: &Programs, id: ContractId) -> bool {
    let program = programs.get(programs.id(id, Stage::Runtime));
    random_selectors().any(|selector| program.pushes_selector(selector))
}

/// Whether the executor's last run, which was detailed, is a call that asked `svm`.
pub(super) fn has_called_svm(executor: &Executor) -> bool {
    let is_call = executor.last_call().is_some_and(|call| matches!(call.target, CallTarget::Account(..)));
    is_call && executor.observation().calls.nodes().iter().any(|node| node.target == SVM_ADDRESS)
}

/// The plan of a contract whose `setUp()` calls `svm`. That then runs before each symbolic test, with the test's inputs.
pub(super) fn with_symbolic_setup(
    mut plan: Plan,
    mut properties: Vec<Property>,
    symbolic: BTreeSet<FunctionId>,
) -> Plan {
    let set_up = Vec::from_iter(plan.setup.call(1).map(|call| (call.call.function, Vec::new())));
    let reason = "`setUp()` calls `svm`, whose values only `check_…` tests get; move this test to another contract";
    let others = properties.extract_if(.., |property| !symbolic.contains(&property.call.function));
    let tests = TestRules {
        omitted: others.map(|property| (property.call.function, Omission::Invalid(reason.to_owned()))).collect(),
        preludes: symbolic.iter().map(|test| (*test, set_up.clone())).collect(),
        symbolic,
        uses_svm: true,
        has_handlers: true,
        ..TestRules::default()
    };
    let rules =
        CallRules { properties, allowed: Some(BTreeSet::new()), caller: Some(DEFAULT_SENDER), ..CallRules::default() };
    plan.calls = plan.calls.with_rules(rules).with_test_rules(tests);
    plan.setup = Setup::of(plan.setup.main().expect("a test contract is deployed").clone());
    plan
}
