//! A [`Draft`] compiles unsaved text ahead of time. Its results are cache entries, so a save of the same text needs no solc.

use super::background::{Background, Finished, Job, Running};
use crate::compile::{deep_json, graph::Graph, header::Header};
use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

/// The texts of files that differ from what is on disk, by path.
pub type Unsaved = BTreeMap<PathBuf, Arc<str>>;

/// The job for the latest unsaved texts, on a compiler process that no save needs.
#[derive(Debug)]
pub(super) struct Draft {
    thread: Background,
    running: Option<(Running, Arc<Graph>)>,
}

impl Draft {
    pub(super) fn start() -> std::io::Result<Self> {
        Ok(Self { thread: Background::start(|| {})?, running: None })
    }

    /// Runs a job in place of the last one.
    pub(super) fn run(&mut self, job: Job) {
        let graph = job.graph.clone();
        self.running = Some((self.thread.run(job), graph));
    }

    /// The results of the last job, for a build of these sources. It waits for a job on the same texts, and cancels any other.
    pub(super) fn take(&mut self, graph: &Graph, gives_up: &dyn Fn() -> bool) -> Option<Finished> {
        let (running, drafted) = self.running.take()?;
        let is_same = drafted.files.values().map(|it| &it.digest).eq(graph.files.values().map(|it| &it.digest));
        if is_same { running.wait(gives_up) } else { running.finished() }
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
