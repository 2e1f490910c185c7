//! A [`Background`] thread compiles one job after another, with its own solc process. Its results are cache entries, which
//! the next build picks up.

use crate::{
    compile::{
        artifacts::Artifacts,
        batch::{Batch, Failures},
        cache::Cache,
        closures::FileId,
        code_generation::CodeGeneration,
        graph::Graph,
        inlining::Inlining,
        solc::Solc,
    },
    project::{ProfileId, Project},
};
use bellwether_fork::panics::contain;
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    },
    time::{Duration, Instant},
};

/// How long an idle background compiler is kept. Heuristic: an edited test is likely to be saved again soon.
const IDLE: Duration = Duration::from_secs(60);

/// Says that an announced job has finished.
pub(super) type Notify = Arc<dyn Fn() + Send + Sync>;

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

impl Job {
    /// The names of its files, by cache key.
    pub(super) fn names_by_key(&self) -> BTreeMap<String, String> {
        self.files.iter().map(|(id, key)| (key.clone(), self.graph.closures.name(*id).to_owned())).collect()
    }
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
    flags: Arc<Flags>,
    result: Receiver<Finished>,
}

#[derive(Debug, Default)]
struct Flags {
    is_cancelled: AtomicBool,
    is_announced: AtomicBool,
}

impl Running {
    /// Makes the thread call its [`Notify`] after this job, unless that has finished already.
    pub(super) fn announce(&self) {
        self.flags.is_announced.store(true, Ordering::SeqCst);
    }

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
        self.flags.is_cancelled.store(true, Ordering::SeqCst);
    }
}

type Order = (Job, Arc<Flags>, Sender<Finished>);

/// The handle of the thread, which ends when this is dropped.
#[derive(Debug)]
pub(super) struct Background {
    orders: Sender<Order>,
    /// When the last job ended that was not cancelled.
    last_answer: Arc<Mutex<Option<Instant>>>,
}

impl Background {
    pub(super) fn start(notify: Notify) -> std::io::Result<Self> {
        let ((orders, received), last_answer) = (channel(), Arc::<Mutex<Option<Instant>>>::default());
        let answered = last_answer.clone();
        let on_answer = move |flags: &Flags| {
            *answered.lock() = Some(Instant::now());
            if flags.is_announced.load(Ordering::SeqCst) {
                notify();
            }
        };
        std::thread::Builder::new().name("background".to_owned()).spawn(move || work(&received, &on_answer))?;
        Ok(Self { orders, last_answer })
    }

    /// Whether its compiler is still loaded from an earlier job.
    pub(super) fn is_warm(&self) -> bool {
        self.last_answer.lock().is_some_and(|at| at.elapsed() < IDLE)
    }

    /// Starts a job. With `is_announced`, the thread calls its [`Notify`] afterwards.
    pub(super) fn run(&self, job: Job, is_announced: bool) -> Running {
        let flags = Arc::new(Flags { is_announced: is_announced.into(), ..Flags::default() });
        let (done, result) = channel();
        // The thread lives as long as this sender.
        let _ = self.orders.send((job, flags.clone(), done));
        Running { flags, result }
    }
}

fn work(orders: &Receiver<Order>, on_answer: &dyn Fn(&Flags)) {
    // The original compiler, and this thread's own instance of it.
    let mut kept: Option<(Arc<Solc>, Solc)> = None;
    loop {
        let (mut job, flags, done) = match orders.recv_timeout(if kept.is_some() { IDLE } else { Duration::MAX }) {
            Ok(order) => order,
            Err(RecvTimeoutError::Disconnected) => return,
            Err(RecvTimeoutError::Timeout) => {
                kept = None;
                continue;
            }
        };
        kept.take_if(|(original, _)| !Arc::ptr_eq(original, &job.solc));
        let (_, solc) = kept.get_or_insert_with(|| (job.solc.clone(), job.solc.in_another_process()));
        let (mut failures, is_cancelled) = (Failures::default(), || flags.is_cancelled.load(Ordering::SeqCst));
        let compile = || {
            let _span = tracing::debug_span!("background").entered();
            let batch = Batch::new(&job.project, &job.graph, solc, job.profile, job.how, &mut job.cache, &mut failures);
            let batch = batch.reusing(job.artifacts.as_deref());
            let outcome = batch.incremental(&job.inlining, &is_cancelled).run(job.files.keys().copied().collect());
            outcome.unanswered.map(|error| error.to_string())
        };
        let unanswered = contain(compile)
            .unwrap_or_else(|_| Some("internal error while compiling in the background; see the log".to_owned()));
        let unanswered = unanswered.map(|why| (job.files.into_values().collect(), why));
        if done.send(Finished { cache: job.cache, failures, unanswered }).is_ok() {
            on_answer(&flags);
        }
    }
}
