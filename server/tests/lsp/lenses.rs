//! Code lenses: their titles, their positions during edits, and their commands.

use crate::client::{Client, profile, project::Project, uri, vscode};
use expect_test::expect;
use serde_json::{Value, json};
use std::path::Path;

const GATE: &str = r#"pragma solidity ^0.8.20;

contract Gate {
    bool open;
    address constant KEEPER = address(uint160(uint256(keccak256("keeper"))));

    function unlock(uint256 key) external {
        if (key == 77) open = true;
    }

    function enter() external view {
        require(msg.sender == KEEPER, "early");
    }

    function leave(uint256 steps) external pure {
        if (steps > 10) assert(steps != 12);
    }
}

contract Never {
    constructor() {
        revert("closed");
    }

    function f() external {}
}

contract Steady {
    uint256 total;

    function add(uint256 amount) external {
        uint256 mode = 1;
        if (amount > 5) total = amount;
        assert(mode == 1);
    }
}
"#;

/// The lenses of a file as `line: title`, with lines from 1 and counts of transactions and evaluations redacted.
pub(crate) fn lenses(client: &mut Client, path: &Path) -> Vec<String> {
    let lenses = client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(path) } }));
    let told = |lens: &Value| {
        let title = lens["command"]["title"].as_str().unwrap();
        let title = match title.strip_suffix(" transactions").and_then(|title| title.rsplit_once("· ")) {
            Some((before, _)) => format!("{before}· … transactions"),
            None => title.to_owned(),
        };
        let title = match title
            .strip_prefix("✓ held ")
            .or(title.strip_prefix("stale: held "))
            .and_then(|rest| rest.split_once(" times"))
        {
            Some((count, _)) => title.replace(count, "…"),
            None => title,
        };
        format!("{}: {title}", lens["range"]["start"]["line"].as_u64().unwrap() + 1)
    };
    let mut lenses: Vec<String> = lenses.as_array().unwrap().iter().map(told).collect();
    lenses.sort_by_key(|lens| lens.split(':').next().unwrap().parse::<usize>().unwrap());
    lenses
}

fn gate() -> Project {
    Project::files(&[("foundry.toml", ""), ("src/Gate.sol", GATE)])
}

#[test]
fn lenses_show_findings_coverage_and_unfuzzed_contracts() {
    let project = gate().given("Gate", "leave(12)");
    let gate = project.path("src/Gate.sol");
    let mut client = Client::start_with_proofs().initialized(&project.root(), project.options());
    client.open(&gate);
    client.diagnostics_with(&gate, "the finding", |shown| shown.len() == 2);
    client.status("quiet");
    expect![[r#"
        3: ✗ 1 finding · fuzzed 87 % of branches · … transactions
        7: no findings · fuzzed 100 % of branches
        11: not reached: every call reverted, the first with revert "early" · fuzzed 50 % of branches
        15: ✗ 1 finding · fuzzed 100 % of branches
        16: ✗ failing
        20: not fuzzed: its constructor always fails
        28: 1 assertion held · fuzzed 75 % of branches · … transactions
        31: 1 assertion held · fuzzed 75 % of branches
        34: ✓ held … times · proved"#]]
    .assert_eq(&lenses(&mut client, &gate).join("\n"));
    client.shut_down_while_fuzzing();
}

#[test]
fn lenses_follow_edits_and_go_stale_on_compile_errors() {
    let project = gate();
    let gate = project.path("src/Gate.sol");
    let mut client = Client::start_with_proofs().initialized(&project.root(), project.options());
    let text = client.open(&gate);
    client.diagnostics_with(&gate, "the finding", |shown| shown.len() == 2);
    client.status("quiet");
    let before = lenses(&mut client, &gate);
    let top = json!({ "line": 1, "character": 0 });
    client.change(&gate, json!([{ "range": { "start": top, "end": top }, "text": "one more\n" }]));
    let moved = |lens: &String| {
        let (line, title) = lens.split_once(':').unwrap();
        format!("{}:{title}", line.parse::<usize>().unwrap() + 1)
    };
    let after: Vec<String> = before.iter().map(moved).collect();
    assert_eq!(lenses(&mut client, &gate), after);
    client.save(&gate, &text.replacen('\n', "\none more\n", 1));
    client.diagnostics_with(&gate, "the error", |shown| shown.iter().any(|said| said["source"] == "solc"));
    let stale = |lens: &String| lens.replacen(": ", ": stale: ", 1).replace("✓ ", "").replace("✗ ", "");
    assert_eq!(lenses(&mut client, &gate), Vec::from_iter(after.iter().map(stale)));
    client.shut_down_while_fuzzing();
}

#[test]
fn after_a_save_each_lens_keeps_its_line_and_text_until_the_new_verdict() {
    let project = gate();
    let gate = project.path("src/Gate.sol");
    let mut client = Client::start_with_proofs().initialized(&project.root(), project.options());
    let text = client.open(&gate);
    client.diagnostics_with(&gate, "the finding", |shown| shown.len() == 2);
    client.status("quiet");
    // While fuzzing is paused, the new build gets no verdicts.
    client.request("workspace/executeCommand", json!({ "command": "bellwether.pause" }));
    let edited = text.replace("amount > 5", "amount > 6");
    client.change(&gate, json!([{ "text": edited }]));
    client.skip_builds();
    client.save(&gate, &edited);
    client.next_build();
    let of_add = |client: &mut Client| lenses(client, &gate).into_iter().find(|it| it.starts_with("31: "));
    let (old, new) = ("31: stale: 1 assertion held · fuzzed 75 % of branches", "31: 1 assertion held");
    client.status("paused");
    assert!(of_add(&mut client).is_some_and(|it| it == old || it.starts_with(new)));
    client.request("workspace/executeCommand", json!({ "command": "bellwether.resume" }));
    crate::client::poll::poll_until("the new verdict", || {
        let lens = of_add(&mut client).expect("the lens stays");
        assert!(lens == old || lens.starts_with(new) || lens.starts_with("31: pending"), "{lens}");
        lens.starts_with(new)
    });
    client.shut_down_while_fuzzing();
}

#[test]
fn a_click_on_the_lens_of_a_finding_shows_it_and_others_explain_their_verdict() {
    let project = gate();
    let gate = project.path("src/Gate.sol");
    let mut client = Client::start_with_proofs().initialized(&project.root(), project.options());
    client.open(&gate);
    let found = client.diagnostics_with(&gate, "the finding", |shown| shown.len() == 2);
    client.status("quiet");
    let lenses = client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(&gate) } }));
    let is_found = |lens: &&Value| lens["command"]["title"].as_str().unwrap().starts_with('✗');
    let (found_here, others): (Vec<&Value>, Vec<&Value>) = lenses.as_array().unwrap().iter().partition(is_found);
    assert_eq!(found_here.len(), 3);
    for lens in others {
        client.request("workspace/executeCommand", lens["command"].clone());
        assert_eq!(client.notification("window/showMessage")["message"], lens["command"]["arguments"][0]);
    }
    let finding = found.iter().find(|said| said["code"] == "assertion").unwrap();
    for lens in found_here {
        client.request("workspace/executeCommand", lens["command"].clone());
        let shown = client.document();
        assert_eq!((&shown["uri"], &shown["selection"]), (&json!(uri(&gate)), &finding["range"]));
    }
    let gone = json!({ "command": "bellwether.showFinding", "arguments": ["0"] });
    let error = client.try_request("workspace/executeCommand", gone).unwrap_err();
    assert_eq!(error["message"], "there is no finding 0 any more");
    client.shut_down_while_fuzzing();
}

#[test]
fn lenses_are_refreshed_only_if_supported_and_enabled() {
    // A contract without uncovered code becomes quiet sooner.
    let source = "pragma solidity ^0.8.20; contract Gate { function open() external {} }";
    let project = Project::files(&[("foundry.toml", ""), ("src/Gate.sol", source)]);
    let gate = project.path("src/Gate.sol");
    let mut able = vscode();
    for (refreshes, switched_on) in [(true, true), (false, true), (true, false)] {
        able["workspace"]["codeLens"]["refreshSupport"] = json!(refreshes);
        let mut options = project.options();
        options["codeLens"] = json!(switched_on);
        let mut client = Client::start();
        client.initialize(able.clone(), Some(&project.root()), options);
        client.notify("initialized", json!({}));
        client.open(&gate);
        client.status("quiet");
        assert_eq!(lenses(&mut client, &gate).is_empty(), !switched_on);
        let asked = client.asked.contains_key("workspace/codeLens/refresh");
        assert_eq!(asked, refreshes && switched_on);
        client.shut_down_while_fuzzing();
    }
}

#[test]
fn lenses_are_offered_to_clients_that_show_them() {
    for (name, offered) in [("vscode", true), ("neovim", true), ("minimal", false)] {
        let mut client = Client::start();
        let answer = client.initialize_as(profile(name), None, json!({}));
        assert_eq!(answer["capabilities"]["codeLensProvider"].is_object(), offered, "{name}");
        client.shut_down();
    }
}
