//! Chooses the test contracts in whose worlds a contract is fuzzed. A `setUp()` switches on the features that its tests use,
//! so the choice goes by the functions that those tests call.

use alloy_json_abi::StateMutability;
use bellwether_evm::code::Stage;
use bellwether_fuzzer::session::sessions::is_test_code;
use bellwether_source::{
    compile::{Build, ContractId, SourceRange},
    project::Products,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    world::foundry::is_dedicated_world,
};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// A contract with at least this many branches gets a second world. Heuristic.
const LARGE: usize = 24;

type Selectors = BTreeSet<[u8; 4]>;

/// A test contract that deploys a contract.
struct Candidate<'a> {
    suite: &'a Harness,
    /// The functions of the contract that the test contract's code calls.
    called: Selectors,
}

/// The test contracts whose tests are seeds for a contract: they deploy it in `setUp()` or can do so in a test.
pub(super) fn seeding(suites: &[Arc<Harness>], contract: ContractId) -> Vec<Arc<Harness>> {
    suites.iter().filter(|suite| suite.can_create(contract) || sets_up(suite, contract)).cloned().collect()
}

/// The test contract that calls the most functions of `contract`, and all dedicated worlds. A large contract also gets the
/// test contract with another `setUp()` that calls the most further functions.
pub(super) fn best(suites: &[Arc<Harness>], contract: ContractId) -> Vec<ContractId> {
    let candidates = candidates(suites, contract);
    let Some(first) = calling_most(&candidates, &Selectors::new()) else { return Vec::new() };
    let mut chosen = vec![first];

    let programs = &first.suite.programs;
    if programs.get(programs.id(contract, Stage::Runtime)).written_jumps().count() >= LARGE {
        let first_setup = setup_function(first.suite);
        let adds_a_world = |other: &&Candidate<'_>| {
            !other.called.is_subset(&first.called) && setup_function(other.suite) != first_setup
        };
        chosen.extend(calling_most(candidates.iter().filter(adds_a_world), &first.called));
    }
    chosen.extend(candidates.iter().filter(|it| is_dedicated_world(&it.suite.build, it.suite.contract)));
    chosen.into_iter().map(|candidate| candidate.suite.contract).collect()
}

/// For these production contracts, the test code that the suites deploy in their place, such as `VaultHarness is Vault`. A
/// contract that a suite deploys itself gets one only if some of its functions are tested through that subclass alone. The
/// smallest subclass adds the least.
pub(super) fn deployed_subclasses(
    build: &Build,
    products: &Products,
    suites: &[Arc<Harness>],
    contracts: &[ContractId],
) -> BTreeMap<ContractId, ContractId> {
    let deployed = BTreeSet::from_iter(suites.iter().flat_map(|suite| suite.members_made_by_setup()));
    let mut candidates = Vec::from_iter(deployed.iter().copied());
    candidates.retain(|id| {
        let contract = build.contract(*id);
        is_test_code(build, products, contract.source, &contract.name)
            && HarnessKind::of(build, *id) == HarnessKind::Contract
    });

    let semantics = build.semantics();
    let mut subclasses = BTreeMap::new();
    for contract in contracts.iter().copied() {
        let base = build.contract(contract);
        let mut heirs = candidates.clone();
        heirs.retain(|heir| semantics.inherits(build.contract(*heir), base.source, &base.name));
        if deployed.contains(&contract) {
            heirs.retain(|heir| is_tested_further(build, suites, contract, *heir));
        }
        if let Some(smallest) = heirs.into_iter().min_by_key(|heir| build.contract(*heir).runtime.code.len()) {
            subclasses.insert(contract, smallest);
        }
    }
    subclasses
}

/// Whether the tests of `heir` call a state-changing function of `base` that the tests of `base` do not.
fn is_tested_further(build: &Build, suites: &[Arc<Harness>], base: ContractId, heir: ContractId) -> bool {
    let functions = build.contract(base).abi.functions();
    let changing = functions.filter(|it| !matches!(it.state_mutability, StateMutability::View | StateMutability::Pure));
    let selectors = Selectors::from_iter(changing.map(|function| function.selector().0));
    let tested_through = |contract: ContractId| {
        let deploying = suites.iter().filter(|suite| sets_up(suite, contract));
        Selectors::from_iter(deploying.flat_map(|suite| called_by(suite, &selectors)))
    };
    !tested_through(heir).is_subset(&tested_through(base))
}

/// The test contracts whose `setUp()` deploys `contract` or, if there are none, those that can create it.
fn candidates(suites: &[Arc<Harness>], contract: ContractId) -> Vec<Candidate<'_>> {
    let mut deploying = Vec::from_iter(suites.iter().filter(|suite| sets_up(suite, contract)));
    if deploying.is_empty() {
        deploying.extend(suites.iter().filter(|suite| suite.can_create(contract)));
    }
    let Some(any) = deploying.first() else { return Vec::new() };
    let selectors = Selectors::from_iter(any.build.contract(contract).abi.functions().map(|it| it.selector().0));
    deploying.into_iter().map(|suite| Candidate { suite, called: called_by(suite, &selectors) }).collect()
}

/// The candidate that calls the most functions beyond the `known` ones. A tie goes to the one that deploys the most
/// contracts, and then to the one with the most tests.
fn calling_most<'c, 's>(
    candidates: impl IntoIterator<Item = &'c Candidate<'s>>,
    known: &Selectors,
) -> Option<&'c Candidate<'s>> {
    candidates.into_iter().min_by_key(|Candidate { suite, called }| {
        let new_functions = called.difference(known).count();
        Reverse((new_functions, suite.members_made_by_setup().count(), suite.calls.rules().properties.len()))
    })
}

fn sets_up(suite: &Harness, contract: ContractId) -> bool {
    suite.members_made_by_setup().any(|made| made == contract)
}

fn called_by(suite: &Harness, selectors: &Selectors) -> Selectors {
    let program = suite.programs.get(suite.programs.id(suite.contract, Stage::Runtime));
    selectors.iter().copied().filter(|selector| program.pushes_selector(*selector)).collect()
}

/// The definition of `setUp()`, which several test contracts may inherit from one base.
fn setup_function(suite: &Harness) -> Option<SourceRange> {
    suite.build.semantics().view(suite.compiled()).special_function("setUp")?.range()
}
