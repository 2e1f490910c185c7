//! What the text report says, and what a generated test looks like.

use crate::{client::project::Project, support::given};
use alloy_primitives::{Address, hex, keccak256};
use expect_test::expect;
use std::fs;

const PRAGMA: &str = "pragma solidity ^0.8.20;\n";

fn project(source: &str) -> Project {
    Project::files(&[("foundry.toml", ""), ("src/A.sol", &format!("{PRAGMA}{source}"))])
}

fn run(project: &Project, arguments: &str) -> String {
    let mut command = crate::support::executable();
    let output = command.args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// The report on the project's tests, the given calls of each contract, and a short search.
fn fuzz(project: &Project, entries: &[(&str, &str)]) -> String {
    let corpus = tempfile::tempdir_in(project.root()).unwrap();
    given::store_all(corpus.path(), &project.root(), entries);
    let corpus = corpus.path().file_name().unwrap().display();
    run(project, &format!("fuzz --workers=1 --seed=1 --executions=3000 --findings=found --corpus={corpus}"))
}

#[test]
fn the_version_has_the_commit_if_the_sources_are_a_clone() {
    let printed = run(&project(""), "--version");
    let after_number = printed.strip_prefix(concat!("bellwether ", env!("CARGO_PKG_VERSION"))).unwrap();
    let is_clone = fs::exists(concat!(env!("CARGO_MANIFEST_DIR"), "/../.git")).unwrap();
    if option_env!("BELLWETHER_COMMIT").map_or(is_clone, |commit| !commit.is_empty()) {
        assert!(after_number.starts_with(" (") && after_number.ends_with(")\n"), "{printed}");
    } else {
        assert_eq!(after_number, "\n");
    }
}

#[test]
fn a_function_that_never_succeeds_is_reported_whatever_its_name() {
    let contract = |name: &str| {
        format!(
            "contract Of_{name} {{ bool open; uint count; function poke() external {{ count++; }}
                function {name}() external {{ require(open); count = 0; }} }}"
        )
    };
    // The report needs 100 reverted calls of each function. They revert in every state, so any search will do.
    let project = project(&["initialize", "initiateExit", "requestExit"].map(contract).concat());
    let report = run(&project, "fuzz --workers 1 --seed 1 --executions 12000");
    assert_eq!((report.matches("never succeeded").count(), report.contains(['✓', '○'])), (3, false), "{report}");
}

#[test]
fn code_that_never_ran_gets_no_check_mark() {
    // That code returns 1 for every call.
    let report = fuzz(
        &project(
            "contract Plain { uint count; function poke() external { count++; } } contract Twin is Plain {}
        contract Replaced { uint count; function poke() external { count += 2; }
            constructor() { if (msg.sender != address(0)) assembly { mstore(0, 0x60015f5260205ff3) return(24, 8) } } }",
        ),
        &[("Plain", "poke()"), ("Twin", "poke()"), ("Replaced", "poke()")],
    );
    assert_eq!((report.matches("its address has other code").count(), report.matches('○').count()), (1, 2), "{report}");
}

#[test]
fn a_generated_test_sets_struct_fields_by_name_and_breaks_with_a_rename() {
    let source = "contract A {
        struct Ticket { address guest; uint96 price; uint16 row; uint16 seat; uint8 kind; uint serial; }
        function sell(Ticket calldata ticket) external pure { assert(ticket.row != 7); } }";
    let project = project(source);
    let report = fuzz(&project, &[("A", &format!("sell(({}, 0, 7, 0, 0, 0))", Address::ZERO))]);
    assert!(report.contains("row: 7") && !report.contains("seat"), "{report}");
    run(&project, "test found");
    expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {A} from "../src/A.sol";

        contract ARegressionTest {
            A a;

            function setUp() public {
                a = new A();
            }

            /// Bellwether finding 8405ccefa4aef941: assertion can fail, src/A.sol:4.
            function test_sell_doesNotPanic() public view {
                A.Ticket memory ticket;
                ticket.row = 7;
                a.sell(ticket);
            }
        }
    "#]]
    .assert_eq(&fs::read_to_string(project.path("test/A.bellwether.t.sol")).unwrap());
    let report = fuzz(&project, &[]);
    assert!(report.contains("tests: 0 passed, 1 failed"), "{report}");
    project.write("src/A.sol", &format!("{PRAGMA}{}", source.replace("sell", "issue")));
    let report = fuzz(&project, &[]);
    assert!(report.contains("Member \"sell\" not found"), "{report}");
}

#[test]
fn nested_calls_and_namespaced_variables_have_names() {
    let project = project(
        "contract A {
            /// @custom:storage-location erc7201:example.main
            struct Main { uint size; }
            function main() private pure returns (Main storage $) {
                assembly { $.slot := 0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500 }
            }
            function run(bytes calldata data) external { (bool ok,) = address(this).call(data); require(ok); }
            function grow(uint8 by) external { require(msg.sender == address(this)); main().size += by; }
            function check() external view { assert(main().size == 0); } }",
    );
    let grow = format!("0x{}{:064x}", hex::encode(&keccak256("grow(uint8)")[..4]), 1);
    let report = fuzz(&project, &[("A", &format!("run({grow}); check()"))]);
    assert!(report.contains("run(grow(1))") && report.contains("size: 0 → 1"), "{report}");
}

#[test]
fn failing_tests_are_grouped_by_their_cause() {
    let project = project(
        "contract A { uint public total;
            function add(uint8 amount) external { total += amount + 1; }
            function reset() external { total = 0; } }",
    );
    let failing = (1..4).map(|n| format!("function test_{n}() public {{ a.add({n}); require(a.total() == {n}); }}\n"));
    project.write(
        "test/A.t.sol",
        &format!(
            "{PRAGMA}import '../src/A.sol'; contract ATest {{ A a; function setUp() public {{ a = new A(); }}
            function test_reset() public {{ a.reset(); require(a.total() == 0); }}\n{} }}",
            String::from_iter(failing)
        ),
    );
    let report = fuzz(&project, &[]);
    assert_eq!(report.matches("test fails").count(), 1, "{report}");
    assert!(report.contains("likely cause of 3 failing tests: `A.add`") && !report.contains(['✓', '○']), "{report}");
}

#[test]
fn code_that_the_set_up_of_passing_tests_runs_is_no_likely_cause() {
    let project = project(
        "contract A { uint public total; constructor(uint start) { total = start; }
            function add(uint8 amount) external { total += amount / 2; } }",
    );
    project.write(
        "test/A.t.sol",
        &format!(
            "{PRAGMA}import '../src/A.sol'; contract ATest {{ A a; function setUp() public {{ a = new A(0); }}
            function test_zero() public {{ a.add(0); require(a.total() == 0); }}
            function test_new() public view {{ require(a.total() == 0); }}
            function test_own() public {{ A b = new A(1); b.add(2); require(b.total() == 3); }} }}"
        ),
    );
    let report = fuzz(&project, &[]);
    assert!(report.contains("likely cause of 1 failing test: `A.add`"), "{report}");
}

#[test]
fn a_test_library_among_the_sources_is_no_likely_cause() {
    let project =
        project("contract A { uint public total; function add(uint8 amount) external { total += amount / 2; } }");
    project.write(
        "src/test/Asserts.sol",
        &format!("{PRAGMA}contract Asserts {{ function fail() internal pure {{ revert(); }} }}"),
    );
    project.write(
        "test/A.t.sol",
        &format!(
            "{PRAGMA}import '../src/A.sol'; import '../src/test/Asserts.sol';
            contract ATest is Asserts {{ A a; function setUp() public {{ a = new A(); }}
            function test_zero() public {{ a.add(0); if (a.total() != 0) fail(); }}
            function test_two() public {{ a.add(2); if (a.total() != 2) fail(); }} }}"
        ),
    );
    let report = fuzz(&project, &[]);
    assert!(report.contains("likely cause of 1 failing test: `A.add`"), "{report}");
}

#[test]
fn an_attack_that_runs_out_of_budget_is_inconclusive() {
    let burner = |at| {
        format!(
            "function f{at}(uint, uint) external {{ if (address(this).balance > 0) assembly {{ mstore(0xffffffff, 1) }} }}"
        )
    };
    let project = project(&format!(
        "contract A {{ mapping(address => uint) saved; function put() external payable {{ saved[msg.sender] += msg.value; }} {} }}",
        String::from_iter((0..100).map(burner))
    ));
    let report = fuzz(&project, &[("A", "alice: put{value: 1e18}()")]);
    assert!(report.contains("on `put` ran out of budget") && !report.contains(['✓', '○']), "{report}");
}

const KILN: &str = "contract A { error TooHot(uint limit); uint public heat;
    constructor(bytes32 key) { require(sha256(abi.encode(key)) == sha256(abi.encode(keccak256(\"kiln\")))); }
    function fire(uint degrees) external { if (degrees > 900) revert TooHot(900); heat = degrees; assert(heat != 77); } }";

fn tested(body: &str) -> Project {
    let test = format!(
        "{PRAGMA}import {{A}} from \"../src/A.sol\";
        interface Vm {{ function expectRevert(bytes calldata) external; }}
        contract ATest {{ Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D); A a;
            function setUp() public {{ a = new A(keccak256(\"kiln\")); }}
            function test_limit() public {{ {body} }}\n}}\n"
    );
    let project = project(KILN);
    project.write("test/A.t.sol", &test);
    project
}

#[test]
fn a_failing_test_shows_its_log_and_both_errors() {
    let project = tested(
        "(bool ok,) = 0x000000000000000000636F6e736F6c652e6c6f67.staticcall(abi.encodeWithSignature(\"log(string,uint256)\", \"heat\", 3));
        require(ok); vm.expectRevert(abi.encodeWithSelector(A.TooHot.selector, 950)); a.fire(1000);",
    );
    let report = fuzz(&project, &[]);
    assert!(report.contains("console.log: \"heat 3\""), "{report}");
    assert!(report.contains("It expects revert TooHot(950), but the call ends with revert TooHot(900)."), "{report}");
}

#[test]
fn the_users_test_file_is_edited_only_on_request() {
    let project = tested("a.fire(1);");
    let own = || fs::read_to_string(project.path("test/A.t.sol")).unwrap();
    let (before, _) = (own(), fuzz(&project, &[("A in ATest", "fire(77)")]));
    let said = run(&project, "test found");
    assert!(said.contains("AInATest.bellwether.t.sol") && said.contains("--in-place") && own() == before, "{said}");
    fs::remove_file(project.path("test/AInATest.bellwether.t.sol")).unwrap();
    let said = run(&project, "test found --in-place");
    assert!(
        own().contains("function test_fire_doesNotPanic() public {") && own().contains("    a.fire(77);"),
        "{said}"
    );
    assert_eq!(fs::read_dir(project.path("test")).unwrap().count(), 1);

    // The generated contract inherits the user's, so their tests need different names.
    fs::write(project.path("test/A.t.sol"), before).unwrap();
    run(&project, "test found");
    let said = run(&project, "test found --in-place");
    assert!(own().contains("function test_fire_doesNotPanic_2() public {"), "{said}");
}
