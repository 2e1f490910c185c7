//! Annotations in the editor: errors, lenses, completion and quick fixes.

use crate::{
    client::{
        Client,
        project::{Project, position},
        uri,
    },
    lenses::lenses,
};
use serde_json::{Value, json};

const METER: &str = "pragma solidity ^0.8.20;
/// #invariant total <= 300;
/// #invariant totl > 0;
contract Meter {
    uint256 total;
    /// #if_succeeds total == old(total) + amount;
    function add(uint8 amount) external { if (amount > 0) total += amount; }
}
";

#[test]
fn annotations_get_squiggles_lenses_and_completion() {
    let project = Project::files(&[("src/Meter.sol", METER)]);
    let (mut client, path) = (Client::open_folder(&project.root(), project.options()), project.path("src/Meter.sol"));
    client.open(&path);
    let both = |all: &[Value]| all.len() == 2;
    let mut shown = client.diagnostics_with(&path, "both", both);
    shown.sort_by_key(|it| it["range"]["start"]["line"].as_u64());
    assert!(shown[0]["message"].as_str().unwrap().starts_with("invariant can be broken: add("), "{shown:?}");
    assert!(
        shown[1]["message"]
            .as_str()
            .unwrap()
            .starts_with("invalid annotation: `totl` is not declared; did you mean `total`?"),
        "{shown:?}"
    );
    assert_eq!(
        shown[1]["range"],
        json!({ "start": { "line": 2, "character": 15 }, "end": { "line": 2, "character": 19 } })
    );

    client.status_with(|status| status["state"] == "quiet", "the end of fuzzing");
    let titles = format!("{:?}", lenses(&mut client, &path));
    for title in ["2: ✗ failing", "3: does not compile", "6: ✓ held ", "✗ 1 finding · fuzzed 100 % of branches"]
    {
        assert!(titles.contains(title), "{title} in {titles}");
    }

    let at = json!({ "textDocument": { "uri": uri(&path) }, "position": { "line": 5, "character": 12 } });
    let items = client.request("textDocument/completion", at);
    assert_eq!(
        (&items[0]["label"], &items[0]["textEdit"]["range"]["start"]["character"]),
        (&json!("if_succeeds"), &json!(9))
    );
    let at = json!({ "textDocument": { "uri": uri(&path) }, "position": { "line": 5, "character": 21 } });
    let items = client.request("textDocument/completion", at);
    assert_eq!((&items[0]["label"], &items[1]["detail"]), (&json!("amount"), &json!("uint256 total")));

    let start = |line| json!({ "start": { "line": line, "character": 0 }, "end": { "line": line, "character": 0 } });
    client.change(&path, json!([{ "range": start(5), "text": "/// if_succeeds total > 0;\n" }]));
    for (line, new) in [(2, "total"), (5, "#if_succeeds")] {
        let at =
            json!({ "textDocument": { "uri": uri(&path) }, "range": start(line), "context": { "diagnostics": [] } });
        assert_eq!(
            client.request("textDocument/codeAction", at)[0]["edit"]["documentChanges"][0]["edits"][0]["newText"],
            new
        );
    }
    client.shut_down_while_fuzzing();
}

#[test]
fn a_code_action_inserts_suggestions_into_the_edited_text() {
    let source = "pragma solidity ^0.8.20;\n/** Counts points. */\ncontract Points {
    mapping(address => uint256) private held;
    uint256 private issued;
    function earn(uint8 amount) external { held[msg.sender] += amount; issued += amount; }
    function spend(uint8 amount) external { held[msg.sender] -= amount; issued -= amount; }\n}\n";
    let project = Project::files(&[("src/Points.sol", source)]);
    let (mut client, path) = (Client::open_folder(&project.root(), project.options()), project.path("src/Points.sol"));
    client.open(&path);
    client.status_with(|status| status["state"] == "quiet", "the end of fuzzing");
    let range = |line| json!({ "start": { "line": line, "character": 0 }, "end": { "line": line, "character": 0 } });
    client.change(&path, json!([{ "range": range(0), "text": "// A new line.\n" }]));

    let mut actions = |line| {
        let context = json!({ "diagnostics": [], "only": ["refactor"] });
        let at = json!({ "textDocument": { "uri": uri(&path) }, "range": range(line), "context": context });
        client.request("textDocument/codeAction", at)
    };
    assert_eq!(actions(4), json!([]));
    let action = actions(3)[0].clone();
    assert_eq!(action["title"], "Suggest annotations for Points");
    let command = json!({ "command": action["command"]["command"], "arguments": action["command"]["arguments"] });
    client.request("workspace/executeCommand", command);
    let inserted = json!([{ "range": range(3), "newText": "//// #invariant sum(held) == issued;\n" }]);
    assert_eq!(client.edit()["documentChanges"][0]["edits"], inserted);

    let unknown = json!({ "command": "bellwether.suggestAnnotations", "arguments": [uri(&path), "Gone"] });
    let error = client.try_request("workspace/executeCommand", unknown).unwrap_err();
    assert!(error["message"].as_str().unwrap().contains("no deployable contract Gone"), "{error}");
    client.shut_down_while_fuzzing();
}

#[test]
fn a_mistake_in_an_annotation_is_shown_at_its_word_before_the_save() {
    let source = METER.replace("/// #invariant total <= 300;\n/// #invariant totl > 0;\n", "");
    let project = Project::files(&[("src/Meter.sol", &source)]);
    let (mut client, path) = (Client::open_folder(&project.root(), project.options()), project.path("src/Meter.sol"));
    client.open(&path);
    client.status("quiet");
    for (typed, words, wrong) in [("+ amont;", "`amont`", Some("amont")), ("+ amount", "`;`", None)] {
        let text = source.replace("+ amount;", typed);
        client.change(&path, json!([{ "text": text }]));
        let is_shown = |shown: &[Value]| matches!(shown, [one] if one["message"].to_string().contains(words));
        let range = client.diagnostics_with(&path, words, is_shown)[0]["range"].clone();
        match wrong {
            Some(word) => assert_eq!(range["start"], position(&text, word)),
            None => {
                let at =
                    json!({ "textDocument": { "uri": uri(&path) }, "range": range, "context": { "diagnostics": [] } });
                let fix = &client.request("textDocument/codeAction", at)[0]["edit"]["documentChanges"][0]["edits"][0];
                assert_eq!(fix["newText"], ";");
            }
        }
    }
    client.shut_down_while_fuzzing();
}
