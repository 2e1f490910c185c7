//! A save in the editor: its timeline, the work that it reuses, and saves that come too fast or find damaged files.

use crate::{
    client::{Client, project::Project, uri},
    support::poll::poll_until,
};
use serde_json::{Value, json};
use std::{fs, path::Path};

const FILE: &str = "src/Till.sol";
const TILL: &str = "pragma solidity ^0.8.20;
contract Till { function fee() external pure returns (uint) { return 1; } }";
const TEST: &str = "pragma solidity ^0.8.20; import '../src/Till.sol';
contract TillTest { Till till = new Till(); function test_fee() public view { require(till.fee() == 1); } }";
/// Its world has a dependency, so it is ranked.
const SHOP: &str = "pragma solidity ^0.8.20;
contract Coin { uint public supply; function mint(uint8 n) external { supply += n; } }
contract Shop {
    Coin coin; uint sales;
    constructor(Coin coin_) { coin = coin_; }
    function sell(uint8 n) external { coin.mint(n); sales++; assert(n != 7); }
}";

fn till() -> Project {
    Project::files(&[("foundry.toml", ""), (FILE, TILL), ("test/Till.t.sol", TEST)])
}

fn with_fee(fee: &str) -> String {
    TILL.replace("return 1", &format!("return {fee}"))
}

fn states(client: &mut Client) -> Vec<Value> {
    let tests = client.request("bellwether/tests", json!({}));
    tests["tests"].as_array().unwrap().iter().map(|test| test["state"].clone()).collect()
}

/// Waits until `count` tests are in a state. Until then, each must be in that state or pending.
#[track_caller]
fn wait_for(client: &mut Client, count: usize, state: &str) {
    poll_until(state, || {
        let states = states(client);
        assert!(states.iter().all(|it| it == state || it == "pending"), "not {state}: {states:?}");
        states == vec![state; count]
    });
}

fn wait_for_assertion(client: &mut Client, path: &Path, call: &str) {
    let is_it = |it: &Value| it["severity"] == 1 && it["message"].as_str().unwrap().contains(call);
    client.diagnostics_with(path, call, |shown| shown.iter().any(is_it));
}

/// Rewrites the files under a folder. Returns their number.
fn damage(folder: &Path, change: &dyn Fn(Vec<u8>) -> Vec<u8>) -> usize {
    let each = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).map(|path| match path.is_dir() {
        true => damage(&path, change),
        false => fs::write(&path, change(fs::read(&path).unwrap())).map(|()| 1).unwrap(),
    });
    each.sum()
}

/// Starts a server whose compiler runs a shell command before it exits, and has no stored outputs.
#[cfg(unix)]
fn with_delayed_solc(project: &Project, capabilities: Value, delay: &str) -> Client {
    use std::os::unix::fs::PermissionsExt;
    let version = crate::client::project::newest_compiler().0;
    let real = crate::support::forge::solc_executable(version.split('+').next().unwrap());
    let solc = project.path("solc.sh");
    project.write("solc.sh", &format!("#!/bin/sh\n{real:?} \"$@\"\n{delay}\n"));
    fs::set_permissions(&solc, fs::Permissions::from_mode(0o755)).unwrap();

    let mut options = project.options();
    options["solc"] = json!(solc);
    options["trusted"] = json!(true);
    let mut client = Client::start_with(|command| _ = command.env_remove("BELLWETHER_SOLC_OUTPUTS"));
    client.initialize(capabilities, Some(&project.root()), options);
    client.notify("initialized", json!({}));
    client
}

#[cfg(unix)]
#[test]
fn the_log_has_a_timeline_that_sets_solc_apart() {
    let project = till();
    // On a busy machine, a quick compiler can answer before the server waits for it.
    let mut client = with_delayed_solc(&project, crate::client::vscode(), "sleep 1");
    wait_for(&mut client, 1, "passed");
    client.save(&project.path(FILE), &with_fee("2"));
    wait_for(&mut client, 1, "failed");
    let log = client.shut_down_while_fuzzing();
    for answer in ["build", "finding", "tests"] {
        let line = log.split_once(": saved ").and_then(|it| it.1.split_once(&format!("timeline until={answer} ")));
        let fields = line.expect(&log).1.lines().next().unwrap().split(' ').map(|it| it.split_once('=').unwrap());
        let times: std::collections::BTreeMap<_, u64> =
            fields.map(|(name, it)| (name, it.replace("ms", "").parse().unwrap())).collect();
        assert!(times.keys().eq(&["analysis", "compile", "link", "own", "plan", "replay", "solc", "tests", "total"]));
        assert!(times["solc"] > 0 && times["total"] - times["solc"] - times["own"] <= 1, "{times:?}");
        assert!(times["compile"] + times["link"] + times["plan"] <= times["own"], "{times:?}");
    }
    let shares = log.rsplit_once("timeline shares cpu=").expect(&log).1.lines().next().unwrap();
    let shares =
        Vec::from_iter(shares.split(' ').skip(1).map(|field| field.trim_end_matches('%').split_once('=').unwrap()));
    assert!(shares.iter().map(|(name, _)| name).eq(&[
        "edit",
        "diff",
        "tests",
        "experiments",
        "replay",
        "findings",
        "plan",
        "analysis",
        "compile",
        "other",
        "server"
    ]));
    let sum: u64 = shares.iter().map(|(_, percent)| percent.parse::<u64>().unwrap()).sum();
    assert!((96..=104).contains(&sum), "{shares:?}");
}

#[test]
fn a_restart_reuses_plans_unless_they_are_damaged() {
    let project = Project::files(&[("foundry.toml", ""), (FILE, SHOP)]);
    let searches = || {
        let mut client = Client::open_folder(&project.root(), project.options());
        wait_for_assertion(&mut client, &project.path(FILE), "sell(7)");
        client.shut_down_while_fuzzing().contains("world rehearsed")
    };
    assert_eq!([searches(), searches()], [true, false]);
    let plans = bellwether_source::compile::project_folder(&project.cache(), &project.root()).join("plans");
    let still_json = |bytes| String::from_utf8(bytes).unwrap().replace("true", "false").into_bytes();
    assert_eq!(damage(&plans, &still_json), 2);
    assert_eq!([searches(), searches()], [true, false]);
}

#[test]
fn an_edited_world_is_carried_over_and_planned_afresh_later() {
    let project = Project::files(&[("foundry.toml", ""), (FILE, SHOP)]);
    let (mut client, shop) = (Client::open_folder(&project.root(), project.options()), project.path(FILE));
    wait_for_assertion(&mut client, &shop, "sell(7)");
    let plans = bellwether_source::compile::project_folder(&project.cache(), &project.root()).join("plans");
    fs::remove_dir_all(&plans).unwrap();
    // The planner's own call of `sell` now reverts.
    client.save(&shop, &SHOP.replace("assert(n != 7)", "assert(n != 93); require(n == 94)"));
    wait_for_assertion(&mut client, &shop, "sell(93)");
    poll_until("the new plan", || plans.exists());
    let log = client.shut_down_while_fuzzing();
    let (before, after) = log.split_once(": saved ").unwrap().1.split_once(": turned ").unwrap();
    assert!(!before.contains("world rehearsed") && after.contains("world rehearsed"), "{log}");
}

#[test]
fn saving_on_every_key_never_shows_an_earlier_verdict() {
    let project = till();
    let (mut client, till) = (Client::open_folder(&project.root(), project.options()), project.path(FILE));
    client.open(&till);
    wait_for(&mut client, 1, "passed");
    let typed = "20 + 3 * (4 - 1) - 28";
    for end in 1..=typed.len() {
        let text = with_fee(&typed[..end]);
        client.change(&till, json!([{ "text": text }]));
        client.save(&till, &text);
        client.notify("workspace/didChangeWatchedFiles", json!({ "changes": [{ "uri": uri(&till), "type": 2 }] }));
        std::thread::sleep(std::time::Duration::from_millis(60));
        assert!(end == typed.len() || states(&mut client) != ["passed"], "{text}");
    }
    wait_for(&mut client, 1, "passed");
    client.shut_down_while_fuzzing();
}

#[test]
#[ignore = "a load test"]
fn two_thousand_tests_follow_an_edit_while_requests_are_answered() {
    let tests = String::from_iter((0..100).map(|at| format!("function test_{at}() public view {{ check(); }}\n")));
    let suites = String::from_iter((0..20).map(|at| format!("contract Suite{at} is Base {{}}\n")));
    let check = "Till till = new Till(); function check() internal view { require(till.fee() > 0); }";
    let project = till();
    let head = TEST.lines().next().unwrap();
    project.write("test/Many.t.sol", &format!("{head}\nabstract contract Base {{ {check}\n{tests}}}\n{suites}"));
    let mut client = Client::open_folder(&project.root(), project.options());
    client.status_with(|status| status["tests"]["passed"] == 2_001, "all tests");
    client.save(&project.path(FILE), &with_fee("2"));
    let states = states(&mut client);
    assert!(states.len() == 2_001 && states[2_000] != "passed");
    client.status_with(|it| it["tests"]["passed"] == 2_000 && it["tests"]["failed"] == 1, "the broken test");
    client.shut_down_while_fuzzing();
}

#[cfg(unix)]
#[test]
fn a_branch_switch_during_a_compilation_discards_its_verdicts() {
    for watches_files in [true, false] {
        let project = till();
        let gate = project.path("gate");
        let waits = project.path("waits");
        let wait = format!("while [ -e {gate:?} ]; do : >{waits:?}; sleep 0.05; done");
        let mut capabilities = crate::client::vscode();
        capabilities["workspace"]["didChangeWatchedFiles"]["dynamicRegistration"] = json!(watches_files);
        let mut client = with_delayed_solc(&project, capabilities, &wait);
        wait_for(&mut client, 1, "passed");

        fs::write(&gate, "").unwrap();
        client.save(&project.path(FILE), &with_fee("2"));
        poll_until("the compiler", || waits.exists());
        // The test fails on the code that is being compiled, and passes on the other branch.
        for (file, text) in [(FILE, TILL), ("test/Till.t.sol", &TEST.replace("test_fee", "test_of_the_branch"))] {
            if watches_files { client.send_changed(&project.path(file), text) } else { project.write(file, text) }
        }
        assert_eq!(states(&mut client), ["pending"]);
        fs::remove_file(&gate).unwrap();
        wait_for(&mut client, 1, "passed");
        assert_eq!(client.request("bellwether/tests", json!({}))["tests"][0]["name"], "test_of_the_branch");
        let log = client.shut_down_while_fuzzing();
        assert!(!log.contains("until=finding"), "{log}");
    }
}

#[test]
fn a_stale_or_damaged_compile_cache_gives_no_verdict() {
    let project = till();
    let run = |fee, state, is_damaged| {
        project.write(FILE, &with_fee(fee));
        let mut client = Client::open_folder(&project.root(), project.options());
        wait_for(&mut client, 1, state);
        if is_damaged {
            client.wait_for_complaint("damaged; it is compiled again");
        }
        client.request("shutdown", Value::Null);
        client.exit_while_fuzzing();
    };
    run("1", "passed", false);
    run("2", "failed", false);
    let build = bellwether_source::compile::project_folder(&project.cache(), &project.root()).join("build");
    assert!(damage(&build, &|bytes| bytes[..bytes.len() / 2].to_vec()) >= 3);
    run("1", "passed", true);
}
