//! Chooses the test contracts in whose worlds a contract is fuzzed.

use bellwether_evm::code::Stage;
use bellwether_fuzzer::session::sessions::is_test_code;
use bellwether_source::{
    compile::{Build, ContractId},
    project::Products,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    world::foundry::is_dedicated_world,
};
use std::{collections::BTreeSet, sync::Arc};

/// A contract with at least this many branches gets a second world. Heuristic.
const LARGE: usize = 24;

/// The test contracts whose tests are seeds for a contract: they deploy it in `setUp()` or can do so in a test.
pub(super) fn seeding(suites: &[Arc<Harness>], contract: ContractId) -> Vec<Arc<Harness>> {
    let deploys = |suite: &&Arc<Harness>| {
        suite.can_create(contract) || suite.members_made_by_setup().any(|made| made == contract)
    };
    suites.iter().filter(deploys).cloned().collect()
}

/// Chooses among the test contracts whose `setUp()` deploys `contract`, or, if there are none, those that can create
/// it. Prefers a suite named after the contract, then the suite that deploys the most contracts. A large contract also
/// gets the suite with the most tests, since tests replay most faithfully in their own world. Dedicated worlds are
/// always included.
pub(super) fn best(suites: &[Arc<Harness>], contract: ContractId) -> Vec<ContractId> {
    // `max_by_key` keeps the last maximum, so iterate in reverse to prefer the first.
    let sets_up = |suite: &Harness| suite.members_made_by_setup().any(|made| made == contract);
    let is_set_up = suites.iter().any(|suite| sets_up(suite));
    let deploying =
        || suites.iter().rev().filter(|suite| if is_set_up { sets_up(suite) } else { suite.can_create(contract) });
    let rank = |suite: &&Arc<Harness>| (is_named_after(suite, contract), suite.members_made_by_setup().count());
    let tests = |suite: &Harness| {
        suite.calls.rules().properties.iter().filter(|property| !property.kind.holds_in_all_states()).count()
    };
    let Some(first) = deploying().max_by_key(rank) else { return Vec::new() };
    let is_large = first.programs.get(first.programs.id(contract, Stage::Runtime)).written_jumps().count() >= LARGE;
    let second =
        deploying().max_by_key(|suite| tests(suite)).filter(|suite| is_large && tests(suite) > 2 * tests(first));
    let dedicated = deploying().filter(|suite| is_dedicated_world(&suite.build, suite.contract));
    [first].into_iter().chain(second).chain(dedicated).map(|suite| suite.contract).collect()
}

/// `VaultFactoryTest` is named after the `VaultFactory` that it deploys, and not after `Vault`.
fn is_named_after(suite: &Harness, contract: ContractId) -> bool {
    let name_of = |id: ContractId| suite.build.contract(id).name.as_str();
    let suite_name = &suite.compiled().name;
    let name = name_of(contract);
    let mut longer = suite.members_made_by_setup().map(name_of).filter(|other| other.contains(name) && *other != name);
    suite_name.contains(name) && !longer.any(|other| other != suite_name && suite_name.contains(other))
}

/// The test code that the suites deploy in place of these production contracts, such as `VaultHarness is Vault`. A
/// contract that a suite deploys itself gets none. The smallest subclass adds the least.
pub(super) fn deployed_subclasses(
    build: &Build,
    products: &Products,
    suites: &[Arc<Harness>],
    contracts: &[ContractId],
) -> BTreeSet<ContractId> {
    let deployed = BTreeSet::from_iter(suites.iter().flat_map(|suite| suite.members_made_by_setup()));
    let mut candidates = Vec::from_iter(deployed.iter().copied());
    candidates.retain(|id| {
        let contract = build.contract(*id);
        is_test_code(build, products, contract.source, &contract.name)
            && HarnessKind::of(build, *id) == HarnessKind::Contract
    });

    let semantics = build.semantics();
    let mut subclasses = BTreeSet::new();
    for contract in contracts.iter().filter(|contract| !deployed.contains(contract)) {
        let base = build.contract(*contract);
        let heirs =
            candidates.iter().copied().filter(|id| semantics.inherits(build.contract(*id), base.source, &base.name));
        subclasses.extend(heirs.min_by_key(|id| build.contract(*id).runtime.code.len()));
    }
    subclasses
}
