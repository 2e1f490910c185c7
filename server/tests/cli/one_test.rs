//! `--match-test` and `-v`.

use crate::client::{kiln, project::Project};

fn run(arguments: &[&str]) -> (i32, String) {
    let project = kiln::project();
    let output = crate::support::executable().args(arguments).current_dir(project.root()).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
fn check(arguments: &[&str], code: i32, parts: &[&str]) -> String {
    let (actual, text) = run(arguments);
    assert!(actual == code && parts.iter().all(|part| text.contains(part)), "{actual}\n{text}");
    text
}

#[test]
fn only_the_matching_test_runs_and_shows_its_trace() {
    let parts = ["calls kiln.fire(300)", "console.log: it is warm", "tests: 1 passed, 0 failed"];
    let text = check(&["fuzz", "--match-test", "warm", "-v"], 0, &parts);
    assert!(!text.contains("test_hot") && !text.contains("src/Kiln.sol:Kiln"), "{text}");
    let parts = ["calls kiln.fire(1000) → revert TooHot(900)", "console.log: too much", "tests: 0 passed, 1 failed"];
    check(&["fuzz", "--mt", "^test_h", "-vvv"], 1, &parts);
    assert!(!check(&["fuzz", "--match-test", "warm"], 0, &[]).contains("Trace"));
}

#[test]
fn a_revert_in_a_dependency_names_its_call_even_if_that_is_inlined() {
    let base = "pragma solidity ^0.8.20;
        abstract contract Base { bool paused = true; function _check() internal view { require(!paused); } }";
    let source = "pragma solidity ^0.8.20; import '../lib/dep/Base.sol';
        contract A is Base { uint n;
            function f(uint a) external { n = a; _check(); n = 3; }
            function g(uint a) external { n = a + 2; _check(); } }";
    let test = "pragma solidity ^0.8.20; import '../src/A.sol';
        contract ATest { A a = new A(); function test_f() public { a.f(1); } }";
    let settings = "[profile.default]\noptimizer = true\nvia_ir = true";
    let files = [("foundry.toml", settings), ("lib/dep/Base.sol", base), ("src/A.sol", source), ("test/A.t.sol", test)];
    let project = Project::files(&files);
    let mut command = crate::support::executable();
    let output = command.args(["fuzz", "--match-test", "test_f"]).current_dir(project.root()).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("called from src/A.sol:3: _check()"), "{text}");
}

#[test]
fn a_wrong_selection_is_an_error() {
    check(&["fuzz", "--match-test", "cold"], 2, &["no test matches"]);
    check(&["fuzz", "--match-test", "("], 2, &["not a regular expression"]);
    check(&["fuzz", "-v", "--format=json"], 2, &["-v needs --format text"]);
}

#[test]
fn test_without_a_finding_points_to_match_test() {
    check(&["test"], 2, &["bellwether fuzz --match-test"]);
    check(&["test", "test_warm"], 2, &["bellwether fuzz --match-test"]);
}
