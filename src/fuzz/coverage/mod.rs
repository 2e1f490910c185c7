//! Coverage by source line, and why code was not reached.

mod assertions;
pub(super) mod explored;
pub(super) mod never_succeeded;
mod obstacles;
pub(super) mod outlines;
pub(super) mod survey;
mod unreached;
pub(super) mod variables;
mod working_setup;
