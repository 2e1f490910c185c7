//! Cheatcodes that parse JSON and TOML, and that build JSON.

mod parse;
mod serialize;
mod tree;
mod values;

pub(super) use parse::{JSON, TOML};
pub(super) use serialize::FAMILY as SERIALIZE;
pub(super) use values::infer;
