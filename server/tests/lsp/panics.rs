//! A panic in the work on one contract leaves the others their findings.

use crate::{
    client::{Client, project::Project},
    lenses::lenses,
};

const SOURCE: &str = "pragma solidity ^0.8.20;
contract Dial { function turn(uint8 by) external pure { assert(uint(by) < 256); } }
contract Knob { function push(uint8 x) external pure { assert(x != 7); } }
";

#[test]
fn a_contract_with_a_panic_gets_no_check_mark() {
    for (activity, title) in [("Planning", "not fuzzed"), ("Rebasing", "not fuzzed"), ("Comparing", "internal error")] {
        let project = Project::files(&[("A.sol", SOURCE)]);
        let file = project.path("A.sol");
        let client = Client::start_with(|server| _ = server.env("BELLWETHER_PANIC", format!("{activity}:Dial")));
        let mut client = client.initialized(&project.root(), project.options());
        client.open(&file);
        client.diagnostics_with(&file, "the finding", |shown| shown.iter().any(|it| it["severity"] == 1));
        client.wait_for_complaint("injected by BELLWETHER_PANIC");
        client.complaints.clear();
        client.status("quiet");
        let lenses = lenses(&mut client, &file);
        assert!(lenses.iter().any(|lens| lens.starts_with("2: ") && lens.contains(title)), "{activity}: {lenses:#?}");
        assert!(lenses.iter().all(|lens| !lens.contains('✓')), "{activity}: {lenses:#?}");
        client.shut_down_while_fuzzing();
    }
}
