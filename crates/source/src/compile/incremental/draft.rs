//! A [`Draft`] compiles unsaved text ahead of time. Its results are cache entries, so a save of the same text needs no solc.

use super::background::{Background, Finished, IDLE, Job, Running};
use crate::compile::{deep_json, graph::Graph, header::Header};
use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::Instant,
};

/// The unsaved contents of files, by path.
pub type Unsaved = BTreeMap<PathBuf, Arc<str>>;

/// The job for the latest unsaved texts, on a separate solc process.
#[derive(Debug)]
pub(super) struct Draft {
    thread: Background,
    running: Option<(Running, Arc<Graph>)>,
    /// When the last job ended. A cold process is slower than the warm one that compiles saves.
    last_answer: Arc<Mutex<Option<Instant>>>,
    /// Whether waiting for the running job is no slower than compiling its files again.
    is_worth_waiting: bool,
}

impl Draft {
    pub(super) fn start() -> std::io::Result<Self> {
        let last_answer = Arc::new(Mutex::new(None));
        let answer = last_answer.clone();
        let thread =
            Background::start(move || *answer.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now()))?;
        Ok(Self { thread, running: None, last_answer, is_worth_waiting: false })
    }

    /// Runs a job, replacing the previous job. A save blocks only on production files.
    pub(super) fn run(&mut self, job: Job, has_production_files: bool) {
        let last_answer = *self.last_answer.lock().unwrap_or_else(PoisonError::into_inner);
        // Cancelling a job ends its process.
        let is_warm = self.running.is_none() && last_answer.is_some_and(|at| at.elapsed() < IDLE);
        self.is_worth_waiting = is_warm || !has_production_files;
        let graph = job.graph.clone();
        self.running = Some((self.thread.run(job), graph));
    }

    /// Takes the last job's results for a build of `graph`. May wait for a job on identical sources; cancels any other
    /// job.
    pub(super) fn take(&mut self, graph: &Graph, gives_up: &dyn Fn() -> bool) -> Option<Finished> {
        let (running, drafted) = self.running.take()?;
        let is_same = drafted.files.values().map(|it| &it.digest).eq(graph.files.values().map(|it| &it.digest));
        if is_same && self.is_worth_waiting { running.wait(gives_up) } else { running.finished() }
    }

    /// The results of the last job, if it has finished.
    pub(super) fn finished(&mut self) -> Option<Finished> {
        let finished = self.running.as_ref()?.0.finished()?;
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
