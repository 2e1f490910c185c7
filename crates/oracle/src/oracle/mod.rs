//! An [`Oracle`] inspects an executed transaction and reports violations with their source locations. It does not know
//! how the transaction was generated, or how findings are reported. Each oracle has a file, and a line in
//! `registry.rs` (CONTRIBUTING.md, "Adding an oracle").

mod access_control;
mod annotation;
mod arbitrary_jump;
pub mod arbitrary_write;
mod assertion;
mod assertion_mode;
mod block_number;
mod block_payment;
mod blocked_exit;
mod call_sites;
mod check;
mod checked_arithmetic;
mod compiler_check;
mod delegatecall;
mod entry;
mod ether_theft;
mod exception_disorder;
mod execution;
mod frozen_ether;
mod intent;
mod interface;
mod layout_change;
mod layout_collision;
mod leads;
mod meta;
mod overflow;
mod place;
mod profit;
mod property;
mod proxy_state;
mod reentrancy;
mod registry;
mod requirement;
mod self_destruct;
mod set;
mod signature_replay;
mod slot_collision;
mod stated;
mod timestamp;
mod token_standard;
mod traits;
mod unchecked_call;
mod uninitialized_storage;
mod violations;

pub use self::{
    check::is_panic,
    entry::{contract_place, function_place},
    ether_theft::TOKENS_TAKEN,
    intent::is_harness,
    layout_change::{LAYOUT_CHANGE, is_recomputed, layout_change, namespace_fault, proxy_overlap},
    layout_collision::LAYOUT_COLLISION,
    leads::violation_of_lead,
    property::flipped_step,
    proxy_state::{LostState, PROXY_STATE, head_place, open_reinitializer, refused_migration},
    registry::{
        SAMPLED, all, breaks_authors_check, enabled, find, is_attack, is_stated, only, sample_index, sampled, traits,
    },
    slot_collision::SLOT_COLLISION,
    token_standard::is_named_by_standard,
    traits::{Traits, UserCheck},
    uninitialized_storage::overwritten as overwritten_by_pointer,
};
pub use self::{
    execution::Execution,
    interface::{Needs, Oracle, WriteGoal},
    meta::OracleMeta,
    set::{OracleSet, Rejection},
    violations::Violations,
};
pub use crate::{
    judge::{
        attacker::{StrangerPower, Strangers},
        gain::reentry::Reentry,
        gain::theft::Theft,
        upgrade::Timelines,
    },
    proof::{
        Arrival, Cause, Compared, ComparedWord, Difference, Expected, Grounds, Moved, Mover, OutOfOrder, Overwriting,
        Place, PlaceKind, SENTINEL_SLOT, Share, StatedComparison, StatedSides, StoredRead, Violation,
    },
};
pub use bellwether_source::project::SETTINGS;
