//! Corpus import and export for forge, Echidna and Medusa. forge really runs; the files of the other two are written
//! here in their formats.

use crate::support::assert_fuzzed;
use crate::support::files::files;
use crate::support::forge::forge_test;
use flate2::{Compression, write::GzEncoder};
use serde_json::{Value, json};
use std::{io::Write, path::Path, process::Output};
use tempfile::TempDir;

/// A bug behind a hash preimage, which no search can find.
const LOCKED: &str = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
contract Locked {
    address public owner = msg.sender;
    bool public open;
    uint256 since;
    function unlock(uint256 key, string calldata word) external payable {
        require(msg.value == 5 && msg.sender != owner);
        if (keccak256(bytes(word)) == keccak256(\"\\x01sesame\")) {
            open = keccak256(abi.encode(key)) == 0xe5e9c1720ce0931d25b39ee6d84aaad6ec98faaf08453ed927a714ee24c8d095;
            since = block.timestamp;
        }
    }
    function check() external view { assert(!open || block.timestamp < since + 1 days); }
}
";
const KEY: u128 = 0x6b8b_4567_327b_23c6_643c_9869_6633_4873;
const SELECTOR_OF_CHECK: &str = "0x919840ad";

/// A project of forge with an invariant that breaks only after two calls, one of them with that number.
const SUITE: &str = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
contract Lock {
    bool public open;
    uint256 public steps;
    function unlock(uint256 key) external {
        open = keccak256(abi.encode(key)) == 0xe5e9c1720ce0931d25b39ee6d84aaad6ec98faaf08453ed927a714ee24c8d095;
    }
    function step(uint256 more) external { if (open) steps += more % 3; }
}
contract LockTest {
    Lock lock;
    function setUp() public { lock = new Lock(); }
    function targetContracts() public view returns (address[] memory all) { all = new address[](1); all[0] = address(lock); }
    function invariant_stays() public view { require(lock.steps() == 0, \"stepped\"); }
    function testFuzz_small(uint256 number) public pure { require(number != 0, \"zero\"); }
}
";
/// Exposes the number as a constant, where the fuzzer finds it.
const HINT: &str = "uint256 public constant KEY = 0x6b8b4567327b23c6643c986966334873;\n    uint256 public steps;";
/// An invariant that holds, whatever is called.
const PATIENT: &str = "require(lock.steps() < 99, \"stepped\");";
const FOUNDRY: &str = "[profile.default]\nsrc = \"test\"\nsolc = \"0.8.30\"\nbytecode_hash = \"none\"\n[invariant]\nruns = 64\ndepth = 16\ncorpus_dir = \"kept\"\n";

fn folder(files: &[(&str, &str)]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let file = folder.path().join(name);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, text).unwrap();
    }
    folder
}

fn bellwether(folder: &Path, arguments: &[&str]) -> Output {
    crate::support::executable().args(arguments).current_dir(folder).output().unwrap()
}

/// Standard output and standard error of a command that must succeed.
fn run_ok(folder: &Path, arguments: &[&str]) -> (String, String) {
    let output = bellwether(folder, arguments);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
}

/// The assertions and properties that fail in a run which is too short to find any by itself, each as oracle and contract.
fn found(folder: &Path, options: &[&str]) -> Vec<(String, String)> {
    found_in(folder, ".", options)
}

/// The same for a given path.
fn found_in(folder: &Path, path: &str, options: &[&str]) -> Vec<(String, String)> {
    let briefly = ["fuzz", path, "--workers", "1", "--seed", "1", "--executions", "40", "--format", "json", "--quiet"];
    let output = bellwether(folder, &[&briefly[..], options].concat());
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_fuzzed(&report);
    let text = |finding: &Value, field: &str| finding[field].as_str().unwrap().to_owned();
    let findings = report["findings"].as_array().unwrap().iter();
    let found = findings.map(|finding| (text(finding, "oracle"), text(finding, "contract")));
    found.filter(|(oracle, _)| ["assertion", "property"].contains(&oracle.as_str())).collect()
}

/// forge's output for the project's invariant tests.
fn forge_invariants(project: &Path) -> String {
    forge_test(project, &["0.8.30"], &["--mt", "invariant", "--fuzz-seed", "1"]).output
}

/// A sequence in Echidna's format: `unlock` with five wei, an unknown function, a day's delay, and `check`.
fn of_echidna() -> String {
    let transaction = |call: Value, value: &str, seconds: &str| {
        json!({
            "call": call, "delay": [seconds, "0x1"], "dst": "0x00a329c0648769A73afAc7F9381E08FB43dBEA72", "gas": 12_500_000,
            "gasprice": "0x0", "src": "0x0000000000000000000000000000000000010000", "value": value,
        })
    };
    let word = json!({ "tag": "AbiString", "contents": "\"\\SOHsesame\"" });
    let key = json!({ "tag": "AbiUInt", "contents": [256, KEY.to_string()] });
    let unlock = json!({ "tag": "SolCall", "contents": ["unlock", [key, word]] });
    let gone = json!({ "tag": "SolCall", "contents": ["paint", []] });
    let check = json!({ "tag": "SolCall", "contents": ["check", []] });
    let wait = json!({ "tag": "NoCall" });
    let all = [
        transaction(unlock, "0x5", "0x0"),
        transaction(gone, "0x0", "0x0"),
        transaction(wait, "0x0", "0x15180"),
        transaction(check, "0x0", "0x1"),
    ];
    json!(all).to_string()
}

/// A sequence in Medusa's format.
fn of_medusa(selector_of_unlock: &str) -> String {
    let element = |data: String, value: &str, seconds: u64| {
        json!({
            "call": {
                "from": "0x0000000000000000000000000000000000020000", "to": "0xa647ff3c36cfab592509e13860ab8c4f28781a66", "nonce": 0,
                "value": value, "gasLimit": 12_500_000, "gasPrice": "0x1", "gasFeeCap": "0x0", "gasTipCap": "0x0", "data": data,
                "dataAbiValues": { "methodSignature": "", "inputValues": [] }, "AccessList": null, "SkipAccountChecks": false,
            },
            "blockNumberDelay": seconds / 12, "blockTimestampDelay": seconds,
        })
    };
    let word = format!("{:064x}{:0<64}", 7, "01736573616d65");
    let unlock = format!("{selector_of_unlock}{KEY:064x}{:064x}{word}", 64);
    json!([element(unlock, "0x5", 0), element(SELECTOR_OF_CHECK.to_owned(), "0x0", 90_000)]).to_string()
}

#[test]
fn an_imported_corpus_seeds_a_run() {
    let project = folder(&[
        ("Locked.sol", LOCKED),
        ("echidna/coverage/-1234458407747697055.txt", &of_echidna()),
        ("echidna/covered.1704903387.txt", "*r  | contract Locked {"),
        ("echidna/reproducers/1.txt", "[{\"call\": {\"tag\": \"SolCall\"}}]"),
        ("medusa/call_sequences/0-a.json", &of_medusa("0x4bce808a")),
    ]);
    let is_found = [("assertion".to_owned(), "Locked".to_owned())];
    assert_eq!(found(project.path(), &["--corpus", "none"]), []);

    let (out, error) = run_ok(project.path(), &["corpus", "import", "echidna", "kept"]);
    assert_eq!(out, "kept: 1 sequence for Locked\n");
    let expected = "\
warning: echidna/reproducers/1.txt: left out: [0]: no `delay`
warning: echidna: 1 call dropped from sequences: no contract of this project has the function
";
    assert_eq!(error, expected);
    assert_eq!(found(project.path(), &["--corpus", "kept"]), is_found);
}

#[test]
fn a_corpus_round_trips_through_echidna_and_medusa() {
    let project = folder(&[("Locked.sol", LOCKED), ("echidna/coverage/1.txt", &of_echidna())]);
    run_ok(project.path(), &["corpus", "import", "echidna", "kept"]);
    let sequences = |place: &str| -> Vec<String> {
        let files = files(&project.path().join(place));
        files.into_iter().map(|file| std::fs::read_to_string(file).unwrap()).collect()
    };
    for format in ["echidna", "medusa"] {
        let (there, back) = (format!("to-{format}"), format!("from-{format}"));
        let (out, error) = run_ok(project.path(), &["corpus", "export", format, "kept", &there]);
        assert_eq!((out, error), (format!("{there}: 1 sequence for Locked\n"), String::new()));
        run_ok(project.path(), &["corpus", "import", &there, &back]);
        assert_eq!(sequences(&back), sequences("kept"), "{format}");
    }
    // The exported calls equal the imported ones, without the unknown function and the pure delay.
    let written: Value = serde_json::from_str(&sequences("to-echidna")[0]).unwrap();
    let was: Value = serde_json::from_str(&of_echidna()).unwrap();
    let calls = |of: &Value| of.as_array().unwrap().iter().map(|it| it["call"].clone()).collect::<Vec<_>>();
    let (written, was) = (calls(&written), calls(&was));
    assert_eq!(written, [was[0].clone(), was[3].clone()]);
}

/// Import and export use the same layout as `fuzz --corpus`.
#[test]
fn each_of_several_projects_has_its_own_part_of_a_corpus() {
    let config = "[profile.default]\n";
    let other = LOCKED.replace("Locked", "Shut").replace("unlock", "open_up").replace("check", "look");
    let project = folder(&[
        ("packages/locked/foundry.toml", config),
        ("packages/locked/src/Locked.sol", LOCKED),
        ("packages/shut/foundry.toml", config),
        ("packages/shut/src/Shut.sol", &other),
        ("echidna/coverage/1.txt", &of_echidna()),
        ("echidna/coverage/2.txt", &of_echidna().replace("\"unlock\"", "\"open_up\"").replace("\"check\"", "\"look\"")),
    ]);
    for (path, contracts) in [("packages/locked", &["Locked"][..]), ("packages", &["Locked", "Shut"])] {
        let kept = format!("kept-{}", contracts.len());
        let (out, _) = run_ok(project.path(), &["corpus", "import", "echidna", &kept, path]);
        let lines: Vec<String> = contracts.iter().map(|name| format!("{kept}: 1 sequence for {name}\n")).collect();
        assert_eq!(out, lines.concat());
        let expected: Vec<_> = contracts.iter().map(|name| ("assertion".to_owned(), (*name).to_owned())).collect();
        assert_eq!(found_in(project.path(), path, &["--corpus", &kept]), expected, "{path}");
        let out = format!("to-medusa-{}", contracts.len());
        run_ok(project.path(), &["corpus", "export", "medusa", &kept, &out, path]);
        let written = files(&project.path().join(&out)).into_iter();
        let written: Vec<_> =
            written.map(|file| file.strip_prefix(project.path().join(&out)).unwrap().to_owned()).collect();
        let folders: &[&str] =
            if contracts.len() == 1 { &["call_sequences"] } else { &["packages/locked", "packages/shut"] };
        for folder in folders {
            assert!(written.iter().any(|file| file.starts_with(folder)), "{folder}: {written:?}");
        }
    }
}

#[test]
fn skipped_sequences_and_bad_arguments_are_explained() {
    let project = folder(&[("Locked.sol", LOCKED), ("echidna/coverage/1.txt", &of_echidna())]);
    run_ok(project.path(), &["corpus", "import", "echidna", "kept"]);
    let (out, error) = run_ok(project.path(), &["corpus", "export", "forge", "kept", "out"]);
    let expected = "note: Locked: 1 sequence left out: the contract is not a test contract, and forge's corpora are those of tests\n";
    assert_eq!((out.as_str(), error.as_str()), ("", expected));
    for (arguments, words) in [
        (
            &["corpus", "import", "nothere", "kept"][..],
            "nothere: no such file or folder; give a corpus of forge, Echidna or Medusa",
        ),
        (
            &["corpus", "import", "Locked.sol", "kept"],
            "Locked.sol: holds no calls that forge, Echidna or Medusa wrote; give a corpus of one of them",
        ),
        (
            &["corpus", "import", "echidna", "kept", "nowhere"],
            "nowhere: no such file or folder; give a project's folder or a .sol file",
        ),
        (
            &["corpus", "import", "echidna", "kept", "--contract", "Door"],
            ".: no contract to fuzz here; check PATH and --contract",
        ),
        (
            &["corpus", "export", "forge", "nothere", "out"],
            "nothere: no such folder; give one that `bellwether fuzz --corpus` wrote",
        ),
        (
            &["corpus", "export", "forge", "echidna", "out"],
            "echidna: holds no sequence for a contract of this project; check the folder, PATH and --contract",
        ),
    ] {
        let output = bellwether(project.path(), arguments);
        let told = String::from_utf8(output.stderr).unwrap();
        assert_eq!((output.status.code(), told), (Some(2), format!("error: {words}\n")), "{arguments:?}");
    }
}

#[test]
fn forge_starts_from_a_corpus_of_bellwether() {
    let project =
        folder(&[("test/Lock.t.sol", &SUITE.replace("uint256 public steps;", HINT)), ("foundry.toml", FOUNDRY)]);
    let report = ["fuzz", ".", "--workers", "1", "--seed", "1", "--executions", "20000", "--corpus", "ours", "--quiet"];
    assert_eq!(bellwether(project.path(), &[&report[..], &["--contract", "LockTest"]].concat()).status.code(), Some(1));
    std::fs::write(project.path().join("test/Lock.t.sol"), SUITE).unwrap();

    let alone = forge_invariants(project.path());
    assert!(alone.contains("[PASS] invariant_stays()"), "forge does not find it alone: {alone}");
    let (out, _) = run_ok(project.path(), &["corpus", "export", "forge", "ours", "kept"]);
    assert!(out.starts_with("kept: ") && out.ends_with(" for LockTest\n"), "{out}");
    let ran = forge_invariants(project.path());
    assert!(ran.contains("[FAIL: stepped]"), "{ran}");
}

#[test]
fn forges_corpus_and_failures_seed_a_run() {
    // With the key hard-coded, forge gets past the check.
    let open = SUITE.replace("key) external {", "key) external { key = 0x6b8b4567327b23c6643c986966334873;");
    // Only the invariant is to fail.
    let open = open.replace("number != 0", "number == number");
    let strict = "require(lock.steps() == 0, \"stepped\");";
    let project = folder(&[("test/Lock.t.sol", &open.replace(strict, PATIENT)), ("foundry.toml", FOUNDRY)]);
    let ran = forge_invariants(project.path());
    assert!(ran.contains("[PASS] invariant_stays()"), "{ran}");
    // Some releases of forge compress their corpus.
    for file in files(&project.path().join("kept")) {
        let mut compressed = GzEncoder::new(Vec::new(), Compression::default());
        compressed.write_all(&std::fs::read(&file).unwrap()).unwrap();
        std::fs::write(file.with_extension("json.gz"), compressed.finish().unwrap()).unwrap();
        std::fs::remove_file(file).unwrap();
    }
    std::fs::write(project.path().join("test/Lock.t.sol"), &open).unwrap();
    let ran = forge_invariants(project.path());
    assert!(ran.contains("[FAIL: stepped]"), "{ran}");

    let is_found = [("property".to_owned(), "LockTest".to_owned())];
    for (from, corpus) in [("kept", "from-corpus"), ("cache/invariant/failures", "from-failures")] {
        let (out, error) = run_ok(project.path(), &["corpus", "import", from, corpus, "--contract", "LockTest"]);
        assert!(
            out.starts_with(&format!("{corpus}: ")) && out.ends_with(" for LockTest\n") && error.is_empty(),
            "{out}{error}"
        );
        assert_eq!(found(project.path(), &["--corpus", corpus, "--contract", "LockTest"]), is_found, "{from}");
    }
}

const BOOK: &str = "pragma solidity ^0.8.20;
contract Book {
    struct Line { uint256 size; bool buy; }
    uint256 lines;
    function add(Line calldata line) external { if (line.buy) lines++; }
}";

#[test]
fn medusa_gets_structs_as_objects_and_skips_nonce_checks() {
    let project = folder(&[("Book.sol", BOOK)]);
    found(project.path(), &["--corpus", "kept"]);
    run_ok(project.path(), &["corpus", "export", "medusa", "kept", "out"]);
    let file = std::fs::read_dir(project.path().join("out/call_sequences")).unwrap().next().unwrap().unwrap();
    let sequence: Value = serde_json::from_slice(&std::fs::read(file.path()).unwrap()).unwrap();
    let call = &sequence[0]["call"];
    assert!(call["SkipNonceChecks"] == true && call["dataAbiValues"]["inputValues"][0]["buy"].is_boolean(), "{call}");
}

#[test]
fn a_named_configuration_applies_and_a_wrong_name_is_an_error() {
    let source =
        BOOK.replace("uint256 lines;", "uint256 lines; function holds_never() external view returns (bool) {}");
    let project = folder(&[("Book.sol", &source), ("ci/fast.yaml", "prefix: holds_")]);
    assert_eq!(found(project.path(), &["--harness-config", "ci/fast.yaml"]), [("property".into(), "Book".into())]);
    for wrong in [["--harness-config", "slow.yaml"], ["--contract", "Bok"]] {
        let output = bellwether(project.path(), &[&["fuzz", "--contract", "Book"], &wrong[..]].concat());
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains(&wrong.join(" ")), "{output:?}");
    }
}
