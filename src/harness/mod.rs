//! A contract and its world, ready to run.

mod model;
mod step;

pub use self::{model::Harness, step::Step};
pub use crate::world::Action;
pub use bellwether_world::harness::{Checkpoints, HarnessKind, Key, Member};
