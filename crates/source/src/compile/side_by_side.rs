//! Runs independent compilations side by side, on at most as many threads as the project has `workers`.

use super::solc::waiting;
use crate::project::Project;
use parking_lot::Mutex;
use std::{
    sync::{
        atomic::{AtomicBool, Ordering},
        mpsc::{RecvTimeoutError, channel},
    },
    thread,
    time::Duration,
};

/// How often the calling thread asks whether the compilations were cancelled.
const POLL: Duration = Duration::from_millis(50);

/// The number of compilers that may run at once. By default, half of the cores are left to the fuzzers and the editor.
pub(super) fn most_compilers(project: &Project) -> usize {
    let half_of_the_cores = || thread::available_parallelism().map_or(1, |cores| cores.get() / 2);
    project.config.workers.unwrap_or_else(half_of_the_cores).max(1)
}

/// The result of `run` for each job, in the order of the jobs. `run` also gets a function that says whether to give up.
pub(super) fn run_all<Job: Send, Output: Send>(
    jobs: Vec<Job>,
    threads: usize,
    is_cancelled: &dyn Fn() -> bool,
    run: impl Fn(Job, &dyn Fn() -> bool) -> Output + Sync,
) -> Vec<Output> {
    let threads = threads.min(jobs.len());
    let waiting_jobs = Mutex::new(jobs.into_iter().enumerate());
    let next_job = || waiting_jobs.lock().next();
    // `is_cancelled` belongs to the calling thread.
    let cancelled = AtomicBool::new(false);
    let mut outputs = Vec::new();
    thread::scope(|scope| {
        let (sender, receiver) = channel();
        for _ in 0..threads {
            let (sender, next_job, run, cancelled) = (sender.clone(), &next_job, &run, &cancelled);
            let work = move || {
                while let Some((index, job)) = next_job() {
                    // The receiver lives until the last sender is dropped.
                    let _ = sender.send((index, run(job, &|| cancelled.load(Ordering::SeqCst))));
                }
            };
            if let Err(error) = thread::Builder::new().name("compile".to_owned()).spawn_scoped(scope, work) {
                tracing::debug!(%error, "one compiler less runs at once");
            }
        }
        drop(sender);
        loop {
            match waiting(|| receiver.recv_timeout(POLL)) {
                Ok(output) => outputs.push(output),
                Err(RecvTimeoutError::Timeout) => cancelled.store(is_cancelled(), Ordering::SeqCst),
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
    });
    // Jobs are left only if no thread could be started.
    while let Some((index, job)) = next_job() {
        outputs.push((index, run(job, is_cancelled)));
    }
    outputs.sort_by_key(|(index, _)| *index);
    outputs.into_iter().map(|(_, output)| output).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::{Barrier, atomic::AtomicUsize};

    #[test]
    fn as_many_jobs_run_at_once_as_there_are_threads() {
        let (pair, running, most) = (Barrier::new(2), AtomicUsize::new(0), AtomicUsize::new(0));
        let doubled = run_all(Vec::from_iter(1..=6), 2, &|| false, |job, _| {
            most.fetch_max(running.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
            pair.wait();
            running.fetch_sub(1, Ordering::SeqCst);
            2 * job
        });
        assert_eq!((doubled, most.into_inner()), (vec![2, 4, 6, 8, 10, 12], 2));
    }

    #[test]
    fn a_cancellation_reaches_every_job() {
        let ended = run_all(vec!['a', 'b'], 2, &|| true, |job, is_cancelled| {
            while !is_cancelled() {
                thread::yield_now();
            }
            job
        });
        assert_eq!(ended, ['a', 'b']);
    }
}
