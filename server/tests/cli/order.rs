//! The likeliest answer comes first: findings, the tests that ran the edit, the corpus, and then the search.

use crate::client::project::Project;
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{Event, Options};
use serde_json::Value;
use std::sync::{Arc, mpsc};

const METER: &str = "contract Meter {
    uint256 public level;
    function raise(uint32 by) external { if (by > 1) level += by; }
    function lower(uint32 by) external { require(by < 5); level = by; }
}";

/// Six contracts like `METER`, and these test contracts. Their base is `Base`.
fn project(tests: &str) -> Project {
    let others = String::from_iter((1..6).map(|n| METER.replace("Meter", &format!("Meter{n}")).replace("< 5", "< 6")));
    let base = "abstract contract Base { Meter meter; function setUp() public { meter = new Meter(); } }";
    Project::files(&[
        ("foundry.toml", "[profile.default]\n"),
        ("src/Meter.sol", &format!("pragma solidity ^0.8.20; {METER} {others}")),
        ("test/Meter.t.sol", &format!("pragma solidity ^0.8.20; import '../src/Meter.sol'; {base} {tests}")),
    ])
}

/// The status of each test after this many transactions.
fn statuses(project: &Project, executions: u64) -> Vec<String> {
    let mut command = crate::support::executable();
    command.args(format!("fuzz --workers 1 --seed 1 --format json --executions {executions}").split(' '));
    let report: Value = serde_json::from_slice(&command.current_dir(project.root()).output().unwrap().stdout).unwrap();
    let tests = report["contracts"].as_array().unwrap().iter().filter_map(|it| it["tests"].as_array()).flatten();
    tests.map(|test| test["status"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn unit_tests_go_before_fuzz_tests_and_the_corpus_and_fuzz_tests_get_their_runs() {
    let project = project(
        "contract ATest is Base { function testFuzz_raise(uint32 by) public { meter.raise(by); } }
        contract BTest is Base { function test_two() public { meter.raise(2); } }
        contract CTest is Base { function test_one() public { meter.raise(1); require(meter.level() == 1); } }",
    );
    assert_eq!(statuses(&project, 2), ["not-run", "passed", "failed"]);
    assert_eq!(statuses(&project, 30_000), ["passed", "passed", "failed"]);
    assert_eq!(statuses(&project, 2), ["not-run", "passed", "failed"], "with a stored corpus");
}

/// Fuzzes until idle, replaces text in `Meter.sol`, and returns for each new finding its contract and that session's transactions.
fn findings_after(project: &Project, edits: &[(&str, &str)], contracts: &[&str]) -> Vec<(String, u64)> {
    let contracts = contracts.iter().map(|name| (*name).to_owned()).collect();
    let options =
        Options { workers: 1, seed: 1, until_quiet: true, quiet_after: 10_000, contracts, ..Options::default() };
    let (send, events) = mpsc::channel();
    let campaign = Campaign::start(options, Arc::new(move |event| drop(send.send(event)))).unwrap();
    let mut compiler = crate::support::compilers::compiler(&project.root(), false);
    let mut fuzz = |generation| {
        let loaded = bellwether_source::project::Project::load(&project.root()).unwrap();
        let build = Arc::new(compiler.build(&loaded));
        assert!(!build.has_errors(), "{:?}", build.diagnostics);
        campaign.rebase(&build, &loaded.config, generation);
        let until_idle = events.iter().take_while(|event| !matches!(event, Event::Quiet { .. }));
        Vec::from_iter(until_idle.filter_map(|event| match event {
            Event::Found { finding, .. } => Some((finding.contract.clone(), finding.discovery.executions)),
            _ => None,
        }))
    };
    assert_eq!(fuzz(1), []);
    let text = std::fs::read_to_string(project.path("src/Meter.sol")).unwrap();
    project.write("src/Meter.sol", &edits.iter().fold(text, |text, (old, new)| text.replace(old, new)));
    fuzz(2)
}

#[test]
fn the_sequences_that_reach_the_parts_of_an_edit_are_spliced() {
    let lock = |n: u32| {
        format!(
            "uint256 step{n};
            function insert{n}(uint64 key) external {{ require(key == 700700{n}); step{n} = 1; }}
            function turn{n}(uint64 key) external {{ require(key == 800800{n}); require(step{n} == 1); step{n} = 2; }}
            function open{n}() external {{ require(step{n} == 2); step{n} = 0; /*{n}*/ }}\n"
        )
    };
    let source =
        format!("pragma solidity ^0.8.20; contract Meter {{ uint256 seen; {} }}", [1, 2, 3].map(lock).concat());
    let project = Project::files(&[("src/Meter.sol", &source)]);
    let edits = [("/*1*/", "seen = 1;"), ("/*2*/", "if (seen == 1) seen = 2;"), ("/*3*/", "assert(seen != 2);")];
    let found = findings_after(&project, &edits, &[]);
    std::assert_matches!(found[..], [(_, ..9_000)]);
}

#[test]
fn a_test_that_reverted_in_the_edited_code_goes_before_other_tests_and_the_corpus() {
    let project = project(
        "contract ZTest is Base {
            function test_a() public { meter.raise(2); }
            function test_m() public { try meter.lower(5) { revert(); } catch {} }
            function test_z() public { meter.raise(3); }
        }",
    );
    let found = findings_after(&project, &[("require(by < 5)", "assert(by == 5)")], &["Meter", "ZTest"]);
    assert_eq!(found[0], ("ZTest".to_owned(), 1), "{found:?}");
    assert_eq!(found[1].0, "Meter");
}
