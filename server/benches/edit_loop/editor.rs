//! An [`Editor`] saves edits in a running server, and times what it shows.

use crate::{
    Arguments,
    assertions::Assertion,
    client::{Client, uri},
    copy::ProjectCopy,
    edits::Edit,
    mutants::Mutant,
    process::{Memory, own_time},
    profile::{Profile, Recording},
};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    time::{Duration, Instant, SystemTime},
};

/// How long a squiggle is waited for, beyond the compiler's time.
const LIMIT: Duration = Duration::from_secs(10);
/// How long a new server gets to compile a project and break its check.
const FAILURE_LIMIT: Duration = Duration::from_secs(60);
/// How long a change of behaviour is waited for after the build.
const DIFF_LIMIT: Duration = Duration::from_secs(10);
/// The CPU time that is sampled after a save. It should include the end of the edit's search, which the timeline logs.
const PROFILED_TIME: Duration = Duration::from_secs(90);
/// Between two readings of the server's CPU time.
const POLL: Duration = Duration::from_millis(50);
/// Between two edits. The status is sent once a second.
const PAUSE: Duration = Duration::from_millis(1_200);

/// What the editor showed for one mutant.
pub(crate) struct Callback {
    /// The time from the build to a change of behaviour.
    pub(crate) shown: Option<Duration>,
    /// The lenses of the behaviour diff.
    pub(crate) text: String,
}

/// What a save of one mutant did to the tests and the lenses.
pub(crate) struct Observed {
    /// At the first test that fails since.
    pub(crate) hover: Option<String>,
    pub(crate) most_lens_changes: usize,
}

/// The moment when a save was built.
struct Built {
    at: SystemTime,
    cpu: Duration,
    /// The number of statuses until then.
    statuses: usize,
}

pub(crate) struct Editor<'a> {
    client: Client,
    copy: &'a ProjectCopy,
}

impl<'a> Editor<'a> {
    pub(crate) fn open(copy: &'a ProjectCopy, arguments: &Arguments) -> Self {
        let mut editor = Self::start(copy, arguments);
        editor.wait_for_compilers();
        std::thread::sleep(Duration::from_secs(arguments.warm_up));
        editor
    }

    pub(crate) fn start(copy: &'a ProjectCopy, arguments: &Arguments) -> Self {
        let mut options = json!({ "workers": 1, "seed": arguments.seed, "diff.enabled": !arguments.without_diff });
        if arguments.hovers || arguments.suspects.is_some() {
            options["calmByDefault"] = json!(true);
            options["hoverOnLine"] = json!(true);
        }
        if arguments.trust {
            options["trusted"] = json!(true);
        }
        // Solc's time is part of the measurement, so its outputs must not come from the tests' store.
        let command = std::process::Command::new(&arguments.executable);
        let client = Client::start_command(command).initialized(&copy.root, options);
        Self { client, copy }
    }

    /// The server's CPU time until the first test has a verdict, and how many have one at each of these times.
    pub(crate) fn test_verdicts(&mut self, times: &[Duration]) -> String {
        let mut parts = Vec::new();
        let mut first = None;
        for &time in times {
            loop {
                let answer = self.client.request("bellwether/tests", json!({}));
                let tests = answer["tests"].as_array().unwrap();
                let decided = tests.iter().filter(|test| test["state"] != "pending").count();
                let spent = own_time(self.client.process_id());
                if decided > 0 {
                    first.get_or_insert(spent);
                }
                if spent >= time || !tests.is_empty() && self.is_idle_since(0) {
                    parts.push(format!("{decided} of {} after {time:?}", tests.len()));
                    break;
                }
                std::thread::sleep(2 * POLL);
            }
        }
        let first = first.map_or("no verdict".to_owned(), |time| format!("the first verdict after {time:.2?}"));
        format!("{first}, {}", parts.join(", "))
    }

    /// Saves a revert on the line of an assertion, and waits until a further test fails, for at most `limit` of CPU time after
    /// the last build. Then saves the original text.
    pub(crate) fn break_line(&mut self, assertion: &Assertion, limit: Duration) {
        let path = self.copy.root.join(&assertion.file);
        let original = self.client.open(&path);
        let failed_before = self.tests_that_are("failed").len();
        self.save_and_build(&path, &assertion.with_statement(&original, "require(msg.data.length == 1); "));
        self.wait_for_compilers();
        let built = self.built_now();
        while self.tests_that_are("failed").len() <= failed_before
            && self.time_since(&built) < limit
            && !self.is_idle_since(0)
        {
            std::thread::sleep(PAUSE);
        }
        self.save_and_build(&path, &original);
        self.wait_for_compilers();
    }

    /// Saves an assertion that holds, then the original text. Returns the CPU time from the build until its function has an inlay
    /// hint with its facts. `None` if that exceeds `limit`.
    pub(crate) fn wait_for_facts(&mut self, assertion: &Assertion, limit: Duration) -> Option<Duration> {
        let path = self.copy.root.join(&assertion.file);
        let original = self.client.open(&path);
        let earlier_lines = Vec::from_iter(original.lines().take(assertion.line));
        let head = earlier_lines.iter().rposition(|line| line.trim_start().starts_with("function "))?;
        let position = json!({ "line": head, "character": 0 });
        let params = json!({ "textDocument": { "uri": uri(&path) }, "range": { "start": position, "end": position } });
        let built = self.save_and_build(&path, &assertion.insert_holding_into(&original));
        let shown = loop {
            let hints = self.client.request("textDocument/inlayHint", params.clone());
            let is_shown = hints.as_array().is_some_and(|hints| !hints.is_empty());
            let spent = self.time_since(&built);
            if is_shown || spent > limit || built.at.elapsed().is_ok_and(|waited| waited > FAILURE_LIMIT) {
                break is_shown.then_some(spent);
            }
            std::thread::sleep(POLL);
        };
        self.save_and_build(&path, &original);
        self.wait_for_compilers();
        shown
    }

    /// Saves an assertion that holds, and samples the server from its build on. Then saves the original text.
    pub(crate) fn profile_search(&mut self, assertion: &Assertion, file: &Path) -> Profile {
        let path = self.copy.root.join(&assertion.file);
        let original = self.client.open(&path);
        // A build starts new workers, which perf would miss if it attached at the same time.
        let recording = Recording::start(self.client.process_id(), file);
        std::thread::sleep(PAUSE);
        let built = self.save_and_build(&path, &assertion.insert_holding_into(&original));
        while self.time_since(&built) < PROFILED_TIME && !self.is_idle_since(built.statuses) {
            std::thread::sleep(POLL);
            self.client.discard_unread();
        }
        let profile = recording.end(built.at);
        self.save_and_build(&path, &original);
        self.wait_for_compilers();
        profile
    }

    fn save_and_build(&mut self, path: &Path, text: &str) -> Built {
        self.client.skip_builds();
        save(&mut self.client, path, text);
        self.client.next_build();
        self.built_now()
    }

    fn built_now(&self) -> Built {
        Built { at: SystemTime::now(), cpu: own_time(self.client.process_id()), statuses: self.client.statuses.len() }
    }

    /// The server's CPU time, without its compilers.
    fn time_since(&self, built: &Built) -> Duration {
        own_time(self.client.process_id()) - built.cpu
    }

    /// Whether the last status says that the server is idle, if it came after this many others.
    fn is_idle_since(&self, statuses: usize) -> bool {
        self.client.statuses[statuses..].last().is_some_and(|status| status["state"] == "quiet")
    }

    fn wait_for_compilers(&mut self) {
        let is_done = |status: &Value| !status.to_string().contains("compiling");
        let mut done = 0;
        while done < 2 {
            std::thread::sleep(PAUSE);
            self.client.discard_unread();
            done = if self.client.statuses.last().is_some_and(is_done) { done + 1 } else { 0 };
        }
    }

    /// Saves an edit, then the original text. Returns the time until the squiggle on its assertion.
    pub(crate) fn try_edit(&mut self, edit: &Edit) -> Option<Duration> {
        let (client, path) = (&mut self.client, self.copy.root.join(&edit.file));
        let original = client.open(&path);
        let (text, line) = edit.apply(&original);
        let is_it = |it: &Value| it["code"] == "assertion" && it["range"]["start"]["line"] == line;
        let saved = save(client, &path, &text);
        client.next_build();
        let shown = client.diagnostics_within(&path, LIMIT, |all| all.iter().any(is_it).then(|| saved.elapsed()));
        save(client, &path, &original);
        client.next_build();
        self.wait_for_compilers();
        shown
    }

    /// Saves an assertion, then the original text. Returns the server's CPU time from the build to the squiggle, without its
    /// compilers. `None` if that exceeds `limit`, or the server goes idle first.
    pub(crate) fn try_assertion(&mut self, assertion: &Assertion, limit: Duration) -> Option<Duration> {
        let path = self.copy.root.join(&assertion.file);
        let original = self.client.open(&path);
        let is_it = |shown: &Value| {
            shown["code"] == "assertion"
                && shown["range"]["start"]["line"] == assertion.line - 1
                && shown["severity"].as_u64() <= Some(2)
        };
        let built = self.save_and_build(&path, &assertion.insert_into(&original));
        let shown = loop {
            let has_it = |all: &[Value]| all.iter().any(is_it).then_some(());
            let is_shown = self.client.diagnostics_within(&path, POLL, has_it).is_some();
            let spent = self.time_since(&built);
            if is_shown || self.is_idle_since(built.statuses) || spent > limit {
                break (is_shown && spent <= limit).then_some(spent);
            }
        };
        self.save_and_build(&path, &original);
        self.wait_for_compilers();
        shown
    }

    /// Saves a mutant, then the original text. `None` if the mutant does not compile.
    pub(crate) fn try_mutant(&mut self, mutant: &Mutant) -> Option<Callback> {
        let (client, path) = (&mut self.client, self.copy.root.join(&mutant.file));
        let (original, document) = (client.open(&path), json!({ "textDocument": { "uri": uri(&path) } }));
        save(client, &path, &mutant.apply(&original));
        let built = client.next_build();
        let compiles = |all: &[Value]| {
            let is_broken = all.iter().any(|it| it["source"] == "solc" && it["severity"] == 1);
            (is_broken || all.iter().any(|it| it["code"] == "behaviour")).then_some(!is_broken)
        };
        let answer = client.diagnostics_within(&path, DIFF_LIMIT, compiles);
        let shown = answer.map(|_| built.elapsed());
        let lenses = client.request("textDocument/codeLens", document);
        let titles = lenses.as_array().into_iter().flatten().filter_map(|lens| lens["command"]["title"].as_str());
        let titles =
            titles.filter(|it| ["behaviour", "no difference", "not compared"].iter().any(|word| it.starts_with(word)));
        let text = Vec::from_iter(titles).join(" | ");
        save(client, &path, &original);
        client.next_build();
        std::thread::sleep(PAUSE / 2);
        client.discard_unread();
        (answer != Some(false)).then_some(Callback { shown, text })
    }

    /// Saves a mutant and watches the lenses of its file until the tests have verdicts. Then saves the original text.
    pub(crate) fn observe_mutant(&mut self, mutant: &Mutant) -> Observed {
        let path = self.copy.root.join(&mutant.file);
        let original = self.client.open(&path);
        let failed_before = Vec::from_iter(self.tests_that_are("failed").into_iter().map(|test| test["id"].clone()));
        let (mut titles, mut changes) = (self.lens_titles(&path), BTreeMap::<u64, usize>::new());
        let built = self.save_and_build(&path, &mutant.apply_keeping_lines(&original));
        while self.time_since(&built) < LIMIT && !self.is_idle_since(built.statuses) {
            let now = self.lens_titles(&path);
            let lines = BTreeSet::from_iter(titles.keys().chain(now.keys()));
            for line in lines.into_iter().filter(|line| titles.get(line) != now.get(line)) {
                *changes.entry(*line).or_default() += 1;
            }
            titles = now;
            std::thread::sleep(2 * POLL);
        }
        let broken = self.tests_that_are("failed").into_iter().find(|test| !failed_before.contains(&test["id"]));
        // The finding is at the test, or at an assertion of the contract.
        let hover = broken.map(|test| {
            self.hover_at(&test["location"]).or_else(|| self.hover_at(&test["failure"])).unwrap_or_default()
        });
        let built = self.save_and_build(&path, &original);
        while self.time_since(&built) < LIMIT / 2 && !self.is_idle_since(built.statuses) {
            std::thread::sleep(POLL);
            self.client.discard_unread();
        }
        Observed { hover, most_lens_changes: changes.into_values().max().unwrap_or(0) }
    }

    /// The hover of the first assertion or annotation of a file that fails.
    pub(crate) fn hover_of_failing_check(&mut self, file: &str) -> Option<String> {
        let path = self.copy.root.join(file);
        self.client.open(&path);
        let is_check = |it: &&Value| it["code"] == "assertion" || it["code"] == "annotation";
        let range = |all: &[Value]| Some(all.iter().find(is_check)?["range"].clone());
        let range = self.client.diagnostics_within(&path, FAILURE_LIMIT, range)?;
        self.shrunk_hover_at(&json!({ "uri": uri(&path), "range": range }))
    }

    /// The hover of a test once it fails, or else that of the first failing test of its file.
    pub(crate) fn hover_of_failing_test(&mut self, file: &str, name: &str) -> Option<String> {
        let path = self.copy.root.join(file);
        self.client.open(&path);
        let started = Instant::now();
        let test = loop {
            std::thread::sleep(PAUSE);
            let mut failed = self.tests_that_are("failed");
            failed.retain(|test| test["location"]["uri"] == uri(&path));
            match failed.iter().position(|test| test["name"] == name) {
                Some(named) => break failed.swap_remove(named),
                None if started.elapsed() > FAILURE_LIMIT => break failed.into_iter().next()?,
                None => {}
            }
        };
        self.shrunk_hover_at(&test["location"]).or_else(|| self.shrunk_hover_at(&test["failure"]))
    }

    fn shrunk_hover_at(&mut self, place: &Value) -> Option<String> {
        let started = Instant::now();
        loop {
            let hover = self.hover_at(place)?;
            if !hover.contains("not shrunk yet") || started.elapsed() > FAILURE_LIMIT {
                return Some(hover);
            }
            std::thread::sleep(PAUSE);
        }
    }

    fn hover_at(&mut self, place: &Value) -> Option<String> {
        self.client.open(Path::new(place["uri"].as_str()?.trim_start_matches("file://")));
        let params = json!({ "textDocument": { "uri": place["uri"] }, "position": place["range"]["start"] });
        self.client.request("textDocument/hover", params)["contents"]["value"].as_str().map(str::to_owned)
    }

    fn tests_that_are(&mut self, state: &str) -> Vec<Value> {
        let answer = self.client.request("bellwether/tests", json!({}));
        answer["tests"].as_array().unwrap().iter().filter(|test| test["state"] == state).cloned().collect()
    }

    /// The titles of the lenses on each line.
    fn lens_titles(&mut self, path: &Path) -> BTreeMap<u64, String> {
        let lenses = self.client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(path) } }));
        let mut titles = BTreeMap::<u64, String>::new();
        for lens in lenses.as_array().into_iter().flatten() {
            let line = lens["range"]["start"]["line"].as_u64().unwrap();
            titles.entry(line).or_default().push_str(lens["command"]["title"].as_str().unwrap());
        }
        titles
    }

    /// Ends the server. Returns its memory and its log.
    pub(crate) fn close(mut self) -> (Memory, String) {
        let memory = Memory::of(self.client.process_id());
        self.client.discard_unread();
        self.client.complaints.clear();
        self.client.shown.clear();
        (memory, self.client.shut_down_while_fuzzing())
    }
}

fn save(client: &mut Client, path: &Path, text: &str) -> Instant {
    client.change(path, json!([{ "text": text }]));
    client.save(path, text);
    Instant::now()
}
