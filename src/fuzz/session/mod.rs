//! The state shared by one contract's fuzzers: corpus, findings, seeds and store.

mod analysis;
mod bookkeeping;
pub(super) mod call_records;
pub(crate) mod callers;
mod confirm;
pub(super) mod edit;
mod edit_constants;
mod edit_search;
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
pub(super) mod rejections;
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
pub(super) mod visits;
pub(super) mod worlds;

pub(super) use confirm::replay::expression;
pub(crate) use confirm::{
    relatives::link_relatives,
    retry::{link_worlds, retry_in_real_worlds},
};
pub use model::Session;
