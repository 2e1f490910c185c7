//! `bellwether/runTest`.

use crate::client::{Client, kiln};
use serde_json::{Value, json};

#[test]
fn a_test_that_is_run_has_its_log_errors_and_sides() {
    let project = kiln::project();
    let file = project.path("test/Kiln.t.sol");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&file);
    client.status_with(|it| it["tests"]["passed"] == 1 && it["tests"]["failed"] == 2, "the verdicts");
    let tests = client.request("bellwether/tests", json!({}));
    let run = |client: &mut Client, name: &str| {
        let test = tests["tests"].as_array().unwrap().iter().find(|it| it["name"] == name).unwrap();
        client.request("bellwether/runTest", json!({ "id": test["id"] }))
    };
    let has = |test: &Value, part: &str| test["output"].as_str().unwrap().contains(part);

    let warm = run(&mut client, "test_warm");
    assert!(warm["state"] == "passed" && has(&warm, "console.log: it is warm") && !has(&warm, "too much"), "{warm}");
    let hot = run(&mut client, "test_hot");
    assert!(hot["state"] == "failed" && has(&hot, "calls kiln.fire(1000) → revert TooHot(900)"), "{hot}");
    let equal = run(&mut client, "test_equal");
    assert_eq!([&equal["actual"], &equal["expected"]], ["5", "7"], "{equal}");

    let inside = json!({ "line": 9, "character": 34 });
    client.change(&file, json!([{ "range": { "start": inside, "end": inside }, "text": "kiln.fire(1); " }]));
    let edited = run(&mut client, "test_warm");
    assert_eq!([&edited["state"], &edited["output"]], ["pending", ""]);
    assert!(client.try_request("bellwether/runTest", json!({ "id": "gone" })).is_err());
    client.shut_down_while_fuzzing();
}
