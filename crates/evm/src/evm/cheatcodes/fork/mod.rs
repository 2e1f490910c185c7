//! Forking and RPC cheatcodes.

mod mined;
mod node;
mod select;
mod switch;

pub(super) use node::{FAMILY as NODES, hide_key, uses_forks};
pub(super) use select::FAMILY as FORKS;
pub(super) use switch::change_state;
