//! A [`ExecutedStep`] is one executed setup step or transaction of a sequence.

use crate::world::Action;
use bellwether_evm::evm::{Executor, Outcome, Snapshot};

/// One executed step.
#[derive(Debug)]
pub struct ExecutedStep<'a> {
    /// The action.
    pub action: Action<'a>,
    /// The execution result.
    pub outcome: &'a Outcome,
    /// The state before it.
    pub before: &'a Snapshot,
    /// The state after it.
    pub after: &'a Snapshot,
    /// The executor, which holds the observation of the step.
    pub executor: &'a Executor,
    /// The number of remaining steps, unless a deployment fails.
    pub left: usize,
}
