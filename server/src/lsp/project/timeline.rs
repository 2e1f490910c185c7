//! A [`Timeline`] logs where the time went between a save and each of its answers: the build, the first new finding
//! and failing test, the last test, and the end of the edit's search. A second line divides the CPU time since the build.

use crate::lsp::client::{
    cpu_shares::CpuTimes,
    phases::{Clock, FIRST_OF_WORKERS, PHASES, Times},
};
use bellwether_finding::Finding;
use bellwether_source::compile::Build;
use bellwether_world::harness::HarnessKind;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

/// The saves of one project that are not fully answered.
#[derive(Debug)]
pub(super) struct Timeline {
    clock: Clock,
    /// The times when the fuzzed save was built.
    at_build: CpuTimes,
    /// The save that waits for the builder, the one that is being compiled, and the one that is fuzzed.
    queued: Option<Save>,
    compiling: Option<Save>,
    fuzzed: Option<Save>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Answer {
    /// The sessions run on the new build.
    Build,
    Finding,
    FailingTest,
    /// No test is pending.
    Tests,
    /// The edit has had its share of the search.
    Search,
}

#[derive(Debug)]
struct Save {
    at: Instant,
    before: Times,
    answers: BTreeSet<Answer>,
    /// The files that are still compiled in the background, and since when the builder has been idle.
    later: BTreeSet<String>,
    idle_since: Option<Instant>,
    /// For each file from the background, how long the builder was idle until it arrived.
    waits: BTreeMap<String, Duration>,
}

impl Timeline {
    pub(super) fn new(clock: Clock) -> Self {
        Self { clock, at_build: CpuTimes::now(), queued: None, compiling: None, fuzzed: None }
    }

    /// Saves that share a build are timed from the first.
    pub(super) fn saved(&mut self, at: Instant) {
        let (answers, later, idle_since, waits) = Default::default();
        self.queued.get_or_insert_with(|| Save { at, before: self.clock.read(), answers, later, idle_since, waits });
    }

    pub(super) fn ordered(&mut self, now: Instant) {
        self.compiling = self.queued.take();
        if let Some(save) = &mut self.fuzzed
            && let Some(since) = save.idle_since.take()
        {
            for file in &save.later {
                *save.waits.entry(file.clone()).or_default() += now.saturating_duration_since(since);
            }
        }
    }

    /// A build that changes nothing leaves the earlier save to be answered.
    pub(super) fn built(&mut self, build: &Build, rebases: bool) {
        if let Some(save) = &mut self.compiling {
            // The workers have been on the last build.
            save.before[FIRST_OF_WORKERS..].copy_from_slice(&self.clock.read()[FIRST_OF_WORKERS..]);
        }
        match self.compiling.take() {
            Some(save) if rebases => {
                self.fuzzed = Some(save);
                self.at_build = CpuTimes::now();
            }
            Some(save) => save.log(Answer::Build, &self.clock, Duration::ZERO),
            None => {}
        }
        self.fuzzed.iter_mut().for_each(|save| save.later.clone_from(&build.later));
    }

    pub(super) fn builder_idle(&mut self, now: Instant) {
        self.fuzzed.iter_mut().for_each(|save| save.idle_since = Some(now));
    }

    pub(super) fn found(&mut self, finding: &Finding) {
        let key = finding.harness.key();
        let file = key.suite.filter(|_| finding.harness.proxied().is_none()).map_or(key.file, |(file, _)| file);
        self.answered(Answer::Finding, |it| it == file);
        if finding.harness.kind() == HarnessKind::Test {
            self.answered(Answer::FailingTest, |it| it == file);
        }
    }

    /// Logs the first answer of its kind. The wait for the files that it `needs` counts as solc's time.
    pub(super) fn answered(&mut self, answer: Answer, needs: impl Fn(&str) -> bool) {
        if let Some(save) = &mut self.fuzzed
            && (answer < Answer::Tests || save.later.is_empty())
            && save.answers.insert(answer)
        {
            let wait = save.waits.iter().filter(|(file, _)| needs(file)).map(|(_, wait)| *wait).max();
            save.log(answer, &self.clock, wait.unwrap_or_default());
            if answer != Answer::Build {
                tracing::info!("timeline shares {}", CpuTimes::now().shares_since(&self.at_build));
            }
        }
    }
}

impl Save {
    fn log(&self, answer: Answer, clock: &Clock, in_background: Duration) {
        let (now, total) = (clock.read(), self.at.elapsed());
        let mut times: Times = std::array::from_fn(|at| now[at].saturating_sub(self.before[at]));
        times[0] += in_background;
        let sums = [("total", total), ("own", total.saturating_sub(times[0]))];
        let fields = sums.into_iter().chain(PHASES.into_iter().zip(times));
        let fields = Vec::from_iter(fields.map(|(name, time)| format!("{name}={}ms", time.as_millis())));
        let until = match answer {
            Answer::Build => "build",
            Answer::Finding => "finding",
            Answer::FailingTest => "failing-test",
            Answer::Tests => "tests",
            Answer::Search => "search",
        };
        tracing::info!("timeline until={until} {}", fields.join(" "));
    }
}
