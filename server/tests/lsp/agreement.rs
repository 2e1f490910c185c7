//! A property: after any edits, breakages, pauses and reloads, the diagnostics, the status, the overview, the lenses and the tests
//! say the same, and that is what the files call for.

use crate::{
    behaviour::git,
    client::{Client, PATIENCE, project::Project, uri, vscode},
    lenses::lenses,
};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::{
    thread,
    time::{Duration, Instant},
};

const BANK: &str = "pragma solidity ^0.8.20;
// ANNOTATION
contract Bank {
    mapping(address => uint256) public held;
    uint256 public total;
    function put(uint32 amount) external { held[msg.sender] += amount; total += amount; }
    function take(uint32 amount) external {
        held[msg.sender] -= amount;
        total -= amount;
    }
    function audit(uint8 code) external pure {
        assert(code < 256);
    }
}
";
const TESTS: &str = "pragma solidity ^0.8.20;
import '../src/Bank.sol';
contract BankTest {
    function test_put() public { Bank bank = new Bank(); bank.put(2); require(bank.total() == 2); }
    function test_empty() public { require(new Bank().total() == 0); }
}
";

/// Each step switches one thing on or off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Switch {
    BrokenRule,
    FailingAssertion,
    InvalidAnnotation,
    FailingTest,
    BrokenTestFile,
    Pause,
    Off,
    /// Starts another server, which ends a pause.
    Reload,
}

const SWITCHES: [Switch; 8] = [
    Switch::BrokenRule,
    Switch::FailingAssertion,
    Switch::InvalidAnnotation,
    Switch::FailingTest,
    Switch::BrokenTestFile,
    Switch::Pause,
    Switch::Off,
    Switch::Reload,
];

struct Editor {
    project: Project,
    client: Client,
    on: Vec<Switch>,
}

impl Editor {
    fn start() -> Self {
        let files = [("foundry.toml", ""), ("bellwether.toml", ""), ("src/Bank.sol", BANK), ("test/Bank.t.sol", TESTS)];
        let project = Project::files(&files);
        ["init", "add .", "commit -m first"].into_iter().for_each(|words| git(&project, words));
        let mut client = Client::start();
        Self::connect(&mut client, &project);
        Self { project, client, on: Vec::new() }
    }

    fn connect(client: &mut Client, project: &Project) {
        let mut options = project.options();
        (options["diff.enabled"], options["calm"]) = (json!(true), json!(true));
        client.initialize(vscode(), Some(&project.root()), options);
        client.notify("initialized", json!({}));
        client.open(&project.path("src/Bank.sol"));
        client.open(&project.path("test/Bank.t.sol"));
    }

    fn is(&self, switch: Switch) -> bool {
        self.on.contains(&switch)
    }

    fn switch(&mut self, switch: Switch) {
        if self.on.extract_if(.., |it| *it == switch).count() == 0 {
            self.on.push(switch);
        }
        match switch {
            Switch::BrokenRule | Switch::FailingAssertion | Switch::InvalidAnnotation => self.save(
                "src/Bank.sol",
                BANK,
                &[
                    (Switch::BrokenRule, "total -= amount;", "total -= amount / 2;"),
                    (Switch::FailingAssertion, "code < 256", "code != 7"),
                    (Switch::InvalidAnnotation, "// ANNOTATION", "/// #invariant totl >= 0;"),
                ],
            ),
            Switch::FailingTest | Switch::BrokenTestFile => self.save(
                "test/Bank.t.sol",
                TESTS,
                &[(Switch::FailingTest, "== 0", "== 1"), (Switch::BrokenTestFile, "bank.put", "bank.putt")],
            ),
            Switch::Pause => {
                let command = if self.is(Switch::Pause) { "bellwether.pause" } else { "bellwether.resume" };
                self.client.request("workspace/executeCommand", json!({ "command": command }));
            }
            Switch::Off => {
                let settings = if self.is(Switch::Off) { "run = 'off'" } else { "" };
                self.client.send_changed(&self.project.path("bellwether.toml"), settings);
            }
            Switch::Reload => {
                self.on.retain(|it| *it != Switch::Pause);
                std::mem::replace(&mut self.client, Client::start()).shut_down_while_fuzzing();
                Self::connect(&mut self.client, &self.project);
            }
        }
    }

    fn save(&mut self, file: &str, original: &str, edits: &[(Switch, &str, &str)]) {
        let edits = edits.iter().filter(|(switch, ..)| self.is(*switch));
        let text = edits.fold(original.to_owned(), |text, (_, from, to)| text.replace(from, to));
        let path = self.project.path(file);
        self.client.change(&path, json!([{ "text": text }]));
        self.client.save(&path, &text);
    }

    /// The first way in which the views differ from each other, or from what the switches call for.
    fn disagreement(&mut self) -> Option<String> {
        let bank = self.project.path("src/Bank.sol");
        let overview = self.client.request("bellwether/overview", json!({}));
        let tests = self.client.request("bellwether/tests", json!({}))["tests"].as_array().unwrap().clone();
        let lenses = lenses(&mut self.client, &bank);
        self.client.discard_unread();
        let status = self.client.statuses.last().cloned().unwrap_or_default();
        let is_listed = |it: &&Value| it["source"] == "bellwether" && it["severity"] != 4;
        let problems = Vec::from_iter(self.client.published.values().flatten().filter(is_listed));
        let children = overview["rows"].as_array().unwrap().iter().flat_map(|row| row["children"].as_array());
        let rows =
            Vec::from_iter(children.flatten().filter(|row| row["detail"].as_str().unwrap().starts_with("line ")));
        let in_bank = || self.client.published.get(&uri(&bank)).into_iter().flatten().filter(is_listed);
        let has = |code: &str| in_bank().any(|problem| problem["code"] == code);
        let in_state = |state: &str| tests.iter().filter(|test| test["state"] == state).count();

        let state = match () {
            () if self.is(Switch::Off) => "off",
            () if self.is(Switch::Pause) => "paused",
            () => "quiet",
        };
        let is_searched = state == "quiet";
        let obstacle = if self.is(Switch::BrokenTestFile) { "does not compile" } else { state };
        let has_row = |problem: &&Value| rows.iter().any(|row| row["location"]["range"] == problem["range"]);
        let laws = [
            ("the state", status["state"] == state),
            ("the status counts the problems", status["listedFindings"] == problems.len()),
            ("the overview has the problems", rows.len() == problems.len() && problems.iter().all(has_row)),
            ("both tests are listed, and none is pending", tests.len() == 2 && in_state("pending") == 0),
            (
                "the status counts the tests",
                ["passed", "failed", "notRun"].into_iter().all(|state| status["tests"][state] == in_state(state)),
            ),
            (
                "a test that does not run says why, and so does the status",
                tests.iter().filter(|test| test["state"] == "notRun").all(|test| {
                    test["obstacle"] == obstacle
                        && status["obstacles"] == json!([obstacle])
                        && test["message"].is_string()
                }),
            ),
            (
                "tests that cannot run do not",
                !self.is(Switch::BrokenTestFile) && !self.is(Switch::Off) || in_state("notRun") == 2,
            ),
            (
                "the invalid annotation",
                in_bank().any(|it| it["message"].to_string().contains("totl")) == self.is(Switch::InvalidAnnotation),
            ),
            ("the assertion", !is_searched || has("assertion") == self.is(Switch::FailingAssertion)),
            ("the rule", !is_searched || has("behaviour") == self.is(Switch::BrokenRule)),
            (
                "the failing test",
                !is_searched
                    || self.is(Switch::BrokenTestFile)
                    || in_state("failed") == usize::from(self.is(Switch::FailingTest)),
            ),
            (
                "the contract's lens",
                !is_searched
                    || lenses.iter().any(|it| it.starts_with("3: ✗")) == (has("assertion") || has("behaviour")),
            ),
        ];
        let (law, _) = laws.into_iter().find(|(_, holds)| !holds)?;
        Some(format!("{law}, with {:?}:\n{status}\n{problems:#?}\n{overview:#}\n{tests:#?}\n{lenses:#?}", self.on))
    }

    /// Waits until the views agree, and have done so for longer than the server takes to send an update.
    fn rest(&mut self) -> Result<(), String> {
        let (start, mut since) = (Instant::now(), Instant::now());
        while since.elapsed() < Duration::from_millis(1_200) {
            if let Some(disagreement) = self.disagreement() {
                if start.elapsed() > PATIENCE / 4 {
                    return Err(disagreement);
                }
                since = Instant::now();
            }
            thread::sleep(Duration::from_millis(100));
        }
        Ok(())
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: std::env::var("BELLWETHER_CASES").map_or(2, |cases| cases.parse().unwrap()),
        max_shrink_iters: 0,
        failure_persistence: None,
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn all_views_agree_at_each_rest(switches in prop::collection::vec(prop::sample::select(&SWITCHES[..]), 12)) {
        let mut editor = Editor::start();
        editor.rest().unwrap_or_else(|why| panic!("{why}"));
        for switch in switches {
            editor.switch(switch);
            editor.rest().unwrap_or_else(|why| panic!("after {switch:?}: {why}"));
        }
        editor.client.shut_down_while_fuzzing();
    }
}
