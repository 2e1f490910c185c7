//! The threads, and the scheduling of sessions on them.

pub(super) mod differ;
mod dispatcher;
mod membership;
mod model;
pub(super) mod queue;
pub(super) mod task;
pub(super) mod turns;
mod waiting;
mod worker;

pub use model::Pool;
