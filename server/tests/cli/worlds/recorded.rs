//! Recordings as worlds and seeds. They are written here, so that no test needs Hardhat.

use crate::client::{Client, project::Project};
use serde_json::{Value, json};
use std::{fs, process::Command};

/// `unlock` needs a proxy from the factory, a code that only the recording has, the keeper's signature and a month.
const SOURCE: &str = "pragma solidity ^0.8.20;
library Codes {
    function fits(uint code) external pure returns (bool) { return uint64(bytes8(sha256(abi.encode(code)))) == 0x5fa7187e9f37414b; }
}
contract Locker {
    address keeper; uint opensAt; bool isOpen; bool isForced;
    function initialize(address keeper_, uint code) external {
        require(keeper == address(0) && Codes.fits(code));
        (keeper, opensAt) = (keeper_, block.timestamp + 30 days);
    }
    function unlock(uint8 v, bytes32 r, bytes32 s) external {
        require(opensAt > 0 && block.timestamp > opensAt && ecrecover(keccak256(abi.encode(this)), v, r, s) == keeper);
        isOpen = true;
    }
    function take(uint amount) external {
        require(isOpen);
        assert(amount != 4242);
    }
    function force() external { require(opensAt > 0 && msg.sender == address(this)); isForced = true; }
    function inspect() external view { assert(!isForced); }
}
contract Forwarder {
    address immutable logic;
    constructor(address logic_) { logic = logic_; }
    fallback() external {
        (bool ok, bytes memory out) = logic.delegatecall(msg.data);
        if (!ok) assembly { revert(add(out, 32), mload(out)) }
    }
}
contract Maker {
    address immutable logic;
    constructor(address logic_) { logic = logic_; }
    function make(bytes32 salt) external returns (address) { return address(new Forwarder{salt: salt}(logic)); }
}";
const FILE: &str = "contracts/Locker.sol";
const RECORDING: &str = "bellwether-recordings/test.json";
const ACCOUNTS: [&str; 2] =
    ["0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266", "0x70997970c51812dc3a010c7d01b50e0d17dc79c8"];
const CODE: &str = "0x5ec2e75ec2e7";
/// The `r` of the keeper's signature. It is valid for no message, as after an edit that moves the proxy.
const R: &str = "0x1111111111111111111111111111111111111111111111111111111111111111";
const DAY: u64 = 86_400;

fn words(words: &[&str]) -> String {
    words.iter().map(|word| format!("{:0>64}", &word[2..])).collect()
}

fn address(run: u64, index: u64) -> String {
    format!("0x{}{run:04x}{index:04x}", "c0de".repeat(8))
}

fn step(day: u64, kind: &str, action: Value) -> Value {
    json!({ kind: action, "block": 1 + day, "time": 1_800_000_000 + day * DAY })
}

fn deploy(day: u64, contract: &str, address: &str, arguments: &[&str]) -> Value {
    let arguments = format!("0x{}", words(arguments));
    step(
        day,
        "deploy",
        json!({ "contract": contract, "address": address, "from": ACCOUNTS[0], "nonce": 0, "arguments": arguments }),
    )
}

fn call(day: u64, to: &str, name: &str, arguments: &[&str]) -> Value {
    let selector = match name {
        "initialize" => "0xcd6dc687",
        "unlock" => "0x5161352f",
        "take" => "0x4fd9efc4",
        "force" => "0xa79f26dc",
        "make" => "0xafdcd852",
        "upgradeTo" => "0x3659cfe6",
        _ => panic!("no selector for {name}"),
    };
    step(
        day,
        "call",
        json!({ "function": name, "from": ACCOUNTS[0], "to": to, "data": format!("{selector}{}", words(arguments)) }),
    )
}

/// Two tests on one chain, each after a hook that deploys everything again. The first calls as the proxy itself, and
/// the second unlocks it.
fn recording(uses_factory: bool) -> Value {
    let mut segments = Vec::new();
    for run in 0..2 {
        let [logic, maker, proxy] = [0, 1, 2].map(|index| address(run, index));
        let mut create = deploy(run, "Forwarder", &proxy, &[&logic]);
        if uses_factory {
            create = call(run, &maker, "make", &[&format!("{run:#x}")]);
            create["created"] = json!([proxy]);
        }
        let initialize = call(run, &proxy, "initialize", &[ACCOUNTS[1], CODE]);
        let hook = [deploy(run, "Locker", &logic, &[]), deploy(run, "Maker", &maker, &[&logic]), create, initialize];
        let mut force = call(0, &proxy, "force", &[]);
        force["call"]["from"] = json!(proxy);
        let test = if run == 0 { force } else { call(40, &proxy, "unlock", &["0x1c", R, "0x22"]) };
        segments.push(json!({ "parent": (2 * run).checked_sub(1), "name": "hook", "fixture": true, "steps": hook }));
        segments.push(json!({ "parent": 2 * run, "name": format!("test {run}"), "steps": [test] }));
    }
    let code = |name: &str, constructor: &str| json!({ "source": FILE, "name": name, "constructor": constructor });
    json!({
        "format": 1, "command": "npx hardhat test", "complete": true, "left_out": [], "chain_id": 31337,
        "accounts": ACCOUNTS, "signers": { R: ACCOUNTS[1] }, "segments": segments,
        "contracts": {
            "Locker": code("Locker", "()"),
            "Maker": code("Maker", "(address)"),
            "Forwarder": code("Forwarder", "(address)"),
        },
    })
}

fn project(source: &str, recording: &Value) -> Project {
    Project::files(&[("hardhat.config.js", ""), (FILE, source), (RECORDING, &recording.to_string())])
}

fn run(project: &Project, arguments: &str) -> (i32, String) {
    let output = crate::support::executable().args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

fn fuzz(project: &Project, executions: u64) -> String {
    run(
        project,
        &format!(
            "fuzz -v --contract=Locker --workers=1 --seed=1 --executions={executions} --corpus=kept --findings=found"
        ),
    )
    .1
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| text.contains(part)), "{text}");
}

fn with_changed_constructor() -> String {
    SOURCE.replace(
        "logic_) { logic = logic_; }\n    function make",
        "logic_, bool) { logic = logic_; }\n    function make",
    )
}

#[test]
fn a_finding_in_a_recording_lasts_until_its_fix() {
    let project = project(SOURCE, &recording(true));
    let text = fuzz(&project, 6000);
    assert_has(&text, &["take(4242)", RECORDING]);
    let found = Vec::from_iter(fs::read_dir(project.path("found")).unwrap().flatten());
    assert_eq!(found.len(), 1, "no real transaction can make `inspect` fail: {text}");
    let replay = |source: &str| {
        fs::write(project.path(FILE), source).unwrap();
        run(&project, &format!("replay found/{}", found[0].file_name().display()))
    };

    // The proxy gets another address.
    let (code, text) = replay(&SOURCE.replace("fallback() external", "fallback() external payable"));
    assert!(code == 0 && text.contains("still fails"), "{text}");
    assert_has(&fuzz(&project, 1), &["take(4242)"]);

    assert_has(&replay(&with_changed_constructor()).1, &["cannot be replayed", "constructor of `Maker`"]);
    assert_has(&fuzz(&project, 1), &["not replayed", "no longer deploys a `Locker`"]);

    let (code, text) = replay(&SOURCE.replace("assert(amount", "require(amount"));
    assert_eq!(code, 1, "{text}");
}

#[test]
#[cfg(unix)]
fn the_signature_of_a_test_stays_valid_if_a_factory_chooses_another_address() {
    let project = project(SOURCE, &recording(true));
    fuzz(&project, 6000);
    let (code, text) = run(&project, "test found");
    assert_eq!(code, 0, "{text}");
    let forge = || crate::support::forge::forge_test(&project.root(), &["0.8.30"], &["--contracts", "contracts"]);
    let red = forge();
    assert!(matches!(&red.failed[..], [(_, reason)] if reason.contains("assert")), "{}", red.output);
    // The metadata of every contract in the file changes with it.
    fs::write(project.path(FILE), SOURCE.replace("assert(amount", "assert(true || amount")).unwrap();
    let green = forge();
    assert_eq!((green.passed.len(), green.failed.len()), (1, 0), "{}", green.output);
}

#[test]
fn a_shut_contract_without_a_recording_suggests_one() {
    let source =
        "pragma solidity ^0.8.20; contract Locker { function open() external { require(block.chainid == 0); } }";
    let project = Project::files(&[("hardhat.config.js", ""), (FILE, source)]);
    assert_has(&fuzz(&project, 3000), &["never succeeded", "bellwether record -- npx hardhat test"]);
}

#[test]
fn a_changed_constructor_is_named_and_the_rest_is_used() {
    let project = project(&with_changed_constructor(), &recording(false));
    let text = fuzz(&project, 6000);
    assert_has(&text, &["take(4242)", "2 steps of", "`Maker` took `(address)` and now takes `(address,bool)`"]);
    let (code, text) = run(&project, "test found --out=written");
    assert_eq!(code, 0, "{text}");
    assert_has(
        &fs::read_to_string(project.path("written/LockerInRecording.bellwether.t.sol")).unwrap(),
        &["// Signed by "],
    );
}

#[test]
fn an_assertion_that_fails_in_a_fixture_is_reported() {
    let source = SOURCE.replace("(keeper, opensAt) =", "assert(keeper_ == msg.sender); (keeper, opensAt) =");
    assert_has(
        &fuzz(&project(&source, &recording(false)), 1000),
        &["now reverts in the recorded test", "Locker.sol:9"],
    );
}

#[test]
fn an_assertion_that_fails_in_a_recorded_constructor_is_reported() {
    let source = SOURCE.replace("bool isForced;", "bool isForced; constructor() { assert(block.chainid != 31337); }");
    assert_has(&fuzz(&project(&source, &recording(false)), 1000), &["assertion can fail", "Locker.sol:6"]);
}

#[test]
fn code_and_storage_that_a_test_sets_are_replayed() {
    let [logic, proxy, placed] = [0, 2, 9].map(|index| address(0, index));
    let source = SOURCE
        .replace("require(isOpen);", &format!("require(isOpen && address(0x00{}).code.length > 0);", &placed[2..]));
    let mut recording = recording(false);
    let steps = [
        deploy(0, "Locker", &logic, &[]),
        deploy(0, "Forwarder", &proxy, &[&logic]),
        step(0, "set_code", json!({ "address": placed, "code": "0x00" })),
        step(0, "set_storage", json!({ "address": proxy, "slot": "0x2", "value": "0x1" })),
        call(0, &proxy, "take", &["0x1"]),
    ];
    recording["segments"] = json!([{ "fixture": true, "steps": steps }]);
    let text = fuzz(&project(&source, &recording), 3000);
    assert!(!text.contains("`take` never succeeded"), "{text}");
    // No transaction can write the slot, so the assertion behind it is not reported.
    assert_has(&text, &["`unlock` never succeeded", "0 findings", RECORDING]);
}

#[test]
fn an_upgraded_proxy_keeps_the_state_of_its_first_version() {
    let source = format!(
        "{SOURCE}
        contract LockerV2 {{ address keeper; uint opensAt; uint taken;
            function take(uint amount) external {{ require(opensAt > 0); taken = amount; assert(amount != 777); }} }}
        contract Switch {{ uint[100] gap; address admin = msg.sender; address logic; constructor(address first) {{ logic = first; }}
            function upgradeTo(address next) external {{ require(msg.sender == admin); logic = next; }}
            fallback() external {{ (bool ok, bytes memory out) = logic.delegatecall(msg.data);
                if (!ok) assembly {{ revert(add(out, 32), mload(out)) }} }} }}"
    );
    let [first, second, proxy] = [0, 1, 2].map(|index| address(0, index));
    let mut recording = recording(false);
    let steps = [
        deploy(0, "Locker", &first, &[]),
        deploy(0, "Switch", &proxy, &[&first]),
        call(0, &proxy, "initialize", &[ACCOUNTS[1], CODE]),
        deploy(0, "LockerV2", &second, &[]),
        call(0, &proxy, "upgradeTo", &[&second]),
    ];
    let test = json!({ "parent": 0, "name": "takes", "steps": [call(0, &proxy, "take", &["0x1"])] });
    recording["segments"] = json!([{ "fixture": true, "steps": steps }, test]);
    for (name, constructor) in [("LockerV2", "()"), ("Switch", "(address)")] {
        recording["contracts"][name] = json!({ "source": FILE, "name": name, "constructor": constructor });
    }
    let arguments = "fuzz --contract=LockerV2 --workers=1 --seed=1 --executions=3000";
    assert_has(&run(&project(&source, &recording), arguments).1, &["take(777)", RECORDING]);
}

#[test]
fn the_diff_compares_behaviour_in_a_recorded_world() {
    let source = SOURCE.replace("assert(amount != 4242);", "require(amount != 0); opensAt = amount;");
    let project = project(&source, &recording(false));
    for arguments in ["init", "add .", "-c user.name=test -c user.email=test@example.org commit -m locker"] {
        let git = Command::new("git").args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
        assert!(git.status.success(), "{git:?}");
    }
    fs::write(project.path(FILE), source.replace("require(amount != 0); ", "")).unwrap();
    let (code, text) = run(&project, "diff --workers=1 --seed=1 --executions=20000");
    assert!(code == 1 && text.contains("take(0)"), "{text}");
}

#[test]
fn a_huge_recording_is_cut_and_a_damaged_one_is_named() {
    let mut recording = recording(false);
    let transfer = step(41, "call", json!({ "from": ACCOUNTS[0], "to": ACCOUNTS[1] }));
    let steps = recording["segments"][3]["steps"].as_array_mut().unwrap();
    steps.extend(vec![call(41, &address(1, 2), "take", &["0x1"]); 1000].into_iter().chain(vec![transfer; 99_000]));
    let project = project(SOURCE, &recording);
    fs::write(project.path("bellwether-recordings/cut.json"), "{\"format\":1,").unwrap();
    assert_has(&fuzz(&project, 6000), &["take(4242)", "only the first 20000", "not fully used", "cut.json", "damaged"]);
}

#[test]
fn the_editor_underlines_a_finding_of_a_recording_until_its_fix() {
    let project = project(SOURCE, &recording(true));
    let (file, mut client) = (project.path(FILE), Client::open_folder(&project.root(), project.options()));
    let is_it = |it: &Value| it["severity"] == 1 && it["message"].as_str().unwrap().contains("take(4242)");
    while !client.diagnostics(&file).iter().any(is_it) {}

    client.save(&file, &format!("\n{}", SOURCE.replace("fallback() external", "fallback() external payable")));
    while client.diagnostics(&file).into_iter().find(is_it).expect("the finding stays")["range"]["start"]["line"] != 17
    {
    }

    client.save(&file, &SOURCE.replace("assert(amount", "require(amount"));
    while client.diagnostics(&file).iter().any(is_it) {}
    client.shut_down();
}

#[test]
fn a_save_replays_only_the_branches_that_deploy_the_edit() {
    let mut recording = recording(false);
    let branch = json!({ "fixture": true, "steps": [deploy(0, "Dial", &address(9, 0), &[])] });
    recording["segments"].as_array_mut().unwrap().push(branch);
    recording["contracts"]["Dial"] = json!({ "source": "contracts/Dial.sol", "name": "Dial", "constructor": "()" });
    let dial = "pragma solidity ^0.8.20;
        contract Dial { uint n; constructor() { assert(block.chainid != 0); } function turn() external { n++; } }";
    let project = project(SOURCE, &recording);
    project.write("contracts/Dial.sol", dial);
    let mut client = Client::open_folder(&project.root(), project.options());
    let has = |words| move |all: &[Value]| all.iter().any(|it| it["message"].as_str().unwrap().contains(words));
    client.diagnostics_with(&project.path(FILE), "the finding", has("take(4242)"));

    client.save(&project.path("contracts/Dial.sol"), &dial.replace("!= 0", "!= 31337"));
    client.diagnostics_with(&project.path("contracts/Dial.sol"), "the new finding", has("assertion can fail"));
    let log = client.shut_down_while_fuzzing();
    assert_has(&log, &["steps=11 ran=11\n", "steps=11 ran=1\n"]);
    assert!(!log.contains("no longer fails"), "{log}");
}
