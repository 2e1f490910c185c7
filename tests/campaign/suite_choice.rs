//! Which test contracts give a contract its worlds.

use crate::support::{running::Running, sandbox::Sandbox};
use std::collections::BTreeSet;

/// A test contract: its name, its own `setUp()` if any, and the body of its test.
type Suite<'a> = (&'a str, &'a str, &'a str);

const OWN_SETUP: &str = "function setUp() public override { pool = new Pool(7); }";

/// The test contracts in whose worlds a `Pool` with this many conditions is fuzzed.
fn chosen(conditions: usize, suites: &[Suite<'_>]) -> BTreeSet<String> {
    let conditions = Vec::from_iter((0..conditions).map(|n| format!("if (amount == {n}) total += {n};"))).concat();
    let suites = suites.iter().map(|(name, setup, test)| {
        format!("contract {name} is Base {{ {setup} function test_it() public {{ {test} }} }}\n")
    });
    let mut sandbox = Sandbox::new(&format!(
        "//- foundry.toml\n//- src/Pool.sol\npragma solidity ^0.8.20;
        contract Pool {{
            uint total;
            constructor(uint start) {{ total = start; }}
            function add(uint amount) external {{ {conditions} }}
            function remove() external {{ total = 0; }}
            function pause() external {{ total = 1; }}
            function claim() external {{ total = 2; }}
            function slash() external {{ total = 3; }}
        }}
        //- test/Pool.t.sol
        import '../src/Pool.sol';
        abstract contract Base {{ Pool pool; function setUp() public virtual {{ pool = new Pool(0); }} }}
        {}",
        String::from_iter(suites)
    ));
    let running = Running::start(1);
    running.campaign.set_paused(true);
    running.campaign.rebase(&sandbox.build(), &sandbox.project().config, 1);
    running.campaign.harnesses().iter().filter_map(|harness| Some(harness.suite()?.name.clone())).collect()
}

#[test]
fn the_suite_that_calls_the_most_functions_is_chosen_whatever_its_name() {
    for (few, many) in [("PoolTest", "Zebra"), ("Zebra", "PoolTest"), ("Aardvark", "Zebra")] {
        let suites = [(few, OWN_SETUP, "pool.claim();"), (many, "", "pool.add(1); pool.remove();")];
        assert_eq!(chosen(1, &suites), [many.to_owned()].into());
    }
}

#[test]
fn a_large_contract_gets_the_world_that_adds_the_most_functions() {
    let suites = [
        ("Main", "", "pool.add(1); pool.remove(); pool.pause(); pool.add(2);"),
        ("Overlaps", OWN_SETUP, "pool.add(1); pool.claim();"),
        ("Rewards", OWN_SETUP, "pool.claim(); pool.slash();"),
    ];
    assert_eq!(chosen(30, &suites), ["Main".to_owned(), "Rewards".to_owned()].into());
}

#[test]
fn a_suite_adds_no_world_with_the_same_setup_or_the_same_functions() {
    let suites = [
        ("Main", "", "pool.add(1); pool.remove(); pool.pause();"),
        ("SameSetUp", "", "pool.claim(); pool.slash();"),
        ("SameFunctions", OWN_SETUP, "pool.add(1); pool.remove();"),
    ];
    assert_eq!(chosen(30, &suites), ["Main".to_owned()].into());
}
