//! The `Oracle` trait and its inputs, independent of any particular oracle.

use super::{execution::Execution, meta::OracleMeta, traits::Traits, violations::Violations};
use crate::{attack::Lab, judge::Judgement, proof::Violation};
use alloy_primitives::U256;
use bellwether_evm::{
    code::{ProgramId, Programs},
    evm::Instruments,
};
use bellwether_source::compile::Build;
use bellwether_world::input::CallTable;

/// Detects one class of bugs in executed transactions.
pub trait Oracle: Send + Sync + std::fmt::Debug {
    /// The oracle's id, title and default level.
    fn meta(&self) -> &'static OracleMeta;

    /// The kind of the oracle's findings.
    fn traits(&self) -> Traits {
        Traits::default()
    }

    /// The facts that the oracle reads. Only facts that an enabled oracle requests are recorded.
    fn needs(&self) -> Needs;

    /// The oracle's needs for one build. Override this if they depend on the build's contracts.
    fn needs_on(&self, _: &Build, _: &Programs) -> Needs {
        self.needs()
    }

    /// Whether the oracle judges every transaction of a world with these calls, regardless of its needs.
    fn judges_all(&self, _: &CallTable) -> bool {
        false
    }

    /// Whether the oracle can find anything in a world with these calls. If not, it is skipped there.
    fn applies_to(&self, _: &CallTable) -> bool {
        true
    }

    /// Whether the oracle reports actions that their sender may not take. A signature counts as authorisation.
    fn is_unauthorised(&self) -> bool {
        self.traits().is_unauthorised
    }

    /// Whether the last call of the oracle's findings is the attacker's.
    fn is_attack(&self) -> bool {
        self.is_unauthorised() || self.traits().ends_in_attack
    }

    /// Judges the transaction that just ran.
    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>);

    /// Adds goals for the search, given a transaction that is kept.
    fn goals(&self, _execution: &Execution<'_>, _goals: &mut Vec<WriteGoal>) {}

    /// Tries to prove a violation of this oracle, with counterfactual replays in `lab` where needed. Returns `None` if a
    /// precondition is absent. Another sequence may prove what this one does not.
    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement>;
}

/// The facts that an oracle reads.
#[derive(Debug, Clone, Default)]
pub struct Needs {
    /// Whether the oracle judges every transaction, even if no trace event was recorded.
    pub every_transaction: bool,
    /// The instrumentation that the oracle needs.
    pub instruments: Instruments,
    /// Whether to record overflows of unchecked arithmetic.
    pub arithmetic: bool,
}

/// A write to storage that the search should redirect to another slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WriteGoal {
    /// The program.
    pub program: ProgramId,
    /// The byte offset of the SSTORE in the program.
    pub pc: u32,
    /// The distance of the written slot from the target slot.
    pub distance: U256,
}
