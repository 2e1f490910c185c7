//! A [`Stage`] is one way to spend transactions. It owns its state, and gets the rest from the [`Context`].

use crate::{
    evm::Executor,
    fuzz::{
        fuzzer::{budget::TransactionBudget, context::Context},
        session::Session,
    },
};

/// One way to spend transactions. It either says when it is due, or has a weight.
pub(super) trait Stage: Send + Sync {
    /// Whether it takes this step. It is asked once in each step that no earlier stage of the table takes.
    fn is_due(&mut self, _: &mut Context) -> bool {
        false
    }

    /// Its weight in the draw for a step in which no stage is due.
    fn weight(&self, _: &Context) -> u32 {
        0
    }

    /// Takes a step. Any transaction may be interrupted.
    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>);

    /// Receives the transaction count of each step, whichever stage ran it.
    fn count(&mut self, _transactions: u64) {}

    /// Receives the session: the first one, and that of each later build with the same code.
    fn join(&mut self, _: &Session) {}
}
