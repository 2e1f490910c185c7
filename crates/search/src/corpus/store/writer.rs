//! The thread that writes: it takes requests in order, several at a time, and sleeps while there are none.

use super::folder::{Order, Store};
use parking_lot::{Condvar, Mutex, MutexGuard};
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
    thread::JoinHandle,
    time::{Duration, Instant},
};

/// Requests that arrive within this time after the first are written together. Heuristic.
const BATCH: Duration = Duration::from_millis(500);
/// The queue length beyond which sequences are dropped, as with a stalled disk. Heuristic. Findings are few, and are
/// never dropped.
const MAX_WAITING: usize = 4096;

/// The handle of the thread.
pub(super) struct Writer {
    queue: Arc<WriteQueue>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Default)]
struct WriteQueue {
    waiting: Mutex<Waiting>,
    changed: Condvar,
}

#[derive(Default)]
struct Waiting {
    orders: Vec<Order>,
    /// The thread is writing.
    busy: bool,
    /// Whether the thread should write without waiting for more requests.
    flush_requested: bool,
    ended: bool,
}

impl WriteQueue {
    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock()
    }

    /// Waits for the next batch of requests; `None` at shutdown.
    fn take(&self) -> Option<Vec<Order>> {
        let mut waiting = self.waiting();
        while waiting.orders.is_empty() && !waiting.ended {
            self.changed.wait(&mut waiting);
        }
        let end = Instant::now() + BATCH;
        while !waiting.flush_requested && !waiting.ended {
            let left = end.saturating_duration_since(Instant::now());
            if left.is_zero() {
                break;
            }
            self.changed.wait_for(&mut waiting, left);
        }
        waiting.flush_requested = false;
        waiting.busy = !waiting.orders.is_empty();
        waiting.busy.then(|| std::mem::take(&mut waiting.orders))
    }

    fn rest(&self) {
        self.waiting().busy = false;
        self.changed.notify_all();
    }
}

impl Writer {
    pub(super) fn start(mut store: Store) -> std::io::Result<Self> {
        let queue = Arc::new(WriteQueue::default());
        let inside = queue.clone();
        let work = move || {
            while let Some(orders) = inside.take() {
                for order in orders {
                    if catch_unwind(AssertUnwindSafe(|| store.carry_out(order))).is_err() {
                        store.give_up("internal error");
                    }
                }
                inside.rest();
            }
        };
        let thread = std::thread::Builder::new().name("archive".to_owned()).spawn(work)?;
        Ok(Self { queue, thread: Some(thread) })
    }

    pub(super) fn give(&self, order: Order) {
        let mut waiting = self.queue.waiting();
        if waiting.orders.len() < MAX_WAITING || !order.is_of_entry() {
            let first = waiting.orders.is_empty();
            waiting.orders.push(order);
            drop(waiting);
            if first {
                self.queue.changed.notify_all();
            }
        }
    }

    pub(super) fn hurry(&self) {
        let mut waiting = self.queue.waiting();
        waiting.flush_requested = !waiting.orders.is_empty();
        drop(waiting);
        self.queue.changed.notify_all();
    }

    pub(super) fn flush(&self) {
        let mut waiting = self.queue.waiting();
        while waiting.busy || !waiting.orders.is_empty() {
            waiting.flush_requested = true;
            self.queue.changed.notify_all();
            self.queue.changed.wait(&mut waiting);
        }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.queue.waiting().ended = true;
        self.queue.changed.notify_all();
        if let Some(thread) = self.thread.take() {
            // The thread catches its own panics.
            let _ = thread.join();
        }
    }
}
