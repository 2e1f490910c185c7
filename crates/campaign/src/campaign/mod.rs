//! A project's sessions, carried from build to build.

mod baseline;
mod behaviour;
pub(super) mod branch_survey;
mod check;
mod missing_worlds;
mod model;
mod orphans;
mod oversize;
mod panicked;
pub(super) mod panics;
mod planning;
mod proxy_worlds;
mod reach;
mod rebase;
mod recordings;
mod seed_sources;
mod suite_choice;
mod unreplayed;
pub(super) mod unused_suppressions;
mod upgrades;

pub use model::Campaign;
