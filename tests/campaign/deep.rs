//! Checks that break only deep in a contract's state: behind guards that follow the state, ids, dates and gas.

use crate::support::{
    campaign::{fuzz_contracts, options, start},
    sandbox::Sandbox,
    search::assert_rate,
};
use bellwether_finding::Finding;
use bellwether_fuzzer::{Event, Options};
use bellwether_world::input::{Sequence, print::display_call};
use std::sync::Arc;

/// The transactions within which each check has to break. A usual seed needs a tenth of them.
const BUDGET: u64 = 30_000;

/// The first failing assertion, property or annotation of the contract `A`, once it is shrunk.
#[track_caller]
pub(crate) fn broken(source: &str) -> Arc<Finding> {
    broken_with_seed(1, source).expect("the check breaks")
}

#[track_caller]
pub(crate) fn broken_with_seed(seed: u64, source: &str) -> Option<Arc<Finding>> {
    let mut sandbox = Sandbox::single(source);
    let build = sandbox.build();
    assert!(!build.has_errors(), "{:#?}", build.diagnostics);
    let (campaign, events) =
        start(Options { contracts: vec!["A".to_owned()], executions: Some(BUDGET), ..options(&build, seed, 0) });
    campaign.rebase(&build, &sandbox.project().config, 1);
    let is_check = |finding: &Finding| matches!(finding.violation.oracle, "assertion" | "property" | "annotation");
    let found = events.iter().take_while(|event| !matches!(event, Event::Quiet { .. })).find_map(|event| match event {
        Event::Shrunk { finding, .. } if is_check(&finding) => Some(finding),
        _ => None,
    });
    campaign.stop();
    found
}

pub(crate) fn calls(finding: &Finding) -> Vec<String> {
    finding.sequence.transactions.iter().map(|call| display_call(call, &finding.harness.calls, &|_| None)).collect()
}

/// The names of the functions that a finding calls, sorted.
fn functions(finding: &Finding) -> String {
    let mut names = Vec::from_iter(
        finding.sequence.transactions.iter().map(|call| finding.harness.calls.function(call.call).name.as_str()),
    );
    names.sort_unstable();
    names.join(" ")
}

/// The lines of the assertions that fail in 5,000 transactions.
fn failing_lines(source: &str) -> Vec<u32> {
    let mut sandbox = Sandbox::single(source);
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 5_000, &["A"]);
    ended
        .findings
        .iter()
        .filter(|finding| finding.violation.oracle == "assertion")
        .map(|finding| finding.lines.line)
        .collect()
}

const SALE: &str =
    "uint sold; function buy() external payable { require(msg.value == 700 gwei + sold * 14 gwei); sold++; }";

#[test]
fn a_covered_guard_is_solved_again_in_each_state() {
    let finding = broken(&format!("contract A {{ {SALE} function check() external view {{ assert(sold < 3); }} }}"));
    assert_eq!(
        calls(&finding),
        ["buy{value: 700 gwei}()", "buy{value: 714 gwei}()", "buy{value: 728 gwei}()", "check()"]
    );
}

#[test]
fn a_call_that_leaves_its_path_without_a_revert_is_repaired() {
    let finding = broken(
        "contract A { uint served;
        function serve(uint ticket) external { if (ticket == served * 1000 + 777) served++; assert(served < 3); } }",
    );
    assert_eq!(calls(&finding), ["serve(777)", "serve(1777)", "serve(2777)"]);
}

#[test]
#[ignore = "a long search"]
fn properties_and_annotations_get_the_search_of_assertions() {
    let tickets = "uint sold; function buy(uint ticket) external { require(ticket == 777 + sold * 1000); sold++; }";
    let property = broken(&format!(
        "contract A {{ {tickets} function echidna_few() external view returns (bool) {{ return sold != 30; }} }}"
    ));
    assert_eq!(calls(&property)[29..], ["buy(29777)", "echidna_few()"]);
    let annotation = broken(&format!("/// #invariant sold != 30;\ncontract A {{ {tickets} }}"));
    assert_eq!(calls(&annotation)[29..], ["buy(29777)"]);
}

#[test]
fn an_object_with_a_hashed_id_is_repeated() {
    for (returns, reveal) in [("returns (bytes32)", "return id;"), ("", "emit Opened(id);"), ("", "")] {
        let finding = broken(&format!("contract A {{ event Opened(bytes32 id); mapping(bytes32 => uint) due; uint nonce; uint late;
            function open() external {returns} {{
                bytes32 id = keccak256(abi.encode(msg.sender, nonce++, block.timestamp)); due[id] = block.timestamp + 30 days; {reveal} }}
            function seize(bytes32 id) external {{ require(due[id] != 0 && block.timestamp > due[id]); due[id] = 0; assert(++late < 3); }} }}"));
        assert_eq!(functions(&finding), "open open open seize seize seize", "{reveal}");
    }
}

#[test]
fn further_users_get_the_role_that_they_need() {
    let finding = broken("contract A { address owner = msg.sender; mapping(address => bool) member; mapping(uint => uint) votes;
        mapping(uint => mapping(address => bool)) voted;
        function admit(address who) external { require(msg.sender == owner); member[who] = true; }
        function vote(uint id) external { require(member[msg.sender] && !voted[id][msg.sender]); voted[id][msg.sender] = true; votes[id]++; }
        function pass(uint id) external view { require(votes[id] >= 3); assert(id / 100 != 831); } }");
    assert_eq!(functions(&finding), "admit admit admit pass vote vote vote");
}

#[test]
fn the_second_part_of_a_condition_may_have_to_come_first() {
    let finding = broken(
        "contract A { bool closed; uint bids;
        function close() external { closed = true; }
        function bid(uint code) external { require(!closed && code == 31337 * (bids + 1)); bids++; }
        function check() external view { assert(!(closed && bids == 9)); } }",
    );
    assert_eq!(calls(&finding)[8..], ["bid(282033)", "close()", "check()"]);
}

#[test]
fn a_stored_comparison_has_a_distance() {
    let finding = broken(&format!(
        "contract A {{ {SALE} bool soldOut;
        function settle() external {{ soldOut = sold == 25; }}
        function check() external view {{ assert(!soldOut); }} }}"
    ));
    assert_eq!(calls(&finding)[25..], ["settle()", "check()"]);
}

#[test]
fn a_call_waits_for_a_stored_date_decades_ahead() {
    let finding = broken(
        "contract A { uint opens = block.timestamp + 50 * 365 days;
        function open() external view { require(block.timestamp >= opens); assert(false); } }",
    );
    assert_eq!(finding.sequence.transactions[0].env.seconds / (365 * 86_400), 50);
}

#[test]
fn constructor_arguments_are_solved_for() {
    let finding = broken(
        "contract A { constructor(uint low, uint high) { require(low <= high); assert((high - low) * 3 != 370371); }
        function f() external {} }",
    );
    assert!(finding.message.ends_with("new A(0, 123457)"), "{}", finding.message);
}

#[test]
fn a_dependency_is_not_its_own_dependency() {
    let finding = broken("interface IList { function has(address who) external view returns (bool); }
        contract List is IList { mapping(address => bool) public has; function add(address who) external { has[who] = true; } }
        contract Gate is IList { IList list; address owner = msg.sender;
            function setList(IList other) external { require(msg.sender == owner); list = other; }
            function has(address who) external view returns (bool) { return list.has(who); } }
        contract A { Gate gate; uint entered; constructor(Gate gate_) { gate = gate_; }
            function enter() external { require(gate.has(msg.sender)); assert(++entered < 2); } }");
    assert!(finding.harness.members().iter().any(|member| member.contract == "List"), "{}", finding.message);
}

#[test]
fn the_gas_price_is_solved_for() {
    let finding =
        broken("contract A { function f() external view { assert(tx.gasprice * 21000 != 777 * 21000 gwei); } }");
    assert_eq!(finding.sequence.transactions[0].env.block.base_fee, Some(777_000_000_000));
}

const LOG: &str = "contract Log { uint[] lines; function add() external { for (uint i; i < 60; i++) lines.push(1); } }";

#[test]
fn a_gas_limit_is_found_and_saved() {
    for body in ["sent++; try log.add() { sent--; } catch {}", "if (gasleft() < 200_000) sent++;"] {
        let finding = broken(&format!(
            "{LOG} contract A {{ Log log = new Log(); uint sent;
            function send() external {{ {body} }} function check() external view {{ assert(sent == 0); }} }}"
        ));
        let (limit, json) = (finding.sequence.transactions[0].gas_limit.unwrap(), finding.to_json("."));
        assert_eq!(calls(&finding), [&format!("send{{gas: {limit}}}()"), "check()"]);
        assert_eq!((&json["format"], &json["sequence"][1]["gas_limit"]), (&3.into(), &limit.into()));
        assert_eq!(Sequence::from_json(&json["sequence"], &finding.harness.calls).unwrap(), finding.sequence);
    }
}

#[test]
fn running_out_of_gas_is_no_finding() {
    let source = format!(
        r#"{LOG} contract A {{ Log log = new Log();
        function send() external {{ (bool ok,) = address(log).call(abi.encodeWithSignature("add()")); assert(ok); }} }}"#
    );
    assert!(failing_lines(&source).is_empty());
}

#[test]
fn hopeless_checks_leave_time_for_the_others() {
    let source = format!("contract A {{ {SALE} uint count; uint[] items; bytes32 secret = keccak256(abi.encode(blockhash(0), this));
        function check() external view {{ assert(sold < 6); }}
        function tick() external {{ assert(++count < 1e30); }}
        function guess(uint word) external {{ require(keccak256(abi.encode(word, count)) == secret); assert(count++ == 0); }}
        function fill() external {{ for (uint i; i < 30; i++) items.push(i); assert(items.length < 1e9); }} }}");
    assert_eq!(failing_lines(&source), [4]);
}

#[test]
fn the_arrays_of_a_batch_grow_together() {
    let finding = broken(
        "contract A { mapping(uint => bool) listed;
            function list(uint id) external { require(id > 400); listed[id] = true; }
            function split(uint[] calldata ids, uint[] calldata shares) external view {
                require(ids.length == shares.length); uint total; uint last;
                for (uint i; i < ids.length; i++) { require(ids[i] > last && listed[ids[i]]); last = ids[i]; total += shares[i]; }
                require(total == 10000); assert(ids.length < 3); } }",
    );
    assert_eq!(functions(&finding), "list list list split");
}

#[test]
fn users_pool_their_balances_for_a_larger_amount() {
    let source = "contract A { mapping(address => uint) minted; mapping(address => uint) balances;
            function mint(uint amount) external { minted[msg.sender] += amount; require(minted[msg.sender] <= 7e20); balances[msg.sender] += amount; }
            function transfer(address to, uint amount) external { balances[msg.sender] -= amount; balances[to] += amount; }
            function burn(uint amount) external { balances[msg.sender] -= amount; assert(amount < 1e21); } }";
    for finding in assert_rate(5, 8, |seed| broken_with_seed(seed, source)) {
        assert!(functions(&finding).contains("mint mint transfer"), "{:?}", calls(&finding));
    }
}

/// An account as the registry would pass every guard, and its findings are rejected.
#[test]
fn guards_are_passed_with_the_real_dependency() {
    let finding = broken(
        "contract Registry { mapping(address => bool) public isMember; function admit(address who) external { isMember[who] = true; } }
        contract A { address owner = msg.sender; Registry registry; mapping(address => bool) hasVoted; uint votes;
            constructor(Registry first) { registry = first; }
            function setRegistry(Registry next) external { require(msg.sender == owner); registry = next; }
            function vote() external { require(registry.isMember(msg.sender) && !hasVoted[msg.sender]);
                hasVoted[msg.sender] = true; assert(++votes < 3); } }",
    );
    assert!(
        functions(&finding).ends_with("vote vote vote") && !functions(&finding).contains("setRegistry"),
        "{:?}",
        calls(&finding)
    );
}

#[test]
fn each_part_of_a_condition_on_arguments_alone_is_solved() {
    let finding = broken(
        "contract A { function check(uint64 x, uint64 y, uint64 z) external pure {
            assert(x % 1000003 != 4711 || y % 1000033 != x % 9973 || (y ^ z) >> 8 != 0xabcdef); } }",
    );
    assert_eq!(finding.sequence.transactions.len(), 1);
}
