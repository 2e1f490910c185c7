//! A [`Server`] is a language server with all of a project's sources open. Waits are measured in its CPU time, so a busy
//! machine gives the same results.

use super::{edits::Sources, workspace::Workspace};
use crate::{
    client::{Client, uri},
    process::{descendants, processor_time},
};
use serde_json::{Value, json};
use std::{
    cell::Cell,
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

const POLL: Duration = Duration::from_millis(150);
/// Reading CPU times costs more than a request.
const POLLS_PER_SAMPLE: u32 = 4;
/// After this time, the fuzzer gets only a third of the time for which a compiler runs. That saves CPU.
const LONG_BUILD: Duration = Duration::from_secs(4);
/// Lenses and the status lag by up to a second.
pub(super) const LAG: Duration = Duration::from_millis(1200);

/// The items of `bellwether/tests`, by `FILE:CONTRACT::SIGNATURE`.
pub(super) type Tests = BTreeMap<String, Value>;

pub(super) struct Server<'a> {
    workspace: &'a Workspace<'a>,
    client: Client,
    root: PathBuf,
    sources: Sources,
    is_paused: bool,
    edited: PathBuf,
    /// Whether solc rejects the file that was edited last.
    pub(super) is_rejected: bool,
}

impl<'a> Server<'a> {
    /// Starts a server that compiles and replays its stored findings, and fuzzes only after [`resume`](Self::resume).
    pub(super) fn paused(workspace: &'a Workspace<'a>, root: &Path, sources: &Sources, seed: u64) -> Self {
        let options = json!({ "workers": 1, "seed": seed, "trusted": true, "diff.enabled": false });
        let mut client = Client::start_command(workspace.executable()).initialized(root, options);
        client.request("workspace/executeCommand", json!({ "command": "bellwether.pause" }));
        for file in sources.keys() {
            client.open(&root.join(file));
        }
        let (root, sources) = (root.to_owned(), sources.clone());
        Self { workspace, client, root, sources, is_paused: true, edited: PathBuf::new(), is_rejected: false }
    }

    pub(super) fn resume(&mut self) {
        self.is_paused = false;
        self.client.request("workspace/executeCommand", json!({ "command": "bellwether.resume" }));
    }

    pub(super) fn pause(&mut self) {
        self.is_paused = true;
        self.client.request("workspace/executeCommand", json!({ "command": "bellwether.pause" }));
    }

    /// Edits or creates the files that differ, saves them, and fuzzes.
    pub(super) fn save(&mut self, sources: &Sources) {
        self.client.discard_unread();
        for (file, text) in sources {
            let path = self.root.join(file);
            match self.sources.insert(file.clone(), text.clone()) {
                Some(before) if before == *text => continue,
                Some(_) => self.client.change(&path, json!([{ "text": text }])),
                None => {
                    fs::write(&path, text).unwrap();
                    let created = json!({ "changes": [{ "uri": uri(&path), "type": 1 }] });
                    self.client.notify("workspace/didChangeWatchedFiles", created);
                    self.client.open(&path);
                }
            }
            self.client.save(&path, text);
            (self.edited, self.is_rejected) = (path, false);
        }
        self.resume();
    }

    /// The title of the first lens on a line; empty if there is none.
    pub(super) fn title(&mut self, file: &str, line: usize) -> String {
        let document = json!({ "textDocument": { "uri": uri(&self.root.join(file)) } });
        let lenses = self.client.request("textDocument/codeLens", document);
        let lens = lenses.as_array().into_iter().flatten().find(|lens| lens["range"]["start"]["line"] == line);
        lens.and_then(|lens| lens["command"]["title"].as_str()).unwrap_or_default().to_owned()
    }

    pub(super) fn tests(&mut self) -> Tests {
        let answer = self.client.request("bellwether/tests", json!({}));
        let keyed = |test: &Value| {
            let [file, contract, id] = ["file", "contract", "id"].map(|key| test[key].as_str().unwrap());
            let signature = id.rsplit(':').next().unwrap();
            (format!("{file}:{contract}::{signature}"), test.clone())
        };
        answer["tests"].as_array().unwrap().iter().map(keyed).collect()
    }

    /// A test that is defined on this line.
    pub(super) fn test_at<'t>(&self, tests: &'t Tests, file: &str, line: usize) -> Option<&'t Value> {
        let uri = uri(&self.root.join(file));
        tests.values().find(|it| it["location"]["uri"] == uri && it["location"]["range"]["start"]["line"] == line)
    }

    pub(super) fn has_run_tests(&mut self) -> bool {
        let tests = self.tests();
        !tests.is_empty() && tests.values().all(|test| test["state"] != "pending")
    }

    /// A finding that the server shows.
    pub(super) fn finding(&mut self, id: &str) -> Option<Value> {
        self.client.try_request("bellwether/finding", json!({ "id": id })).ok()
    }

    pub(super) fn status(&self) -> &Value {
        self.client.statuses.last().unwrap_or(&Value::Null)
    }

    /// Fuzzes until everything is compiled and each test has a verdict, and a little longer.
    pub(super) fn settle(&mut self) {
        self.resume();
        self.wait(Self::has_run_tests);
        self.wait_for(LAG, |_| false);
        self.wait(Self::has_run_tests);
    }

    /// Whether the condition comes true within the plan's patience.
    pub(super) fn wait(&mut self, is_done: impl FnMut(&mut Self) -> bool) -> bool {
        self.wait_for(self.workspace.plan.patience, is_done)
    }

    /// `budget` is spent by the server's CPU time, or by wall time while it is idle, and not while a compiler runs.
    pub(super) fn wait_for(&mut self, mut budget: Duration, mut is_done: impl FnMut(&mut Self) -> bool) -> bool {
        let (id, started) = (self.client.process_id(), Instant::now());
        let times = || (processor_time(id), descendants(id).into_iter().map(processor_time).sum::<Duration>());
        let (mut before, mut compiled) = (times(), None);
        while !is_done(self) {
            if budget.is_zero() {
                return false;
            }
            assert!(started.elapsed() < self.workspace.plan.timeout, "the server hangs: {}", self.status());
            for _ in 0..POLLS_PER_SAMPLE {
                self.listen();
                if is_done(self) {
                    return true;
                }
            }
            let (all, compilers) = times();
            let (all_before, compilers_before) = std::mem::replace(&mut before, (all, compilers));
            if compilers != compilers_before {
                if started.elapsed() > LONG_BUILD && !self.is_paused {
                    self.pause();
                    std::thread::sleep(2 * POLLS_PER_SAMPLE * POLL);
                    self.resume();
                }
                compiled = Some(Instant::now());
            }
            budget = budget.saturating_sub(match self.status()["state"].as_str() {
                _ if compiled.is_some_and(|at| at.elapsed() < LAG) => Duration::ZERO,
                None | Some("compiling") => Duration::ZERO,
                Some("fuzzing") => all.saturating_sub(all_before),
                Some(_) => POLLS_PER_SAMPLE * POLL,
            });
        }
        true
    }

    /// Reads messages for one polling interval.
    fn listen(&mut self) {
        let is_rejected = Cell::new(self.is_rejected);
        self.client.diagnostics_within(&self.edited, POLL, |all| {
            is_rejected.set(all.iter().any(|it| it["source"] == "solc" && it["severity"] == 1));
            None::<()>
        });
        self.is_rejected = is_rejected.get();
    }

    /// Ends the server, and returns its log.
    pub(super) fn stop(mut self) -> String {
        self.client.request("shutdown", Value::Null);
        let log = self.client.exit_while_fuzzing();
        assert_eq!(log.lines().find(|line| line.contains("panicked")), None);
        log
    }
}
