//! Inferred worlds in which functions need permissions or earlier calls.

use crate::worlds::{calls, harness, world};

/// Checks that the planner has found a sequence for each of these functions.
#[track_caller]
fn assert_rehearsed(source: &str, functions: &[&str]) {
    let harness = harness(source);
    let last_calls = harness.world.seeds.iter().map(|seed| seed.last().unwrap().call);
    let names = Vec::from_iter(last_calls.map(|call| harness.calls.function(call).name.as_str()));
    assert!(functions.iter().all(|function| names.contains(function)), "{names:?}");
}

const COUNTER: &str =
    "contract C { Book book; constructor(Book given) { book = given; } function go() external { book.add(); } }";

#[test]
fn a_role_is_granted_rather_than_the_ownership() {
    let book =
        "contract Book { address boss = msg.sender; uint count; mapping(bytes32 => mapping(address => bool)) has;
        function abdicate(address to) external { require(msg.sender == boss); boss = to; }
        function give(bytes32 role, address to) external { require(msg.sender == boss); has[role][to] = true; }
        function add() external { require(has[keccak256('clerk')][msg.sender] || msg.sender == boss); count++; } }";
    let setup = calls(&format!("{book} {COUNTER}")).join("; ");
    assert!(setup.contains("book.give(") && !setup.contains("abdicate"), "{setup}");
}

#[test]
fn a_caller_takes_the_deployers_place_in_a_constructor() {
    let book = "contract Book { address immutable clerk; uint count; constructor(address given) { clerk = given; }
        function add() external { require(msg.sender == clerk); count++; } }";
    assert_eq!(world(&format!("{book} {COUNTER}"))[1], "book = Book(C)");
}

#[test]
fn a_constructor_is_admitted_before_it_runs() {
    let source = "contract Book { address boss = msg.sender; uint count; mapping(address => bool) may;
            function allow(address to) external { require(msg.sender == boss); may[to] = true; }
            function add() external { require(may[msg.sender]); count++; } }
        contract C { uint x; constructor(Book book) { book.add(); } function go() external { x++; } }";
    assert_eq!(calls(source), ["book.allow(c)"]);
}

#[test]
fn a_contract_gets_the_key_that_a_registry_derives() {
    let source = "contract Names { mapping(bytes32 => address) public holder; constructor() { holder[0] = msg.sender; }
            function branch(bytes32 parent, bytes32 label, address to) external {
                require(holder[parent] == msg.sender); holder[keccak256(abi.encodePacked(parent, label))] = to; } }
        contract C { Names names; bytes32 node; uint x;
            constructor(Names given, bytes32 own) { require(own != 0); names = given; node = own; }
            function go() external { require(names.holder(node) == address(this)); x++; } }";
    assert_rehearsed(source, &["go"]);
}

#[test]
fn a_price_is_solved_for_the_call_that_reads_it() {
    let source = "contract Feed { uint public price; function set(uint to) external { price = to; } }
        contract C { Feed feed; uint x; constructor(Feed given) { feed = given; }
            function seize() external { uint price = feed.price(); require(price > 7e24); require(price < 8e24); x++; } }";
    assert_rehearsed(source, &["seize"]);
}

#[test]
fn a_pool_is_paid_ahead_in_both_tokens() {
    let source = "interface IERC20 { function balanceOf(address) external view returns (uint);
            function transfer(address, uint) external returns (bool); }
        contract C { IERC20 a; IERC20 b; uint k; constructor(IERC20 first, IERC20 second) { a = first; b = second; }
            function mint() external { k = a.balanceOf(address(this)) * b.balanceOf(address(this)); require(k > 0); } }";
    assert_rehearsed(source, &["mint"]);
}

#[test]
fn a_grant_on_the_grantee_itself_is_no_step_of_the_setup() {
    // `give('clerk', c)` passes the key that is looked up to `c`, as a step that could get another key would.
    let source = "contract Book { uint count;
            function add() external { require(C(msg.sender).holder('clerk') == address(this) && count == 7); count++; } }
        contract C { Book book; address boss = msg.sender; mapping(bytes32 => address) public holder;
            constructor(Book given) { book = given; }
            function give(bytes32 role, address to) external { require(msg.sender == boss); holder[role] = to; }
            function go() external { book.add(); } }";
    assert_rehearsed(source, &["give"]);
}
