//! A [`Chain`] builds a sequence from known steps, and repairs each one for the state that it meets. `enable.rs` draws the
//! enablers of a blocked call, `edit.rs` changes a sequence in the middle, and `vary.rs` draws ordinary
//! variants of a call. The oracles and feedbacks see every run.

mod batch;
mod edit;
mod enable;
mod forward;
mod model;
mod reenter;
mod rewire;
mod setup;
mod store;
mod vary;
mod writers;

pub(super) use model::{Chain, MAX_SOLVED};
pub(super) use writers::Demand;
