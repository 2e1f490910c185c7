//! [`Jobs`] are the compilations that run in the background, each on a thread with its own solc process.

use super::background::{Background, Finished, Job, Notify, Running};
use std::collections::BTreeMap;

/// The threads that compile deferred files.
pub(super) struct Jobs {
    busy: Vec<Started>,
    /// Their compilers are still loaded. The last one is the warmest.
    idle: Vec<Background>,
    notify: Notify,
}

/// A job on its thread.
#[derive(Debug)]
pub(super) struct Started {
    pub(super) thread: Background,
    pub(super) running: Running,
    /// The names of its files, by cache key.
    pub(super) files: BTreeMap<String, String>,
}

impl Jobs {
    /// Starts the first thread. `notify` is called after each job that was not cancelled.
    pub(super) fn start(notify: Notify) -> std::io::Result<Self> {
        Ok(Self { busy: Vec::new(), idle: vec![Background::start(notify.clone())?], notify })
    }

    /// The number of jobs whose results were not taken yet.
    pub(super) fn count(&self) -> usize {
        self.busy.len()
    }

    /// Whether a job compiles the file with this cache key.
    pub(super) fn has(&self, key: &str) -> bool {
        self.busy.iter().any(|job| job.files.contains_key(key))
    }

    /// The first name among the files that are being compiled.
    pub(super) fn first_file(&self) -> Option<&String> {
        self.busy.iter().flat_map(|job| job.files.values()).min()
    }

    /// Starts a job. Returns false if there is no idle thread, and none can be started.
    pub(super) fn run(&mut self, job: Job) -> bool {
        let Some(thread) = self.spare_thread() else { return false };
        let files = job.names_by_key();
        self.busy.push(Started { running: thread.run(job, true), thread, files });
        true
    }

    /// An idle thread, or else a new one.
    pub(super) fn spare_thread(&mut self) -> Option<Background> {
        self.idle.pop().or_else(|| Background::start(self.notify.clone()).ok())
    }

    /// Adds a job that is running already. If it has just finished, only the next call of `finished` shows that.
    pub(super) fn adopt(&mut self, job: Started) {
        job.running.announce();
        self.busy.push(job);
    }

    /// Takes the results of the jobs that have finished.
    pub(super) fn finished(&mut self) -> Vec<Finished> {
        let mut results = Vec::new();
        self.end(|job| {
            let finished = job.running.finished();
            let is_over = finished.is_some();
            results.extend(finished);
            is_over
        });
        results
    }

    /// Cancels the jobs that have none of these cache keys.
    pub(super) fn retain(&mut self, wanted: &[&str]) {
        self.end(|job| !wanted.iter().any(|key| job.files.contains_key(*key)));
    }

    fn end(&mut self, mut is_over: impl FnMut(&Started) -> bool) {
        self.idle.extend(self.busy.extract_if(.., |job| is_over(job)).map(|job| job.thread));
    }
}
