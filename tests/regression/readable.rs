//! What makes a test readable in real projects: getters in place of slots, variables in place of addresses, and assertions that work.

use crate::{
    support::sequences,
    workplace::{FOUNDRY, SOLC, Workplace, address, deployed, step, write},
};
use bellwether_finding::Finding;
use bellwether_testgen::regression_path;

fn place(source: &str, more: &[(&str, &str)]) -> Workplace {
    Workplace::with(|root| {
        write(&root.join("src/A.sol"), &format!("pragma solidity ^0.8.20;\n{source}"));
        [FOUNDRY].iter().chain(more).for_each(|(name, text)| write(&root.join(name), text));
    })
}

fn fix(place: &Workplace, bug: &str, fix: &str) {
    let path = place.project.root.join("src/A.sol");
    write(&path, &std::fs::read_to_string(&path).unwrap().replace(bug, fix));
}

#[track_caller]
fn assert_has(place: &Workplace, finding: &Finding, parts: &[&str]) {
    let text = std::fs::read_to_string(regression_path(finding, &place.project)).unwrap();
    assert!(parts.iter().all(|part| text.contains(part)) && !text.contains("vm.load("), "{text}");
}

#[test]
fn a_packed_variable_is_read_through_its_getter() {
    let place = place(
        "contract A { uint8 mode = 1; address private admin = msg.sender; uint256 fee;
            function keeper() external view returns (address) { return admin; }
            function setFee(uint256 n) external { require(msg.sender == admin); fee = n; }
            function resign() external { /**/ admin = address(0); } }",
        &[],
    );
    let findings = [place.finding("A", deployed([]), [step("alice", "resign()", [])])];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "/**/", "require(msg.sender == admin);"));
    assert_has(&place, &findings[0], &["a.keeper() == "]);
}

#[test]
fn a_value_that_is_truncated_to_the_old_one_must_be_stored_whole() {
    let place = place(
        "contract A { uint256 public calls; uint256 public limit;
            function set(uint256 n) external { calls += 1; limit = uint64(n); } }",
        &[],
    );
    let findings = [place.finding("A", deployed([]), [step("alice", "set(uint256)", ["18446744073709551616"])])];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "uint64(n)", "n"));
    assert_has(&place, &findings[0], &["a.limit()"]);
}

#[test]
fn a_short_random_number_is_read_through_its_getter() {
    let place = place(
        "contract A { uint8 public last; function roll() external { last = uint8(uint256(blockhash(block.number - 1)) % 200); } }",
        &[],
    );
    let findings = [place.first_found("A", |it| it.violation.oracle == "block-number").unwrap()];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "uint256(blockhash(block.number - 1))", "7"));
    assert_has(&place, &findings[0], &["a.last()"]);
}

#[test]
fn the_proxy_of_the_project_is_deployed_through_its_remapping() {
    let proxy = "pragma solidity ^0.8.20;
        contract ERC1967Proxy {
            bytes32 constant SLOT = 0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc;
            constructor(address code, bytes memory data) {
                assembly { sstore(SLOT, code) }
                if (data.length > 0) { (bool ok,) = code.delegatecall(data); require(ok); }
            }
            fallback(bytes calldata data) external payable returns (bytes memory) {
                address code;
                assembly { code := sload(SLOT) }
                (bool ok, bytes memory output) = code.delegatecall(data);
                if (!ok) assembly { revert(add(output, 32), mload(output)) }
                return output;
            }
        }";
    let place = place(
        "contract Initializable { bool done; modifier initializer() { require(!done); done = true; _; }
            function _disableInitializers() internal { done = true; } }
        contract A is Initializable { uint256 public count;
            constructor() { _disableInitializers(); }
            function initialize() external initializer { count = 5; }
            function add() external { count += 1; assert(count != 6); } }",
        &[
            ("remappings.txt", "@openzeppelin/contracts/=lib/oz/contracts/\n"),
            ("lib/oz/contracts/proxy/ERC1967/ERC1967Proxy.sol", proxy),
        ],
    );
    let findings = [place.first_found("A", |it| it.violation.oracle == "assertion").unwrap()];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "count += 1", "count += 2"));
    let import = "from \"@openzeppelin/contracts/proxy/ERC1967/ERC1967Proxy.sol\"";
    assert_has(&place, &findings[0], &[import, "new ERC1967Proxy("]);
}

#[test]
fn an_entry_is_read_through_its_getter_and_a_preparing_overflow_may_be_rejected() {
    let place = place(
        "interface Coin { function ping() external; }
        contract A { mapping(Coin => mapping(address => uint256)) public held; uint256 public total;
            function lend(Coin coin, uint256 n) external { unchecked { held[coin][msg.sender] -= n; } }
            function burn(Coin coin) external { if (held[coin][msg.sender] > 0) { unchecked { total -= 1; } } } }",
        &[],
    );
    let (bob, lend) = (address("bob"), || step("alice", "lend(address,uint256)", [&address("bob"), "1"]));
    let findings = [
        place.finding("A", deployed([]), [lend()]),
        place.finding("A", deployed([]), [lend(), step("alice", "burn(address)", [&bob])]),
    ];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "unchecked", ""));
    assert_has(&place, &findings[0], &["a.held(Coin(bob), alice) <= heldBefore", "a.total() <= totalBefore"]);
}

#[test]
fn a_sum_that_wraps_back_must_revert() {
    let place = place(
        "contract A { mapping(address => uint256) held;
            function give(address to, uint256 n) external { unchecked { held[msg.sender] -= n; held[to] += n; } } }",
        &[],
    );
    let harness = place.harness("", "A");
    let triage = |calls| sequences::triage(&harness, &place.project.config, &sequences::parse(&harness, calls));
    let difference = triage("alice: give(owner, 1)").remove(0);
    let mut both = triage("alice: give(alice, 5192296858534827628530496329220096)").into_iter();
    let sum = both.find(|finding| finding.violation != difference.violation).expect("the sum wraps too");
    let findings = [difference, sum].map(|finding| Finding::clone(&finding));
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "unchecked", ""));
}

#[test]
fn a_contract_that_only_a_test_function_holds_gets_a_variable() {
    let test = "pragma solidity ^0.8.20; import '../src/A.sol';
        contract ATest { function setUp() public {} function test_open() external { new A('foo').add(1); } }";
    let place = place(
        "contract A { uint256 public total;
            constructor(string memory key) {
                require(sha256(bytes(key)) == 0x2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae); }
            function add(uint8 n) external { total += n; }
            function take(uint8 n) external { unchecked { total -= n; } } }",
        &[("test/A.t.sol", test)],
    );
    let all =
        crate::support::campaign::fuzz_with_errors(&place.build, &place.project.config, 1, 1_500, &["A"]).findings;
    let finding = all.iter().find(|it| it.violation.oracle == "overflow").unwrap();
    place.check(&[Finding::clone(finding)], &[SOLC], &["--match-test", "_noOverflow|_reverts"], |_| {
        fix(&place, "unchecked", "")
    });
    assert_has(&place, finding, &["A a = ", "a.total() <= "]);
}

#[test]
fn a_reentrancy_in_a_contract_from_a_factory() {
    let ring = "(bool ok,) = msg.sender.call(\"\"); require(ok);";
    let place = place(
        &format!(
            "contract Book {{ uint256 public last; mapping(address => uint256) visits;
                function visit() external {{ uint256 number = last + 1; {ring} last = number; visits[msg.sender] += 1; }} }}
            contract A {{ function open() external returns (Book) {{ return new Book(); }} }}"
        ),
        &[],
    );
    let findings = [place.first_found("A", |it| it.violation.oracle == "reentrancy").unwrap()];
    place.check(&findings, &[SOLC], &[], |_| {
        fix(&place, &format!("{ring} last = number;"), &format!("last = number; {ring}"))
    });
    assert_has(&place, &findings[0], &["book.last() >= 2"]);
}

#[test]
fn a_long_literal_gets_a_variable() {
    let place = place(
        "contract A { function cash(uint256, uint256, bytes memory proof) external pure { assert(proof.length != 65); } }",
        &[],
    );
    let proof = format!("0x{}", "ab".repeat(65));
    let findings =
        [place.finding("A", deployed([]), [step("alice", "cash(uint256,uint256,bytes)", ["1", "2", &proof])])];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "assert(", "require("));
    assert_has(&place, &findings[0], &["bytes memory proof =", "a.cash(1, 2, proof)"]);
}

#[test]
fn the_assertions_of_a_ds_test_whose_failures_forge_ignores_are_not_used() {
    let ds_test = "pragma solidity >=0.8.0; contract DSTest { bool public failed;
        function assertTrue(bool condition, string memory) internal { if (!condition) failed = true; } }";
    let test = "pragma solidity >=0.8.0; import 'ds-test/test.sol'; import './Vm.sol';
        abstract contract Test is DSTest { Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D); }";
    let place = place(
        "contract A { function check(uint256 n) external pure { assert(n != 7); } }",
        &[
            ("remappings.txt", "ds-test/=lib/kit/ds-test/\nforge-std/=lib/forge-std/src/\n"),
            ("lib/kit/ds-test/test.sol", ds_test),
            (
                "lib/forge-std/lib/ds-test/src/test.sol",
                &ds_test.replace("bool public failed;", "bool public failed; // \"failed\""),
            ),
            ("lib/forge-std/src/Test.sol", test),
            ("lib/forge-std/src/Vm.sol", "pragma solidity >=0.8.0; interface Vm { function prank(address) external; }"),
        ],
    );
    let findings = [place.finding("A", deployed([]), [step("alice", "check(uint256)", ["7"])])];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "assert(", "require("));
    assert_has(&place, &findings[0], &[" is Test {"]);
}

#[test]
fn an_annotation_reads_members_and_private_variables_through_getters() {
    let place = place(
        "/// #invariant forall (uint256 i in grants) grants[i].claimed <= grants[i].amount;
        contract A { struct Grant { uint256 amount; uint256 claimed; } Grant[] public grants;
            function count() external view returns (uint256) { return grants.length; }
            function grant(uint8 amount) external { grants.push(Grant(amount, 0)); }
            function claim(uint8 n) external { /**/ grants[0].claimed += n; } }
        /// #invariant sum(credit) == issued;
        contract B { mapping(address => uint256) credit; uint256 issued; uint256 locked;
            function available() external view returns (uint256) { return issued - locked; }
            function creditOf(address holder) external view returns (uint256) { return credit[holder]; }
            function total() external view returns (uint256) { return issued; }
            function issue(uint8 n) external { credit[msg.sender] += n; /*b*/ } }",
        &[],
    );
    let calls = [step("alice", "grant(uint8)", ["1"]), step("alice", "claim(uint8)", ["2"])];
    let findings = [
        place.finding("A", deployed([]), calls),
        place.finding("B", deployed([]), [step("alice", "issue(uint8)", ["1"])]),
    ];
    place.check(&findings, &[SOLC], &[], |_| {
        fix(&place, "/**/", "require(grants[0].claimed + n <= grants[0].amount);");
        fix(&place, "/*b*/", "issued += n;");
    });
    assert_has(&place, &findings[0], &["test_claim_claimedIsAtMostAmount", "uint256 claimed) = a.grants("]);
    assert_has(&place, &findings[1], &["b.creditOf(", "b.total()"]);
}

#[test]
fn an_annotation_reads_each_getter_once_and_calls_contracts_by_their_names() {
    let place = place(
        "contract Feed { function cap() external pure returns (uint256) { return 1; } }
        /// #invariant grant.claimed <= grant.amount;
        /// #invariant spent <= feed.cap();
        contract A { struct Grant { uint256 amount; uint256 claimed; } Grant public grant; Feed feed;
            uint256 spent; uint256 lock = 1;
            constructor(Feed feed_) { feed = feed_; }
            function spentSoFar() external view returns (uint256) { require(lock == 1); return spent; }
            function claim() external { grant.claimed += 1; }
            function spend() external { spent += 2; } }",
        &[],
    );
    let harness = std::sync::Arc::new(sequences::harness(&place.build, "A"));
    let findings = ["claim()", "spend()"].map(|call| {
        let found = sequences::triage(&harness, &place.project.config, &sequences::parse(&harness, call));
        Finding::clone(&found[0])
    });
    place.check(&findings, &[SOLC], &[], |_| {
        fix(&place, "+= 1", "+= 0");
        fix(&place, "+= 2", "+= 1");
    });
    assert_has(
        &place,
        &findings[0],
        &["(uint256 amount, uint256 claimed) = a.grant()", "a.spentSoFar() <= feed.cap()"],
    );
}

#[test]
fn with_via_ir_a_test_that_does_not_wait_reads_the_clock() {
    let place = place(
        "/// #invariant end == 0 || end > block.timestamp;
        contract A { uint256 public end; function open() external { end = block.timestamp + 0; } }",
        &[(FOUNDRY.0, &format!("{}\nvia_ir = true\n", FOUNDRY.1))],
    );
    let findings = [place.finding("A", deployed([]), [step("alice", "open()", [])])];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "+ 0", "+ 1 days"));
    assert!(place.project.compiler.via_ir);
    let text = std::fs::read_to_string(regression_path(&findings[0], &place.project)).unwrap();
    assert!(text.contains("a.end() > block.timestamp") && !text.contains("vm.warp"), "{text}");
}

#[test]
fn an_annotation_of_an_internal_function_is_asserted_after_the_call() {
    let place = place(
        "contract A { bytes32 constant BANNED = keccak256('BANNED'); uint256 exits;
            mapping(bytes32 => mapping(address => bool)) public has;
            function mark(bytes32 role, address account) external { has[role][account] = true; }
            function exit() external { _exit(msg.sender); }
            /// #if_succeeds !has[BANNED][account];
            function _exit(address account) internal { /**/ exits += 1; } }",
        &[],
    );
    let role = alloy_primitives::keccak256("BANNED").to_string();
    let calls = [step("alice", "mark(bytes32,address)", [&role, &address("alice")]), step("alice", "exit()", [])];
    let findings = [place.finding("A", deployed([]), calls)];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "/**/", "require(!has[BANNED][account]);"));
    assert_has(&place, &findings[0], &["a.mark(keccak256(\"BANNED\"), ", "a.has(keccak256(\"BANNED\"), "]);
}

#[test]
fn a_contract_among_several_results_of_a_factory_is_not_found_by_its_address() {
    let place = place(
        "contract Keeper {}
        contract A { address immutable factory = msg.sender; uint256 taken;
            constructor() { require(msg.sender.code.length > 0); }
            function take(uint8 n) external { taken += n; assert(taken < 200); } }
        contract Factory {
            function open() external returns (address keeper, uint256 id, address a) {
                return (address(new Keeper()), 1, address(new A{salt: 0}())); } }",
        &[],
    );
    let findings = [place.first_found("A", |it| it.violation.oracle == "assertion").unwrap()];
    place.check(&findings, &[SOLC], &[], |_| fix(&place, "assert(", "require("));
    assert_has(&place, &findings[0], &["(address keeperAddress,, address aAddress) = factory.open()"]);
}
