//! The project's tests as seeds: the fuzzer goes on from states that only a test reaches.

use crate::support::{
    campaign::{first_finding, fuzz_contracts},
    running::Running,
    sandbox::Sandbox,
};
use alloy_primitives::keccak256;
use bellwether_finding::Finding;

/// Enough transactions for the sequences next to an edit, which are replayed before any search.
const REPLAYED_FIRST: u64 = 32;

/// A safe whose key the search cannot guess, and a test contract with these statements.
fn project(set_up: &str, test: &str) -> Sandbox {
    let secret = keccak256(keccak256("sesame"));
    Sandbox::new(&format!(
        "//- foundry.toml\n//- src/Safe.sol
        pragma solidity ^0.8.0;
        contract Safe {{
            address holder;
            function open(bytes32 key) external payable {{
                require(keccak256(abi.encode(key)) == {secret} && msg.value == 3 && block.timestamp == 777);
                require(address(0xFEE).balance == 0);
                holder = msg.sender;
            }}
            function close() external {{ require(msg.sender == holder); assert(holder == address(0)); delete holder; }}
        }}
        //- lib/Token.sol
        contract Token {{ uint public supply; function mint() external {{ supply++; }} }}
        //- test/Safe.t.sol
        pragma solidity 0.8.19;
        import '../src/Safe.sol';
        import '../lib/Token.sol';
        interface Vm {{
            function prank(address) external; function warp(uint) external; function deal(address, uint) external;
            }}
        contract SafeTest {{
            Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            Safe safe; address token;
            function setUp() public {{ safe = new Safe(); token = address(new Token()); {set_up} }}
            function open(address user) internal {{
                vm.deal(user, 3); vm.warp(777); vm.prank(user); safe.open{{value: 3}}(keccak256('sesame'));
            }}
            function test_open() public {{ {test} }}
        }}"
    ))
}

/// The functions called in the counterexample of each failing assertion.
fn sequences(set_up: &str, test: &str) -> Vec<Vec<String>> {
    let mut sandbox = project(set_up, test);
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 2_000, &["Safe"]);
    let failing = ended.findings.iter().filter(|it| it.violation.oracle == "assertion");
    failing
        .map(|it| {
            it.sequence.transactions.iter().map(|call| it.harness.calls.function(call.call).name.clone()).collect()
        })
        .collect()
}

#[test]
fn a_bug_one_call_beyond_a_test_is_found_with_its_sender_value_and_time() {
    assert_eq!(sequences("", "open(address(0xABCDEF));"), [["open", "close"]]);
    assert_eq!(sequences("", ""), [[""; 0]; 0]);
}

#[test]
fn the_calls_of_a_test_that_turns_the_clock_back_are_examples() {
    let test = "open(address(0xABCDEF));";
    let mut sandbox = project("vm.warp(9000);", test);
    let secret = keccak256(keccak256("sesame"));
    let safe = format!(
        "pragma solidity ^0.8.0; contract Safe {{ uint visits;
            function open(bytes32 key) external payable {{
                require(block.timestamp < 800 && keccak256(abi.encode(key)) == {secret}); assert(++visits < 2); }} }}"
    );
    sandbox.write("src/Safe.sol", &safe);
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 300, &["Safe"]);
    assert!(ended.findings.iter().any(|finding| finding.violation.oracle == "assertion"));
}

#[test]
fn the_search_learns_an_account_that_only_a_test_sends_from() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n//- src/Door.sol
        pragma solidity ^0.8.0;
        contract Door {
            uint knocks;
            function knock() external { knocks++; }
            function enter() external view {
                assert(knocks > 0 || sha256(abi.encode(msg.sender)) != 0xd3a7b2a67a7b7b130b6f3c516ba0e7acb7bb19247af5c7c964f6ee1d55e57617);
            }
        }
        //- test/Door.t.sol
        pragma solidity ^0.8.0;
        import '../src/Door.sol';
        interface Vm { function prank(address) external; }
        contract DoorTest {
            Door door;
            function setUp() public { door = new Door(); }
            function test_knock() public {
                Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).prank(address(uint160(uint(sha256('guest')))));
                door.knock();
            }
        }",
    );
    let finding = first_finding(&sandbox.build(), &sandbox.project().config, "Door", |_| true);
    assert_eq!(finding.expect("the account calls `enter` first").violation.oracle, "assertion");
}

#[test]
fn a_state_that_needs_cheatcodes_is_a_starting_point() {
    assert_eq!(
        sequences("vm.deal(address(0xFEE), 1);", "vm.deal(address(0xFEE), 0); open(address(this));"),
        [["open", "close"]]
    );
}

#[test]
fn a_call_that_a_test_makes_for_a_contract_is_a_starting_point() {
    assert_eq!(sequences("", "open(token);"), [["open", "close"]]);
}

#[test]
fn contracts_of_dependencies_and_of_a_wider_pragma_are_callable() {
    let running = Running::start(1);
    running.rebase(&mut project("", ""), 1);
    let harness = running.campaign.harnesses().into_iter().find(|it| it.suite().is_some()).unwrap();
    assert_eq!(harness.compiled().solc.patch, 19);
    assert!(harness.calls.calls().iter().any(|call| harness.calls.function(*call).name == "mint"));
}

#[test]
fn an_assertion_on_a_known_line_is_reported_by_the_first_calls_and_a_new_test_runs() {
    let mut sandbox = project("", "open(address(0xABCDEF));");
    let running = Running::until_idle(1, &mut sandbox);
    for (file, old, new) in [
        ("src/Safe.sol", "holder = msg", "assert(key == 0); holder = msg"),
        ("test/Safe.t.sol", "function test_open", "function test_new() public { revert(); }\nfunction test_open"),
    ] {
        sandbox.write(file, &std::fs::read_to_string(sandbox.root().join(file)).unwrap().replace(old, new));
    }
    running.rebase(&mut sandbox, 2);
    running.wait_until_idle(2);
    let found = running.campaign.findings().into_iter().find(|finding| finding.lines.line == 7).unwrap();
    assert!(found.discovery.executions <= REPLAYED_FIRST, "{:?}", found.discovery);
    assert!(running.campaign.findings().iter().any(|finding| finding.message.contains("test_new")));
}

#[test]
fn a_sequence_that_reaches_an_edit_is_scaled_to_its_constant() {
    let bank = "contract Bank { uint held;
        function put(uint amount) external { require(amount > 0); held = amount; }
        function take(uint amount) external { require(amount > 0 && amount <= held);
            held -= amount; } }";
    let mut sandbox = Sandbox::new(&format!("//- A.sol\n{bank}"));
    let running = Running::until_idle(1, &mut sandbox);
    sandbox.write("A.sol", &bank.replace("held -=", "assert(amount != 987654321987654321); held -="));
    running.rebase(&mut sandbox, 2);
    let discovery = running.found().discovery;
    assert!(discovery.executions <= REPLAYED_FIRST, "{discovery:?}");
    assert_eq!(running.findings(), [(4, "Bank".to_owned())]);
}

#[test]
fn handlers_are_called_by_the_target_senders_only() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n[invariant]\nfail_on_revert = true\n//- test/A.t.sol
        contract Shop { uint public stock; function add(uint8 n) external { require(msg.sender == address(0xC1E4)); stock += n; } }
        contract ATest {
            Shop shop;
            function setUp() public { shop = new Shop(); }
            function targetSenders() public pure returns (address[] memory all) { all = new address[](1); all[0] = address(0xC1E4); }
            function invariant_bounded() public view { require(shop.stock() < 1e9); }
        }",
    );
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 5_000, &[]);
    assert!(ended.findings.is_empty() && ended.progress[0].succeeded > 1_000);
}

#[test]
fn shrinking_drops_the_cheatcodes_that_a_failure_does_not_need() {
    let test = "vm.deal(address(0xA), 5); vm.deal(address(0xFEE), 0); vm.deal(address(0xB), 5); open(address(this));";
    let mut sandbox = project("vm.deal(address(0xFEE), 1);", test);
    let is_assertion = |finding: &Finding| finding.violation.oracle == "assertion";
    let finding = first_finding(&sandbox.build(), &sandbox.project().config, "Safe", is_assertion).unwrap();
    let steps = finding.harness.test_steps(&finding.sequence.setup);
    assert_eq!(steps.iter().filter(|step| !finding.harness.is_mark(step)).count(), 1, "{steps:#?}");
}

/// A contract `A`, and a test with these statements.
fn tested(members: &str, test: &str) -> Sandbox {
    Sandbox::new(&format!(
        "//- foundry.toml\n//- src/A.sol\npragma solidity ^0.8.0; contract A {{ {members} }}
        //- test/A.t.sol
        pragma solidity ^0.8.0; import '../src/A.sol';
        interface Vm {{ function prank(address) external; }}
        contract ATest {{
            Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D); A a;
            function setUp() public {{ a = new A(); }}
            function test_it() public {{ {test} }}
        }}"
    ))
}

#[test]
#[ignore = "a long search"]
fn an_assertion_that_failed_after_an_impossible_step_is_still_sought() {
    let members = "uint level; bool isOpen = msg.sender.code.length > 0;
        function jump() external { require(msg.sender == address(this)); level = 100; }
        function climb(uint code) external { require(isOpen && code == 4242 * (level + 1)); level++; }
        function check() external view { assert(level < 30); }";
    let mut sandbox = tested(members, "vm.prank(address(a)); a.jump();");
    let finding = first_finding(&sandbox.build(), &sandbox.project().config, "A", |it| it.level.is_serious()).unwrap();
    assert_eq!(finding.sequence.transactions.len(), 31);
}

#[test]
fn a_sequence_is_repaired_after_an_edit_of_its_guard() {
    let sale = "contract Sale { uint sold; uint closed;
        function buy(uint price) external { require(price == 700 + sold * 14); sold++; }
        function close() external { require(sold == 12);
            closed = 1; } }";
    let mut sandbox = Sandbox::new(&format!("//- A.sol\n{sale}"));
    let running = Running::until_idle(1, &mut sandbox);
    sandbox.write("A.sol", &sale.replace("700", "900").replace("closed = 1", "assert(closed == 1)"));
    running.rebase(&mut sandbox, 2);
    let discovery = running.found().discovery;
    assert!(discovery.executions <= 250, "{discovery:?}");
}
