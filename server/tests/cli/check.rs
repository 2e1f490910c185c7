//! `bellwether check` fails for what the edits since a revision have broken, and for nothing else.

mod accept;
mod affected;
#[cfg(unix)]
mod beside_forge;
mod git;
mod hook;
mod old_or_new;
mod rules;

use crate::{
    base::Repository,
    client::{Client, project::Project},
    report_schema::violations,
    support::executable,
};
use serde_json::{Value, json};
use std::{fs, path::Path, process::Command};

const GAUGE: &str = "contract Gauge {
    uint public level;
    function old(uint8 x) external pure { assert(x != 7); }
    function raise(uint by) external { require(by <= 10); level = by; assert(level <= 10); }
    function double(uint8 x) external pure returns (uint) { return uint(x) * 2; }
}";
const TEST: &str = "import '../src/Gauge.sol';
    contract GaugeTest { Gauge gauge; function setUp() public { gauge = new Gauge(); }
        function test_double() public view { require(gauge.double(2) == 4); } }";
const GUARD: &str = "require(by <= 10);";

fn gauge() -> Repository {
    Repository::of(&[("src/Gauge.sol", GAUGE), ("test/Gauge.t.sol", TEST)])
}

fn command(root: &Path, options: &str) -> Command {
    let mut command = executable();
    command.args(["check", "--workers=1", "--seed=1"]).args(options.split_whitespace()).current_dir(root);
    command
}

/// The exit code, and both streams.
fn check(repository: &Repository, options: &str) -> (i32, String) {
    let output = command(&repository.0.root(), options).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[track_caller]
fn assert_says((code, text): (i32, String), expected_code: i32, parts: &[&str]) {
    assert_eq!(code, expected_code, "{text}");
    parts.iter().for_each(|part| assert!(text.contains(part), "{part}: {text}"));
}

fn report(repository: &Repository, options: &str) -> Value {
    let output = command(&repository.0.root(), options).arg("--format=json").output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
}

#[test]
fn a_new_finding_fails_it_and_an_old_one_does_not() {
    let repository = gauge();
    repository.edit("src/Gauge.sol", "level = by;", "level = by / 2;");
    assert_says(check(&repository, ""), 0, &["check passed: 0 new findings since HEAD", "changed: "]);

    repository.edit("src/Gauge.sol", GUARD, "");
    let report = report(&repository, "");
    let new = report["findings"].as_array().unwrap().iter().filter(|finding| finding.get("known").is_none());
    assert_eq!(Vec::from_iter(new.map(|finding| &finding["line"])), [5], "{report:#}");
    assert_eq!((&report["passed"], &report["base"]), (&json!(false), &json!("HEAD")));
    assert_eq!(violations(&report), "");
}

#[test]
fn a_broken_test_fails_it_unless_it_failed_on_the_base() {
    let repository = gauge();
    repository.edit("src/Gauge.sol", "* 2", "* 3");
    assert_says(check(&repository, ""), 1, &["test_double", "check failed"]);

    repository.commit("");
    repository.edit("src/Gauge.sol", "level = by;", "level = by / 2;");
    assert_says(check(&repository, ""), 0, &["check passed"]);
    assert_says(check(&repository, "--base HEAD~1"), 1, &["test_double"]);
}

#[test]
fn an_old_finding_stays_old_when_its_function_gains_a_parameter() {
    let repository = Repository::of(&[("src/Gauge.sol", GAUGE)]);
    repository.edit("src/Gauge.sol", "old(uint8 x)", "old(uint8 x, bool)");
    assert_eq!(repository.findings("--base=HEAD"), ["assertion unchanged"]);
}

#[test]
fn a_dropped_access_check_fails_it() {
    let counter = "contract Counter { address owner = msg.sender; uint public n;
        function add() external { require(msg.sender == owner); n++; } }";
    let repository = Repository::of(&[("src/Counter.sol", counter)]);
    repository.edit("src/Counter.sol", "require(msg.sender == owner);", "");
    assert_says(check(&repository, ""), 1, &["warning[access-opened]"]);
}

#[test]
fn a_failure_that_needs_only_a_dependency_is_information() {
    let hub = "contract Hub { uint public n; function set(uint8 to) external { n = to; } function poke() external view { assert(n != 7); } }";
    let app =
        "import '../lib/hub/Hub.sol'; contract App { Hub hub; uint public seen; constructor(Hub given) { hub = given; }
        function look() external { seen = hub.n(); } }";
    let report = Repository::of(&[("lib/hub/Hub.sol", hub), ("src/App.sol", app)]).run_for("fuzz", 6_000);
    let findings = report["findings"].as_array().unwrap();
    assert_eq!(Vec::from_iter(findings.iter().map(|finding| &finding["severity"])), ["information"], "{report:#}");
}

#[test]
fn code_that_no_longer_compiles_fails_it() {
    let repository = gauge();
    repository.edit("src/Gauge.sol", "double", "twice");
    assert_says(check(&repository, ""), 1, &["check failed: test/Gauge.t.sol does not compile"]);

    repository.commit("");
    repository.write("src/Other.sol", "contract Other { uint public n; function add() external { n = 1; } }");
    assert_says(check(&repository, ""), 0, &["not checked"]);
    assert_says(check(&repository, "--strict"), 1, &["check failed"]);
}

#[test]
fn a_changed_storage_layout_fails_it() {
    let vault = "/// @custom:oz-upgrades\ncontract Vault { address public owner; bool public paused; }";
    let repository = Repository::of(&[("src/Vault.sol", vault)]);
    repository.edit("src/Vault.sol", "address public owner;", "uint public fee; address public owner;");
    assert_says(check(&repository, ""), 1, &["[layout-change]"]);
}

#[test]
fn without_an_edit_nothing_is_compiled() {
    let repository = gauge();
    repository.write("README.md", "Not Solidity.");
    // No compiler of this version exists.
    assert_says(check(&repository, "--solc 0.8.99"), 0, &["no Solidity file or setting differs from HEAD"]);
}

#[test]
fn without_a_commit_everything_is_checked() {
    let repository = Repository(Project::files(&[("foundry.toml", "")]));
    repository.write("src/Gauge.sol", GAUGE);
    let expected = ["there is no git commit to compare with", "old(7)"];
    assert_says(check(&repository, ""), 1, &expected);
    repository.git("init --quiet");
    assert_says(check(&repository, ""), 1, &expected);
    assert_says(check(&repository, "--base nowhere"), 2, &["nowhere"]);
}

#[test]
fn a_merge_with_conflicts_is_named() {
    let repository = gauge();
    for (branch, bound) in [("one", "9"), ("other", "8")] {
        repository.git(&format!("checkout --quiet -b {branch} main"));
        repository.edit("src/Gauge.sol", "by <= 10", &format!("by <= {bound}"));
        repository.commit("");
    }
    let mut merge = Command::new("git");
    merge.args("-c user.name=somebody -c user.email=somebody@example.org merge one".split(' '));
    assert!(!merge.current_dir(repository.0.root()).output().unwrap().status.success());
    assert_says(check(&repository, ""), 1, &["a merge is in progress", "src/Gauge.sol"]);
    assert_says(check(&repository, "--staged"), 2, &["src/Gauge.sol has a merge conflict"]);
}

#[test]
fn two_runs_beside_a_server_leave_the_cache_and_the_corpus_whole() {
    let repository = gauge();
    repository.edit("src/Gauge.sol", GUARD, "");
    let (root, file) = (repository.0.root(), repository.0.path("src/Gauge.sol"));
    let mut client = Client::open_folder(&root, json!({ "workers": 1, "seed": 1 }));
    client.open(&file);
    let runs = std::thread::scope(|scope| {
        [(); 2].map(|()| scope.spawn(|| check(&repository, ""))).map(|run| run.join().unwrap())
    });
    client
        .diagnostics_with(&file, "both assertions", |shown| shown.iter().filter(|it| it["severity"] == 1).count() == 2);
    client.shut_down_while_fuzzing();
    for (code, text) in runs.into_iter().chain([check(&repository, "")]) {
        assert!(code == 1 && text.contains("raise(") && !text.contains("warning:"), "{text}");
    }
}

#[test]
fn a_printed_id_is_enough_to_replay_a_finding_and_to_write_its_test() {
    let repository = gauge();
    repository.edit("src/Gauge.sol", GUARD, "");
    let report = report(&repository, "");
    let finding = report["findings"].as_array().unwrap().iter().find(|finding| finding["line"] == 5).unwrap();
    let run = |subcommand: &str, id: &str| {
        let output = executable().args([subcommand, id]).current_dir(repository.0.root()).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let id = finding["id"].as_str().unwrap();
    assert_says(run("replay", id), 0, &["raise("]);
    assert_says(run("test", id), 0, &["written to"]);
    assert_says(run("replay", "0123456789abcdef"), 2, &["has printed the id 0123456789abcdef"]);
}

#[test]
fn fuzz_writes_the_tests_of_its_findings_on_request() {
    let repository = Repository::of(&[("src/Gauge.sol", GAUGE)]);
    repository.run_for("fuzz --write-tests", 3_000);
    let test = fs::read_to_string(repository.0.path("test/Gauge.bellwether.t.sol")).unwrap();
    assert!(test.contains(".old(7)"), "{test}");
}

#[test]
fn information_and_mocks_take_a_line_each() {
    let mock =
        "contract MockSink { receive() external payable {} function pay() external { require(gasleft() == 0); } }";
    let list =
        "contract List { uint[] items; function at(uint index) external view returns (uint) { return items[index]; }
        function add() external { items.push(1); } }";
    let repository = Repository::of(&[("src/mocks/MockSink.sol", mock), ("src/List.sol", list)]);
    let fuzz = |options: &str| {
        let mut command = executable();
        command.args("fuzz --workers=1 --seed=1 --executions=3000".split(' ')).arg(options);
        let output = command.current_dir(repository.0.root()).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    };
    let (code, text) = fuzz("--strict");
    assert!(code == 0 && text.lines().count() <= 6 && !text.contains("items[index]"), "{text}");
    assert_says((code, text), 0, &["mocks and examples: MockSink", "information: "]);
    assert_says(fuzz("-v"), 0, &["items[index]", "MockSink.sol:MockSink"]);
}

#[test]
fn an_edit_that_never_ran_is_not_checked_and_new_functions_are_not_compared() {
    let capsule = "contract Capsule { uint public prize;
        function open(bytes32 phrase) external { if (uint(keccak256(abi.encode(phrase))) == 1) {
            prize = 100;
        } }
        function peek() external pure {} }";
    let repository = Repository::of(&[("src/Capsule.sol", capsule)]);
    repository.edit("src/Capsule.sol", "100", "1e2");
    assert_says(check(&repository, "--strict"), 0, &["check passed"]);
    repository.edit("src/Capsule.sol", "1e2", "1000");
    repository.edit("src/Capsule.sol", "peek()", "peek(bool)");
    let expected = ["edited line 4 was not reached", "not compared: Capsule.peek(bool)", "Capsule.peek() was removed"];
    assert_says(check(&repository, "--strict -v"), 1, &expected);
}

#[test]
#[ignore = "a long search"]
fn the_same_edit_gets_the_same_seed_and_the_same_work() {
    let run = |new: &str| {
        let repository = gauge();
        repository.edit("src/Gauge.sol", "level = by;", new);
        let output =
            executable().args(["check", "--workers=1", "--format=json"]).current_dir(repository.0.root()).output();
        let report: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
        ["seed", "executions"].map(|key| report[key].as_u64().unwrap())
    };
    let first = run("level = by / 2;");
    assert_eq!(run("level = by / 2;"), first);
    assert_ne!(run("level = by; // Set.")[0], first[0]);
}

#[test]
fn a_time_limit_that_ends_the_run_is_reported() {
    let test = "contract SlowTest { function testFuzz_any(uint) public {} }";
    let repository = Repository::of(&[("foundry.toml", "[fuzz]\nruns = 4000000000"), ("src/Gauge.sol", GAUGE)]);
    repository.write("test/Slow.t.sol", test);
    assert_says(check(&repository, "--seconds=1"), 0, &["the limit of 1 s ended the check"]);
}

#[test]
fn the_facts_of_edited_and_new_functions_are_printed() {
    let repository = gauge();
    let edited = GAUGE
        .replace("level = by;", "level = by / 2;")
        .replace("function old", "function reset() external { level = 9; }\nfunction old");
    repository.write("src/Gauge.sol", &edited);
    assert_says(
        check(&repository, ""),
        0,
        &["facts: src/Gauge.sol:", "Gauge.reset", "level = 9", "Gauge.raise", "(was: level = "],
    );
    let functions = report(&repository, "")["functions"].clone();
    assert_eq!(Vec::from_iter(functions.as_array().unwrap().iter().map(|it| &it["function"])), ["reset", "raise"]);
}
