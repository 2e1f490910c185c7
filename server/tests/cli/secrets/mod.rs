//! No output and no stored file has a secret that a test read from the environment.

// The cache is moved with `XDG_CACHE_HOME`.
#![cfg(target_os = "linux")]

mod planted;
mod writers;

use crate::{
    client::{Client, project::place},
    dap::adapter::Adapter,
    support::{files::files, poll::poll_until},
};
use planted::{DEPLOYER, LIMIT, NETWORK, OWNER, Planted};
use serde_json::{Value, json};
use std::{fs, os::unix::fs::PermissionsExt, process::Stdio};

const FUZZ: &str = "fuzz --workers=1 --seed=1 --executions=1000";
const REASON: &str = "Bearer [secret SERVICE] on arbitrum-sepolia with [secret WORDS]";

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "{part}: {text}"));
}

/// The finding whose last call is of this function, in the world of the test.
fn finding<'a>(report: &'a Value, function: &str) -> &'a Value {
    let is_wanted = |finding: &&Value| {
        let last = finding["sequence"].as_array().unwrap().last().unwrap();
        last["function"] == function && last["args"][0].as_str().unwrap().starts_with("[secret ")
    };
    report["findings"].as_array().unwrap().iter().find(is_wanted).unwrap_or_else(|| panic!("{function}: {report:#}"))
}

#[test]
fn reports_and_stored_files_are_masked_and_still_replay() {
    let planted = Planted::new();
    let run = |arguments: &str, code| planted.run(&mut planted.command(arguments), code);
    let outputs = "-vv --html out/report.html --findings out/findings --corpus out/corpus --join out/fleet";
    let text = planted.run(planted.command(&format!("{FUZZ} {outputs}")).env("BELLWETHER_LOG", "bellwether=debug"), 1);
    assert_has(&text, &[REASON, "[secret DEPLOYER]", "[secret SIGNERS]", "[secret key of WORDS]"]);
    assert_has(&text, &[&format!("{NETWORK} {OWNER} {LIMIT}")]);
    assert_has(&fs::read_to_string(planted.path("out/report.html")).unwrap(), &[REASON]);
    for format in ["sarif", "junit", "json"] {
        run(&format!("{FUZZ} --format={format} --out out/report.{format}"), 1);
        assert_has(&fs::read_to_string(planted.path(&format!("out/report.{format}"))).unwrap(), &[REASON]);
    }

    // The fuzzer has guessed a key, a derived key, and one that no test has derived when the file is read.
    let report: Value = serde_json::from_slice(&fs::read(planted.path("out/report.json")).unwrap()).unwrap();
    for function in ["open(uint256)", "sign(uint256)", "testFuzz_guessed(uint256)"] {
        let finding = finding(&report, function);
        assert_eq!(finding["format"], 7);
        let id = finding["id"].as_str().unwrap();
        assert_has(&run(&format!("replay -v {id}"), 0), &["still fails"]);
    }
    for (function, reader) in [("open(uint256)", ".envUint(\"DEPLOYER\")"), ("sign(uint256)", ".deriveKey(")] {
        run(&format!("test {} --out test/Found.t.sol", finding(&report, function)["id"].as_str().unwrap()), 0);
        assert_has(&fs::read_to_string(planted.path("test/Found.t.sol")).unwrap(), &[reader]);
    }
    planted.assert_clean_files(&planted.path("test"));
    fs::remove_file(planted.path("test/Found.t.sol")).unwrap();

    let again = run("fuzz --workers=1 --seed=2 --executions=1 --corpus out/corpus", 1);
    assert_has(&again, &["open([secret DEPLOYER])", "sign([secret key of WORDS])"]);
    assert_has(&run("corpus export forge out/corpus out/exported", 0), &["a call has a secret"]);
    for folder in [planted.path("out/corpus"), planted.path("out/fleet"), planted.path("out"), planted.cache()] {
        assert_has(&planted.assert_clean_files(&folder), &["[secret DEPLOYER#"]);
    }

    let mut with_other_key =
        planted.command(&format!("replay {}", finding(&report, "open(uint256)")["id"].as_str().unwrap()));
    assert_has(
        &planted.run(with_other_key.env("DEPLOYER", format!("0x{}", "7a".repeat(32))), 2),
        &["needs the secret in `DEPLOYER`"],
    );
}

#[test]
fn check_and_its_hook_are_masked() {
    let planted = Planted::new();
    for format in ["text", "json"] {
        let mut check = planted.command(&format!("check --workers=1 --seed=1 -v --format={format}"));
        assert_has(&planted.run(&mut check, 1), &[REASON]);
    }
    let event = json!({ "hook_event_name": "Stop", "cwd": planted.path(""), "session_id": "one" });
    fs::write(planted.path("out/event"), event.to_string()).unwrap();
    // The second answer comes from the cache, in a process that reads no secret.
    for _ in 0..2 {
        let mut hook = planted.command("check --workers=1 --seed=1 --hook");
        assert_has(&planted.run(hook.stdin(fs::File::open(planted.path("out/event")).unwrap()), 0), &[REASON]);
    }
    assert_has(&planted.assert_clean_files(&planted.cache()), &[REASON]);
}

#[test]
fn the_editor_shows_no_secret() {
    let planted = Planted::new();
    let options = json!({ "trusted": true, "workers": 1, "seed": 1, "diff.enabled": false });
    let mut client = Client::start_with(|command| planted.enter(command)).initialized(&planted.path(""), options);
    for (file, expected) in [("test/Safe.t.sol", REASON), ("src/Safe.sol", "open([secret DEPLOYER])")] {
        let file = planted.path(file);
        client.open(&file);
        let diagnostics = client.diagnostics_with(&file, expected, |all| json!(all).to_string().contains(expected));
        let mut hovers = String::new();
        for diagnostic in &diagnostics {
            planted.assert_clean("a diagnostic", &diagnostic.to_string());
            hovers += &client.request("textDocument/hover", place(&file, &diagnostic["range"]["start"])).to_string();
            for method in ["bellwether/trace", "bellwether/finding"] {
                let answer = client.request(method, json!({ "id": diagnostic["data"] }));
                planted.assert_clean(method, &answer.to_string());
            }
        }
        planted.assert_clean("a hover", &hovers);
        assert_has(&hovers, &["[secret "]);
    }
    planted.assert_clean("the log", &client.shut_down_while_fuzzing());
    assert_has(&planted.assert_clean_files(&planted.cache()), &["[secret DEPLOYER#"]);
}

#[test]
fn the_debugger_shows_no_secret() {
    let planted = Planted::new();
    let mut adapter = Adapter::start(planted.command("dap"));
    let stopped = adapter.launch(json!({ "test": "SafeTest.test_joined" }));
    let mut shown = format!("{stopped} {:?} {:?}", adapter.frames(), adapter.scope("Locals"));
    for (expression, value) in [
        ("words", "\"[secret WORDS]\""),
        ("header", "\"Bearer [secret SERVICE]\""),
        ("parsed", "[secret DEPLOYER]"),
        ("owner", OWNER),
        ("limit", LIMIT),
    ] {
        assert_eq!(adapter.evaluate(expression).as_deref(), Ok(value));
    }
    adapter.set_breakpoints(&planted.path("src/Safe.sol"), json!([{ "line": 21 }]));
    assert_eq!(adapter.go("reverseContinue"), "breakpoint");
    shown += &format!("{:?} {:?} {:?}", adapter.frames(), adapter.scope("Locals"), adapter.scope("State"));
    assert_has(&shown, &["[secret key of WORDS]"]);
    planted.assert_clean("the debugger", &shown);
}

#[test]
fn a_staged_check_reads_dotenv_and_leaves_no_copy_when_killed() {
    let planted = Planted::new();
    fs::copy(planted.path(".env"), planted.path(".env.local")).unwrap();
    planted.repository.git("add test");
    planted.repository.edit("src/Safe.sol", "+= 1", "+= 2");
    assert_has(&planted.run(&mut planted.command("check --workers=1 --seed=1 --staged"), 1), &[REASON]);

    // The compiler starts once the index and the base are written, and never answers.
    let compiling = planted.path("out/compiling");
    let version = "if [ \"$1\" = --version ]; then echo 'Version: 0.8.37+commit.00000000'; exit; fi";
    fs::write(planted.path("out/solc"), format!("#!/bin/sh\n{version}\n: > {compiling:?}; exec sleep 900\n")).unwrap();
    fs::set_permissions(planted.path("out/solc"), fs::Permissions::from_mode(0o755)).unwrap();
    let mut command = planted.command("check --staged");
    let mut check = command.arg("--solc").arg(planted.path("out/solc")).stderr(Stdio::null()).spawn().unwrap();
    poll_until("a compilation", || compiling.exists());
    check.kill().unwrap();
    check.wait().unwrap();

    let left = files(&planted.temporary());
    assert_eq!(left.iter().filter(|file| file.ends_with("tree/src/Safe.sol")).count(), 2, "{left:?}");
    assert!(!left.iter().any(|file| file.ends_with(".env") || file.ends_with(".env.local")), "{left:?}");
    planted.assert_clean_files(&planted.temporary());
}

#[test]
fn a_generated_test_parses_a_key_from_its_file_without_forge_std() {
    let key = "0x48168fa99cb7e014e77dbf4af79fc5b2a50caac8e820883ea7326f88bc713ac9";
    let source = "contract Lock { uint code; constructor(uint code_) { code = code_; }
        function open(uint guess) external view { assert(guess != code || guess < 2 ** 200); } }";
    let test = "import '../src/Lock.sol';
        interface Files { function readFile(string calldata) external returns (string memory);
            function parseUint(string calldata) external returns (uint); }
        contract LockTest { Lock lock;
            function setUp() public { Files files = Files(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
                lock = new Lock(files.parseUint(files.readFile('.key'))); }
            function testFuzz_open(uint guess) public view { lock.open(guess); } }";
    let repository = crate::base::Repository::of(&[("src/Lock.sol", source), ("test/Lock.t.sol", test)]);
    let project = &repository.0;
    project.write("foundry.toml", "[profile.default]\nfs_permissions = [{ access = 'read', path = '.key' }]");
    project.write(".key", key);
    let run = |arguments: &str| {
        crate::support::executable().args(arguments.split(' ')).current_dir(project.root()).output().unwrap()
    };
    let fuzzed = run(&format!("{FUZZ} --trust --contract=LockTest --format=json"));
    let report: Value = serde_json::from_slice(&fuzzed.stdout).unwrap();
    let id = finding(&report, "testFuzz_open(uint256)")["id"].as_str().unwrap();

    let written = run(&format!("test {id} --trust --out test/Found.t.sol"));
    assert!(written.status.success(), "{written:?}");
    let text = fs::read_to_string(project.path("test/Found.t.sol")).unwrap();
    assert!(text.contains(".parseUint(") && !text.contains(&key[2..]), "{text}");
}

#[test]
fn only_a_key_that_is_no_secret_gets_into_a_signature_placeholder() {
    let stores_key = |key: &str| {
        let planted = Planted::new();
        let source = "pragma solidity ^0.8.20; contract Safe { address public last;
            function enter(uint8 v, bytes32 r, bytes32 s) external { last = ecrecover(0, v, r, s); } }";
        let test = format!(
            "pragma solidity ^0.8.20; import '../src/Safe.sol';
            interface Keys {{ function envUint(string calldata) external returns (uint256);
                function sign(uint256, bytes32) external returns (uint8, bytes32, bytes32); }}
            contract SafeTest {{ Safe safe; Keys keys = Keys(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
                function setUp() public {{ safe = new Safe(); }}
                function test_enter() public {{ (uint8 v, bytes32 r, bytes32 s) = keys.sign({key}, 0); safe.enter(v, r, s); }} }}"
        );
        planted.repository.write("src/Safe.sol", source);
        planted.repository.write("test/Safe.t.sol", &test);
        planted.run(&mut planted.command(&format!("{FUZZ} --corpus out/corpus")), 0);
        let stored = planted.assert_clean_files(&planted.path("out/corpus"));
        assert!(!stored.contains(&DEPLOYER[34..]));
        stored.contains(&alloy_primitives::hex::encode("bellwether key"))
    };
    assert!(stores_key("7"));
    assert!(!stores_key("keys.envUint('DEPLOYER')"));
}
