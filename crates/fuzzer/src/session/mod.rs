//! The state shared by one contract's fuzzers: corpus, findings, seeds and store.

pub mod archive;
pub(super) mod call_records;
pub mod callers;
mod confirm;
pub mod edit;
mod edit_constants;
mod edit_search;
pub mod edited_code;
mod exchange_handle;
pub mod findings;
pub(super) mod fuzz_runs;
pub mod hints;
pub(super) mod kept_states;
mod model;
pub mod new_checks;
pub(super) mod panics;
pub mod priority;
mod put_away;
mod reach_index;
pub(super) mod rejections;
pub mod remarks;
pub mod role;
mod samples;
pub(super) mod seeds;
pub mod sessions;
pub mod settings;
mod shared;
mod shrink_queue;
pub mod shrinks;
pub mod steering;
mod store_handle;
pub(super) mod successes;
pub(super) mod tallies;
mod triage;
pub(super) mod verdicts;
pub(super) mod visits;
pub mod worlds;

pub use confirm::{
    relatives::link_relatives,
    replay::expression,
    retry::{link_worlds, retry_in_real_worlds},
};
pub use model::Session;
pub use triage::Triage;
