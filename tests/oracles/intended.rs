//! Patterns of audited code that resemble a bug, each beside the bug that it resembles.

use crate::{
    exploits::reported,
    given,
    support::{exploits::signed, sandbox::Sandbox},
};

#[track_caller]
fn check(members: &str, calls: &str, expected: &str) {
    check_with("", members, calls, expected);
}

/// Checks how the report on contract `A` begins. An empty text expects no finding.
#[track_caller]
fn check_with(others: &str, members: &str, calls: &str, expected: &str) {
    let found = reported(&format!("pragma solidity ^0.8.0; {others} contract A {{ {members} }}"), &signed(calls));
    assert!(found.starts_with(expected) && found.is_empty() == expected.is_empty(), "{members}\n{found}");
}

#[test]
fn the_callers_empty_list_is_its_own_fault_behind_a_gate() {
    let members = "bool closed; uint[] prizes = [7]; mapping(uint => bool) sold;
        modifier gated(uint[] memory ids) { require(closed); for (uint i; i < ids.length; i++) require(sold[ids[i]]); _; }
        function sell(uint id) external { sold[id] = true; }
        function close() external { closed = true; delete prizes; }
        function add() external { prizes.push(1); }
        function head(uint[] memory all) internal pure returns (uint) { return all[0]; }
        function first(uint[] memory ids) external view gated(ids) returns (uint) { return head(ids); }
        function share(uint[] memory ids) external view gated(ids) returns (uint) { uint n = ids.length; return 9 / n; }
        function prize(uint[] memory ids) external view gated(ids) returns (uint) { return head(prizes); }";
    check(members, "close(); alice: first([])", "information[compiler-check]");
    check(members, "close(); alice: share([])", "information[compiler-check]");
    check(members, "close(); add(); close(); alice: prize([])", "warning[compiler-check]");
}

#[test]
fn an_untouched_operand_is_recognised_in_a_callee() {
    let queue = "contract Queue { uint[] items;
        function add() external { items.push(1); }
        function at(uint i) external view returns (uint) { return items[i]; } }";
    let members = "Queue queue = new Queue(); bool isOpen;
        function open() external { isOpen = true; }
        function at(uint i) external view returns (uint) { require(isOpen); return queue.at(i); }";
    check_with(queue, members, "open(); alice: at(3)", "information[compiler-check]");
}

#[test]
fn an_invalid_instruction_may_reject_an_argument() {
    let members = |condition: &str| {
        format!(
            "uint nonce; function relay(uint n, uint fee) external {{
                nonce += n + 1; if ({condition}) {{ assembly {{ invalid() }} }} }}"
        )
    };
    let calls = "relay(0, 0); relay(0, 9000000000000)";
    check(&members("gasleft() <= fee / 63"), calls, "information[compiler-check]");
    check(&members("nonce > 1"), calls, "warning[compiler-check]");
}

#[test]
fn the_signed_spender_may_ask_for_less_than_the_signed_amount() {
    let members = |limit: &str, signs: &str| {
        format!(
            "address signer; uint nonce;
            function enrol(uint8 v, bytes32 r, bytes32 s) external payable {{ require(signer == address(0)); signer = ecrecover(0, v, r, s); }}
            function cash(uint most, uint n, uint8 v, bytes32 r, bytes32 s) external {{ {limit}
                require(ecrecover(keccak256(abi.encode(this, {signs}, nonce++)), v, r, s) == signer);
                payable(msg.sender).transfer(n); }}"
        )
    };
    let (calls, limit) = ("enrol{value: 900}(VRS); alice: cash(50, 7, VRS)", "require(n <= most);");
    check(&members(limit, "msg.sender, most"), calls, "");
    for unsigned in [members("", "msg.sender, most"), members(limit, "msg.sender"), members(limit, "most")] {
        check(&unsigned, calls, "warning[signature-replay] function cash: an argument is not signed");
    }
}

#[test]
fn anyone_may_destroy_a_contract_that_its_owner_has_closed() {
    let members = "address payable owner = payable(msg.sender); bool closed;
        function close() external { require(msg.sender == owner); closed = true; }
        function abandon() external { closed = true; }
        function sweep() external { require(closed); selfdestruct(owner); }
        function take() external { require(closed); selfdestruct(payable(msg.sender)); }";
    check(members, "close(); alice: sweep()", "information[self-destruct]");
    check(members, "abandon(); alice: sweep()", "warning[self-destruct]");
    check(members, "close(); alice: take()", "warning[self-destruct]");
}

#[test]
fn a_built_in_operator_needs_no_approval() {
    let members = |operators: &str| {
        format!(
            "mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) allowed; address operator;
            event Approval(address indexed from, address indexed to, uint n);
            function appoint(address it) external {{ require(operator == address(0)); operator = it; }}
            function allowance(address from, address to) external view returns (uint) {{ return to == operator ? {operators} : allowed[from][to]; }}
            function approve(address to, uint n) external returns (bool) {{
                allowed[msg.sender][to] = n; emit Approval(msg.sender, to, n); return true; }}"
        )
    };
    check(&members("type(uint).max"), "appoint(bob); alice: approve(bob, 5)", "");
    check(&members("0"), "appoint(bob); alice: approve(bob, 5)", "warning[token-standard]");
}

#[test]
fn a_callee_may_wait_for_a_time_or_for_an_input_that_is_hard_to_find() {
    let gate = "contract Gate { uint immutable opens = block.timestamp + 1 days;
        function isKey(uint n) internal pure returns (bool) { return keccak256(abi.encode(n)) == keccak256('key'); }
        function timed() external view { require(block.timestamp > opens); }
        function hashed(uint n) external pure { require(isKey(n)); }
        function squared(uint n) external pure { require(mulmod(n, n, 1e40) == 15241578750190521); }
        function ranged(uint n, uint kind) external pure { require(n > 70); require(kind < 3); } }";
    let members = "Gate gate = new Gate();
        function wait() external view { gate.timed(); }
        function hash(uint n) external view { gate.hashed(n); }
        function square(uint n) external view { gate.squared(n); }
        function range(uint n) external view { gate.ranged(n, 5); }";
    for calls in ["wait()", "hash(1)", "square(2)"] {
        check_with(gate, members, calls, "");
    }
    check_with(gate, members, "range(1)", "warning[requirement]");
}

#[test]
fn an_old_getter_is_not_blamed_on_the_function_that_shares_its_code() {
    let mut sandbox = Sandbox::new("");
    sandbox.write("foundry.toml", "[profile.default]\noptimizer = true\n");
    let source = "pragma solidity ^0.5.0; contract A { address[] public members; uint[] public dues; uint locks;
        modifier locked() { uint own = ++locks; _; require(own == locks); }
        function due(uint i) public view returns (uint) { return dues[i]; }
        function join(uint n) public locked { members.push(msg.sender); dues.push(n); } }";
    sandbox.write("src/A.sol", source);
    let build = sandbox.build();
    assert_eq!(["members(0)", "dues(0)", "due(0)"].map(|call| given::findings(&build, "A", call).len()), [0, 0, 1]);
}

#[test]
fn wraps_that_cancel_within_an_expression_give_the_exact_result() {
    let members = "uint n; function set(uint a, uint b, uint c) external { unchecked { n = c + (a - b) * 3; } }";
    check(members, "alice: set(1, 5, 20)", "");
    check(members, "alice: set(1, 5, 2)", "warning[overflow]");
}

#[test]
fn a_queued_call_that_reverts_is_not_the_executors_fault() {
    let target = "contract Target { function reverts() external pure { require(false, 'no'); } }";
    let members = "Target target = new Target(); bytes queued;
        function queue(bytes calldata data) external { queued = data; }
        function run() external { (bool ok,) = address(target).call(queued); require(ok); }
        function direct() external view { target.reverts(); }";
    check_with(target, members, "queue(0x3bccbbc9); run()", "");
    check_with(target, members, "direct()", "warning[requirement]");
}

#[test]
fn a_rebasing_token_may_round_less_than_a_share_down_to_nothing() {
    let members = |body: &str| {
        format!(
            "mapping(address => uint) shares; mapping(address => mapping(address => uint)) public allowance; uint rate = 1e25;
            event Transfer(address indexed from, address indexed to, uint n);
            constructor() {{ shares[msg.sender] = 100; }}
            function balanceOf(address it) external view returns (uint) {{ return shares[it] * rate / 1e18; }}
            function move(address to, uint count) internal {{ shares[msg.sender] -= count; shares[to] += count; }}
            function transfer(address to, uint n) external returns (bool) {{
                uint count = n * 1e18 / rate; {body} emit Transfer(msg.sender, to, n); return true; }}"
        )
    };
    let sound = members("require(count <= shares[msg.sender]); move(to, count);");
    check(&sound, "transfer(bob, 5000000)", "");
    check(&sound, "alice: transfer(bob, 5000000)", "");
    let ignores_overdrafts = members("if (count <= shares[msg.sender]) move(to, count);");
    check(&ignores_overdrafts, "transfer(bob, 2000000000)", "warning[token-standard]");
    let moves_nothing = members("require(count <= shares[msg.sender]);");
    check(&moves_nothing, "transfer(bob, 50000000)", "warning[token-standard]");
}
