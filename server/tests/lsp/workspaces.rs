//! What the server fuzzes: folders, single files, the focus, targets and pauses.

use crate::client::{
    Client,
    poll::poll_until,
    project::{Project, place, position, replacement},
    uri, vscode,
};
use serde_json::{Value, json};

#[test]
fn show_targets_toggles_hints_and_a_save_clears_them() {
    let source = "pragma solidity ^0.8.20;
contract Gate {
    function enter(uint256 key) external pure returns (uint256 room) {
        if (keccak256(abi.encode(key)) == bytes32(uint256(1))) {
            room = 2;
        }
    }
}
";
    let project = Project::files(&[("foundry.toml", ""), ("src/Gate.sol", source)]);
    let gate = project.path("src/Gate.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&gate);
    // Without targets, the command would only show a message.
    client.status_with(|status| status["targets"]["open"].as_u64() > Some(0), "targets of the first build");
    let (change, saved) = replacement(source, "room = 2;", "room = 3;");
    client.change(&gate, change);
    client.save(&gate, &saved);

    let toggle = |client: &mut Client| {
        client.request("workspace/executeCommand", json!({ "command": "bellwether.showTargets" }));
    };
    toggle(&mut client);
    let is_target =
        |shown: &[Value]| matches!(shown, [only] if only["range"]["start"] == position(&saved, "room = 3;"));
    let target = client.diagnostics_with(&gate, "the changed line as a target", is_target).remove(0);
    for (field, value) in [
        ("severity", json!(4)),
        ("source", json!("bellwether")),
        ("code", json!("target")),
        ("message", json!("not reached yet")),
    ] {
        assert_eq!(target[field], value, "{target}");
    }
    let status = client.status_with(|status| status["targets"]["open"] == 1, "one open target");
    assert_eq!(status["findings"], 0, "a target is no finding");
    toggle(&mut client);
    assert_eq!(client.diagnostics(&gate), [] as [Value; 0]);
    toggle(&mut client);
    assert_eq!(client.diagnostics(&gate), [target]);
    client.save(&gate, &saved);
    assert_eq!(client.diagnostics(&gate), [] as [Value; 0]);
    client.shut_down();
}

#[test]
fn the_focus_is_guessed_until_the_client_reports_it() {
    // Identical contracts would be treated as copies, and share their findings.
    let source = |name: &str, function: &str| {
        format!(
            "pragma solidity ^0.8.20; contract {name} {{ function {function}() external pure {{ assert(false); }} }}"
        )
    };
    let sources = [source("A", "f"), source("B", "g")];
    let project = Project::files(&[("foundry.toml", ""), ("src/A.sol", &sources[0]), ("src/B.sol", &sources[1])]);
    let (a, b) = (project.path("src/A.sol"), project.path("src/B.sol"));
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&a);
    client.open(&b);
    for path in [&a, &b] {
        assert_eq!(client.diagnostics(path).len(), 1);
    }
    client.notify("bellwether/activeEditor", json!({ "uri": uri(&a) }));
    client.request("textDocument/hover", place(&b, &json!({ "line": 0, "character": 0 })));
    client.save(&b, &sources[1].replace("assert(false)", "assert(true)"));
    assert_eq!(client.diagnostics(&b), [] as [Value; 0]);
    // A null URI clears the focus.
    client.notify("bellwether/activeEditor", json!({ "uri": null }));
    client.save(&a, &sources[0].replace("assert(false)", "assert(true)"));
    assert_eq!(client.diagnostics(&a), [] as [Value; 0]);
    let log = client.shut_down();
    let focus: Vec<&str> = log.lines().filter_map(|line| Some(line.split_once("focus looked=")?.1)).collect();
    let last = |focus: &str| focus.ends_with("changed=\"A.sol\"");
    // The first build may end before both files are open.
    let mut before_save = focus.iter().take_while(|it| !it.ends_with("changed=\"B.sol\""));
    assert!(before_save.any(|it| it.starts_with("\"B.sol\"")), "guessed: {focus:#?}");
    assert!(focus.contains(&"\"A.sol\" changed=\"B.sol\""), "told: {focus:#?}");
    assert!(focus.last().is_some_and(|it| it.starts_with("\"-\"") && last(it)), "nothing: {focus:#?}");
}

/// The number of fuzzing threads of a process, if `/proc` exists.
fn fuzzing_threads(process: u32) -> Option<usize> {
    let threads = std::fs::read_dir(format!("/proc/{process}/task")).ok()?.flatten();
    let names = threads.filter_map(|thread| std::fs::read_to_string(thread.path().join("comm")).ok());
    Some(names.filter(|name| name.starts_with("fuzz-")).count())
}

#[test]
fn each_project_of_a_workspace_is_fuzzed_until_its_folder_is_closed() {
    let source = |name: &str| {
        format!("pragma solidity ^0.8.20; contract {name} {{ function f() external pure {{ assert(false); }} }}")
    };
    let project = Project::files(&[
        ("one/foundry.toml", ""),
        ("two/bellwether.toml", "colour = 1\n"),
        ("src/Loose.sol", &source("Loose")),
    ]);
    project.write("one/src/One.sol", &source("One"));
    project.write("two/Two.sol", &source("Two"));
    let mut client = Client::open_folder(&project.root(), project.options());
    let (one, two, toml) =
        (project.path("one/src/One.sol"), project.path("two/Two.sol"), project.path("two/bellwether.toml"));
    assert_eq!(client.diagnostics(&one).len(), 1);
    assert_eq!(client.diagnostics(&two).len(), 1);
    assert!(client.diagnostics(&toml)[0]["message"].as_str().unwrap().contains("`colour`"));
    // Two projects that each ask for one worker share it.
    poll_until("one thread", || fuzzing_threads(client.process_id()).is_none_or(|threads| threads == 1));

    let folder = json!({ "uri": uri(&project.root()), "name": "workspace" });
    client.notify("workspace/didChangeWorkspaceFolders", json!({ "event": { "added": [], "removed": [folder] } }));
    for path in [one, two, toml] {
        assert_eq!(client.diagnostics(&path), [] as [Value; 0]);
    }
    client.shut_down();
}

#[test]
fn a_file_without_a_workspace_is_fuzzed_when_it_is_opened() {
    let project = Project::files(&[(
        "A.sol",
        "pragma solidity ^0.8.20; contract A { function f(uint8 n) external pure { assert(n != 7); } }",
    )]);
    project.write("Other.sol", "pragma solidity ^0.8.20; contract B { function f() external pure { assert(false); } }");
    let mut client = Client::start();
    client.initialize(vscode(), None, project.options());
    client.notify("initialized", json!({}));
    client.open(&project.path("A.sol"));
    assert_eq!(client.diagnostics(&project.path("A.sol"))[0]["message"], "assertion can fail: f(7)");
    client.shut_down();
}

#[test]
fn pause_and_resume_update_the_status() {
    let project = Project::fixture("vault");
    let mut client = Client::start_with_plateau(100_000_000).initialized(&project.root(), project.options());
    let vault = project.path("src/Vault.sol");
    client.diagnostics(&vault);
    client.request("workspace/executeCommand", json!({ "command": "bellwether.pause" }));
    client.status("paused");
    client.request("workspace/executeCommand", json!({ "command": "bellwether.resume" }));
    let status = client.status("fuzzing");
    assert_eq!((&status["contracts"], &status["findings"]), (&json!(2), &json!(1)));
    assert!(client.try_request("workspace/executeCommand", json!({ "command": "rm" })).is_err());
    client.shut_down();
}
