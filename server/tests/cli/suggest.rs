//! `bellwether suggest`.

use crate::{client::project::Project, support::search::search_until};
use serde_json::Value;
use std::{fs, path::Path};

const BANK: &str = "pragma solidity ^0.8.20;
contract Bank {
    uint256 constant MOST = 5e20;
    address private boss = msg.sender;
    uint256 private fee;
    uint256 private booked;
    uint256 private unused;
    mapping(address => uint256) private held;
    function setFee(uint256 next) external { require(msg.sender == boss && next <= MOST); fee = next; }
    function waive() external { require(msg.sender == boss); fee = 0; }
    function deposit() external payable { held[msg.sender] += msg.value; booked += msg.value; }
    function withdraw(uint256 amount) external { held[msg.sender] -= amount; booked -= amount; payable(msg.sender).transfer(amount); }
    function quote(uint64 n) external view returns (uint256) { return n + fee; }
    function guess(uint64 n) external pure returns (uint256) { return n; }
    function act(uint64 n) external returns (uint256) { unused = 0; return n + fee; }
}
";

fn run(folder: &Path, arguments: &[&str]) -> (i32, String) {
    run_for(6_000, folder, arguments)
}

fn run_for(executions: u64, folder: &Path, arguments: &[&str]) -> (i32, String) {
    let mut command = crate::support::executable();
    command.args(arguments).args(["--executions", &executions.to_string(), "--workers", "1", "--seed", "1"]);
    let output = command.current_dir(folder).output().unwrap();
    let text = if output.stdout.is_empty() { output.stderr } else { output.stdout };
    (output.status.code().unwrap(), String::from_utf8(text).unwrap())
}

/// The annotations, each with its line.
fn suggested(folder: &Path, source: &str) -> Vec<(u64, String)> {
    suggested_after(6_000, folder, source)
}

fn suggested_after(executions: u64, folder: &Path, source: &str) -> Vec<(u64, String)> {
    fs::write(folder.join("Bank.sol"), source).unwrap();
    let (code, text) = run_for(executions, folder, &["suggest", "--format", "json"]);
    assert_eq!((code, fs::read_to_string(folder.join("Bank.sol")).unwrap().as_str()), (0, source), "{text}");
    let report: Value = serde_json::from_str(&text).unwrap();
    let suggestions = report["suggestions"].as_array().unwrap().iter();
    suggestions.map(|it| (it["line"].as_u64().unwrap(), it["annotation"].as_str().unwrap().to_owned())).collect()
}

#[test]
fn valid_annotations_are_suggested_once_and_catch_a_bug() {
    let folder = tempfile::tempdir().unwrap();
    let found = search_until(|count| suggested_after(count, folder.path(), BANK), |found| found.len() >= 5);
    assert_eq!(
        Vec::from_iter(found.iter().map(|(line, text)| (*line, text.as_str()))),
        [
            (2, "#invariant sum(held) == booked;"),
            (2, "#invariant address(this).balance >= booked;"),
            (2, "#invariant fee <= MOST;"),
            (2, "#if_succeeds fee != old(fee) ==> msg.sender == old(boss);"),
            (15, "#if_succeeds $result == old(this.quote(n));"),
        ]
    );
    let above = |line| found.iter().filter(move |it| it.0 == line).map(|it| format!("/// {}\n", it.1));
    let accepted = String::from_iter((1..).zip(BANK.lines()).flat_map(|(at, it)| above(at).chain([format!("{it}\n")])));
    assert_eq!(suggested(folder.path(), &accepted), []);
    let (_, text) = run(folder.path(), &["fuzz"]);
    assert!(text.contains("annotations: 5 of 5 held"), "{text}");

    fs::write(folder.path().join("Bank.sol"), accepted.replace("booked -= amount;", "")).unwrap();
    let (code, text) = run(folder.path(), &["fuzz"]);
    assert!(code == 1 && text.contains("error[annotation]"), "{text}");
}

#[test]
fn broken_properties_are_not_suggested() {
    let folder = tempfile::tempdir().unwrap();
    let broken =
        BANK.replace("booked -= amount;", "").replace("msg.sender == boss && next <= MOST", "next <= MOST + 1");
    let found = Vec::from_iter(suggested(folder.path(), &broken).into_iter().map(|it| it.1)).join("\n");
    assert!(found.contains("sum(held) <= booked") && found.contains("balance >= sum(held)"), "{found}");
    assert!(
        ["== booked", ">= booked", "boss", "<= MOST;", "old(unused)"].iter().all(|it| !found.contains(it)),
        "{found}"
    );
}

const POOL: &str = "pragma solidity ^0.8.20;
interface IERC20 {
    function balanceOf(address) external view returns (uint256);
    function transfer(address, uint256) external returns (bool);
    function transferFrom(address, address, uint256) external returns (bool);
}
contract Pool {
    IERC20 private immutable _coin;
    uint256 storedIndex; uint256 staked;
    mapping(address => uint256) paidIndex; mapping(address => uint256) stakes;
    constructor(IERC20 asset) { _coin = asset; }
    modifier accrues { storedIndex += 1000; paidIndex[msg.sender] = storedIndex; _; }
    function stake(uint64 n) external accrues { stakes[msg.sender] += n; staked += n; require(_coin.transferFrom(msg.sender, address(this), n)); }
    function leave(uint64 n) external accrues { stakes[msg.sender] -= n; staked -= n; require(_coin.transfer(msg.sender, n)); }
}
";

#[test]
fn amounts_are_summed_and_checkpoints_are_not() {
    let found = suggested(tempfile::tempdir().unwrap().path(), POOL);
    let expected = [
        "#invariant sum(stakes) == staked;",
        "#invariant _coin.balanceOf(address(this)) >= staked;",
        "#if_succeeds storedIndex >= old(storedIndex);",
    ];
    assert_eq!(Vec::from_iter(found.into_iter().map(|it| it.1)), expected);
}

#[test]
fn shares_are_not_compared_with_assets_and_a_total_that_can_fall_is_not_monotonic() {
    let source = "pragma solidity ^0.8.20;
    contract Vault {
        uint256 shares; uint256 price = 1; mapping(address => uint256) held;
        function buy() external payable { held[msg.sender] += msg.value / price; shares += msg.value / price; }
        function give(address to) external payable { held[to] += msg.value / price; shares += msg.value / price; }
        function reprice() external { price = 2; }
        function burn(bytes calldata key) external { require(keccak256(key) == 0); held[msg.sender] -= 1; shares -= 1; }
    }";
    assert_eq!(
        suggested(tempfile::tempdir().unwrap().path(), source),
        [(2, "#invariant sum(held) == shares;".to_owned())]
    );
}

#[test]
fn the_annotation_in_a_hint_is_valid_as_written() {
    let fuzzed = |source: &str, options: &[&str]| {
        let entry = format!("corpus/1/Pool-5f7df261e988/corpus/{:032}.json", 0);
        let project = Project::files(&[("Pool.sol", source), (&entry, include_str!("leaking_pool.json"))]);
        let mut command = crate::support::executable();
        command.args(["fuzz", "--workers=1", "--seed=1", "--executions=10", "--corpus=corpus"]).args(options);
        String::from_utf8(command.current_dir(project.root()).output().unwrap().stdout).unwrap()
    };
    let leaking = POOL.replace("transfer(msg.sender, n)", "transfer(msg.sender, n + n / 8)");
    let folded = fuzzed(&leaking, &[]);
    assert!(folded.contains("information: 1 hint about a rule") && !folded.contains("#invariant"), "{folded}");
    let text = fuzzed(&leaking, &["-v"]);
    let comment = text.split('`').find(|it| it.starts_with("/// #invariant _coin.")).expect(&text);
    let text = fuzzed(&leaking.replace("contract Pool", &format!("{comment}\ncontract Pool")), &[]);
    assert!(text.contains("invariant can be broken") && !text.contains("invalid"), "{text}");
}

#[test]
fn a_project_without_a_contract_exits_with_2_and_a_remedy() {
    let folder = tempfile::tempdir().unwrap();
    for (source, remedy) in [("interface I {}", "no deployable contract"), ("contract {", "fix that first")] {
        fs::write(folder.path().join("A.sol"), format!("pragma solidity ^0.8.20;\n{source}")).unwrap();
        let (code, text) = run(folder.path(), &["suggest"]);
        assert!(code == 2 && text.contains(remedy), "{text}");
    }
}

#[test]
fn an_account_that_only_later_becomes_a_token_is_no_asset() {
    let source = "pragma solidity ^0.8.20;
interface IERC20 {
    function balanceOf(address) external view returns (uint256);
    function transfer(address, uint256) external returns (bool);
    function transferFrom(address, address, uint256) external returns (bool);
}
contract Silo {
    address public keeper = msg.sender;
    IERC20 public immutable grain;
    uint256 total;
    constructor(IERC20 token) { grain = token; }
    function handOver() external { keeper = address(grain); }
    function put(uint64 amount) external { total += amount; grain.transferFrom(msg.sender, address(this), amount); }
    function take(uint64 amount) external { total -= amount; grain.transfer(msg.sender, amount); }
}";
    let found = suggested(tempfile::tempdir().unwrap().path(), source);
    let assets = Vec::from_iter(found.iter().map(|(_, text)| text).filter(|text| text.contains("balanceOf")));
    assert_eq!(assets, ["#invariant grain.balanceOf(address(this)) >= total;"]);
}
