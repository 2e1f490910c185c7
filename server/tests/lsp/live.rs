//! The editor follows the current code: live tests, unsaved text, files that change on disk, and quick fixes for worlds.

use crate::{
    client::{
        Client,
        project::{Project, position},
        uri, vscode,
    },
    lenses::lenses,
};
use expect_test::expect;
use serde_json::{Value, json};
use std::fs;

const TILL: &str = "pragma solidity ^0.8.20;
contract Till {
    uint256 public total;
    function add(uint8 amount) external { if (amount > 0) total += amount; }
    function reset() external { if (total > 0) total = 0; }
}
";

const TILL_TEST: &str = "pragma solidity ^0.8.20;
import '../src/Till.sol';
contract TillTest {
    Till till;
    function setUp() public { till = new Till(); }
    function test_one() public { till.add(1); require(till.total() == 1); }
    function test_two() public {
        till.add(2);
        till.add(3);
        assert(till.total() == 5);
    }
    function test_reset() public { till.reset(); require(till.total() == 0); }
}
";

const DIAL: &str =
    "pragma solidity ^0.8.20;\ncontract Dial { function turn(uint8 n) external pure { assert(n != 7); } }\n";

fn tests(client: &mut Client) -> Vec<Value> {
    client.request("bellwether/tests", json!({}))["tests"].as_array().unwrap().clone()
}

fn wait_for_tests(client: &mut Client, passed: u64, failed: u64) {
    let has_counts = |it: &Value| it["tests"]["passed"] == passed && it["tests"]["failed"] == failed;
    client.status_with(|status| status["state"] == "quiet" && has_counts(status), "the tests' verdicts");
}

#[test]
fn an_edit_that_breaks_tests_is_marked() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Till.sol", TILL), ("test/Till.t.sol", TILL_TEST)]);
    let till = project.path("src/Till.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&till);
    wait_for_tests(&mut client, 3, 0);
    assert!(lenses(&mut client, &till).iter().all(|lens| lens.contains(" held")));

    let save = |client: &mut Client, text: &str| {
        client.change(&till, json!([{ "text": text }]));
        client.save(&till, text);
    };
    save(&mut client, &TILL.replace("+= amount", "+= amount + 1"));
    wait_for_tests(&mut client, 1, 2);
    expect![[r#"
        2: ✗ breaks 2 tests · fuzzed 100 % of branches · … transactions
        4: ✗ breaks 2 tests · fuzzed 100 % of branches
        5: 1 test held · fuzzed 100 % of branches"#]]
    .assert_eq(&lenses(&mut client, &till).join("\n"));
    let gutter = client.request("bellwether/coverage", json!({}))[0].clone();
    assert_eq!((&gutter["failing"], &gutter["reached"]), (&json!([2, 3]), &json!([4])), "{gutter}");
    let two = tests(&mut client).into_iter().find(|test| test["name"] == "test_two").unwrap();
    assert_eq!((&two["state"], &two["failure"]["range"]["start"]["line"]), (&json!("failed"), &json!(9)), "{two}");
    // The finding's own message would only repeat the test's name.
    assert!(two["message"].as_str().unwrap().ends_with("Likely cause: Till.add"), "{two}");

    save(&mut client, &TILL.replace("+= amount", "+= missing"));
    client.diagnostics_with(&till, "the error", |shown| shown.iter().any(|it| it["source"] == "solc"));
    client.status_with(|status| status["obstacles"] == json!(["does not compile"]), "the reason");
    let says_why = |test: &Value| test["message"].as_str().unwrap().starts_with("it does not compile: src/Till.sol: ");
    assert!(tests(&mut client).iter().all(|test| test["state"] == "notRun" && says_why(test)));
    assert!(lenses(&mut client, &till).iter().all(|lens| lens.contains("stale: ")));

    save(&mut client, TILL);
    wait_for_tests(&mut client, 3, 0);
    assert!(lenses(&mut client, &till).iter().all(|lens| lens.contains(" held")));
    client.shut_down_while_fuzzing();
}

#[test]
fn on_type_fuzzes_unsaved_text_until_it_is_discarded() {
    let project = Project::files(&[
        ("foundry.toml", ""),
        ("bellwether.toml", "run = 'onType'"),
        ("src/Dial.sol", &DIAL.replace("assert", "require")),
    ]);
    let dial = project.path("src/Dial.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&dial);
    client.status("quiet");
    client.change(&dial, json!([{ "text": DIAL }]));
    client.diagnostics_with(&dial, "the finding", |shown| shown.iter().any(|it| it["code"] == "assertion"));
    client.notify("textDocument/didClose", json!({ "textDocument": { "uri": uri(&dial) } }));
    client.diagnostics_with(&dial, "nothing", <[Value]>::is_empty);
    client.shut_down_while_fuzzing();
}

#[test]
fn a_moved_file_is_noticed_without_file_watchers() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Dial.sol", DIAL)]);
    let (old, new) = (project.path("src/Dial.sol"), project.path("src/Knob.sol"));
    let mut capabilities = vscode();
    capabilities["workspace"].as_object_mut().unwrap().remove("didChangeWatchedFiles");
    let mut client = Client::start();
    client.initialize(capabilities, Some(&project.root()), project.options());
    client.notify("initialized", json!({}));
    client.diagnostics_with(&old, "the finding", |shown| shown.len() == 1);
    fs::rename(&old, &new).unwrap();
    client.diagnostics_with(&old, "nothing", <[Value]>::is_empty);
    client.diagnostics_with(&new, "the finding", |shown| shown.len() == 1);
    client.shut_down_while_fuzzing();
}

#[test]
fn a_deleted_file_loses_its_findings_while_its_importer_does_not_compile() {
    let project = Project::files(&[
        ("foundry.toml", ""),
        ("src/Dial.sol", &DIAL.replace("contract", "abstract contract")),
        ("src/Radio.sol", "pragma solidity ^0.8.20;\nimport './Dial.sol';\ncontract Radio is Dial {}\n"),
    ]);
    let dial = project.path("src/Dial.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.diagnostics_with(&dial, "the finding", |shown| shown.len() == 1);
    fs::remove_file(&dial).unwrap();
    client.notify("workspace/didChangeWatchedFiles", json!({ "changes": [{ "uri": uri(&dial), "type": 3 }] }));
    client.diagnostics_with(&dial, "nothing", <[Value]>::is_empty);
    client.shut_down_while_fuzzing();
}

#[test]
fn each_quick_fix_gives_a_world_once_it_is_filled_in() {
    let source = "pragma solidity ^0.8.20;
        contract Safe {
            uint256 public count;
            constructor(uint256 code) { require(sha256(abi.encode(code)) == 0x79b21cf063351a4e2df08b7f24585ffe410ffcd8bd9c3d299360364d60e9bb2c); }
            function open() external { assert(++count < 2); }
        }";
    for (title, file, blank, filled) in [
        ("Write a setUp()", "test/SafeWorld.t.sol", "code: 1e24", "code: 7391256084"),
        ("Add [world.Safe]", "bellwether.toml", "# constructor.code = \"0\"", "constructor.code = \"7391256084\""),
    ] {
        let project = Project::files(&[("foundry.toml", ""), ("src/Safe.sol", source)]);
        let safe = project.path("src/Safe.sol");
        let mut client = Client::open_folder(&project.root(), project.options());
        client.open(&safe);
        client.diagnostics_with(&safe, "the note", |shown| shown.iter().any(|it| it["code"] == "not-fuzzed"));
        let at = position(source, "Safe");
        let request = json!({ "textDocument": { "uri": uri(&safe) }, "range": { "start": at, "end": at }, "context": { "diagnostics": [] } });
        let actions = client.request("textDocument/codeAction", request);
        let action = actions.as_array().unwrap().iter().find(|it| it["title"].as_str().unwrap().starts_with(title));
        project.apply(&action.unwrap()["edit"]);
        let written = fs::read_to_string(project.path(file)).unwrap();
        assert!(written.contains(blank), "{written}");
        client.send_changed(&project.path(file), &written.replace(blank, filled));
        client.diagnostics_with(&safe, "the finding", |shown| shown.len() == 1 && shown[0]["code"] == "assertion");
        client.shut_down_while_fuzzing();
    }
}

#[test]
fn an_edit_that_makes_a_setup_revert_is_an_error_with_its_cause_and_fails_the_tests() {
    let project = Project::files(&[("foundry.toml", ""), ("src/Till.sol", TILL), ("test/Till.t.sol", TILL_TEST)]);
    let till = project.path("src/Till.sol");
    let test = project.path("test/Till.t.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&till);
    wait_for_tests(&mut client, 3, 0);

    // The first one calls an account without code, as a setup does that only lacks its fork.
    for (statement, ending) in [
        ("Till(address(0x1234)).reset();", "revert without a reason"),
        ("require(total > 0, 'empty');", "revert \"empty\""),
    ] {
        let text = TILL.replace("total;\n", &format!("total;\n    constructor() {{ {statement} }}\n"));
        client.change(&till, json!([{ "text": text }]));
        client.save(&till, &text);
        let message = format!("all tests of TillTest fail, since setUp() fails: {ending}, at src/Till.sol:4");
        let shown =
            client.diagnostics_with(&test, "the error", |shown| shown.len() == 1 && shown[0]["message"] == message);
        assert_eq!(shown[0]["severity"], 1);
        wait_for_tests(&mut client, 0, 3);
    }

    client.change(&till, json!([{ "text": TILL }]));
    client.save(&till, TILL);
    wait_for_tests(&mut client, 3, 0);
    client.shut_down_while_fuzzing();
}
