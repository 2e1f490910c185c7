//! An [`Editor`] saves plants in a running server, and times what it shows.

use crate::{
    Arguments,
    assertions::Assertion,
    client::{Client, is_shrunk, uri},
    copy::ProjectCopy,
    edits::Edit,
    log::Times,
    mutants::Mutant,
    plants::Plant,
    process::{Memory, own_time},
};
use serde_json::{Value, json};
use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant, SystemTime},
};

/// How long a squiggle is waited for, beyond the compiler's time.
pub(crate) const LIMIT: Duration = Duration::from_secs(30);
/// How long a change of behaviour is waited for after the build.
const DIFF_LIMIT: Duration = Duration::from_secs(10);
/// Fuzzing before the first edit.
const WARM_UP: Duration = Duration::from_secs(20);
/// The time for a new compiler process to start.
const COLD_START: Duration = Duration::from_secs(6);
/// The time after which the server takes typing for paused.
const TYPING_PAUSE: Duration = Duration::from_millis(400);
/// Between two readings of the server's CPU time.
const POLL: Duration = Duration::from_millis(100);
/// Between two edits. The status is sent once a second.
const PAUSE: Duration = Duration::from_millis(1_200);

/// What the editor showed for one plant.
#[derive(Default)]
pub(crate) struct Shown {
    pub(crate) squiggle: Option<Duration>,
    pub(crate) cleared: Option<Duration>,
    /// The generated test, or why there is none.
    pub(crate) test: Option<Result<Generated, String>>,
    /// From the server's log: the build, and solc's part of it.
    pub(crate) build: Duration,
    pub(crate) solc: Duration,
}

/// A generated test.
pub(crate) struct Generated {
    /// The test file, and the support file if it has one, each with its text.
    pub(crate) files: Vec<(PathBuf, String)>,
    /// The number of its finding's calls.
    pub(crate) calls: usize,
}

/// What the editor showed for one mutant.
pub(crate) struct Reaction {
    /// The time from the build to a change of behaviour.
    pub(crate) shown: Option<Duration>,
    /// The lenses of the behaviour diff.
    pub(crate) text: String,
}

pub(crate) struct Editor<'a> {
    client: Client,
    copy: &'a ProjectCopy,
    shown: Vec<Shown>,
    pauses: bool,
}

impl<'a> Editor<'a> {
    pub(crate) fn open(copy: &'a ProjectCopy, arguments: &Arguments) -> Self {
        let mut options = json!({ "workers": 1, "seed": arguments.seed, "diff.enabled": !arguments.without_diff });
        if arguments.trust {
            options["trusted"] = json!(true);
        }
        // Solc's time is part of the measurement, so its outputs must not come from the tests' store.
        let command = std::process::Command::new(&arguments.executable);
        let client = Client::start_command(command).initialized(&copy.root, options);
        let mut editor = Self { client, copy, shown: Vec::new(), pauses: arguments.pause };
        editor.wait_for_compilers();
        std::thread::sleep(WARM_UP);
        editor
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

    /// The time from the end of the first build until fuzzing stops, and the server's memory.
    pub(crate) fn until_idle(mut self, limit: Duration) -> (Option<Duration>, Memory) {
        let started = Instant::now();
        let is_idle = |client: &Client| client.statuses.last().is_some_and(|status| status["state"] == "quiet");
        while !is_idle(&self.client) && WARM_UP + started.elapsed() < limit {
            std::thread::sleep(PAUSE);
            self.client.discard_unread();
        }
        (is_idle(&self.client).then(|| WARM_UP + started.elapsed()), self.close().1)
    }

    /// Three saves: the plant, its fix, and the original text. `solc` is what compiling the contract takes.
    pub(crate) fn try_plant(&mut self, plant: &Plant, solc: Duration, wants_test: bool) {
        let path = self.copy.root.join(&plant.site.file);
        let original = self.client.open(&path);
        let save = |client: &mut Client, text: &str| save(client, &path, text);
        let planted = |all: &[Value]| {
            let is_it = |it: &&Value| it["code"] == "assertion" && it["range"]["start"]["line"] == plant.site.line;
            all.iter().filter(is_it).find(|it| it["severity"].as_u64() <= Some(2)).cloned()
        };
        let text = unseen(&plant.insert_into(&original));
        if self.pauses {
            // A comment in place of the plant changes the same function. An earlier pause has started the compiler, as in a session of edits.
            let mut lines = Vec::from_iter(original.split_inclusive('\n').map(str::to_owned));
            lines[plant.site.line].insert_str(0, &unseen(""));
            self.client.change(&path, json!([{ "text": unseen(&original) }]));
            std::thread::sleep(TYPING_PAUSE + solc + if self.shown.is_empty() { COLD_START } else { PAUSE });
            self.client.skip_builds();
            let saved = save(&mut self.client, &lines.concat());
            let compile = self.client.next_build().saturating_duration_since(saved);
            self.wait_for_compilers();
            self.client.change(&path, json!([{ "text": text }]));
            std::thread::sleep(TYPING_PAUSE + compile);
            self.client.discard_unread();
        }
        let (client, limit, mut shown) = (&mut self.client, LIMIT + 2 * solc, Shown::default());
        let saved = save(client, &text);
        if let Some(first) = client.diagnostics_within(&path, limit, planted) {
            shown.squiggle = Some(saved.elapsed());
            let shrunk = |all: &[Value]| planted(all).filter(|it| is_shrunk(std::slice::from_ref(it)));
            let last =
                shrunk(std::slice::from_ref(&first)).or_else(|| client.diagnostics_within(&path, LIMIT / 3, shrunk));
            shown.test = wants_test.then(|| generated_test(client, &last.unwrap_or(first)["data"]));
        }
        client.discard_unread();
        // The line stays, so that only a replay can remove its diagnostic.
        let fixed = Plant { condition: format!("{} || true", plant.condition), ..plant.clone() };
        let saved = save(client, &unseen(&fixed.insert_into(&original)));
        if shown.squiggle.is_some() {
            let is_claimed = |it: &Value| it["range"]["start"]["line"] == plant.site.line && it["code"] == "assertion";
            let cleared = client.diagnostics_within(&path, limit, |all| (!all.iter().any(is_claimed)).then_some(()));
            shown.cleared = cleared.map(|()| saved.elapsed());
        }
        save(client, &original);
        self.wait_for_compilers();
        self.shown.push(shown);
    }

    /// Saves an edit, then the original text. Returns the time until the squiggle on its assertion.
    pub(crate) fn try_edit(&mut self, edit: &Edit) -> Option<Duration> {
        let (client, path) = (&mut self.client, self.copy.root.join(&edit.file));
        let original = client.open(&path);
        let (text, line) = edit.apply(&original);
        let is_it = |it: &Value| it["code"] == "assertion" && it["range"]["start"]["line"] == line;
        let saved = save(client, &path, &text);
        client.next_build();
        let shown = client.diagnostics_within(&path, LIMIT / 3, |all| all.iter().any(is_it).then(|| saved.elapsed()));
        save(client, &path, &original);
        client.next_build();
        self.wait_for_compilers();
        shown
    }

    /// Saves an assertion, then the original text. Returns the server's CPU time from the build to the squiggle, without its
    /// compilers. `None` if that exceeds `limit`, or the server goes idle first.
    pub(crate) fn try_assertion(&mut self, assertion: &Assertion, limit: Duration) -> Option<Duration> {
        let (client, path) = (&mut self.client, self.copy.root.join(&assertion.file));
        let original = client.open(&path);
        let is_it = |shown: &Value| {
            shown["code"] == "assertion"
                && shown["range"]["start"]["line"] == assertion.line - 1
                && shown["severity"].as_u64() <= Some(2)
        };
        client.skip_builds();
        save(client, &path, &assertion.insert_into(&original));
        client.next_build();
        let (at_build, earlier_statuses) = (own_time(client.id()), client.statuses.len());
        let shown = loop {
            let is_shown = client.diagnostics_within(&path, POLL, |all| all.iter().any(is_it).then_some(())).is_some();
            let spent = own_time(client.id()) - at_build;
            let is_idle = client.statuses[earlier_statuses..].last().is_some_and(|status| status["state"] == "quiet");
            if is_shown || is_idle || spent > limit {
                break (is_shown && spent <= limit).then_some(spent);
            }
        };
        client.skip_builds();
        save(client, &path, &original);
        client.next_build();
        self.wait_for_compilers();
        shown
    }

    /// Saves a mutant, then the original text. `None` if the mutant does not compile.
    pub(crate) fn try_mutant(&mut self, mutant: &Mutant) -> Option<Reaction> {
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
        (answer != Some(false)).then_some(Reaction { shown, text })
    }

    /// Saves a mutant, and returns the lenses on its function once the tests have run. `None` if it does not compile.
    pub(crate) fn lenses_on(&mut self, mutant: &Mutant) -> Option<Vec<String>> {
        let path = self.copy.root.join(&mutant.file);
        let original = self.client.open(&path);
        let mutated = mutant.apply(&original);
        save(&mut self.client, &path, &mutated);
        let compiles = self.wait_for_tests();
        let same = original.lines().zip(mutated.lines()).take_while(|(old, new)| old == new).count();
        let is_head = |line: &str| {
            ["function ", "modifier ", "constructor", "receive(", "fallback("]
                .iter()
                .any(|word| line.trim_start().starts_with(word))
        };
        let head =
            mutated.lines().take(same + 1).enumerate().filter(|(_, line)| is_head(line)).last().map(|(at, _)| at);
        let lenses = self.client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(&path) } }));
        let here = lenses.as_array().into_iter().flatten().filter(|lens| lens["range"]["start"]["line"] == json!(head));
        let titles = here.filter_map(|lens| Some(lens["command"]["title"].as_str()?.to_owned())).collect();
        save(&mut self.client, &path, &original);
        self.wait_for_tests();
        compiles.then_some(titles)
    }

    /// Waits until no test is pending, or for [`LIMIT`] after the compilers. Returns whether all files compile.
    pub(crate) fn wait_for_tests(&mut self) -> bool {
        self.wait_for_compilers();
        let started = Instant::now();
        let last = |client: &Client| client.statuses.last().cloned().unwrap_or_default();
        let is_broken = |status: Value| status["message"].as_str().is_some_and(|it| it.contains("not compile"));
        while last(&self.client)["tests"]["pending"].as_u64() > Some(0)
            && !is_broken(last(&self.client))
            && started.elapsed() < LIMIT
        {
            std::thread::sleep(PAUSE / 2);
            self.client.discard_unread();
        }
        !is_broken(last(&self.client))
    }

    /// Ends the server. Returns what it showed, its memory, and its log.
    pub(crate) fn close(mut self) -> (Vec<Shown>, Memory, String) {
        let memory = Memory::of(self.client.id());
        self.client.discard_unread();
        self.client.complaints.clear();
        self.client.shown.clear();
        let log = self.client.shut_down_while_fuzzing();
        let extra = usize::from(self.pauses);
        for (shown, part) in self.shown.iter_mut().zip(log.split(": saved ").skip(1 + extra).step_by(3 + extra)) {
            let own: Vec<&str> = part.lines().filter(|line| !line.contains("background:")).collect();
            let built = own.iter().position(|line| line.contains(" compiled ")).map_or(0, |at| at + 1);
            let times = Times::of(own[..built].iter().copied());
            (shown.build, shown.solc) = (times.build.iter().sum(), times.solc.iter().sum());
        }
        (self.shown, memory, log)
    }
}

fn save(client: &mut Client, path: &Path, text: &str) -> Instant {
    client.change(path, json!([{ "text": text }]));
    client.save(path, text);
    Instant::now()
}

/// The text with a comment that keeps it out of every cache.
pub(crate) fn unseen(text: &str) -> String {
    format!("{text}\n// {:?}\n", SystemTime::now())
}

fn generated_test(client: &mut Client, id: &Value) -> Result<Generated, String> {
    let finding = client.try_request("bellwether/finding", json!({ "id": id })).unwrap_or_default();
    let calls = finding["message"].as_str().map_or(0, |message| message.matches("), ").count() + 1);
    let command = json!({ "command": "bellwether.writeRegressionTest", "arguments": [id] });
    client.try_request("workspace/executeCommand", command).map_err(|error| error["message"].to_string())?;
    let edit = client.edit();
    let file = |change: &Value| {
        let path = change["textDocument"]["uri"].as_str()?.trim_start_matches("file://");
        Some((path.into(), change["edits"][0]["newText"].as_str()?.to_owned()))
    };
    Ok(Generated { files: edit["documentChanges"].as_array().unwrap().iter().filter_map(file).collect(), calls })
}
