//! Annotations that are broken, hold, or are invalid.

mod expressions;
mod history;
mod reverts;
mod state;

use crate::support::{
    campaign::{options, start},
    sandbox::Sandbox,
    search::search_until,
};
use bellwether_fuzzer::{Event, verdict::Verdict};
use bellwether_source::{compile::Build, project::Config};
use std::{collections::BTreeMap, sync::Arc};

/// The fewest transactions after which an annotation may count as holding.
const EXECUTIONS: u64 = 6_000;

/// The verdicts by line (`holds`, `broken`, or why it is inconclusive), and the findings.
fn verdicts(build: &Arc<Build>) -> (BTreeMap<u32, String>, Vec<String>) {
    verdicts_after(EXECUTIONS, build)
}

fn verdicts_after(executions: u64, build: &Arc<Build>) -> (BTreeMap<u32, String>, Vec<String>) {
    assert!(!build.has_errors(), "{:#?}", build.diagnostics);
    let (campaign, events) = start(options(build, 1, executions));
    campaign.rebase(build, &Config::default(), 1);
    events.iter().find(|event| matches!(event, Event::Quiet { .. })).unwrap();
    let (mut verdicts, findings) = (BTreeMap::new(), campaign.findings());
    for annotation in campaign.survey().contracts.iter().flat_map(|it| it.annotations()) {
        let is_found = findings.iter().any(|it| it.span == annotation.range.1);
        let word = match annotation.verdict {
            Verdict::Held(_) => "holds".to_owned(),
            Verdict::NotApplicable => "not applicable".to_owned(),
            Verdict::Violated(_) => if is_found { "broken" } else { "broken without a finding" }.to_owned(),
            Verdict::Skipped(skip) if skip.label == "does not compile" => format!("invalid: {}", skip.reason),
            Verdict::Skipped(skip) => skip.label,
        };
        verdicts.insert(build.source(annotation.range.0).lines.line(annotation.range.1.start), word);
    }
    campaign.stop();
    let describe = |it: &Arc<bellwether_finding::Finding>| {
        let related = it.related().iter().map(|((source, span), _)| span.text(&build.source(*source).text));
        format!(
            "{} | {} | {} | {}",
            it.message,
            it.comparison.told().unwrap_or_default(),
            it.because,
            String::from_iter(related)
        )
    };
    (verdicts, findings.iter().filter(|it| it.violation.oracle == "annotation").map(describe).collect())
}

/// Each annotation in `source` is followed by `=> ` and the start of its verdict. Returns the findings.
#[track_caller]
fn check_with(files: &str, source: &str) -> Vec<String> {
    let build = Sandbox::new(&format!("{files}//- src/A.sol\n{source}")).build();
    let expected = BTreeMap::from_iter(
        (1..).zip(source.lines()).filter_map(|(line, text)| Some((line, text.split_once("; => ")?.1))),
    );
    let (found, findings) = search_until(
        |executions| verdicts_after(executions.max(EXECUTIONS), &build),
        |(found, _)| {
            expected.iter().all(|(line, start)| found.get(line).is_some_and(|verdict| verdict.starts_with(start)))
        },
    );
    let shortened = found
        .iter()
        .map(|(line, it)| (*line, expected.get(line).copied().filter(|start| it.starts_with(start)).unwrap_or(it)));
    assert_eq!(BTreeMap::from_iter(shortened), expected, "{findings:#?}");
    findings
}

#[track_caller]
fn check(source: &str) -> Vec<String> {
    check_with("", &format!("pragma solidity ^0.8.20;\n{source}"))
}

const BOOKS: &str = r#"
    /// #invariant {:msg "the books balance"} sum(held) == issued; => broken
    /// #invariant sum(held) <= issued; => holds
    /// #invariant forall (address a in held) held[a] <= issued; => holds
    /// #if_succeeds issued > old(issued) ==> exists (uint256 i in 0...2) issued * i != old(issued * i); => holds
    contract A {
        mapping(address => uint256) private held;
        uint256 private issued;
        /// #if_succeeds held[msg.sender] == old(held[msg.sender]) + amount; => holds
        function earn(uint8 amount) public { held[msg.sender] += amount; issued += amount; }
        /// #if_succeeds $result == left(msg.sender); => holds
        function spend(uint8 amount) public returns (uint256) {
            require(held[msg.sender] >= amount);
            held[msg.sender] -= amount;
            return held[msg.sender];
        }
        function gift() public { held[address(7)] += 1; issued += 1; }
        /// #if_succeeds $result >= x; => holds
        function double(uint8 x) public pure returns (uint256) { return uint256(x) * 2; }
        function left(address who) private view returns (uint256) { return held[who]; }
    }"#;

#[test]
fn a_finding_has_the_values_the_calls_and_the_write() {
    let expected = "invariant \"the books balance\" can be broken: earn(100), spend(100) | `0 == 100`: `sum(held)` is 0, `issued` is 100 | \
                    These calls make the annotation false. | held[msg.sender] -= amount";
    assert_eq!(check(BOOKS), [expected]);
}

#[test]
#[ignore = "a sweep over releases of solc"]
fn old_compilers_and_the_optimizer_give_the_same_verdicts() {
    for (pragma, settings) in [
        ("0.4.26", ""),
        ("0.6.12", "optimizer = true"),
        ("^0.8.20", "optimizer = true"),
        ("^0.8.20", "optimizer = true\nvia_ir = true"),
    ] {
        check_with(
            &format!("//- foundry.toml\n[profile.default]\n{settings}\n"),
            &format!("pragma solidity {pragma};{BOOKS}"),
        );
    }
}

#[test]
fn the_search_solves_for_a_violation() {
    check(
        "contract A {
            uint256 last;
            /// #if_succeeds last != 3 * old(last) + 123456789012345; => broken
            function set(uint128 x, uint64 y) external { last = uint256(x) * 7 + y + 11; }
        }",
    );
}

#[test]
fn annotations_are_inherited_from_bases_and_interfaces() {
    check(
        "interface I {
            /// #if_succeeds r > x; => broken
            function next(uint8 x, bytes calldata) external returns (uint256 r);
        }
        abstract contract Lower { uint256 internal level; function drop() public { level = 0; } }
        /// #define even(uint256 n) bool = n % 2 == 0;
        /// #const uint256 MOST := 10 * 10;
        /// #if_succeeds calls >= old(calls); => holds
        abstract contract Base is I {
            uint256 private calls;
            modifier counted() { _; calls++; }
            /// #if_succeeds calls == old(calls) + 1 && even($result); => holds
            function step() public virtual returns (uint256);
        }
        /// #invariant level >= MOST; => broken
        contract A is Lower, Base {
            constructor() { level = 100; }
            /// @inheritdoc I
            function next(uint8 y, bytes memory) public pure override(I) returns (uint256) { return y == 9 ? 0 : uint256(y) + 1; }
            function step() public override counted returns (uint256) { return 2; }
        }",
    );
}

#[test]
fn statements_and_writes_are_checked_where_they_happen() {
    check(
        "contract A {
            struct Position { uint128 debt; uint128 cap; }
            /// #if_updated counter == old(counter) + 1; => holds
            uint256 counter;
            /// #if_updated msg.sender == old(owner); => broken
            address owner = msg.sender;
            /// #if_assigned[who].debt positions[who].debt > old(positions[who].debt); => broken
            /// #if_updated sum(positions.debt) <= 255 * counter; => holds
            mapping(address => Position) positions;
            function borrow(uint8 amount) external returns (uint256) {
                uint256 id = counter++;
                positions[msg.sender].debt += amount;
                return id;
            }
            function seize() external { if (counter > 0) owner = msg.sender; }
            function total(uint8[] memory values) external pure returns (uint256 t) {
                for (uint256 i; i < values.length; i++) {
                    /// #let before := t;
                    /// #if_succeeds t == old(t) + values[i]; => holds
                    t += values[i];
                    /// #assert t > before; => broken
                    values[i] = 0;
                }
            }
        }",
    );
}

#[test]
fn old_copies_arrays_and_tuples_and_follows_recursion() {
    check(
        "contract A {
            uint256[] list;
            mapping(string => int8) scores;
            /// #if_succeeds forall (uint256 i in old(list)) list[i] == old(list)[i]; => holds
            /// #if_succeeds let n, _ := old(ends()) in list.length == n + 1; => holds
            function add(uint8 x) external { require(list.length < 4); list.push(x); }
            /// #if_succeeds forall (string memory name in scores) scores[name] > -100; => broken
            function rate(string calldata name, int8 score) external { scores[name] = score; }
            /// #if_succeeds $result == old(n); => holds
            function count(uint8 n) public pure returns (uint256) { require(n < 4); return n == 0 ? 0 : count(n - 1) + 1; }
            function ends() internal view returns (uint256, bool) { return (list.length, true); }
        }",
    );
}

#[test]
fn a_bad_annotation_is_reported_and_the_others_go_on() {
    check(
        "/// #invariant total <= 1000; => broken
        /// #invariant forall (uint256 i in 0...10**9) i >= 0; => partly checked
        /// #invariant 10 / total <= 10; => partly checked
        /// #invariant total > 2**200 ==> false; => not reached
        /// #invariant fixed_ == 0; => not reached
        /// #invariant bump() > 0; => invalid: it changes state
        /// #invariant totl > 0; => invalid: `totl` is not declared; did you mean `total`?
        /// #invariant total > ; => invalid: expected an expression before `;`
        /// #invariant old(total) == 0; => invalid: `old()` needs
        /// #assert true; => invalid: it must stand before a statement
        /// #macro erc20(total); => invalid: the macro takes these variables
        contract A {
            uint256 total;
            uint256 fixed_;
            /// #if_updated true; => invalid: `list` may be written through the storage pointer
            uint256[] list;
            function add(uint16 x) external { total += x; }
            function bump() public returns (uint256) { uint256[] storage p = list; p.push(); return ++total; }
            /// #if_succeeds false; => not reached
            function unused() internal {}
        }",
    );
}

#[test]
fn require_discards_calls_and_a_revert_discards_checks() {
    check(
        "contract A {
            uint256 last;
            /// #require x < 10;
            /// #if_succeeds last < 10; => holds
            function small(uint256 x) external { last = x; }
            /// #if_succeeds last < 5; => holds
            function inner(uint256 x) internal { last = x; }
            function outer(uint256 x) external { inner(x); require(x < 5); }
        }",
    );
}

#[test]
fn macros_come_from_the_project_or_are_standard() {
    let file = "//- specs/a.scribble.yaml
capped:
  variables: { value: uint256 }
  properties:
    set(v):
      - { msg: set stores, prop: '#if_succeeds value == v;' }
";
    let source = "pragma solidity ^0.8.20;
        /// #macro capped(cap); => holds
        /// #macro ownable(admin); => broken
        contract A {
            uint256 cap;
            address admin = msg.sender;
            function set(uint256 next) external { cap = next; }
            function take() external { admin = msg.sender; }
        }";
    assert!(check_with(file, source)[0].contains("only the owner changes the owner"));
}

#[test]
fn ether_is_forced_into_a_contract_that_reads_its_balance() {
    let findings = check(
        "/// #invariant address(this).balance == booked; => broken
        /// #invariant address(this).balance >= booked; => holds
        contract A { uint256 booked; function pay() external payable { booked += msg.value; } }",
    );
    assert!(findings[0].contains("forceEther"), "{findings:?}");
}

#[test]
fn an_invariant_on_more_than_storage_is_checked_after_a_call_that_stores_nothing() {
    check(
        "/// #invariant block.timestamp < start + 1 hours; => broken
        contract A { uint256 start = block.timestamp; function poke() external {} }",
    );
}

#[test]
fn an_invariant_is_checked_after_a_write_to_any_part_of_its_variables() {
    check(
        "/// #invariant sum(deep) < 9; => broken
        /// #invariant pair.second < 9; => broken
        /// #invariant list.length == 0 || list[0] < 9; => broken
        /// #invariant flat[7] < 9; => broken
        contract A { struct Pair { uint first; uint second; }
            uint other; Pair pair; mapping(uint => mapping(address => uint)) deep; uint[] list; mapping(uint => uint) flat;
            constructor() { list.push(); }
            function a(uint n) external { other = n; } function b(uint n) external { pair.second = n; }
            function c(uint key, uint8 n) external { deep[key][msg.sender] = n; }
            function d(uint n) external { list[0] = n; } function e(uint n) external { flat[7] = n; } }",
    );
}

#[test]
fn the_erc1155_macro_checks_both_transfers() {
    let findings = check(
        "/// #macro erc1155(); => broken
        contract A { mapping(address => mapping(uint256 => uint256)) public balanceOf;
            mapping(address => mapping(address => bool)) public isApprovedForAll;
            function safeTransferFrom(address from, address to, uint256 id, uint256 n, bytes calldata) external {
                require(from == msg.sender && to != address(0)); balanceOf[from][id] -= n; balanceOf[to][id] += n; }
            function safeBatchTransferFrom(address from, address to, uint256[] calldata ids, uint256[] calldata ns, bytes calldata) external {
                require(from == msg.sender && to != address(0)); balanceOf[to][ids.length] += ns.length; } }",
    );
    std::assert_matches!(&findings[..], [only] if only.contains("each id has an amount"));
}

#[test]
fn tests_check_annotations_but_cheatcodes_do_not_break_invariants() {
    let test = "//- foundry.toml\n//- test/A.t.sol
        pragma solidity ^0.8.20; import '../src/A.sol';
        interface Vm { function store(address, bytes32, bytes32) external; }
        contract ATest {
            A a;
            function setUp() public { a = new A(); }
            function test_secret() public { a.open('a long and secret phrase'); }
            function test_store() public {
                Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).store(address(a), 0, bytes32(uint256(9)));
                a.both();
            }
        }\n";
    let source = "pragma solidity ^0.8.20;
        /// #invariant x == y; => holds
        contract A {
            uint256 x;
            uint256 y;
            function both() external { x++; y++; }
            /// #if_succeeds bytes(phrase).length != 24 || bytes(phrase)[23] != 'e'; => broken
            function open(string memory phrase) external {}
        }";
    check_with(test, source);
}

#[test]
fn a_stubs_return_values_break_no_annotation() {
    check(
        "interface Counter { function bump() external; function count() external view returns (uint64); }
        contract A {
            Counter counter;
            constructor(Counter given) { counter = given; }
            /// #if_succeeds counter.count() > old(counter.count()); => not reached
            function bump() external { counter.bump(); }
        }",
    );
}

#[test]
fn a_test_that_inherits_a_contract_may_set_its_variables() {
    let files = "//- src/A.sol\npragma solidity ^0.8.0;\n/// #invariant one == other;
        contract A { uint8 one; uint8 other; function set(uint8 n) external { one = other = n; } }
//- test/A.t.sol\npragma solidity ^0.8.0; import '../src/A.sol'; contract T is A { function testRead() external { one = 7; } }";
    let (verdicts, findings) = verdicts(&Sandbox::new(files).build());
    assert_eq!((verdicts[&2].as_str(), findings), ("holds", Vec::new()));
}

#[test]
fn a_function_that_writes_nothing_that_a_check_reads_is_named() {
    let mut sandbox = Sandbox::single(
        "pragma solidity ^0.8.20;
        /// #invariant sum(held) == total;
        contract A {
            mapping(address => uint) held; uint total; uint tips;
            function put(uint64 amount) external { held[msg.sender] += amount; total += amount; }
            function tip() external { tips++; }
        }",
    );
    let campaign = crate::support::running::Running::until_plateau(2_000, 1, &mut sandbox).campaign;
    let unchecked = campaign.survey().contracts[0].functions_without_checks(&campaign.tests());
    assert_eq!(Vec::from_iter(unchecked.iter().map(|function| &function.name)), ["tip"]);
}

#[test]
fn a_token_standard_checks_only_the_functions_that_it_names() {
    let mut sandbox = Sandbox::single(
        "pragma solidity ^0.8.20;
        contract A {
            uint public totalSupply; mapping(address => uint) public balanceOf;
            mapping(address => mapping(address => uint)) public allowance;
            event Transfer(address indexed from, address indexed to, uint value);
            event Approval(address indexed owner, address indexed spender, uint value);
            function move(address from, address to, uint n) private { balanceOf[from] -= n; balanceOf[to] += n; emit Transfer(from, to, n); }
            function approve(address to, uint n) external returns (bool) {
                allowance[msg.sender][to] = n; emit Approval(msg.sender, to, n); return true; }
            function transferFrom(address from, address to, uint n) external returns (bool) {
                allowance[from][msg.sender] -= n; move(from, to, n); return true; }
            function transfer(address to, uint n) external returns (bool) { move(msg.sender, to, n); return true; }
            function buy() external payable {
                totalSupply += msg.value; balanceOf[msg.sender] += msg.value; emit Transfer(address(0), msg.sender, msg.value); }
        }",
    );
    let campaign = crate::support::running::Running::until_plateau(2_000, 1, &mut sandbox).campaign;
    let contract = campaign.survey().contracts.remove(0);
    let verdicts = contract.functions.iter().map(|function| contract.function_verdict(function, 0, &campaign.tests()));
    let [.., transfer, buy] = &Vec::from_iter(verdicts)[..] else { panic!("two functions") };
    assert!(transfer.is_held(), "{transfer:?}");
    assert!(!buy.is_held() && !buy.is_violated(), "{buy:?}");
}
