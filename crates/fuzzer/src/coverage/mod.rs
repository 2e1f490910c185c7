//! Coverage by source line, and why code was not reached.

mod assertions;
pub(super) mod explored;
pub(super) mod never_succeeded;
mod obstacles;
pub(crate) mod outlines;
mod runs_through;
pub mod survey;
mod unreached;
pub mod variables;
mod working_setup;
