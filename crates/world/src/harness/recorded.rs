//! A [`RecordedRun`] keeps the call tree of one transaction of a test contract, so that other sessions can repeat its calls.

use bellwether_evm::evm::{CallNode, Constructor, Executor, Moment, Snapshot};

/// The calls of a transaction.
#[derive(Debug, Clone)]
pub struct RecordedRun {
    /// The block environment at the start of the transaction.
    pub moment: Moment,
    pub nodes: Vec<CallNode>,
    pub constructors: Vec<Constructor>,
    pub after: Snapshot,
}

impl RecordedRun {
    /// The last run of an executor that keeps call trees.
    pub fn of(executor: &Executor, after: Snapshot) -> Self {
        let calls = &executor.observation().calls;
        Self {
            moment: executor.last_call().map_or(executor.before().moment(), |call| call.moment),
            nodes: calls.nodes().to_vec(),
            constructors: calls.constructors.clone(),
            after,
        }
    }
}
