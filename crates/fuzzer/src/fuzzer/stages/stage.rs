//! A [`Stage`] is one way to spend transactions. It owns its state, and gets the rest from the [`Context`].

use crate::{
    fuzzer::{budget::TransactionBudget, context::Context},
    session::{Session, priority::Priority},
};
use bellwether_evm::evm::Executor;

/// One way to spend transactions. A stage implements either `is_due` or `weight`.
pub(super) trait Stage: Send + Sync {
    /// Whether this stage runs next. Called once per step, unless an earlier stage in the table is due
    /// and cannot wait.
    fn is_due(&mut self, _: &mut Context) -> bool {
        false
    }

    /// Whether it has a step that is aimed at a new check. While such a check is open, this is asked before `is_due`.
    fn serves_new_check(&mut self, _: &mut Context) -> bool {
        false
    }

    /// Its weight among the stages that are due and can wait; `None` if it cannot. Such stages also let the drawn ones go
    /// first, once those have fallen behind their share.
    fn share(&self) -> Option<u64> {
        None
    }

    /// The stage's weight in the random choice that is made when no stage is due.
    fn weight(&self, _: &Context) -> u32 {
        0
    }

    /// How urgent its next step is.
    fn priority(&self, _: &Context) -> Priority {
        Priority::Search
    }

    /// Whether it repeats the work of an earlier build.
    fn is_replay(&self) -> bool {
        false
    }

    /// Whether it holds tests that have not run yet.
    fn has_unrun_tests(&self) -> bool {
        false
    }

    /// Takes a step. Any transaction may be interrupted.
    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>);

    /// Receives the transaction count of each step, whichever stage ran it.
    fn count(&mut self, _transactions: u64) {}

    /// Called with the initial session, and with the session of each later build that has the same code.
    fn join(&mut self, _: &Session) {}
}
