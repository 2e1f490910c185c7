//! The overview, and the suspect in a hover.

use crate::client::{
    Client, is_shrunk,
    poll::poll_until,
    project::{Project, place},
};
use serde_json::{Value, json};

const CLUB: &str = "pragma solidity ^0.8.20;
contract Club {
    mapping(address => uint256) points;
    uint256 issued;
    uint256 visits;
    function earn(uint64 n) external { points[msg.sender] += n; issued += n; }
    function drop(uint64 n) external { issued -= n; }
    function audit() external view { assert(points[msg.sender] <= issued); }
    function visit() external { visits++; }
}
";

/// Each row as `kind: text`, followed by its children.
fn rows(client: &mut Client) -> Vec<String> {
    let overview = client.request("bellwether/overview", json!({}));
    let line = |row: &Value| format!("{}: {}", row["kind"].as_str().unwrap(), row["text"].as_str().unwrap());
    let contracts = overview["rows"].as_array().unwrap().iter();
    contracts
        .flat_map(|row| [row].into_iter().chain(row["children"].as_array().into_iter().flatten()))
        .map(line)
        .collect()
}

#[test]
fn the_overview_and_the_hover_lead_from_a_failure_to_the_next_step() {
    let project = Project::files(&[("src/Club.sol", CLUB)]);
    let (mut client, file) = (Client::open_folder(&project.root(), project.options()), project.path("src/Club.sol"));
    client.open(&file);
    let shown = client.diagnostics_with(&file, "the finding", |shown| !shown.is_empty() && is_shrunk(shown));
    let hover = client.request("textDocument/hover", place(&file, &shown[0]["range"]["start"]));
    let text = hover["contents"]["value"].as_str().unwrap();
    assert!(text.lines().find(|line| line.contains("Suspect")).is_some_and(|line| line.contains("drop(")), "{text}");

    client.status("quiet");
    let failing = rows(&mut client);
    assert_eq!(failing[0], "failed: Club");
    assert_eq!(failing.iter().filter(|row| row.starts_with("failed: assertion can fail")).count(), shown.len());
    assert_eq!(failing.last().unwrap(), "next: Write a regression test for the first failure");

    for (text, first) in [
        (CLUB.replace("visits++;", "visits++"), "failed: src/Club.sol does not compile"),
        (CLUB.replace("issued -= n;", "points[msg.sender] -= n; issued -= n;"), "held: "),
    ] {
        client.change(&file, json!([{ "text": text }]));
        client.save(&file, &text);
        poll_until(first, || rows(&mut client).iter().any(|row| row.starts_with(first)));
    }
    let fixed = rows(&mut client);
    assert!(fixed.iter().all(|row| !row.starts_with("failed")), "{fixed:?}");
    assert!(fixed.iter().any(|row| row.starts_with("open: ") && row.contains("visit")), "{fixed:?}");
    client.shut_down_while_fuzzing();
}
