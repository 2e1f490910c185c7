//! Generated tests under the real forge: they fail with the bug and pass after the fix, whether the call then succeeds
//! or reverts.

#![cfg(unix)]

mod annotations;
mod batch;
mod callbacks;
mod collisions;
mod contracts;
mod exploits;
mod facts;
mod fuzzed;
mod hidden;
mod inherited;
mod nearest;
mod oracles;
mod placement;
mod projects;
mod readable;
mod starting_points;
#[path = "../support/mod.rs"]
mod support;
mod verify;
mod workplace;
mod worlds;
