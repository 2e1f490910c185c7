//! Which functions of a test contract are written for a symbolic executor: Halmos, hevm or `forge test --symbolic`.

use crate::world::inherited;
use bellwether_source::compile::{Build, ContractId, NodeKind};
use std::collections::BTreeSet;

/// The names of a contract's symbolic tests.
///
/// `check_…` and `prove_…` always count. Without the underscore, these prefixes also match helpers and callbacks, so
/// the contract must have `setUp()` or `IS_TEST`. Then `prove…` counts if the contract has no forge tests, and both
/// prefixes count if `foundry.toml` enables symbolic tests. In a contract with forge tests, a function that the
/// contract calls is a helper.
pub fn symbolic_tests(build: &Build, id: ContractId) -> BTreeSet<&str> {
    let abi = &build.contract(id).abi;
    let starts = |name: &str, prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
    let has_forge_tests = || abi.functions.keys().any(|name| starts(name, &["test", "invariant", "statefulFuzz"]));
    let is_marked = || ["IS_TEST", "setUp"].iter().any(|name| abi.function(name).is_some());
    let is_helper = |name: &str| {
        has_forge_tests() && inherited::nodes(build, id).any(|(_, it)| it.kind == NodeKind::Call && it.name == name)
    };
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
