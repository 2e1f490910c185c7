//! `--assertions LIST`: the CPU time from the build to the squiggle, for each assertion of a list in `benches/plants/projects`.
//! Then some of their lines revert instead, which breaks tests. Then they get an assertion that holds, which shows the function's
//! facts, and at last the server is restarted.

use crate::{Arguments, copy::ProjectCopy, editor::Editor, log::AfterBuild};
use serde::Deserialize;
use std::{fs, io::Write, path::Path, time::Duration};

/// The limits for which the underlined assertions are counted. A later squiggle is a miss.
const LIMITS: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(10)];
/// The lines that are made to revert.
const BROKEN_LINES: usize = 3;

#[derive(Deserialize)]
struct List {
    plants: Vec<Assertion>,
}

#[derive(Deserialize)]
pub(crate) struct Assertion {
    pub(crate) file: String,
    /// From 1.
    pub(crate) line: usize,
    condition: String,
}

impl Assertion {
    pub(crate) fn insert_into(&self, text: &str) -> String {
        self.with_statement(text, &format!("assert({}); ", self.condition))
    }

    /// The same assertion, made to hold, so that its search does not end early.
    pub(crate) fn insert_holding_into(&self, text: &str) -> String {
        self.with_statement(text, &format!("assert(({}) || block.chainid != 0); ", self.condition))
    }

    /// Puts a statement at the start of its line, so that no line moves.
    pub(crate) fn with_statement(&self, text: &str, statement: &str) -> String {
        let mut lines = Vec::from_iter(text.split_inclusive('\n').map(str::to_owned));
        lines[self.line - 1].insert_str(0, statement);
        lines.concat()
    }
}

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy, work: &Path, list: &Path) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let text = fs::read(list).unwrap_or_else(|error| panic!("{}: {error}", list.display()));
    let List { plants } = serde_json::from_slice(&text).unwrap_or_else(|error| panic!("{}: {error}", list.display()));
    let (mut editor, mut times) = (Editor::open(copy, arguments), Vec::new());
    for assertion in plants.iter().take(arguments.plants) {
        let time = editor.try_assertion(assertion, LIMITS[1]);
        let result = time.map_or("missed".to_owned(), |time| format!("{time:.2?}"));
        print(format!("{}:{} {result}", assertion.file, assertion.line));
        times.push(time);
    }
    for limit in LIMITS {
        let count = times.iter().flatten().filter(|time| **time <= limit).count();
        print(format!("underlined within {limit:?} of CPU time: {count} of {}", times.len()));
    }
    let broken_lines = &plants[..BROKEN_LINES.min(plants.len()).min(arguments.plants)];
    for assertion in broken_lines {
        editor.break_line(assertion, LIMITS[1]);
    }
    let profile = arguments.perf.then(|| editor.profile_search(&plants[0], &work.join("perf.data")));
    let facts = broken_lines.iter().map(|assertion| editor.wait_for_facts(assertion, LIMITS[1]));
    print(format!("facts: {}", sorted(facts)));
    let (memory, log) = editor.close();
    print(format!("server's peak memory: {:.0} MiB", memory.most));
    fs::write(work.join("server.log"), &log).unwrap();

    // Every second save restores the original text.
    let saves = Vec::from_iter(AfterBuild::of_saves(&log).step_by(2));
    let (with_assertion, later) = saves.split_at(times.len());
    let (with_revert, profiled) = later.split_at(broken_lines.len());
    for event in ["first transaction", "changed code reached", "new check broken"] {
        print(format!("{event}: {}", sorted(with_assertion.iter().map(|save| save.time_until(event)))));
        let mut counts = Vec::from_iter(with_assertion.iter().filter_map(|save| save.transactions_until(event)));
        counts.sort_unstable();
        print(format!("    in transactions: {counts:?}"));
    }
    print(format!("failing test: {}", sorted(with_revert.iter().map(AfterBuild::failing_test))));
    if let Some(profile) = profile {
        print(format!("perf: {}", profile.shares(LIMITS[1].min(profile.length())).unwrap()));
        let mut timelines = profiled[0].shares().rev();
        if let Some((timeline, sampled)) = timelines.find_map(|(time, fields)| Some((fields, profile.shares(time)?))) {
            print(format!("timeline: {timeline}\nperf: {sampled}"));
        }
    }
    let mut restarted = Editor::start(copy, arguments);
    print(format!("after a restart: {}", restarted.test_verdicts(&LIMITS)));
    restarted.close();
}

/// CPU times after the build, the shortest first.
fn sorted(times: impl Iterator<Item = Option<Duration>>) -> String {
    let mut times = Vec::from_iter(times);
    times.sort_by_key(|time| time.unwrap_or(Duration::MAX));
    let seconds =
        times.iter().map(|time| time.map_or("none".to_owned(), |time| format!("{:.2} s", time.as_secs_f64())));
    Vec::from_iter(seconds).join(", ")
}
