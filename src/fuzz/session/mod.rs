//! The state shared by one contract's fuzzers: corpus, findings, seeds and store.

mod analysis;
mod bookkeeping;
pub(super) mod call_records;
pub(crate) mod callers;
mod confirm;
mod edit_constants;
pub(super) mod edited_code;
mod exchange_handle;
pub(super) mod findings;
pub(super) mod fuzz_runs;
mod hints;
mod load;
mod model;
pub(super) mod priority;
mod reach_index;
pub(super) mod recording;
pub(super) mod remarks;
pub(super) mod seeds;
pub(super) mod sessions;
mod shared;
mod shrink_queue;
pub(super) mod shrinks;
mod store_handle;
pub(super) mod successes;
pub(super) mod tallies;
pub(super) mod verdicts;
pub(super) mod worlds;

pub(crate) use confirm::retry::link_worlds;
pub use model::Session;
