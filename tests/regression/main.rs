//! Generated tests under the real forge: red while the defect is there, green once it is gone, whether the call then
//! succeeds or is refused.

#![cfg(unix)]

mod annotations;
mod contracts;
mod exploits;
mod inherited;
mod oracles;
mod placement;
mod projects;
mod starting_points;
#[path = "../support/mod.rs"]
mod support;
mod verify;
mod workplace;
mod worlds;
