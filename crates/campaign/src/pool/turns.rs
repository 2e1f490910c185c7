//! Planning and the replay of findings run on their caller's thread, and take [`Turns`] with the workers: each piece waits until
//! its lane is no longer ahead of its share. It is charged by CPU time, since much of it runs no EVM code.

use super::{dispatcher::Dispatcher, membership::MemberId};
use bellwether_fork::budget::{Budget, Interrupted, Stop};
use bellwether_fuzzer::work::SECOND;
use cpu_time::ThreadTime;
use std::{cell::Cell, rc::Rc, sync::Arc, time::Duration};

/// The longest wait, in case no slice ends. Heuristic.
const MAX_WAIT: Duration = Duration::from_millis(500);

#[derive(Clone)]
pub(crate) struct Turns {
    pub(super) dispatcher: Arc<Dispatcher>,
    pub(super) member: MemberId,
    /// Whether the caller's thread is needed for a newer build, so that nothing waits.
    pub(super) is_hurried: Stop,
}

impl Turns {
    /// Runs one piece of work. A long one waits again at intervals.
    pub(crate) fn run<T>(&self, budget: Budget, work: impl FnOnce() -> T) -> Result<T, Interrupted> {
        self.wait();
        let started = Rc::new(Cell::new(ThreadTime::now()));
        let pause = {
            let turns = self.clone();
            let started = started.clone();
            move || {
                turns.charge(started.replace(ThreadTime::now()));
                turns.wait();
            }
        };
        let result = budget.yielding_to(pause).run(work);
        self.charge(started.get());
        result
    }

    fn wait(&self) {
        self.dispatcher.wait_while(MAX_WAIT, |state| state.holds_back_planning(self.member) && !(self.is_hurried)());
    }

    fn charge(&self, started: ThreadTime) {
        self.dispatcher.lock().charge_planning((started.elapsed().as_secs_f64() * SECOND as f64) as u64);
    }
}
