//! Corpus sync between an editor and a fleet.

use crate::client;
use crate::client::{Client, poll::poll_until, project::Project, uri};
use crate::servers;
use crate::support::assert_fuzzed;
use crate::support::files;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// A bug behind a hash preimage, which no search can find.
const LOCKED: &str = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
contract Locked {
    bool open;
    function unlock(uint256 key) external {
        open = keccak256(abi.encode(key)) == 0xe5e9c1720ce0931d25b39ee6d84aaad6ec98faaf08453ed927a714ee24c8d095;
    }
    function check() external view { assert(!open); }
}
";
/// A function that reveals the preimage.
const KEY: &str = "function key() external pure returns (uint256) { return 0x6b8b4567327b23c6643c986966334873; }\n}\n";
const FILE: &str = "src/Locked.sol";

/// Fuzzes the contract with the preimage revealed, and shares the results. Returns the number of findings.
fn find_elsewhere(place: &str) -> usize {
    find_in(LOCKED, place)
}

/// The same for a variant of the contract.
fn find_in(locked: &str, place: &str) -> usize {
    find_there(locked, place, &[])
}

/// The same, with environment variables for the store.
fn find_there(locked: &str, place: &str, environment: &[(&str, &str)]) -> usize {
    let source = locked.strip_suffix("}\n").unwrap().to_owned() + KEY;
    let elsewhere = Project::files(&[(FILE, &source)]);
    let output = crate::support::executable()
        .args(["fuzz", ".", "--workers", "1", "--seed", "1", "--executions", "50000", "--format", "json", "--quiet"])
        .args(["--join", place])
        .envs(environment.iter().copied())
        .current_dir(elsewhere.root())
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    assert_fuzzed(&report);
    report["findings"].as_array().unwrap().len()
}

/// The number of findings in a shared folder.
fn shared_findings(place: &Path) -> Value {
    let status =
        crate::support::executable().args(["fleet", "status", "--format", "json"]).arg(place).output().unwrap();
    let status: Value = serde_json::from_slice(&status.stdout).unwrap_or_else(|error| panic!("{error}: {status:?}"));
    status["shared"]["findings"].clone()
}

fn open(project: &Project, settings: Value) -> (Client, PathBuf) {
    let mut options = project.options();
    options.as_object_mut().unwrap().extend(settings.as_object().unwrap().clone());
    let mut client = Client::open_folder(&project.root(), options);
    let file = project.path(FILE);
    client.open(&file);
    (client, file)
}

/// Opens an editor, waits until it is idle, and has another machine find the bug.
fn find_for_an_editor(place: &str) {
    let project = Project::files(&[(FILE, LOCKED)]);
    let (mut client, file) = open(&project, json!({ "exchange": place }));
    client.status("quiet");
    assert_eq!(find_elsewhere(place), 1);
    let shown = client.diagnostics(&file);
    let told = shown[0]["message"].as_str().unwrap();
    assert!(told.starts_with("assertion can fail: unlock(≈1.429e38) → check()"), "{told}");
    client.shut_down_while_fuzzing();
}

#[test]
fn an_idle_editor_shows_fleet_findings() {
    let place = tempfile::tempdir().unwrap();
    find_for_an_editor(place.path().to_str().unwrap());
}

/// The campaign begins after the editor has connected. The editor creates no stream.
#[test]
#[ignore = "needs a NATS server"]
fn fleet_findings_arrive_through_read_only_nats() {
    let store = tempfile::tempdir().unwrap();
    let server = servers::nats_with_roles(store.path());
    let place = |who: &str| format!("nats://{who}@127.0.0.1:{}/night", server.port());
    let project = Project::files(&[(FILE, LOCKED)]);
    let (mut client, file) = open(&project, json!({ "exchange": place("reader:r") }));
    let said = client.notification("window/showMessage")["message"].take();
    let why = "no fleet data at this location; fuzzing continues alone, and joins again when it can";
    assert_eq!(said, format!("Bellwether: `bellwether.exchange`: nats://127.0.0.1:{}/night: {why}", server.port()));
    client.status("quiet");
    let streams = || files::files(store.path()).into_iter().filter(|file| file.ends_with("meta.inf")).count();
    assert_eq!(streams(), 0);
    assert_eq!(find_elsewhere(&place("fuzzer:f")), 1);
    assert!(streams() > 0);
    let shown = client.diagnostics(&file);
    let told = shown[0]["message"].as_str().unwrap();
    assert!(told.starts_with("assertion can fail: unlock(≈1.429e38) → check()"), "{told}");
    client.shut_down_while_fuzzing();
}

#[test]
#[ignore = "needs moto, a storage emulator in Python"]
fn fleet_findings_arrive_from_a_read_only_bucket() {
    let (server, keys) = servers::s3_with_roles("corpora", [servers::READS, servers::FUZZES]);
    let endpoint = format!("http://127.0.0.1:{}", server.port());
    let [reader, fuzzer] = keys.each_ref().map(|[id, secret]| {
        let keys = [("AWS_ACCESS_KEY_ID", id.as_str()), ("AWS_SECRET_ACCESS_KEY", secret.as_str())];
        [&keys[..], &[("AWS_ENDPOINT_URL", endpoint.as_str()), ("AWS_REGION", "us-east-1")]].concat()
    });
    let place = "s3://corpora/night";
    assert_eq!(find_there(LOCKED, place, &fuzzer), 1);
    let project = Project::files(&[(FILE, LOCKED)]);
    let mut options = project.options();
    options["exchange"] = json!(place);
    let mut client = Client::start_with(|command| {
        command.envs(reader);
    });
    client.initialize(client::vscode(), Some(&project.root()), options);
    client.notify("initialized", json!({}));
    let file = project.path(FILE);
    client.open(&file);
    let shown = client.diagnostics(&file);
    let told = shown[0]["message"].as_str().unwrap();
    assert!(told.starts_with("assertion can fail: unlock(≈1.429e38) → check()"), "{told}");
    client.shut_down_while_fuzzing();
}

/// A shared sequence reaches a line that the editor's own search cannot.
#[test]
fn fleet_sequences_add_to_the_editors_coverage() {
    let reached = |source: &str| {
        source.replace("open = keccak256", "if (keccak256").replace("095;", "095)\n            open = true;")
    };
    let harmless = reached(LOCKED).replace("assert(!open)", "assert(open || !open)");
    let (project, place) = (Project::files(&[(FILE, &harmless)]), tempfile::tempdir().unwrap());
    assert_eq!(find_in(&harmless, place.path().to_str().unwrap()), 0);
    let line = harmless.lines().position(|line| line.contains("open = true")).unwrap();
    let (mut client, file) = open(&project, json!({ "exchange": place.path() }));
    poll_until("the line", || {
        let answer = client.request("bellwether/coverage", json!({ "uri": uri(&file) }));
        answer[0]["reached"].as_array().is_some_and(|lines| lines.contains(&json!(line)))
    });
    client.shut_down_while_fuzzing();
}

#[test]
fn only_a_sharing_editor_creates_the_folder() {
    let around = tempfile::tempdir().unwrap();
    let place = around.path().canonicalize().unwrap().join("shared");
    let failing = LOCKED.replace("assert(!open)", "assert(open)");
    let project = Project::files(&[(FILE, &failing)]);
    let (mut client, file) = open(&project, json!({ "exchange": place }));
    let said = client.notification("window/showMessage")["message"].take();
    let why = "no such folder; fuzzing continues alone, and joins again when it can";
    assert_eq!(said, format!("Bellwether: `bellwether.exchange`: {}: {why}", place.display()));
    client.diagnostics(&file);
    assert!(!place.exists());
    let mut settings = project.options();
    settings
        .as_object_mut()
        .unwrap()
        .extend([("exchange".to_owned(), json!(place)), ("shareFindings".to_owned(), json!(true))]);
    client.notify("workspace/didChangeConfiguration", json!({ "settings": { "bellwether": settings } }));
    poll_until("the folder", || place.exists());
    client.shut_down_while_fuzzing();
}

#[test]
fn an_editor_shares_nothing_by_default() {
    let failing = LOCKED.replace("assert(!open)", "assert(open)");
    let (project, place) = (Project::files(&[(FILE, &failing)]), tempfile::tempdir().unwrap());
    let (mut client, file) = open(&project, json!({ "exchange": place.path() }));
    client.diagnostics(&file);
    client.shut_down_while_fuzzing();
    assert_eq!(std::fs::read_dir(place.path()).unwrap().count(), 0);
}

#[test]
fn share_findings_uploads_the_editors_findings() {
    let failing = LOCKED.replace("assert(!open)", "assert(open)");
    let (project, place) = (Project::files(&[(FILE, &failing)]), tempfile::tempdir().unwrap());
    let (mut client, file) = open(&project, json!({ "exchange": place.path(), "shareFindings": true }));
    client.diagnostics(&file);
    client.shut_down_while_fuzzing();
    assert!(shared_findings(place.path()).as_u64().unwrap() >= 1);
}

#[test]
fn an_unreachable_store_is_reported_and_fuzzing_continues() {
    let failing = LOCKED.replace("assert(!open)", "assert(open)");
    let project = Project::files(&[(FILE, &failing)]);
    for (exchange, told) in [
        ("nats://127.0.0.1:1/night", "fuzzing continues alone, and joins again when it can"),
        ("shared", "`exchange`: shared: give the whole path of the folder"),
        ("ftp://example.org", "`exchange`: ftp://example.org: unsupported scheme `ftp`"),
    ] {
        let (mut client, file) = open(&project, json!({ "exchange": exchange }));
        let said = client.notification("window/showMessage")["message"].take();
        assert!(said.as_str().unwrap().contains(told), "{said}");
        client.diagnostics(&file);
        client.shut_down_while_fuzzing();
    }
}
