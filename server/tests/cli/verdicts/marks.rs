//! What a check mark names, when a fuzz test has passed, and what `--strict` fails for.

use crate::client::project::Project;
use expect_test::expect;
use serde_json::Value;

const TILL: &str = "pragma solidity ^0.8.20;
contract Till {
    uint public total;
    function add(uint8 by) external { total += by; }
    function halve() external { uint before = total; total /= 2; assert(total <= before); }
    function twice() external view returns (uint) { return 2 * total; }
}
contract Spare is Till { function clear() external { total = 0; } }
contract Plain { uint count; function poke() external { count++; } }";

fn project(config: &str, tests: &str) -> Project {
    let tests = format!(
        "pragma solidity ^0.8.20; import '../src/Till.sol';
        contract TillTest {{ Till till; function setUp() public {{ till = new Till(); }}\n{tests} }}"
    );
    Project::files(&[("foundry.toml", config), ("src/Till.sol", TILL), ("test/Till.t.sol", &tests)])
}

/// The exit code, standard output and standard error.
fn fuzz(project: &Project, arguments: &str) -> (i32, String, String) {
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1"]).args(arguments.split(' '));
    let output = command.current_dir(project.root()).output().unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8(output.stdout).unwrap(),
        String::from_utf8(output.stderr).unwrap(),
    )
}

fn contracts(project: &Project, arguments: &str) -> Vec<Value> {
    let report: Value = serde_json::from_str(&fuzz(project, &format!("--format=json {arguments}")).1).unwrap();
    report["contracts"].as_array().unwrap().clone()
}

#[test]
fn a_check_mark_names_the_checks_that_ran_on_the_code() {
    let tests = "function test_add() public { till.add(1); require(till.total() == 1); }
        function invariant_small() public view { require(till.total() < 1e30); }";
    let mut lines = Vec::new();
    for contract in contracts(&project("", tests), "--executions=6000") {
        lines.push(format!("{}: {}", contract["name"], contract["verdict"]["summary"]));
        let functions = contract["functions"].as_array().filter(|_| contract["name"] == "Till");
        lines.extend(functions.into_iter().flatten().map(|it| format!("  {}: {}", it["name"], it["summary"])));
    }
    expect![[r#"
        Plain: no findings
        Spare: 1 assertion
        Till: 1 test, 1 invariant, 1 assertion
          add: 1 test, 1 invariant
          halve: 1 invariant, 1 assertion
          twice: no findings
        TillTest: 1 test, 1 invariant"#]]
    .assert_eq(&lines.join("\n").replace('"', ""));
}

#[test]
fn a_fuzz_test_passes_after_the_projects_number_of_runs() {
    let tests = "function test_a(uint8 by) public { till.add(by); }
        /// forge-config: default.fuzz.runs = 5
        function test_b(uint8 by) public { till.add(by); }";
    let project = project("[fuzz]\nruns = 3000\n", tests);
    let statuses = |budget: &str| {
        let suite = contracts(&project, &format!("--contract=TillTest {budget}")).remove(0);
        [0, 1].map(|at| suite["tests"][at]["status"].clone())
    };
    assert_eq!(statuses("--executions=1000"), ["not-run", "passed"]);
    assert_eq!(statuses("--until-quiet=100"), ["passed", "passed"]);
}

#[test]
fn a_failed_assertion_of_an_early_ds_test_is_never_a_pass() {
    let tests = "bool public IS_TEST = true; bool public failed;
        function test_a() public { failed = true; }
        function test_b() public { till.add(1); }";
    for (config, status) in [("", "not-run"), ("[profile.default]\nlegacy_assertions = true", "failed")] {
        let suite = contracts(&project(config, tests), "--contract=TillTest --executions=100").remove(0);
        assert_eq!([0, 1].map(|at| suite["tests"][at]["status"].clone()), [status, "passed"], "{suite}");
    }
}

#[test]
fn strict_fails_for_everything_that_the_closing_line_counts() {
    for (source, gap) in [
        ("contract A { uint n; function f() external { n++; } }", ""),
        ("contract {", "1 file"),
        ("contract A { constructor() { revert(); } function f() external {} }", "1 contract"),
        (
            "contract A { uint n; function f() external { require(n > 0); n++; } function g() external {} }",
            "1 function",
        ),
        ("/// #invariant missing > 0;\ncontract A { uint n; function f() external { n++; } }", "1 annotation"),
    ] {
        let source = format!("pragma solidity ^0.8.20;\n{source}");
        let project = Project::files(&[("foundry.toml", ""), ("src/Till.sol", TILL), ("src/A.sol", &source)]);
        let (code, report, _) = fuzz(&project, "--executions=4000");
        let closing = report.lines().last().unwrap().split(" · ").find_map(|it| it.strip_prefix("not checked: "));
        // A source that does not compile fails the run without `--strict` too.
        let expected_code = if gap == "1 file" { 2 } else { 0 };
        assert_eq!((code, closing.unwrap_or_default()), (expected_code, gap), "{report}");
        let (code, _, errors) = fuzz(&project, "--executions=4000 --strict");
        assert_eq!((code == 1, errors.contains("\n  src/A.sol")), (!gap.is_empty(), !gap.is_empty()), "{errors}");
    }
}
