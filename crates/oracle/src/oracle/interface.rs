//! The `Oracle` trait and its inputs, independent of any particular oracle.

use super::{execution::Execution, meta::OracleMeta, violations::Violations, weight::Weight};
use crate::{
    code::{ProgramId, Programs},
    compile::Build,
    evm::Instruments,
    input::CallTable,
    witness::{Evidence, Replay, Violation},
};
use alloy_primitives::U256;

/// The context in which an oracle triages one violation.
pub use crate::attack::Lab as Trial;

/// Detects one class of bugs in executed transactions.
pub trait Oracle: Send + Sync + std::fmt::Debug {
    /// Its name, title and default level.
    fn meta(&self) -> &'static OracleMeta;

    /// The facts that it reads. Only facts that an enabled oracle asks for are kept.
    fn needs(&self) -> Needs;

    /// Its needs on one build, if they depend on the build's contracts.
    fn needs_on(&self, _: &Build, _: &Programs) -> Needs {
        self.needs()
    }

    /// Whether it judges every transaction of a world with these calls, whatever it needs.
    fn judges_all(&self, _: &CallTable) -> bool {
        false
    }

    /// Whether it can find anything in a world with these calls. If not, it is skipped there.
    fn applies_to(&self, _: &CallTable) -> bool {
        true
    }

    /// Judges the transaction that just ran.
    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>);

    /// Adds goals for the search, given a transaction that is kept.
    fn goals(&self, _execution: &Execution<'_>, _goals: &mut Vec<WriteGoal>) {}

    /// Triages one of its violations, with counterfactual replays in `trial` where needed. Returns the highest severity
    /// and the explanation, or `None` if this sequence does not prove a bug. Another sequence still may.
    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight>;

    /// How a regression test can observe one of its violations when the sequence is replayed.
    ///
    /// # Errors
    ///
    /// Why no test can observe it, as a clause that follows "because ".
    fn evidence(&self, _violation: &Violation, _replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        Err("a test cannot observe the difference")
    }
}

/// The facts that an oracle reads.
#[derive(Debug, Clone, Default)]
pub struct Needs {
    /// Whether it judges every transaction, and not only those in which something failed.
    pub every_transaction: bool,
    /// The instrumentation that it needs.
    pub instruments: Instruments,
    /// Whether to record overflows of unchecked arithmetic.
    pub arithmetic: bool,
}

/// A write to storage that the search should redirect to another slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WriteGoal {
    /// The program.
    pub program: ProgramId,
    /// The byte offset of the SSTORE in it.
    pub pc: u32,
    /// The distance of the written slot from the target slot.
    pub distance: U256,
}
