//! Fork tests, against a real anvil and compared with the real forge.

#![cfg(unix)]

mod node;
mod workspace;

use crate::{
    ci::git,
    client::{Client, vscode},
    support::files::{files, texts},
};
use node::{Fault, KEY, Node};
use serde_json::{Value, json};
use std::{collections::BTreeSet, fs};
use workspace::{FOUNDRY, Run, SETTINGS, Workspace, has_key};

const BUYER: &str = include_str!("Buyer.sol");
const HEAD: &str = "pragma solidity ^0.8.20;\nimport '../src/Interfaces.sol';\nimport {vm} from './Vm.sol';\n";
const STORAGE: &str = "eth_getStorageAt";

/// Each test would pass or fail if missing state were zero, or if it could be caught.
const READERS: &str = "contract ReadTest {
    function test_reads() public { vm.createSelectFork('mainnet', 2); assert(address(MARKET.weth()) != address(0)); }
    function test_catches() public { try this.test_reads() {} catch {} }
    function test_fuzzed(uint8) public { vm.createSelectFork(vm.envString('NODE_URL'), 2); test_reads(); }
}
contract SetUpTest {
    function setUp() public { vm.createSelectFork(vm.rpcUrl('mainnet'), 2); MARKET.weth(); }
    function test_nothing() public {}
}";

fn buyer(node: &Node) -> Workspace {
    Workspace::new(node, &[("src/Buyer.sol", BUYER), ("test/Buyer.t.sol", include_str!("Buyer.t.sol"))])
}

fn fixed_buyer() -> String {
    BUYER.replace(">= msg.value * 9 / 10", "<= out")
}

fn with_tests(node: &Node, source: &str) -> Workspace {
    Workspace::new(node, &[("test/A.t.sol", &format!("{HEAD}{source}"))])
}

/// The planted assertion, which is the only error.
#[track_caller]
fn planted(run: &Run) -> &Value {
    let errors =
        Vec::from_iter(run.json["findings"].as_array().into_iter().flatten().filter(|it| it["severity"] == "error"));
    assert!(matches!(errors[..], [only] if only["file"] == "src/Buyer.sol" && only["line"] == 21), "{}", run.text);
    assert!(errors[0].to_string().contains("chain 1 at block 3"), "{}", run.text);
    errors[0]
}

fn assert_distinct(requests: &[String]) {
    let mut seen = BTreeSet::new();
    assert_eq!(requests.iter().find(|request| !seen.insert(*request)), None);
    assert!(!seen.is_empty());
}

#[test]
#[ignore = "needs anvil"]
fn cheatcodes_match_forge_online_and_offline() {
    let mut node = Node::start();
    let workspace = Workspace::new(&node, &[("test/A.t.sol", include_str!("Cheatcodes.t.sol"))]);
    let ours = workspace.fuzz("--trust");
    assert_distinct(&node.take_requests());
    let mut theirs = workspace.forge();
    assert!(theirs.iter().all(|(name, status)| name.contains("fails") == (status == "failed")), "{theirs:#?}");
    // forge 1.7.1 does not have `vm.rpcJson`.
    theirs.insert("test_rpc_json_fails_only_under_forge()".to_owned(), "passed".to_owned());
    assert_eq!(ours.verdicts(), theirs, "{}", ours.text);

    node.stop();
    fs::remove_dir_all(workspace.home().join(".foundry")).unwrap();
    assert_eq!(workspace.fuzz("--trust").verdicts(), theirs);
}

#[test]
#[ignore = "needs anvil"]
fn a_bug_behind_a_forked_pool_is_found_from_each_source_and_its_test_turns_green() {
    let mut node = Node::start();
    let workspace = buyer(&node);
    workspace.write("finding.json", &planted(&workspace.fuzz("--trust --corpus corpus")).to_string());
    assert_eq!(workspace.run("replay finding.json --trust --trace").code, 0);
    // forge's cache gets only what the project's own test reads.
    assert_eq!(workspace.forge()["test_buy()"], "passed");
    let (forges, aside) = (workspace.home().join(".foundry"), workspace.home().join("aside"));
    fs::rename(&forges, &aside).unwrap();

    let test = "test/Found.t.sol";
    let write_test = || {
        let written = workspace.run(&format!("test finding.json --trust --out {test}"));
        assert!(fs::read_to_string(workspace.path(test)).is_ok_and(|it| it.contains("block 3")), "{}", written.text);
    };
    let failures = || workspace.forge().values().filter(|status| *status == "failed").count();
    write_test();
    assert_eq!(failures(), 1);
    workspace.write("src/Buyer.sol", &fixed_buyer());
    assert_eq!(failures(), 0);
    workspace.write("src/Buyer.sol", BUYER);
    fs::remove_dir_all(&forges).unwrap();

    let state = node.stop();
    let find_again = || {
        fs::remove_file(workspace.path(test)).unwrap();
        workspace.write("finding.json", &planted(&workspace.fuzz("--trust")).to_string());
        write_test();
        // forge cannot fork without a node.
        let verdicts = [&fixed_buyer(), BUYER].map(|source| {
            workspace.write("src/Buyer.sol", source);
            let all = workspace.fuzz("--trust").verdicts();
            String::from_iter(all.into_iter().filter(|it| it.0.contains("_doesNotPanic")).map(|it| it.1))
        });
        assert_eq!(verdicts, ["passed", "failed"]);
        workspace.clear_cache();
    };
    find_again();
    fs::rename(&aside, &forges).unwrap();
    find_again();
    workspace.write(".env", &format!("NODE_URL={}", state.display()));
    find_again();
}

#[test]
#[ignore = "needs anvil"]
fn the_editor_underlines_the_bug_and_a_save_repeats_no_request() {
    let node = Node::start();
    let workspace = buyer(&node);
    let mut client = Client::start_with(|command| workspace.enter(command));
    client.initialize(vscode(), Some(&workspace.path("")), json!({ "trusted": true, "seed": 1, "workers": 1 }));
    let file = workspace.path("src/Buyer.sol");
    let is_underlined = |all: &[Value]| all.iter().any(|it| it["severity"] == 1 && it["range"]["start"]["line"] == 20);
    let save = |client: &mut Client, text: &str| {
        client.change(&file, json!([{ "text": text }]));
        client.save(&file, text);
    };
    client.open(&file);
    client.diagnostics_with(&file, "the assertion", is_underlined);
    client.status_with(|it| it["message"].as_str().is_some_and(|it| it.contains("chain 1 at block 3: ")), "the fork");
    save(&mut client, &fixed_buyer());
    client.diagnostics_with(&file, "no assertion", |all| !is_underlined(all));
    save(&mut client, &BUYER.replace("9 / 10", "8 / 10"));
    client.diagnostics_with(&file, "the assertion again", is_underlined);
    assert!(!has_key(&client.shut_down_while_fuzzing()));
    assert_distinct(&node.take_requests());
}

#[test]
#[ignore = "needs anvil"]
fn a_bad_node_gives_no_verdict_and_a_rate_limit_is_waited_out() {
    let mut node = Node::start();
    let workspace = with_tests(&node, READERS);
    for (method, fault, words) in [
        ("eth_chainId", Fault::Result(json!("0xa")), "is on chain 10"),
        ("eth_chainId", Fault::Status(401), "check the URL and its key"),
        ("eth_getBlockByNumber", Fault::Result(Value::Null), "does not have this block"),
        ("eth_getCode", Fault::Result(json!("")), "invalid answer"),
        ("eth_chainId", Fault::Silence, "raise `fork.timeout`"),
        ("eth_chainId", Fault::Status(429), "lower `fork.requestsPerSecond`"),
        (STORAGE, Fault::Error("missing trie node"), "use an archive node"),
        (STORAGE, Fault::Garbage, "invalid answer"),
        (STORAGE, Fault::Result(json!("")), "invalid answer"),
    ] {
        let timeout = if matches!(fault, Fault::Silence | Fault::Status(429)) { 2 } else { 20 };
        workspace.write("bellwether.toml", &format!("{SETTINGS}timeout = {timeout}"));
        workspace.clear_cache();
        node.fail(method, fault, usize::MAX);
        workspace.fuzz("--trust").assert_all("not-run", words);
        assert!(node.take_requests().len() < 30, "{words}");
    }
    node.fail(STORAGE, Fault::Status(429), 2);
    workspace.fuzz("--trust").assert_all("passed", "of 20000 requests");

    node.stop();
    for file in workspace.cached() {
        fs::write(&file, fs::read_to_string(&file).unwrap().replace("\"value\":\"0xa", "\"value\":\"0x0")).unwrap();
    }
    workspace.fuzz("--trust").assert_all("not-run", "is damaged");
    workspace.clear_cache();
    workspace.fuzz("--trust").assert_all("not-run", "cannot be reached; start it");
}

#[test]
#[ignore = "needs anvil"]
fn slots_and_variables_that_a_test_sets_reach_its_first_fork_as_in_forge() {
    let node = Node::start();
    let source = "contract EarlyTest {
        function test_store() public {
            vm.store(address(MARKET), bytes32(uint256(77)), bytes32(uint256(9)));
            vm.createSelectFork('mainnet', 2);
            assert(vm.load(address(MARKET), bytes32(uint256(77))) == bytes32(uint256(9)) && address(MARKET).code.length > 0);
        }
        function test_variable() public {
            vm.setEnv('LATE_URL', vm.envString('NODE_URL'));
            vm.createSelectFork('late', 2);
            assert(block.number == 2);
        }
    }";
    let workspace = with_tests(&node, source);
    workspace.write("foundry.toml", &FOUNDRY.replace("[profile", "late = '${LATE_URL}'\n[profile"));
    let ours = workspace.fuzz("--trust");
    ours.assert_all("passed", "chain 1 at block 2");
    assert_eq!(ours.verdicts(), workspace.forge());
}

#[test]
#[ignore = "needs anvil"]
fn an_empty_storage_value_is_zero() {
    let node = Node::start();
    let source = "contract EmptyTest {
        function test_zero() public { vm.createSelectFork('mainnet', 2); assert(vm.load(address(MARKET), 0) == 0); }
    }";
    node.fail(STORAGE, Fault::Result(json!("0x")), usize::MAX);
    with_tests(&node, source).fuzz("--trust").assert_all("passed", "chain 1 at block 2");
}

#[test]
#[ignore = "needs anvil"]
fn a_node_gets_requests_only_with_trust_and_within_the_budget() {
    let node = Node::start();
    let workspace = with_tests(&node, READERS);
    workspace.fuzz("").assert_all("not-run", "pass --trust");
    assert!(workspace.run("doctor").text.contains("not contacted"));
    workspace.write(".env", "");
    workspace.fuzz("--trust").assert_all("not-run", "`NODE_URL`");
    assert_eq!(node.take_requests(), [""; 0]);

    workspace.write(".env", &node.variables);
    workspace.write("bellwether.toml", "fork.maxRequests = 4");
    workspace.fuzz("--trust").assert_all("not-run", "raise `fork.maxRequests`");
    assert_eq!(node.take_requests().len(), 4);
    assert!(workspace.run("doctor --trust").text.contains("chain 1 at block 3: 3 of 4 requests"));
}

#[test]
#[ignore = "needs anvil"]
fn random_accounts_do_not_flood_the_node_and_no_transaction_is_sent() {
    let node = Node::start();
    let source = "contract RandomTest {
        function setUp() public { vm.createSelectFork('mainnet', 2); }
        function test_scattered(bytes32 a, bytes32 b, bytes32 c) public { vm.load(address(MARKET), keccak256(abi.encode(a, b, c))); }
        function test_sends() public { vm.rpc('eth_sendRawTransaction', '[\"0x\"]'); }
    }";
    with_tests(&node, source).fuzz("--trust").assert_all("not-run", "most inputs were dropped");
    let requests = node.take_requests();
    assert!(requests.len() < 400 && !requests.concat().contains("send"), "{}", requests.len());
}

#[test]
#[ignore = "needs anvil"]
fn the_search_fetches_no_account_that_it_made_up() {
    let node = Node::start();
    let test = include_str!("Buyer.t.sol")
        .replace("test_buy()", "test_buy(uint64 more)")
        .replace("1 ether", "1 ether + uint256(more)");
    let workspace = Workspace::new(&node, &[("src/Buyer.sol", &fixed_buyer()), ("test/Buyer.t.sol", &test)]);
    workspace.fuzz("--trust --contract BuyerTest").assert_all("passed", "block 3");
    let accounts = Vec::from_iter(node.take_requests().into_iter().filter(|it| it.starts_with("eth_getCode")));
    assert!(accounts.len() <= 8, "{accounts:#?}");
}

#[test]
#[ignore = "needs anvil"]
fn stored_findings_and_inputs_outlast_missing_state() {
    let node = Node::start();
    let workspace = buyer(&node);
    workspace.write("finding.json", &planted(&workspace.fuzz("--trust --corpus corpus")).to_string());
    let stored = || {
        BTreeSet::from_iter(
            texts(&workspace.path("corpus")).into_iter().filter(|it| it.1.contains("BuyerTest")).map(|it| it.0),
        )
    };
    let before = stored();
    // Only the market's slots stay, which `setUp()` reads.
    for file in workspace.cached() {
        let text = fs::read_to_string(&file).unwrap();
        fs::write(
            file,
            Vec::from_iter(text.lines().filter(|it| !it.contains("slot") || it.contains("0x5fbd"))).join("\n"),
        )
        .unwrap();
    }
    node.fail(STORAGE, Fault::Error("missing trie node"), usize::MAX);
    workspace.fuzz("--trust --corpus corpus").assert_all("not-run", "archive node");
    assert!(!before.is_empty() && stored().is_superset(&before), "{before:?} {:?}", files(&workspace.path("corpus")));
    assert_eq!(workspace.run("replay finding.json --trust").code, 2);
}

#[test]
#[ignore = "needs anvil"]
fn flags_and_the_settings_of_each_tool_choose_the_fork() {
    let node = Node::start();
    let (url, holds) = (&node.url, "address(MARKET).code.length > 0 && MARKET.weth().balanceOf(OWNER) == 0");
    let workspace =
        with_tests(&node, &format!("contract ATest {{ function test_it() public view {{ require({holds}); }} }}"));
    workspace.fuzz(&format!("--trust --fork-url {url} --fork-block-number 2")).assert_all("passed", "block 2");
    workspace.fuzz("--trust --fork-url mainnet").assert_all("failed", "Found on a fork of chain 1 at block 3");
    workspace.write("foundry.toml", &format!("{FOUNDRY}eth_rpc_url = '{url}'\nfork_block_number = 2"));
    workspace.fuzz("--trust").assert_all("passed", "block 2");
    workspace.fuzz("").assert_all("not-run", "pass --trust");

    let fork = json!({ "forkModeEnabled": true, "rpcUrl": url, "rpcBlock": 2 });
    let medusa = json!({ "fuzzing": { "chainConfig": { "forkConfig": fork } } }).to_string();
    for (file, text, prefix) in
        [("echidna.yaml", format!("rpcUrl: {url}\nrpcBlock: 2"), "echidna"), ("medusa.json", medusa, "property")]
    {
        let property = format!("function {prefix}_it() public view returns (bool) {{ return {holds}; }}");
        let workspace =
            with_tests(&node, &format!("contract A {{ uint256 n; function poke() public {{ n++; }} {property} }}"));
        workspace.write(file, &text);
        workspace.fuzz("--trust").assert_all("passed", "block 2");
    }
}

#[test]
#[ignore = "needs anvil"]
fn a_key_in_a_header_is_sent_and_one_that_a_dependency_uses_is_masked() {
    let node = Node::start();
    let library = "pragma solidity ^0.8.20; import {vm} from '../../test/Vm.sol';
        function chainOf(string memory url) returns (bytes32) { return bytes32(bytes(vm.rpcJson(url, 'eth_chainId', '[]'))); }";
    let test = format!(
        "{HEAD}import {{chainOf}} from '../lib/chains/Chains.sol'; contract ATest {{
            function test_header() public {{ require(chainOf('mainnet') == '\"0x1\"'); }}
            function test_tells() public {{ string memory url = vm.envString('NODE_URL'); chainOf(url); revert(url); }} }}"
    );
    let workspace = Workspace::new(&node, &[("lib/chains/Chains.sol", library), ("test/A.t.sol", &test)]);
    let endpoint = format!("{{ endpoint = '{}', auth = 'Bearer {KEY}' }}", node.url.replace(KEY, ""));
    workspace.write("foundry.toml", &FOUNDRY.replace("'${NODE_URL}'", &endpoint));
    let run = workspace.fuzz("--trust --corpus corpus");
    assert!(run.verdicts().values().eq(["passed", "failed"]) && run.text.contains("/redacted-"), "{}", run.text);
}

#[test]
#[ignore = "needs anvil"]
fn fleet_records_hold_no_key() {
    let node = Node::start();
    let source = "contract ATest {
        string[] public fixtureUrl;
        function setUp() public { vm.createSelectFork('mainnet', 2); fixtureUrl.push(vm.rpcUrl('mainnet')); }
        function test_url(string calldata url) public view { require(sha256(bytes(url)) != sha256(bytes(fixtureUrl[0]))); }
    }";
    let workspace = with_tests(&node, source);
    workspace.fuzz("--trust --join shared").assert_all("failed", "block 2");
    let records = String::from_iter(texts(&workspace.path("shared")).into_values());
    assert!(records.contains("/redacted-") && !has_key(&records), "{records}");
}

#[test]
#[ignore = "needs anvil"]
fn the_behaviour_diff_runs_on_the_fork() {
    let node = Node::start();
    let workspace = buyer(&node);
    workspace.write("src/Buyer.sol", &fixed_buyer());
    for arguments in [&["init"][..], &["add", "."], &["commit", "-m", "first"]] {
        git(&workspace.path(""), arguments);
    }
    workspace.write("src/Buyer.sol", &fixed_buyer().replace("997", "999"));
    let run = workspace.run("diff --trust --workers 1 --seed 1 --executions 4000");
    assert!(run.code == 1 && run.text.contains("UniswapV2: K"), "{}", run.text);

    workspace.clear_cache();
    node.fail(STORAGE, Fault::Error("missing trie node"), usize::MAX);
    let run = workspace.run("diff --trust --strict --workers 1 --seed 1 --executions 1000");
    assert!(run.code != 0 && run.text.contains("archive node") && run.text.contains("Not checked"), "{}", run.text);
}

#[test]
#[ignore = "needs anvil"]
fn a_websocket_node_serves_like_an_http_one() {
    let node = Node::start();
    let workspace = with_tests(&node, READERS);
    workspace.write(".env", &format!("NODE_URL=ws://{}/?key={KEY}", node.address()));
    workspace.fuzz("--trust").assert_all("passed", "block 2");
}

#[test]
#[ignore = "needs anvil"]
fn a_precompile_of_another_chain_is_not_run_unless_it_is_mocked() {
    let node = Node::start();
    // Arbitrum's nodes return this code for their precompiles.
    let source = "contract ATest {
        function setUp() public { vm.createSelectFork('mainnet', 2); vm.etch(address(0x64), hex'fe'); }
        function test_calls() public view { (bool ok,) = address(0x64).staticcall(hex'a3b1b31d'); require(ok); }
        function test_mocks() public { vm.mockCall(address(0x64), bytes(''), abi.encode(1)); test_calls(); }
    }";
    let run = with_tests(&node, source).fuzz("--trust");
    assert!(
        run.verdicts().values().eq(["not-run", "passed"]) && run.text.contains("0x64, a precompile"),
        "{}",
        run.text
    );
}
