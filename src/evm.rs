//! Execution on snapshots, with observation and cheatcodes.

pub use crate::compat::evm::*;
pub use bellwether_evm::{
    compat::Call,
    evm::{
        ASSUME, AccountCode, AccountState, Artifacts, BlockVisit, Branch, BuildArtifacts, CHEAT_FAMILIES,
        CHEATCODE_ADDRESS, CONSOLE_ADDRESS, CREATE2_FACTORY, CallEvent, CallKind, CallNode, CallTarget, CallTree,
        CheatFamily, Cheatcode, Comparison, DEFAULT_SENDER, Edge, Exact, Executor, FAILED_SLOT, Failure, FailureKind,
        Instruments, MAX_BRANCHES, MAX_TRACE, Moment, Observation, Operator, Outcome, PlacedWrite, Preimage, SKIP,
        START, Scripted, SlotAccess, SlotWrite, Snapshot, Status, StorageAccess, Support, TEST_ADDRESS, TEST_GAS,
        TraceStep, Unpaid, Wrap, WriteWatch, cheatcode_document, cheatcode_interface, cheatcodes,
    },
};
