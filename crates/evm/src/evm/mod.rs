//! `evm` runs one transaction on a snapshot and returns an observation. It decides nothing: the layers above choose what to run
//! and what an observation means.

mod account_code;
mod account_state;
mod annotations;
mod block_history;
mod block_set;
mod call_tree;
mod changes;
mod cheatcode_state;
mod cheatcodes;
mod checker;
mod creation;
pub mod crowd;
mod decide;
mod ecdsa;
mod edge;
mod executor;
mod features;
mod forks;
pub mod formula;
mod frame;
mod hash_cache;
mod hooks;
mod instrument;
mod instruments;
mod mapping_keys;
mod moment;
mod observation;
mod observed;
mod outcome;
mod panic;
mod placed_write;
mod program_table;
mod recent;
mod recorder;
mod scripted;
pub mod selectors;
mod shadow;
mod shadow_frame;
mod shared_map;
pub mod signatures;
mod snapshot;
mod switch;
mod test_result;
mod tracer;
mod transient;
mod unchanged_code;
mod wrap;

pub use account_code::AccountCode;
pub use account_state::AccountState;
pub use block_set::BlockSet;
pub use call_tree::Constructor;
pub use call_tree::{CallEvent, CallKind, CallNode, CallTree, StorageAccess};
pub use changes::{Changes, ReadSet};
pub use cheatcode_state::{
    ASSUME, Artifacts, BuildArtifacts, CHEATCODE_ADDRESS, CONSOLE_ADDRESS, CREATE2_FACTORY, DEFAULT_SENDER,
    FAILED_SLOT, SKIP, SVM_ADDRESS, TEST_ADDRESS, TEST_GAS,
};
pub use cheatcodes::console::text as console_text;
pub use cheatcodes::keys::derive_key;
pub use cheatcodes::{
    CheatFamily, Cheatcode, FAMILIES as CHEAT_FAMILIES, NEEDS_VALIDATION, Support, all as cheatcodes,
    document as cheatcode_document, interface as cheatcode_interface,
};
pub use cheatcodes::{SVM_WORDS, random_selectors};
pub use cheatcodes::{name_of as cheatcode_name, with_secrets as cheatcode_with_secrets};
pub use checker::{Check, CheckResult, EvaluationError};
pub use creation::Creation;
pub use edge::Edge;
pub use executor::DRAWN_CONSTRUCTOR_GAS;
pub use executor::fast_run::{FastDetail, FastRun};
pub use executor::{CALL_GAS, CREATE_GAS, TRANSACTION_GAS_CAP};
pub use executor::{Call, CallTarget, Executor};
pub use features::Features;
pub use instrument::{TRANSFER_BATCH, TRANSFER_SINGLE};
pub use instruments::{Instruments, WriteWatch};
pub use moment::{Moment, START};
pub use observation::{
    BlockVisit, Branch, Comparison, Failure, FailureKind, MAX_BRANCHES, MAX_TRACE, Observation, Operator, Preimage,
    SlotAccess, SlotWrite, TraceStep, Unpaid,
};
pub use outcome::{Outcome, Status};
pub use placed_write::PlacedWrite;
pub use recorder::{UsedArguments, spread};
pub use scripted::Scripted;
pub use shadow::Shadow;
pub use shadow_frame::Message;
pub use snapshot::{Snapshot, block_hash, code_swap::CodeSwap};
pub use switch::Switch;
pub use test_result::TestResult;
pub use tracer::{MachineState, Tracer};
pub use unchanged_code::UnchangedCode;
pub use wrap::{Exact, Wrap};
