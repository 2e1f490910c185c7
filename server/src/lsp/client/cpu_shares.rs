//! [`CpuTimes`] divide the CPU time of the whole process by the kind of work. They come from the spans of
//! [phases](super::phases), and time outside all of those counts for the server.

use cpu_time::{ProcessTime, ThreadTime};
use std::{
    cell::RefCell,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

/// The names of the spans.
const KINDS: [&str; 10] =
    ["edit", "diff", "tests", "experiments", "replay", "findings", "plan", "analysis", "compile", "other"];

static NANOSECONDS: [AtomicU64; KINDS.len()] = [const { AtomicU64::new(0) }; KINDS.len()];

thread_local! {
    static THREAD: RefCell<Thread> = RefCell::default();
}

#[derive(Default)]
struct Thread {
    /// Indices into `KINDS`, the innermost last.
    entered: Vec<usize>,
    /// The thread's CPU time when those last changed.
    since: Duration,
}

impl Thread {
    fn charge_innermost(&mut self) {
        let now = ThreadTime::now().as_duration();
        if let Some(kind) = self.entered.last() {
            NANOSECONDS[*kind].fetch_add(now.saturating_sub(self.since).as_nanos() as u64, Ordering::Relaxed);
        }
        self.since = now;
    }
}

pub(super) fn enter(span: &str) {
    if let Some(kind) = KINDS.iter().position(|name| *name == span) {
        THREAD.with_borrow_mut(|thread| {
            thread.charge_innermost();
            thread.entered.push(kind);
        });
    }
}

pub(super) fn exit(span: &str) {
    if KINDS.contains(&span) {
        THREAD.with_borrow_mut(|thread| {
            thread.charge_innermost();
            thread.entered.pop();
        });
    }
}

/// The CPU time since the process started, without that of its compilers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CpuTimes {
    process: Duration,
    kinds: [Duration; KINDS.len()],
}

impl CpuTimes {
    pub(crate) fn now() -> Self {
        let kinds = NANOSECONDS.each_ref().map(|time| Duration::from_nanos(time.load(Ordering::Relaxed)));
        Self { process: ProcessTime::now().as_duration(), kinds }
    }

    /// The time since `earlier`, and each kind's part of it, as fields for the log.
    pub(crate) fn shares_since(&self, earlier: &Self) -> String {
        let times: [Duration; KINDS.len()] = std::array::from_fn(|kind| self.kinds[kind] - earlier.kinds[kind]);
        let in_spans: Duration = times.iter().sum();
        // A span is charged when it ends, also for its time before `earlier`.
        let total = self.process.saturating_sub(earlier.process).max(in_spans).max(Duration::from_nanos(1));
        let mut fields = vec![format!("cpu={}ms", total.as_millis())];
        for (name, time) in KINDS.into_iter().zip(times).chain([("server", total - in_spans)]) {
            fields.push(format!("{name}={:.0}%", 100.0 * time.div_duration_f64(total)));
        }
        fields.join(" ")
    }
}
