//! Seeing no failure is not a pass: each verdict needs its evidence.

mod annotation_search;
mod builds;
mod calls;
mod diffs;
mod effects;
mod files;
mod judges;
mod marks;
mod namesakes;
mod plain;
mod replays;
mod slices;
mod upgrades;
