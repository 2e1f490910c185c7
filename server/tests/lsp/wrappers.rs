//! A library without callers in an editor.

use crate::client::{Client, project::Project};
use serde_json::{Value, json};

#[test]
fn a_finding_in_an_unused_library_goes_with_its_fix() {
    let source = "pragma solidity ^0.8.20; library L { function f(uint8 x) internal pure { assert(x != 7); } }";
    let project = Project::files(&[("L.sol", source), ("bellwether.toml", "")]);
    let (mut client, file) = (Client::open_folder(&project.root(), project.options()), project.path("L.sol"));
    client.open(&file);
    let shown = client.diagnostics_with(&file, "a warning", |all: &[Value]| all.iter().any(|it| it["severity"] == 2));
    assert!(!json!(shown).to_string().contains("sol%23"), "{shown:?}");
    let fixed = source.replace("!= 7", "< 300");
    client.change(&file, json!([{ "text": fixed }]));
    client.save(&file, &fixed);
    client.diagnostics_with(&file, "nothing", <[Value]>::is_empty);
    client.shut_down_while_fuzzing();
}
