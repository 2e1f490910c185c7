//! The code action that suppresses a finding, and the diagnostics for incomplete and unused suppressions.

use crate::client::{Client, project::Project, uri};
use serde_json::{Value, json};

const SOURCE: &str = "pragma solidity ^0.8.20;\ncontract Counter {\n    uint256 n;\n    function check(uint256 by) external {\n        \
                      n = by;\n        assert(by != 5);\n    }\n}\n";

/// Diagnostics as `line: severity: message`, with lines from 1.
fn summary(diagnostics: &[Value]) -> Vec<String> {
    let told = |it: &Value| {
        let line = it["range"]["start"]["line"].as_u64().unwrap() + 1;
        format!("{line}: {}: {}", it["severity"], it["message"].as_str().unwrap())
    };
    diagnostics.iter().map(told).collect()
}

#[test]
fn a_suppression_needs_a_reason_and_is_reported_once_unused() {
    let project = Project::files(&[("Counter.sol", SOURCE), ("bellwether.toml", "")]);
    let file = project.path("Counter.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&file);
    let found = client.diagnostics(&file);
    assert_eq!(summary(&found), ["6: 1: assertion can fail: check(5)"]);

    // The action writes a comment without a reason, which ignores nothing.
    let context = json!({ "diagnostics": [], "only": ["quickfix"] });
    let params = json!({ "textDocument": { "uri": uri(&file) }, "range": found[0]["range"], "context": context });
    let actions = client.request("textDocument/codeAction", params);
    let titles: Vec<&str> = actions.as_array().unwrap().iter().map(|it| it["title"].as_str().unwrap()).collect();
    assert_eq!(titles, ["Generate regression test", "Ignore this finding…"]);
    assert_eq!(actions[1]["diagnostics"], json!(found));
    project.apply(&actions[1]["edit"]);
    client.request("workspace/executeCommand", actions[1]["command"].clone());
    let placeholder = json!({ "start": { "line": 5, "character": 40 }, "end": { "line": 5, "character": 62 } });
    assert_eq!(client.document()["selection"], placeholder);
    let commented = std::fs::read_to_string(&file).unwrap();
    let comment = "        // bellwether-ignore assertion: <why this is intended>\n";
    assert_eq!(commented, SOURCE.replace("        assert", &format!("{comment}        assert")));
    let whole = |text: &str| json!([{ "text": text }]);
    client.change(&file, whole(&commented));
    client.save(&file, &commented);
    let is_told = |shown: &[Value]| shown.len() == 2 && shown[1]["severity"] == 1;
    assert_eq!(
        summary(&client.diagnostics_with(&file, "a mistake", is_told)),
        [
            "6: 2: this `bellwether-ignore` has no reason yet, so it ignores nothing: write it in place of `<why this is intended>`",
            "7: 1: assertion can fail: check(5)"
        ]
    );

    // With a reason, it applies before the file is saved.
    let reasoned = commented.replace("<why this is intended>", "five is meant");
    client.change(&file, whole(&reasoned));
    client.diagnostics_with(&file, "nothing", <[Value]>::is_empty);
    client.save(&file, &reasoned);

    // After the fix, the idle fuzzer reports the suppression as unused.
    let fixed = reasoned.replace("by != 5", "by == by");
    client.change(&file, whole(&fixed));
    client.save(&file, &fixed);
    let idle = client.diagnostics_with(&file, "a hint", |shown| shown.len() == 1);
    let told = summary(&idle).remove(0);
    assert!(told.starts_with("6: 4: `assertion` found nothing to ignore here in "), "{told}");
    client.shut_down();
}
