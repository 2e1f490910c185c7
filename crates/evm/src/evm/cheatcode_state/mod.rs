//! `cheatcode_state` holds cheatcode state: [`CheatState`] persists in snapshots between transactions, and [`Cheats`] belongs to
//! the running transaction. The cheatcodes are implemented in `cheatcodes/`.

mod addresses;
mod artifacts;
mod expected_calls;
mod expected_emits;
mod expected_revert;
mod isolated;
mod mappings;
mod meter;
mod mocks;
mod prank;
mod recorded;
mod running;
mod state;
mod state_diff;

pub(in crate::evm) use addresses::CREATE2_FACTORY_CODE;
pub use addresses::{
    ASSUME, CHEATCODE_ADDRESS, CONSOLE_ADDRESS, CREATE2_FACTORY, DEFAULT_SENDER, FAILED_SLOT, SKIP, SVM_ADDRESS,
    TEST_ADDRESS, TEST_GAS,
};
pub(in crate::evm) use artifacts::{ArtifactError, find_artifact};
pub use artifacts::{Artifacts, BuildArtifacts};
pub(in crate::evm) use expected_calls::{ExpectedCall, ExpectedCreate};
pub(in crate::evm) use expected_emits::{EmitChecks, EmitEnd};
pub(in crate::evm) use expected_revert::{AcceptedRevert, AssumedNoRevert, ExpectedRevert, RevertEnd};
pub(in crate::evm) use isolated::Isolated;
pub(in crate::evm) use mappings::Mappings;
pub(in crate::evm) use meter::Section;
pub(in crate::evm) use mocks::{Mock, MockAnswer};
pub(in crate::evm) use prank::{Broadcast, Prank};
pub(in crate::evm) use running::{Cheats, Deployment, MAX_EXPECTED, Replaces};
pub(in crate::evm) use state::{Arbitrary, CheatState, MAX_NAMED, StateSnapshot};
pub(in crate::evm) use state_diff::{AccessKind, AccountAccess, SlotUse, StateDiff};
