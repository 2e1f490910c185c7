//! One worker's fuzzing loop and its stages.

mod budget;
mod callback_candidate;
mod context;
mod cost;
mod created;
mod credit;
mod delay;
mod deployments;
mod execute;
mod failed_deployment;
mod guidance;
mod histories;
mod invariants;
mod keys;
mod leads;
mod literal_senders;
mod model;
mod mutations;
mod patience;
mod pick;
mod properties;
mod receive;
mod repetition;
mod rerun;
mod reuse;
mod sampling;
mod share;
mod small_numbers;
mod stages;
mod steer;
mod successes;
mod unpaid;
mod withdrawals;

pub(super) use context::dictionary;
pub use model::Fuzzer;
