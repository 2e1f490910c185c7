//! A [`Pool`] is the threads and the memory that campaigns share. The server has one pool for all its projects; a
//! command-line campaign has its own. The thread count and memory limit are the largest that any campaign requests.
//! Campaigns send events, pause and end independently, and a panic ends only the affected fuzzer.

use super::{
    dispatcher::{Dispatcher, State},
    membership::MemberId,
    memory::MemoryUse,
    worker::Worker,
};
use parking_lot::Mutex;
use std::sync::Arc;

/// Threads and memory that campaigns share.
#[derive(Clone)]
pub struct Pool {
    pub(crate) dispatcher: Arc<Dispatcher>,
    workers: Arc<Mutex<Vec<Worker>>>,
    background: bool,
}

impl std::fmt::Debug for Pool {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Pool").field("background", &self.background).finish_non_exhaustive()
    }
}

impl Pool {
    /// A pool without threads; they are started when campaigns join. With `background`, they run at the lowest priority,
    /// except in the first seconds after a build.
    pub fn new(background: bool) -> Self {
        Self { dispatcher: Arc::default(), workers: Arc::default(), background }
    }

    /// The number of threads that campaigns ask for.
    pub fn workers(&self) -> usize {
        self.dispatcher.lock().wanted()
    }

    /// Counts the whole process against the memory limit, given its resident bytes. Without this, only the corpora count, which
    /// keeps a search repeatable.
    pub fn fit_into_process(&self, resident: u64) -> MemoryUse {
        self.dispatcher.fit_into_process(resident)
    }

    /// Frees the memory that sessions far from the user's work can do without. They lose no finding and no coverage.
    pub fn put_away_cold_sessions(&self) {
        self.dispatcher.put_away_cold();
    }

    /// Sets the number of threads that a campaign asks for, and starts those that are missing.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread. Threads that run already continue.
    pub(crate) fn ask_for_workers(&self, member: MemberId, workers: usize) -> std::io::Result<()> {
        self.start(|state| state.ask_for_workers(member, workers))
    }

    /// Gives the threads normal priority while they answer a new build.
    pub(crate) fn bring_to_foreground(&self) {
        if let Err(error) = self.start(State::bring_to_foreground) {
            tracing::error!("cannot start the fuzzing threads: {error}; close other programs, and save again");
        }
    }

    /// Starts as many threads as `count` has added to the state.
    fn start(&self, count: impl FnOnce(&mut State) -> usize) -> std::io::Result<()> {
        let mut handles = self.workers.lock();
        handles.retain(|worker| !worker.has_ended());
        let missing = count(&mut self.dispatcher.lock());
        self.dispatcher.notify();
        for started in 0..missing {
            match Worker::start(handles.len(), self.dispatcher.clone(), self.background) {
                Ok(worker) => handles.push(worker),
                Err(error) => {
                    self.dispatcher.lock().threads -= missing - started;
                    return Err(error);
                }
            }
        }
        Ok(())
    }

    /// Waits until all threads have ended, after the last campaign has left.
    pub(crate) fn join(&self) {
        let mut workers = self.workers.lock();
        workers.drain(..).for_each(Worker::join);
    }
}
