//! In a harness, the delay before a call passes even if the call reverts or is a view, so delays add up beyond the configured limit.

use super::{context::Context, invariants::Unchecked};
use bellwether_evm::evm::Executor;
use bellwether_search::corpus::{Keys, State};
use bellwether_world::input::Transaction;
use std::sync::Arc;

impl Context {
    /// The state after the executor's last transaction, which changed only the time. `None` if no code reads the time,
    /// or outside a harness, where a single delay can have any length.
    pub(super) fn after_delay(
        &mut self,
        executor: &mut Executor,
        state: &Arc<State>,
        transaction: Transaction,
    ) -> Option<Arc<State>> {
        let (calls, env) = (&self.session.harness.calls, transaction.env);
        let waits = env.seconds > 0 && calls.block_reads.timestamp || env.blocks > 0 && calls.block_reads.number;
        if !waits || calls.test_rules().is_none() || state.depth >= self.max_depth {
            return None;
        }
        let changes = self.changes_to_check(executor);
        let next = Arc::new(State::after(state, transaction, Keys::default(), executor.commit(), &self.session.meter));
        self.invariants.unchecked.extend(changes.map(|changes| Unchecked {
            state: next.clone(),
            changes,
            is_new: false,
        }));
        Some(next)
    }
}
