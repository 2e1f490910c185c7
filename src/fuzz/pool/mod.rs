//! The threads, and the scheduling of sessions on them.

pub(super) mod differ;
mod dispatcher;
mod effort;
pub(super) mod fair_queue;
mod foreground;
mod membership;
mod model;
mod pace;
mod precedence;
pub(super) mod queue;
pub(super) mod task;
mod waiting;
mod worker;

pub use model::Pool;
pub(crate) use worker::yield_to_others;
