//! The [`Explainer`] finds the causes that marks in edited code show: the suspects of new findings, and why an edited function never
//! succeeds. Each takes a replay, so they are found on a thread of their own.

use super::{documents::Documents, event::ServerEvent, project::results::Results, throttle::are_same};
use bellwether_finding::Finding;
use bellwether_fork::panics::contain;
use bellwether_fuzzer::FurthestCall;
use std::{
    path::PathBuf,
    sync::{Arc, mpsc::Sender},
};

/// The most causes that are found before the diagnostics are sent again.
const BATCH: usize = 4;

#[derive(Debug, Default)]
pub(super) struct Explainer {
    /// The results and the open files that have nothing left to explain.
    seen: (Vec<Arc<Results>>, Vec<PathBuf>),
    /// The edited functions that never succeed.
    reverting: Vec<String>,
    is_working: bool,
    has_panicked: bool,
}

enum Job {
    Finding(Arc<Finding>),
    Revert(FurthestCall),
}

impl Explainer {
    /// Starts the work that is due. Returns whether the edited functions that never succeed have changed.
    pub(super) fn poll(
        &mut self,
        results: Vec<Arc<Results>>,
        documents: &Documents,

        events: &Sender<ServerEvent>,
    ) -> bool {
        let open = Vec::from_iter(documents.paths().cloned());
        if self.is_working || self.has_panicked || are_same(&self.seen.0, &results) && self.seen.1 == open {
            return false;
        }
        let calls = Vec::from_iter(results.iter().flat_map(|results| results.reverting_edits()));
        let reverting = Vec::from_iter(calls.iter().map(|call| call.function.clone()));
        let mut jobs =
            Vec::from_iter(calls.into_iter().filter(|call| call.known_cause().is_none()).cloned().map(Job::Revert));
        let findings =
            results.iter().filter(|results| results.is_calm()).flat_map(|results| results.introduced_findings());
        jobs.extend(findings.filter(|finding| !finding.knows_suspect()).cloned().map(Job::Finding));
        jobs.truncate(BATCH);
        if jobs.is_empty() {
            self.seen = (results, open);
        } else {
            self.start(jobs, events.clone());
        }
        std::mem::replace(&mut self.reverting, reverting) != self.reverting
    }

    /// Takes the end of the thread's work.
    pub(super) fn finish(&mut self, has_panicked: bool) {
        self.is_working = false;
        self.has_panicked = has_panicked;
        if has_panicked {
            tracing::error!("internal error: tracing a failure panicked; diagnostics no longer name causes");
        }
    }

    fn start(&mut self, jobs: Vec<Job>, events: Sender<ServerEvent>) {
        let work = move || {
            let has_panicked = contain(|| jobs.iter().for_each(Job::run)).is_err();
            // The receiver is gone once the server has shut down.
            let _ = events.send(ServerEvent::Explained { has_panicked });
        };
        self.is_working = std::thread::Builder::new().name("causes".to_owned()).spawn(work).is_ok();
    }
}

impl Job {
    fn run(&self) {
        match self {
            Self::Finding(finding) => _ = finding.suspect(),
            Self::Revert(call) => _ = call.cause(),
        }
    }
}
