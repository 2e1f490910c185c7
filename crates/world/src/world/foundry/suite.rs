//! Recognises Foundry test contracts.

use super::{foreign_code::may_cheat, symbolic::symbolic_tests};
use crate::input::PropertyKind;
use bellwether_source::compile::{Build, Contract, ContractId};

/// Whether a contract is a test contract: it has tests and no constructor parameters. Outside test files it also needs
/// `setUp()`, or the `IS_TEST` of forge-std and ds-test.
pub fn is_suite(build: &Build, id: ContractId) -> bool {
    let contract = build.contract(id);
    let has = |name: &str| contract.abi.functions.contains_key(name);
    let takes_nothing = contract.abi.constructor.as_ref().is_none_or(|constructor| constructor.inputs.is_empty());
    let has_prefix = |prefix| contract.abi.functions.keys().any(|name| name.starts_with(prefix));
    let is_tested =
        || has_tests(contract) || has_prefix("table") && has_prefix("fixture") || !symbolic_tests(build, id).is_empty();
    let is_marked = || has("setUp") || has("IS_TEST") || build.source(contract.source).is_test;
    contract.is_deployable() && takes_nothing && is_marked() && is_tested()
}

/// Whether a contract declares or inherits a function that is named like a Foundry test.
pub fn has_tests(contract: &Contract) -> bool {
    contract.abi.functions.keys().any(|name| PropertyKind::is_name_of_test(name))
}

/// Whether a contract in a test file has a `setUp()` and no tests, or is a deploy script. Its world serves the contracts that it deploys.
pub fn only_sets_up(build: &Build, id: ContractId) -> bool {
    has_no_tests_but(build, id, "setUp") || is_script(build, id)
}

/// Whether a contract exists only to build a world: it has a `setUp()`, no tests and no derived contracts.
pub fn is_dedicated_world(build: &Build, id: ContractId) -> bool {
    has_no_tests_but(build, id, "setUp") && build.semantics().heirs_of(build.contract(id)).next().is_none()
}

/// Whether a contract is a deploy script: it has a `run()` and uses cheatcodes.
pub fn is_script(build: &Build, id: ContractId) -> bool {
    has_no_tests_but(build, id, "run") && may_cheat(&build.contract(id).runtime.code)
}

fn has_no_tests_but(build: &Build, id: ContractId, function: &str) -> bool {
    let contract = build.contract(id);
    contract.is_deployable()
        && build.source(contract.source).is_test
        && contract.abi.function(function).is_some_and(|overloads| overloads.iter().any(|it| it.inputs.is_empty()))
        && contract.abi.constructor.as_ref().is_none_or(|constructor| constructor.inputs.is_empty())
        && !is_suite(build, id)
}
