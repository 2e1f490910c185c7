//! Chooses the test contracts in whose worlds a contract is fuzzed.

use bellwether_evm::code::Stage;
use bellwether_source::compile::ContractId;
use bellwether_world::{harness::Harness, world::foundry::is_dedicated_world};
use std::sync::Arc;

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
    let rank = |suite: &&Arc<Harness>| {
        let is_named = suite.compiled().name.contains(&suite.build.contract(contract).name);
        (is_named, suite.members_made_by_setup().count())
    };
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
