//! The threads, and the scheduling of sessions on them.

pub(super) mod differ;
mod dispatcher;
mod effort;
mod fair_queue;
pub(super) mod focus;
mod foreground;
mod lanes;
mod membership;
mod memory;
mod model;
mod pace;
pub(super) mod queue;
pub(super) mod round;
pub(super) mod task;
pub(super) mod turns;
mod usage;
mod waiting;
mod worker;

pub use memory::MemoryUse;
pub use model::Pool;
pub use usage::Usage;
pub use worker::yield_to_others;
