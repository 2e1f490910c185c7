//! No work outlasts a run or starves the other contracts. The loops here have gas for hours, so a run that does not interrupt them
//! dies at its limit of CPU time.

#![cfg(unix)]

use crate::client::project::Project;
use serde_json::Value;
use std::{
    io::{BufRead, BufReader},
    process::{Command, Output, Stdio},
};

const ENDLESS_GAS: (&str, &str) = ("foundry.toml", "[profile.default]\ngas_limit = 1000000000000000\n");
const DIAL: (&str, &str) =
    ("src/Dial.sol", "pragma solidity ^0.8.20; contract Dial { function turn(uint8 n) external { assert(n != 77); } }");

fn command(project: &Project, options: &str) -> Command {
    let script = format!("ulimit -t 120 && exec \"$0\" fuzz --workers 1 --seed 1 --format json {options}");
    let mut command = Command::new("sh");
    command.args(["-c", &script, env!("CARGO_BIN_EXE_bellwether")]).current_dir(project.root());
    command.envs(crate::support::environment());
    command
}

/// The exit code and the messages of the findings.
fn result(output: &Output) -> (Option<i32>, String) {
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("no report: {output:?}"));
    let messages = report["findings"].as_array().unwrap().iter().map(|finding| finding["message"].as_str().unwrap());
    (output.status.code(), messages.collect::<Vec<_>>().join("\n"))
}

/// Runs until each of `awaited` was in the progress, and then sends a signal.
fn interrupted_after(project: &Project, awaited: &[&str], signal: &str) -> (Option<i32>, String) {
    let mut command = command(project, "--seconds 0 --progress plain");
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let mut awaited = awaited.to_vec();
    while !awaited.is_empty() {
        let line = lines.next().unwrap_or_else(|| panic!("it ended without {awaited:?}")).unwrap();
        awaited.retain(|text| !line.contains(text));
    }
    assert!(Command::new("sh").args(["-c", &format!("kill -{signal} {}", child.id())]).status().unwrap().success());
    result(&child.wait_with_output().unwrap())
}

#[test]
fn an_endless_test_starves_no_other_test_and_ends_at_a_signal() {
    let tests = "pragma solidity ^0.8.20;
        contract ATest {
            function test_a() public pure { while (true) {} }
            function test_same() public pure { revert(); }
            function test_z() public pure { while (true) {} }
        }
        contract BTest {
            function testFuzz_a(uint8) public pure { while (true) {} }
            function testFuzz_other(bool) public pure { revert(); }
        }";
    let project = Project::files(&[ENDLESS_GAS, DIAL, ("test/A.t.sol", tests)]);
    let awaited = ["turn(77)", "test_same()", "testFuzz_other("];
    for signal in ["INT", "TERM"] {
        let (code, found) = interrupted_after(&project, &awaited, signal);
        assert_eq!((code, found.lines().count()), (Some(130), 3), "{signal}: {found}");
        assert!(awaited.iter().all(|call| found.contains(call)), "{signal}: {found}");
    }
}

#[test]
fn a_loop_of_precompiles_starves_no_other_contract() {
    let tests = "pragma solidity ^0.8.20;
        contract ATest {
            function test_a() public view {
                bytes memory input = abi.encode(1, 2, type(uint256).max);
                while (true) { (bool ok,) = address(7).staticcall(input); require(ok); }
            }
            function test_z() public pure { revert(); }
        }";
    let project = Project::files(&[ENDLESS_GAS, DIAL, ("test/A.t.sol", tests)]);
    assert_eq!(interrupted_after(&project, &["turn(77)", "test_z()"], "INT").0, Some(130));
}

#[test]
fn an_endless_setup_ends_with_the_run_and_is_named() {
    let test = "pragma solidity ^0.8.20;
        contract StuckTest { function setUp() public pure { while (true) {} } function test_it() public pure {} }";
    let project = Project::files(&[ENDLESS_GAS, DIAL, ("test/Stuck.t.sol", test)]);
    let (code, found) = interrupted_after(&project, &["turn(77)"], "INT");
    assert_eq!((code, found.lines().count()), (Some(130), 1), "{found}");
    // The signal may come before the sequence is shrunk.
    assert!(found.starts_with("assertion can fail") && found.ends_with("turn(77)"), "{found}");

    // No finding is due within this time.
    let output = command(&project, "--seconds 1").output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(text.contains("Stuck") && text.contains("the run ended while its world was being deployed"), "{text}");
}

#[test]
fn slots_outside_the_layout_and_deeply_nested_arguments_are_explained() {
    let book = "pragma solidity ^0.8.20;
        contract Book {
            struct Layout { mapping(address => mapping(uint => mapping(uint => mapping(uint => uint)))) amounts; }
            uint rounds;
            function layout() private pure returns (Layout storage it) { assembly { it.slot := 0xb00c } }
            function fill() external {
                for (uint day; day < 100; day++) layout().amounts[msg.sender][1][2][day] += 1;
                rounds += 1;
            }
            function check() external view { assert(rounds == 0); }
        }";
    let structs: String = (1..=12).map(|n| format!("struct S{n} {{ S{}[] a; uint8 b; }}\n", n - 1)).collect();
    let deep = format!(
        "pragma solidity ^0.8.20; contract Deep {{ struct S0 {{ uint8 v; }} {structs}
            function f(S12 calldata s) external pure {{ assert(s{}.v != 9); }} }}",
        ".a[0]".repeat(12)
    );
    let project = Project::files(&[("Book.sol", book), ("Deep.sol", &deep), DIAL]);
    let (code, found) = result(&command(&project, "--executions 2000").output().unwrap());
    assert!(code == Some(1) && found.contains("fill(), check()") && found.contains("turn(77)"), "{found}");
}

#[cfg(target_os = "linux")]
#[test]
fn an_unwritable_output_is_refused_before_anything_is_compiled() {
    let project = Project::files(&[DIAL]);
    for option in ["--out", "--lcov", "--html", "--findings"] {
        let output = command(&project, &format!("--seconds 0 --progress plain {option} /proc/out")).output().unwrap();
        let text = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{text}");
        assert!(
            text.contains(&format!("{option} /proc/out: cannot be written")) && !text.contains("compiling"),
            "{text}"
        );
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_unwritable_cache_is_named_and_the_run_goes_on() {
    let project = Project::files(&[DIAL]);
    let cache =
        bellwether_source::compile::project_folder(&bellwether_source::compile::default_cache(), &project.root());
    std::fs::create_dir_all(cache.parent().unwrap()).unwrap();
    std::os::unix::fs::symlink("/proc/none", &cache).unwrap();
    let output = command(&project, "--executions 2000").output().unwrap();
    std::fs::remove_file(&cache).unwrap();
    assert_eq!(result(&output), (Some(1), "assertion can fail: turn(77)".to_owned()));
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(text.contains(&format!("the cache {} cannot be written", cache.display())), "{text}");
}
