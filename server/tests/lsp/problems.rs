//! The list of problems: acceptances, several projects, many problems, and the tests that cover or need something.

use crate::{
    behaviour::{action, git},
    client::{Client, poll::poll_until, project::Project, uri},
    lenses::lenses,
};
use serde_json::{Value, json};
use std::fs;

const DIAL: &str = "pragma solidity ^0.8.20;
contract Dial {
    uint8 public position;
    function turn(uint8 to) external {
        position = to;
        assert(to != 7);
    }
    function lock(bytes32 key) external {
        require(sha256(abi.encode(key)) == 0, 'wrong key');
        position = 0;
    }
}
";

fn test_file(functions: &str) -> String {
    format!(
        "pragma solidity ^0.8.20;
import '../src/Dial.sol';
interface Vm {{ function envUint(string calldata) external returns (uint256); function expectRevert() external; }}
contract DialTest {{
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    Dial dial = new Dial();
    {functions}
}}"
    )
}

fn tests(client: &mut Client) -> Vec<Value> {
    client.request("bellwether/tests", json!({}))["tests"].as_array().unwrap().clone()
}

fn execute(client: &mut Client, command: &str) {
    client.request("workspace/executeCommand", json!({ "command": command }));
}

#[test]
fn one_acceptance_covers_the_hints_of_an_edit_and_one_undo_deletes_it() {
    let source = "pragma solidity ^0.8.20;
contract Tickets {
    mapping(address => uint256) public bought;
    function buy(uint256 count, uint256 price) external {
        require(count > 0, 'too few');
        require(price == count, 'wrong price');
        bought[msg.sender] = count;
    }
}
";
    let project = Project::files(&[("Tickets.sol", source), ("bellwether.toml", "")]);
    ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
    let (file, edited) = (project.path("Tickets.sol"), source.replace("count > 0", "count >= 10"));
    project.write("Tickets.sol", &edited);
    let mut options = project.options();
    options["diff.enabled"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    client.ignores_offers = true;
    client.open(&file);
    let range = client.diagnostics_with(&file, "the hint", |shown| shown.len() == 1)[0]["range"].clone();
    client.status("quiet");

    let accept = action(&mut client, &file, &range, "Accept this change…");
    client.request("workspace/executeCommand", accept["command"].clone());
    project.apply(&client.edit());
    let accepted = fs::read_to_string(&file).unwrap().replace("<why this is intended>", "sold in tens");
    client.change(&file, json!([{ "text": accepted }]));
    client.save(&file, &accepted);
    client.status_with(|status| status["hasAcceptedBehaviour"] == true && status["state"] == "quiet", "the acceptance");
    assert_eq!(client.published[&uri(&file)], [] as [Value; 0]);

    execute(&mut client, "bellwether.undoAcceptance");
    project.apply(&client.edit());
    assert_eq!(fs::read_to_string(&file).unwrap(), edited);
    client.shut_down_while_fuzzing();
}

#[test]
fn each_folder_has_its_settings_and_its_name_until_it_is_removed() {
    let project = Project::files(&[]);
    for name in ["east", "west"] {
        project.write(&format!("{name}/foundry.toml"), "");
        project.write(&format!("{name}/bellwether.toml"), "[oracles]\nassertion = 'warning'");
        project.write(&format!("{name}/src/Dial.sol"), DIAL);
        project.write(&format!("{name}/test/Dial.t.sol"), &test_file("function test_turn() public { dial.turn(1); }"));
    }
    let [east, west] = ["east", "west"].map(|name| json!({ "uri": uri(&project.path(name)), "name": name }));
    let mut client = Client::start();
    client.folder_settings.insert(uri(&project.path("east")), json!({ "oracles": { "assertion": "information" } }));
    let mut client = client.initialized(&project.path("east"), project.options());
    client.notify("workspace/didChangeWorkspaceFolders", json!({ "event": { "added": [west], "removed": [] } }));

    // The editor's level overrides that of the file.
    for (name, severity) in [("east", 3), ("west", 2)] {
        let file = project.path(&format!("{name}/src/Dial.sol"));
        client.diagnostics_with(&file, "its level", |shown| shown.len() == 1 && shown[0]["severity"] == severity);
    }
    let status = client.status_with(|status| status["listedFindings"] == 2 && status["tests"]["passed"] == 2, "both");
    assert_eq!(status["contracts"], 2, "test contracts are not counted");
    let mut names = Vec::from_iter(tests(&mut client).iter().map(|test| test["project"].clone()));
    names.sort_by_key(Value::to_string);
    assert_eq!(names, ["east", "west"]);

    for (folder, left) in [(west, 1), (east, 0)] {
        client.notify("workspace/didChangeWorkspaceFolders", json!({ "event": { "added": [], "removed": [folder] } }));
        client.status_with(|status| status["listedFindings"] == left, "fewer problems");
        assert_eq!(tests(&mut client).len(), left);
    }
    assert_eq!(client.request("bellwether/overview", json!({}))["rows"], json!([]));
    client.shut_down_while_fuzzing();
}

#[test]
fn two_hundred_failures_of_one_edit_are_counted_and_take_few_rows() {
    let test = |number| format!("function test_{number}() public view {{ require(dial.position() == 0); }}\n");
    let (good, file) = (DIAL.replace("assert(to != 7);", ""), test_file(&String::from_iter((0..200).map(test))));
    let project = Project::files(&[("foundry.toml", ""), ("src/Dial.sol", &good), ("test/Dial.t.sol", &file)]);
    let (mut client, dial) = (Client::open_folder(&project.root(), project.options()), project.path("src/Dial.sol"));
    client.status_with(|status| status["tests"]["passed"] == 200, "the tests");

    client.save(&dial, &good.replace("public position", "public position = 1"));
    client.status_with(|status| status["listedFindings"] == 200 && status["tests"]["failed"] == 200, "the failures");
    let overview = client.request("bellwether/overview", json!({}));
    let rows = overview["rows"].as_array().unwrap().iter().find(|row| row["text"] == "DialTest").unwrap();
    let texts = Vec::from_iter(rows["children"].as_array().unwrap().iter().map(|row| row["text"].as_str().unwrap()));
    assert_eq!(texts[10..], ["190 more problems", "Open the first failure"]);

    client.save(&dial, &good);
    client.status_with(|status| status["listedFindings"] == 0 && status["tests"]["passed"] == 200, "no failure");
    client.shut_down_while_fuzzing();
}

#[test]
fn a_test_has_its_own_coverage_and_one_that_expects_a_revert_counts() {
    let file = test_file(
        "function test_turn() public { dial.turn(1); }
        function test_lock() public { vm.expectRevert(); dial.lock(0); }",
    );
    let project = Project::files(&[("foundry.toml", ""), ("src/Dial.sol", DIAL), ("test/Dial.t.sol", &file)]);
    let (mut client, dial) = (Client::open_folder(&project.root(), project.options()), project.path("src/Dial.sol"));
    client.open(&dial);
    client.status_with(|status| status["state"] == "quiet" && status["tests"]["passed"] == 2, "the tests");
    for (name, reached, open) in [("test_turn", 4, 8), ("test_lock", 8, 4)] {
        let id = tests(&mut client).into_iter().find(|test| test["name"] == name).unwrap()["id"].clone();
        let files = client.request("bellwether/coverage", json!({ "tests": [id] }));
        let [file] = &files.as_array().unwrap()[..] else { panic!("only production code: {files}") };
        let has = |state: &str, line: u32| file[state].as_array().unwrap().contains(&json!(line));
        assert!(has("reached", reached) && has("open", open), "{name}: {file}");
    }
    let lenses = lenses(&mut client, &dial);
    assert!(lenses.iter().any(|lens| lens.starts_with("8: partly checked: only its reverts are tested")), "{lenses:?}");
    client.shut_down_while_fuzzing();
}

#[test]
fn a_test_that_needs_trust_says_so_and_the_overview_asks_for_it() {
    let file = test_file("function test_env() public { dial.turn(uint8(vm.envUint('DIAL'))); }");
    let project = Project::files(&[("foundry.toml", ""), ("src/Dial.sol", DIAL), ("test/Dial.t.sol", &file)]);
    let mut client = Client::start_with(|command| {
        command.env("DIAL", "1").env("XDG_CACHE_HOME", project.cache());
    })
    .initialized(&project.root(), project.options());
    client.status_with(|status| status["obstacles"] == json!(["needs trust"]), "the reason");
    assert!(!tests(&mut client)[0]["message"].as_str().unwrap().contains("--trust"));

    let overview = client.request("bellwether/overview", json!({}));
    let step = overview["rows"].as_array().unwrap().iter().find(|row| row["text"] == "Trust this workspace").unwrap();
    client.choice = Some("Trust");
    execute(&mut client, step["command"]["command"].as_str().unwrap());
    assert!(client.question().contains("do you trust"));
    client.status_with(|status| status["tests"]["passed"] == 1, "the test");
    client.shut_down_while_fuzzing();
}

#[test]
fn the_test_of_a_lone_untrusted_file_compiles_and_the_next_step_moves_on() {
    let project = Project::files(&[("Dial.sol", DIAL)]);
    let (dial, mut options) = (project.path("Dial.sol"), project.options());
    options["trusted"] = json!(false);
    let mut client = Client::start();
    client.initialize(crate::client::vscode(), None, options);
    client.notify("initialized", json!({}));
    client.ignores_offers = true;
    client.open(&dial);
    let id = client.diagnostics_with(&dial, "the finding", |shown| shown.len() == 1)[0]["data"].clone();
    client
        .request("workspace/executeCommand", json!({ "command": "bellwether.writeRegressionTest", "arguments": [id] }));
    project.apply(&client.edit());
    assert_eq!(client.document()["takeFocus"], false);

    client.open(&project.path("test/Dial.bellwether.t.sol"));
    client.status_with(|status| status["tests"]["failed"] == 1, "the failing test");
    poll_until("the next step", || {
        client.request("bellwether/overview", json!({})).to_string().contains("Fix the code, so that test_turn")
    });
    client.shut_down_while_fuzzing();
}

#[test]
fn a_contract_does_not_wait_for_tests_that_no_longer_compile() {
    let file = test_file("function test_turn() public { dial.turn(1); }");
    let project = Project::files(&[("foundry.toml", ""), ("src/Dial.sol", DIAL), ("test/Dial.t.sol", &file)]);
    let mut options = project.options();
    options["calm"] = json!(true);
    let (mut client, dial) = (Client::open_folder(&project.root(), options), project.path("src/Dial.sol"));
    client.status_with(|status| status["state"] == "quiet" && status["tests"]["passed"] == 1, "the test");

    client.save(&dial, &DIAL.replace("turn", "spin"));
    client.status_with(|status| status["state"] == "quiet" && status["tests"]["notRun"] == 1, "the compile error");
    poll_until("the contract's result", || {
        let overview = client.request("bellwether/overview", json!({}));
        let row = overview["rows"].as_array().unwrap().iter().find(|row| row["text"] == "Dial");
        row.is_some_and(|row| row.to_string().contains("spin(7)") && !row["detail"].to_string().contains("pending"))
    });
    client.shut_down_while_fuzzing();
}
