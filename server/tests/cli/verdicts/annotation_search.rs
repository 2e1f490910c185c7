//! The search works for annotations, and names the call that keeps one unchecked.

use crate::{client::project::Project, support::search::search_until};
use serde_json::Value;

/// Contracts in which `BUG` is 1, or 0 once they are fixed, and the calls of each finding.
const COUNTERS: [(&str, &str); 5] = [
    (
        "/// #invariant sold <= 1000;
        contract Capped { uint public sold; function buy() external { require(sold < 1000 + BUG); sold++; } }",
        "buy() × 1001",
    ),
    (
        "/// #invariant small == large;
        contract Narrow { uint8 public small; uint public large;
            function add() external { unchecked { small++; } large = BUG == 1 ? large + 1 : small; } }",
        "add() × 256",
    ),
    (
        "/// #invariant paid == 0;
        contract Later { uint votes; bool isClosed; uint public paid;
            function vote() external { votes++; }
            function close() external { require(votes == 150); isClosed = true; }
            function pay() external { require(isClosed); paid = BUG; } }",
        "vote() × 150, close(), pay()",
    ),
    (
        "/// #invariant left > 0;
        contract Daily { uint public left = 90; uint last;
            function draw() external { require(block.timestamp >= last + 1 days && left + BUG > 1); last = block.timestamp; left--; } }",
        "draw() × ",
    ),
    (
        "/// #invariant epoch < 60;
        contract Epochs { uint public epoch; bool isOpen;
            function open() external { require(!isOpen); isOpen = true; }
            function shut() external { require(isOpen && epoch < 59 + BUG); isOpen = false; epoch++; } }",
        "(open(), shut()) × 60",
    ),
];

fn project(source: &str) -> Project {
    Project::files(&[("foundry.toml", ""), ("src/A.sol", &format!("pragma solidity ^0.8.20;\n{source}"))])
}

fn fuzz(project: &Project, executions: &str) -> Value {
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--format=json", "--findings=found", "--executions", executions]);
    command.arg("--oracle=overflow=off");
    serde_json::from_slice(&command.current_dir(project.root()).output().unwrap().stdout).unwrap()
}

#[test]
#[ignore = "a long search"]
fn a_steady_counter_is_driven_to_its_limit_and_shown_as_a_loop() {
    let project = project(&format!("uint constant BUG = 1;\n{}", COUNTERS.map(|(source, _)| source).join("\n")));
    let report = fuzz(&project, "50000");
    let messages =
        Vec::from_iter(report["findings"].as_array().unwrap().iter().map(|it| it["message"].as_str().unwrap()));
    for (_, calls) in COUNTERS {
        assert!(messages.iter().any(|it| it.contains(calls) && it.len() < 120), "{calls}: {messages:#?}");
    }
    #[cfg(unix)]
    check_regression_tests(&project);
}

/// Each finding's test has a loop, fails under forge, and passes once it is finished after the fix.
#[cfg(unix)]
fn check_regression_tests(project: &Project) {
    use crate::{client::project::newest_compiler, support::forge};
    use std::fs;
    let written = crate::support::executable().args(["test", "found"]).current_dir(project.root()).output().unwrap();
    assert!(written.status.success(), "{written:?}");
    let files = fs::read_dir(project.path("test")).unwrap().map(|it| it.unwrap().path());
    let text = String::from_iter(files.filter_map(|it| fs::read_to_string(it).ok()));
    assert!(
        text.contains("for (uint256 i = 0; i < 150; i++) {") && text.contains("    vm.warp(block.timestamp + 1 days);"),
        "{text}"
    );

    let run = || forge::forge_test(&project.root(), &[newest_compiler().0.split('+').next().unwrap()], &[]);
    let red = run();
    assert_eq!(
        red.failed.iter().filter(|(_, why)| why.contains("expected ")).count(),
        COUNTERS.len(),
        "{}",
        red.output
    );
    project.write("src/A.sol", &fs::read_to_string(project.path("src/A.sol")).unwrap().replace("BUG = 1", "BUG = 0"));
    let finished = crate::support::executable().args(["test", "found"]).current_dir(project.root()).output().unwrap();
    assert!(finished.status.success(), "{finished:?}");
    let green = run();
    assert_eq!(green.passed.len(), COUNTERS.len(), "{}", green.output);
}

#[test]
fn an_unchecked_annotation_names_the_call_that_blocks_it() {
    let project = project(
        "/// #invariant phase == 2 ==> level < 256;
        /// #invariant paid <= level;
        /// #invariant bonus <= level;
        contract A { uint phase; uint level; uint paid; uint bonus;
            function set(uint8 to) external { phase = 1; level = to; if (level > 255) reward(); }
            function finish() external { require(level > 255, 'too low'); phase = 2; pay(); }
            /// #if_succeeds true;
            function pay() private { paid = 1; }
            /// #if_succeeds bonus == 1;
            function reward() private { bonus = 1; } }",
    );
    let report = fuzz(&project, "6000");
    let annotations = report["contracts"][0]["annotations"].as_array().unwrap().iter();
    let calls = annotations.map(|it| Some(it["reason"].as_str()?.split_once("; ")?.1.rsplit_once(": ")?.0));
    let reverts = "`finish` never succeeded (revert \"too low\")";
    let expected = [
        reverts,
        reverts,
        "calling `set` makes no such change so far",
        reverts,
        "calling `set` does not get there so far",
    ];
    assert_eq!(Vec::from_iter(calls), expected.map(Some));
}

#[test]
fn an_annotated_view_is_called_for_the_accounts_of_earlier_calls() {
    let project = project(
        "/// #invariant end[address(0)] == 0;
        /// #invariant end[address(0)] < 9;
        contract A { mapping(address => uint32) start; mapping(address => uint32) end;
            function push() external { end[msg.sender]++; }
            function pop() external { require(end[msg.sender] - start[msg.sender] > 1); start[msg.sender]++; }
            /// #succeeds_if true;
            function offset(address holder, uint32 index) external view returns (uint32) { return index - start[holder]; } }",
    );
    let report = search_until(
        |count| fuzz(&project, &count.to_string()),
        |report| report["contracts"][0]["annotations"][2]["status"] == "broken",
    );
    let states =
        report["contracts"][0]["annotations"].as_array().unwrap().iter().map(|it| it["status"].as_str().unwrap());
    // Only the first invariant cannot hold after a change at its key.
    assert_eq!(Vec::from_iter(states), ["holds", "inconclusive", "broken"]);
}
