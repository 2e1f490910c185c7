//! A [`Draft`] compiles unsaved text ahead of time. Its results are cache entries, so a save of the same text needs no solc.

use super::{
    background::{Background, Finished, Job, Notify, Running},
    jobs::{Jobs, Started},
};
use crate::compile::{deep_json, graph::Graph, header::Header, solc::waiting};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

/// The time that a new process of npm's solc needs to catch up with a warm one. Heuristic.
const COLD_START: Duration = Duration::from_secs(1);

/// The unsaved contents of files, by path.
pub type Unsaved = BTreeMap<PathBuf, Arc<str>>;

/// The job for the latest unsaved texts, on a separate solc process.
#[derive(Debug)]
pub(super) struct Draft {
    thread: Background,
    running: Option<Drafting>,
}

/// A job whose results were not taken yet.
#[derive(Debug)]
struct Drafting {
    job: Running,
    /// The names of its files, by cache key.
    files: BTreeMap<String, String>,
    /// Whether those are tests, for which no save waits.
    is_of_tests: bool,
    /// The digests of those files and their imports, by name.
    sources: BTreeMap<String, String>,
    /// From then on, waiting for it is no slower than compiling its files again.
    is_ahead_at: Instant,
}

impl Draft {
    pub(super) fn start(notify: Notify) -> std::io::Result<Self> {
        Ok(Self { thread: Background::start(notify)?, running: None })
    }

    /// Runs a job in place of the previous one, unless that compiles the same. It has either tests or production files.
    pub(super) fn run(&mut self, job: Job, is_of_tests: bool) {
        let (graph, files) = (&job.graph, job.names_by_key());
        if self.running.as_ref().is_some_and(|running| running.files == files) {
            return;
        }
        // A cold process is slower than the warm one that compiles saves. Cancelling a job ends its process.
        let is_warm = self.running.is_none() && self.thread.is_warm();
        let is_behind = !is_warm && !job.solc.is_native();
        let is_ahead_at = Instant::now() + if is_behind { COLD_START } else { Duration::ZERO };
        let imported = graph.closures.union(job.files.keys().copied());
        let sources =
            graph.closures.names(&imported).map(|name| (name.to_owned(), graph.files[name].digest.clone())).collect();
        self.running = Some(Drafting { job: self.thread.run(job, false), files, is_of_tests, sources, is_ahead_at });
    }

    /// Takes the last job's results for a build of `graph`. If its texts are all saved now, this waits for production files,
    /// and leaves tests to finish among the `background` jobs. A job whose files were `changed` otherwise is cancelled. Any
    /// other job goes on.
    pub(super) fn take(
        &mut self,
        graph: &Graph,
        changed: &BTreeSet<String>,
        background: &mut Jobs,
        gives_up: &dyn Fn() -> bool,
    ) -> Option<Finished> {
        let sources = &self.running.as_ref()?.sources;
        let differs = |name: &&String| graph.files.get(*name).map(|file| &file.digest) != sources.get(*name);
        let unsaved = BTreeSet::from_iter(sources.keys().filter(differs).cloned());
        if !unsaved.is_empty() && unsaved.is_disjoint(changed) {
            return self.finished();
        }
        let Drafting { job, files, is_of_tests, is_ahead_at, .. } = self.running.take()?;
        let finished = job.finished();
        if finished.is_some() || !unsaved.is_empty() {
            return finished;
        }
        if is_of_tests {
            let thread = std::mem::replace(&mut self.thread, background.spare_thread()?);
            background.adopt(Started { thread, running: job, files });
            return None;
        }
        if is_ahead_at <= Instant::now() { waiting(|| job.wait(gives_up)) } else { None }
    }

    /// The results of the last job, if it has finished.
    pub(super) fn finished(&mut self) -> Option<Finished> {
        let finished = self.running.as_ref()?.job.finished()?;
        self.running = None;
        Some(finished)
    }
}

/// Whether an edited text is worth compiling: it parses, or the parser did not understand its `compiled` version either.
pub fn is_complete(text: &str, compiled: Option<&str>) -> bool {
    let parses = |text: &str| deep_json::with_stack(|| solang_parser::parse(text, 0).is_ok());
    Header::read(text).is_ok() && (parses(text) || compiled.is_some_and(|compiled| !parses(compiled)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_written_code_is_not_compiled() {
        let whole = "contract A { function f() external { g(1); } }";
        assert!(is_complete(whole, None));
        assert!(!is_complete(&whole.replace("1);", ""), Some(whole)));
        let newer = "contract A layout at 7 { uint x; }";
        assert!(is_complete(&newer.replace('x', "y"), Some(newer)));
    }
}
