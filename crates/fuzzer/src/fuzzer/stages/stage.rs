//! A [`Stage`] is one way to spend transactions. It owns its state, and gets the rest from the [`Context`].

use super::scheduler::Claim;
use crate::{
    fuzzer::{budget::TransactionBudget, context::Context},
    session::{Session, priority::Priority},
};
use bellwether_evm::evm::Executor;

/// One way to spend transactions. It only proposes them, and owns no budget.
pub(super) trait Stage: Send + Sync {
    /// What it asks of the scheduler. Called before each step, unless an earlier stage in the table cannot wait.
    fn claim(&mut self, cx: &mut Context) -> Claim;

    /// Whether it aims at a measured distance.
    fn is_solver(&self) -> bool {
        false
    }

    /// How urgent its next step is.
    fn priority(&self, _: &Context) -> Priority {
        Priority::Search
    }

    /// Whether it holds tests that have not run yet.
    fn has_unrun_tests(&self) -> bool {
        false
    }

    /// Takes a step. Any transaction may be interrupted.
    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>);

    /// Called with the initial session, and with the session of each later build that has the same code.
    fn join(&mut self, _: &Session) {}
}
