//! The [`Background`] thread compiles deferred files with its own solc processes. Its results are cache entries, which
//! the next build picks up.

use crate::{
    compile::{
        artifacts::Artifacts,
        batch::{Batch, Failures},
        cache::Cache,
        closures::FileId,
        graph::Graph,
        inlining::Inlining,
        solc::Solc,
        standard_json::CodeGeneration,
    },
    project::{ProfileId, Project},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    },
    time::Duration,
};

/// How long an idle background compiler is kept. Heuristic: an edited test is likely to be saved again soon.
pub(super) const IDLE: Duration = Duration::from_secs(60);

/// Files that are compiled in one run of solc.
pub(super) struct Job {
    pub(super) project: Project,
    pub(super) graph: Arc<Graph>,
    pub(super) inlining: Arc<Inlining>,
    pub(super) solc: Arc<Solc>,
    pub(super) profile: ProfileId,
    pub(super) how: CodeGeneration,
    /// Each file with its cache key.
    pub(super) files: BTreeMap<FileId, String>,
    pub(super) cache: Cache,
    pub(super) artifacts: Option<Arc<Artifacts>>,
}

/// The results of a job.
pub(super) struct Finished {
    pub(super) cache: Cache,
    pub(super) failures: Failures,
    /// The job's cache keys and the error, if solc did not respond.
    pub(super) unanswered: Option<(BTreeSet<String>, String)>,
}

/// A job that was handed to the thread. Dropping it cancels the job.
#[derive(Debug)]
pub(super) struct Running {
    cancelled: Arc<AtomicBool>,
    result: Receiver<Finished>,
}

impl Running {
    pub(super) fn finished(&self) -> Option<Finished> {
        self.result.try_recv().ok()
    }

    /// Waits for the results until `gives_up` returns true.
    pub(super) fn wait(&self, gives_up: &dyn Fn() -> bool) -> Option<Finished> {
        loop {
            match self.result.recv_timeout(Duration::from_millis(50)) {
                Err(RecvTimeoutError::Timeout) if !gives_up() => {}
                result => return result.ok(),
            }
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.cancelled.store(true, Ordering::SeqCst);
    }
}

type Order = (Job, Arc<AtomicBool>, Sender<Finished>);

/// The handle of the thread, which ends when this is dropped.
#[derive(Debug)]
pub(super) struct Background(Sender<Order>);

impl Background {
    /// Starts the thread. It calls `notify` after each job that was not cancelled.
    pub(super) fn start(notify: impl Fn() + Send + 'static) -> std::io::Result<Self> {
        let (orders, received) = channel();
        std::thread::Builder::new().name("background".to_owned()).spawn(move || work(&received, &notify))?;
        Ok(Self(orders))
    }

    pub(super) fn run(&self, job: Job) -> Running {
        let (cancelled, (done, result)) = (Arc::<AtomicBool>::default(), channel());
        // The thread lives as long as this sender.
        let _ = self.0.send((job, cancelled.clone(), done));
        Running { cancelled, result }
    }
}

fn work(orders: &Receiver<Order>, notify: &dyn Fn()) {
    // The original compiler, and this thread's own instance of it.
    let mut kept: Option<(Arc<Solc>, Solc)> = None;
    loop {
        let (mut job, cancelled, done) = match orders.recv_timeout(if kept.is_some() { IDLE } else { Duration::MAX }) {
            Ok(order) => order,
            Err(RecvTimeoutError::Disconnected) => return,
            Err(RecvTimeoutError::Timeout) => {
                kept = None;
                continue;
            }
        };
        kept.take_if(|(original, _)| !Arc::ptr_eq(original, &job.solc));
        let (_, solc) = kept.get_or_insert_with(|| (job.solc.clone(), job.solc.in_another_process()));
        let (mut failures, is_cancelled) = (Failures::default(), || cancelled.load(Ordering::SeqCst));
        let compile = || {
            let _span = tracing::debug_span!("background").entered();
            let batch = Batch::new(&job.project, &job.graph, solc, job.profile, job.how, &mut job.cache, &mut failures);
            let batch = batch.reusing(job.artifacts.as_deref());
            let outcome = batch.incremental(&job.inlining, &is_cancelled).run(job.files.keys().copied().collect());
            outcome.unanswered.map(|error| error.to_string())
        };
        let unanswered = catch_unwind(AssertUnwindSafe(compile))
            .unwrap_or_else(|_| Some("internal error while compiling in the background; see the log".to_owned()));
        let unanswered = unanswered.map(|why| (job.files.into_values().collect(), why));
        if done.send(Finished { cache: job.cache, failures, unanswered }).is_ok() {
            notify();
        }
    }
}
