//! A [`Clock`] adds up the time that threads spend in each [`Phase`] of a save. Any crate marks a phase with
//! `trace_span!(target: "phase", "link")`. The time in a nested span counts only for that span.

use super::cpu_shares;
use parking_lot::Mutex;
use std::{
    cell::RefCell,
    sync::{Arc, LazyLock},
    time::{Duration, Instant},
};
use tracing::{Subscriber, span::Id};
use tracing_subscriber::{Layer, layer::Context, registry::LookupSpan};

/// The names of the phases' spans. The first is the wait for a compiler.
pub(crate) const PHASES: [&str; 7] = ["solc", "compile", "link", "plan", "tests", "replay", "analysis"];
/// The first phase that workers run. In the earlier ones, only a builder delays a save.
pub(crate) const FIRST_OF_WORKERS: Phase = 4;

/// An index into [`PHASES`].
type Phase = usize;
/// The time in each phase.
pub(crate) type Times = [Duration; PHASES.len()];

/// The clock of the workers, which all projects share.
static WORKERS: LazyLock<Clock> = LazyLock::new(Clock::default);

thread_local! {
    static OWN: RefCell<Option<Clock>> = const { RefCell::new(None) };
    static ENTERED: RefCell<Vec<Phase>> = const { RefCell::new(Vec::new()) };
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Clock(Arc<Mutex<Sums>>);

#[derive(Debug, Default)]
struct Sums {
    times: Times,
    /// The number of threads in each phase, and when that last changed.
    threads: [u32; PHASES.len()],
    since: Option<Instant>,
}

impl Clock {
    /// Counts the phases of the calling thread from now on.
    pub(crate) fn attach(&self) {
        OWN.set(Some(self.clone()));
    }

    /// The times so far, with those of the workers and of unfinished phases.
    pub(crate) fn read(&self) -> Times {
        let [own, workers] = [self, &*WORKERS].map(|clock| clock.switch(None, None, Instant::now()));
        std::array::from_fn(|at| if at < FIRST_OF_WORKERS { own[at] } else { own[at] + workers[at] })
    }

    /// Moves a thread from one phase to another. Returns the times until `now`.
    fn switch(&self, from: Option<Phase>, to: Option<Phase>, now: Instant) -> Times {
        let Sums { times, threads, since } = &mut *self.0.lock();
        let passed = now.saturating_duration_since(since.unwrap_or(now));
        *since = (*since).max(Some(now));
        for (at, (time, threads)) in times.iter_mut().zip(threads).enumerate() {
            *time += passed * *threads;
            *threads = (*threads + u32::from(to == Some(at))).saturating_sub(u32::from(from == Some(at)));
        }
        *times
    }
}

/// Passes the spans of phases to the clocks.
pub(super) struct ToClocks;

impl<S: Subscriber + for<'a> LookupSpan<'a>> Layer<S> for ToClocks {
    fn on_enter(&self, id: &Id, context: Context<'_, S>) {
        let Some(span) = context.metadata(id) else { return };
        cpu_shares::enter(span.name());
        if let Some(phase) = PHASES.iter().position(|name| *name == span.name()) {
            change_phases(|entered| entered.push(phase));
        }
    }

    fn on_exit(&self, id: &Id, context: Context<'_, S>) {
        let Some(span) = context.metadata(id) else { return };
        cpu_shares::exit(span.name());
        if PHASES.contains(&span.name()) {
            change_phases(Vec::pop);
        }
    }
}

fn change_phases<T>(change: impl FnOnce(&mut Vec<Phase>) -> T) {
    ENTERED.with_borrow_mut(|entered| {
        let from = entered.last().copied();
        change(entered);
        OWN.with_borrow(|own| own.as_ref().unwrap_or(&WORKERS).switch(from, entered.last().copied(), Instant::now()));
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_time_counts_once_and_unfinished_phases_count() {
        let (clock, start) = (Clock::default(), Instant::now());
        let switch = |from, to, at| clock.switch(from, to, start + Duration::from_secs(at)).map(|it| it.as_secs());
        switch(None, Some(1), 0);
        switch(Some(1), Some(0), 1);
        switch(Some(0), Some(1), 11);
        switch(Some(1), None, 13);
        switch(None, Some(4), 20);
        switch(None, Some(4), 21);
        assert_eq!(switch(None, None, 23), [10, 3, 0, 0, 5, 0, 0]);
    }
}
