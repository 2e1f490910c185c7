//! A [`Node`] runs RPC fetches on its own threads, deduplicated by key. After a failure, fetches fail fast for a while.

use super::{
    client::Client,
    endpoint::{Secret, digest, host, is_loopback},
    failure::Failure,
    reads::{self, Missing, OnMiss},
    throttle::{Limits, Throttle},
};
use crate::budget;
use parking_lot::{Condvar, Mutex, MutexGuard};
use reqwest::Url;
use std::{
    collections::{HashMap, HashSet, VecDeque},
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

/// The maximum number of requests in flight.
const MAX_THREADS: usize = 4;
/// A thread without work ends after this time.
const IDLE: Duration = Duration::from_secs(10);
/// How long a failure is cached before the node is retried.
const RETRY_AFTER: Duration = Duration::from_secs(10);
/// How often a waiting reader checks its budget and runs other tasks.
const POLL: Duration = Duration::from_millis(2);
/// The queue length at which prefetching stops. Heuristic.
const MAX_PREFETCHES: usize = 32;
/// The capacity of the set that detects repeated keys.
const MAX_WANTED: usize = 1 << 14;

/// Asks the node and stores the answer.
pub(super) type Job = Box<dyn FnOnce(&Client<'_>) -> Result<(), Failure> + Send>;
type Ticket = Arc<OnceLock<Result<(), Failure>>>;

/// Identifies a fetch.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Key {
    /// Groups keys that are likely to fail together, such as the keys of one block.
    pub(super) group: String,
    pub(super) item: String,
}

pub(super) struct Node {
    url: Url,
    auth: Option<Secret>,
    pub(super) throttle: Throttle,
    queue: Mutex<Queue>,
    changed: Condvar,
}

#[derive(Default)]
struct Queue {
    jobs: VecDeque<(Key, Job)>,
    tickets: HashMap<Key, Ticket>,
    threads: usize,
    /// Recent failures by key group. `None` applies to all groups.
    failures: HashMap<Option<String>, (Instant, Failure)>,
    wanted: HashSet<Key>,
    dropped: u64,
}

impl Queue {
    fn check(&self, key: &Key) -> Result<(), Failure> {
        let mut failures = [None, Some(key.group.clone())].into_iter().filter_map(|group| self.failures.get(&group));
        failures.find(|(at, _)| at.elapsed() < RETRY_AFTER).map_or(Ok(()), |(_, failure)| Err(*failure))
    }

    fn record(&mut self, key: &Key, result: Result<(), Failure>) {
        match result {
            Ok(()) => self.failures.retain(|group, _| group.as_ref().is_some_and(|group| *group != key.group)),
            Err(failure) => {
                self.failures.insert((!failure.is_general()).then(|| key.group.clone()), (Instant::now(), failure));
            }
        }
    }

    fn is_repeated(&mut self, key: &Key) -> bool {
        if self.wanted.len() >= MAX_WANTED {
            self.wanted.clear();
        }
        !self.wanted.insert(key.clone())
    }
}

impl Node {
    pub(super) fn new(url: Url, auth: Option<Secret>, limits: Limits) -> Self {
        let throttle = Throttle::new(limits, is_loopback(&url));
        Self { url, auth, throttle, queue: Mutex::default(), changed: Condvar::new() }
    }

    /// Its host and port.
    pub(super) fn name(&self) -> String {
        host(&self.url)
    }

    pub(super) fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default()
    }

    /// A hash of its URL, for file names.
    pub(super) fn id(&self) -> String {
        digest(self.url.as_str())
    }

    /// The number of fuzz inputs that were dropped instead of waiting for a fetch.
    pub(super) fn dropped(&self) -> u64 {
        self.lock().dropped
    }

    /// The latest failure that no success has cleared.
    pub(super) fn failure(&self) -> Option<Missing> {
        self.lock().failures.values().max_by_key(|(at, _)| *at).map(|(_, failure)| self.explain(*failure))
    }

    /// Whether it has said that it no longer has the state of a block.
    pub(super) fn has_pruned(&self, number: u64) -> bool {
        self.lock().failures.get(&Some(number.to_string())).is_some_and(|(_, failure)| *failure == Failure::Pruned)
    }

    pub(super) fn explain(&self, failure: Failure) -> Missing {
        Missing::because(format!("the node {} {failure}", self.name()))
    }

    /// Queues `job`, unless one with this key is pending. The thread's [`OnMiss`] decides whether to wait for it.
    pub(super) fn fetch(self: &Arc<Self>, key: Key, job: Job) -> Result<(), Missing> {
        if reads::is_void() || reads::on_miss() == OnMiss::Drop {
            return Err(Missing::Deferred);
        }
        let (policy, mut queue) = (reads::on_miss(), self.lock());
        if policy == OnMiss::Wait || queue.is_repeated(&key) {
            queue.check(&key).map_err(|failure| self.explain(failure))?;
            if policy != OnMiss::PrefetchIfRepeated {
                reads::set_policy(OnMiss::Wait);
                let ticket = self.enqueue(&mut queue, &key, job)?;
                // Move the job ahead of the prefetches.
                if let Some(at) = queue.jobs.iter().position(|(queued, _)| *queued == key) {
                    queue.jobs.make_contiguous()[..=at].rotate_right(1);
                }
                drop(queue);
                return self.wait(&ticket);
            }
            if queue.jobs.len() < MAX_PREFETCHES && self.may_prefetch() {
                self.enqueue(&mut queue, &key, job)?;
            }
        }
        queue.dropped += 1;
        Err(Missing::Deferred)
    }

    /// Half of the budget is kept for setups, tests and replays.
    fn may_prefetch(&self) -> bool {
        let pace = self.throttle.lock();
        pace.requests < pace.limits.max_requests / 2
    }

    fn enqueue(self: &Arc<Self>, queue: &mut Queue, key: &Key, job: Job) -> Result<Ticket, Missing> {
        if let Some(ticket) = queue.tickets.get(key) {
            return Ok(ticket.clone());
        }
        if queue.threads <= queue.tickets.len() && queue.threads < MAX_THREADS {
            let node = self.clone();
            let started = std::thread::Builder::new().name("fork".to_owned()).spawn(move || node.work());
            started.map_err(|error| Missing::because(format!("cannot start a thread for the fork: {error}")))?;
            queue.threads += 1;
        }
        queue.jobs.push_back((key.clone(), job));
        self.changed.notify_all();
        Ok(queue.tickets.entry(key.clone()).or_default().clone())
    }

    fn wait(&self, ticket: &Ticket) -> Result<(), Missing> {
        loop {
            self.changed.wait_while_for(&mut self.lock(), |_| ticket.get().is_none(), POLL);
            if let Some(result) = ticket.get() {
                return result.map_err(|failure| self.explain(failure));
            }
            // Between transactions the reader may hold a lock that other tasks need.
            if reads::is_in_transaction() {
                budget::yield_now();
            }
            if budget::is_over() {
                return Err(Missing::Deferred);
            }
        }
    }

    fn work(&self) {
        let client = Client::new(&self.url, self.auth.as_ref(), &self.throttle);
        loop {
            let mut queue = self.lock();
            self.changed.wait_while_for(&mut queue, |queue| queue.jobs.is_empty(), IDLE);
            let Some((key, job)) = queue.jobs.pop_front() else {
                queue.threads -= 1;
                return;
            };
            let mut result = queue.check(&key);
            if result.is_ok() {
                drop(queue);
                result = client.as_ref().ok_or(Failure::Down).and_then(job);
                queue = self.lock();
                queue.record(&key, result);
            }
            if let Some(ticket) = queue.tickets.remove(&key) {
                ticket.get_or_init(|| result);
            }
            self.changed.notify_all();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock()
    }
}
