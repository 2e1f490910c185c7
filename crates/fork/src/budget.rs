//! A [`Budget`] bounds the work of one thread. Work is counted in basic blocks, which does not depend on the machine, and the
//! executor draws on the budget inside a transaction too.
//!
//! Work that runs out is unwound to the nearest [`catch`], as rust-analyzer cancels a query. The outcome of a transaction that was
//! cut short therefore never reaches an oracle. An executor that was in use has to be replaced afterwards.

use std::{
    cell::RefCell,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    sync::Arc,
    time::{Duration, Instant},
};

/// The grace period after a stop request. Most work stops cleanly at the next transaction.
const GRACE: Duration = Duration::from_millis(200);
/// Blocks after which work first yields to other tasks: more than an ordinary slice takes. Heuristic.
const FIRST_YIELD: u64 = 1 << 20;
/// Blocks between later yields. Heuristic.
const YIELD_INTERVAL: u64 = 1 << 18;
/// Blocks that a test or a replay may take before quicker work goes ahead of it: about 150 million gas in a loop. Heuristic.
pub const QUICK_BLOCKS: u64 = 1 << 22;

/// Whether work has to stop: its deadline has passed, or it was cancelled.
pub type Stop = Arc<dyn Fn() -> bool + Send + Sync>;

/// Work was unwound because its budget ran out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Interrupted;

impl Interrupted {
    /// Resumes unwinding, once the caller has saved its state.
    pub fn resume(self) -> ! {
        resume_unwind(Box::new(self))
    }
}

/// The bounds on the work of a thread. The default has none.
#[derive(Default)]
pub struct Budget {
    stop: Option<Stop>,
    stopping_since: Option<Instant>,
    is_cancelled: bool,
    used: u64,
    limit: Option<u64>,
    /// The block count at which to yield next, and the callback that runs other tasks.
    others: Option<(u64, Box<dyn FnMut()>)>,
}

thread_local! {
    static CURRENT: RefCell<Budget> = RefCell::default();
}

impl Budget {
    /// A budget that runs out a short grace period after `stop` returns true.
    pub fn until(stop: Stop) -> Self {
        Self { stop: Some(stop), ..Self::default() }
    }

    /// Makes long-running work call `others` at intervals, even in the middle of a transaction.
    #[must_use]
    pub fn yielding_to(self, others: impl FnMut() + 'static) -> Self {
        Self { others: Some((FIRST_YIELD, Box::new(others))), ..self }
    }

    /// Also limits the budget to this many basic blocks.
    #[must_use]
    pub fn limited_to(self, blocks: Option<u64>) -> Self {
        Self { limit: blocks, ..self }
    }

    /// Runs `work` under this budget, in place of the thread's current one.
    pub fn run<T>(self, work: impl FnOnce() -> T) -> Result<T, Interrupted> {
        let _outer = Restore(CURRENT.replace(self));
        catch(work)
    }

    fn is_exhausted(&self) -> bool {
        self.is_cancelled || self.limit.is_some_and(|limit| self.used > limit)
    }

    fn poll_stop(&mut self) {
        if self.stop.as_ref().is_some_and(|stop| stop()) {
            self.is_cancelled |= self.stopping_since.get_or_insert_with(Instant::now).elapsed() >= GRACE;
        } else {
            self.stopping_since = None;
        }
    }
}

/// Restores the previous budget on drop.
struct Restore(Budget);

impl Drop for Restore {
    fn drop(&mut self) {
        CURRENT.replace(std::mem::take(&mut self.0));
    }
}

/// Charges `blocks` to the current budget, and yields to other tasks when due. Returns whether the budget has run out.
pub fn spend(blocks: u64) -> bool {
    let due = CURRENT.with_borrow_mut(|budget| {
        budget.used += blocks;
        budget.poll_stop();
        let used = budget.used;
        budget.others.take_if(|(at, _)| used >= *at)
    });
    if let Some((at, others)) = due {
        run_others(others, at + YIELD_INTERVAL);
    }
    is_exhausted()
}

/// Runs other tasks while this one waits.
pub(crate) fn yield_now() {
    if let Some((at, others)) = CURRENT.with_borrow_mut(|budget| budget.others.take()) {
        run_others(others, at);
    }
}

fn run_others(mut others: Box<dyn FnMut()>, next: u64) {
    let suspended = Restore(CURRENT.take());
    others();
    drop(suspended);
    CURRENT.with_borrow_mut(|budget| budget.others = Some((next, others)));
}

/// Whether a waiting task has to stop.
pub(crate) fn is_over() -> bool {
    CURRENT.with_borrow_mut(Budget::poll_stop);
    is_exhausted()
}

/// The number of basic blocks charged to the current budget.
pub fn used() -> u64 {
    CURRENT.with_borrow(|budget| budget.used)
}

/// Whether the current budget has run out.
pub fn is_exhausted() -> bool {
    CURRENT.with_borrow(Budget::is_exhausted)
}

/// Whether the work under a [`Budget::until`] has run long and should stop when it can. False under other budgets,
/// which delay no other task.
pub fn has_taken_long() -> bool {
    CURRENT.with_borrow(|budget| budget.stop.is_some() && budget.used > QUICK_BLOCKS)
}

/// Unwinds if the current budget has run out.
pub fn check() {
    if spend(0) {
        Interrupted.resume();
    }
}

/// Runs `work`, which may be interrupted. A panic passes through.
pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Interrupted> {
    catch_unwind(AssertUnwindSafe(work))
        .map_err(|payload| payload.downcast::<Interrupted>().map_or_else(|panic| resume_unwind(panic), |it| *it))
}

/// Runs `work` with at most this many blocks of the current budget.
pub fn within<T>(blocks: u64, work: impl FnOnce() -> T) -> Result<T, Interrupted> {
    let outer = CURRENT.with_borrow_mut(|budget| {
        let limit = budget.used.saturating_add(blocks).min(budget.limit.unwrap_or(u64::MAX));
        budget.limit.replace(limit)
    });
    let ended = catch_unwind(AssertUnwindSafe(|| catch(work)));
    CURRENT.with_borrow_mut(|budget| budget.limit = outer);
    ended.unwrap_or_else(|panic| resume_unwind(panic))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{cell::Cell, rc::Rc};

    fn endless() {
        loop {
            spend(1 << 10);
            check();
        }
    }

    #[test]
    fn a_limit_ends_only_the_work_under_it() {
        assert_eq!(within(1 << 12, endless), Err(Interrupted));
        assert!(!is_exhausted());
        let inner = within(1 << 12, || (within(u64::MAX, endless), is_exhausted()));
        assert_eq!(inner, Ok((Err(Interrupted), true)), "an inner limit does not raise the outer one");
    }

    #[test]
    fn a_stop_ends_endless_work() {
        assert_eq!(Budget::until(Arc::new(|| true)).run(endless), Err(Interrupted));
        assert!(!is_exhausted());
    }

    #[test]
    fn long_work_yields_and_is_not_charged_for_the_others() {
        let turns = Rc::new(Cell::new(0));
        let counted = turns.clone();
        let budget = Budget::default().yielding_to(move || {
            spend(1 << 30);
            counted.set(counted.get() + 1);
        });
        let blocks = FIRST_YIELD + 2 * YIELD_INTERVAL;
        let spent = budget.run(|| {
            (0..blocks >> 10).for_each(|_| assert!(!spend(1 << 10)));
            CURRENT.with_borrow(|budget| budget.used)
        });
        assert_eq!((spent, turns.get()), (Ok(blocks), 3));
    }

    #[test]
    fn a_panic_propagates_and_lifts_the_limit() {
        let panicked = catch_unwind(|| within(0, || resume_unwind(Box::new("bug"))));
        assert!(panicked.is_err_and(|payload| payload.is::<&str>()));
        assert!(!spend(1), "the limit is lifted");
    }
}
