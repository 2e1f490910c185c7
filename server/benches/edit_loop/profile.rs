//! A [`Profile`] divides a server's CPU time by the stacks that `perf` samples, to check the log's timeline from outside. The
//! executable needs frame pointers and symbols.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, SystemTime},
};

/// The CPU time between two samples.
const PERIOD: Duration = Duration::from_millis(5);

/// Parts of symbols, with the timeline's name for their kind of work. The innermost one in a stack counts, but
/// `search` loses to any other kind. The timeline divides `search` into `edit` and `other`, and `experiments` into that and
/// `findings`, which stacks do not show.
const KINDS: [(&str, &str); 17] = [
    ("stages::confirm_states", "replay"),
    ("stages::migrate", "replay"),
    ("stages::replay", "replay"),
    ("rebase::carry", "replay"),
    ("rebase::postponed", "replay"),
    ("stages::first_runs", "tests"),
    ("stages::unit_tests", "tests"),
    ("bellwether_oracle::attack::lab", "experiments"),
    ("bellwether_finding::confirm", "experiments"),
    ("session::shrinks", "experiments"),
    ("bellwether_diff::", "diff"),
    ("bellwether_analysis::lookahead", "analysis"),
    ("campaign::planning", "plan"),
    ("campaign::rebase", "plan"),
    ("compile::incremental", "compile"),
    ("fuzzer::stages::", "search"),
    ("Fuzzer::run", "search"),
];

/// The functions with which the pool's tasks begin.
const TASKS: [&str; 2] = ["Fuzzer::run", "Shrinks::run"];

pub(crate) struct Recording {
    perf: Child,
    process: u32,
    file: PathBuf,
}

/// The kind of work in each sample, in the order of time.
pub(crate) struct Profile(Vec<&'static str>);

impl Recording {
    pub(crate) fn start(process: u32, file: &Path) -> Self {
        // perf spins once a thread of the server has ended, and would starve the search, which has the lowest priority.
        let mut perf = Command::new("nice");
        perf.args(["-n", "19", "perf", "record", "--quiet", "--no-buildid", "-e", "cpu-clock", "-g", "-k", "realtime"]);
        perf.args(["-c", &PERIOD.as_nanos().to_string(), "-p", &process.to_string(), "-o"]).arg(file);
        // It records until `cat` has read to the end of its input.
        let perf = perf.args(["--", "cat"]).stdin(Stdio::piped()).spawn().unwrap();
        Self { perf, process, file: file.to_owned() }
    }

    /// The samples from `start` on, without those of compilers.
    pub(crate) fn end(mut self, start: SystemTime) -> Profile {
        drop(self.perf.stdin.take());
        assert_ne!(self.perf.wait().unwrap().code(), Some(127), "--perf needs perf on PATH");
        let start = start.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs_f64();
        let mut script = Command::new("perf");
        script.args(["script", "-F", "ip,sym", "--pid", &self.process.to_string()]);
        let output = script.args(["--time", &format!("{start:.6},"), "-i"]).arg(&self.file).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        Profile(text.split("\n\n").filter(|stack| !stack.trim().is_empty()).map(kind_of).collect())
    }
}

fn kind_of(stack: &str) -> &'static str {
    // A long transaction lets other tasks run on top of it, so only the innermost task counts.
    let frames = Vec::from_iter(stack.lines());
    let task = frames.iter().position(|frame| TASKS.iter().any(|task| frame.contains(task)));
    let own_frames = task.map_or(&frames[..], |task| &frames[..=task]);
    let kinds = own_frames.iter().filter_map(|frame| KINDS.iter().find(|(part, _)| frame.contains(part)));
    let kinds = Vec::from_iter(kinds.map(|(_, kind)| *kind));
    // Every stage calls helpers that the search uses too.
    kinds.iter().find(|kind| **kind != "search").or(kinds.first()).copied().unwrap_or("server")
}

impl Profile {
    /// Each kind's part of the first `time`, as in the log. `None` if less was recorded.
    pub(crate) fn shares(&self, time: Duration) -> Option<String> {
        let samples = self.0.get(..time.div_duration_f64(PERIOD) as usize)?;
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for kind in samples {
            *counts.entry(kind).or_default() += 1;
        }
        let fields = counts.iter().map(|(kind, count)| format!("{kind}={}%", 100 * count / samples.len()));
        Some(format!("cpu={}ms {}", time.as_millis(), Vec::from_iter(fields).join(" ")))
    }

    pub(crate) fn length(&self) -> Duration {
        PERIOD * self.0.len() as u32
    }
}
