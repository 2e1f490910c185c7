//! Runs hot code as superblocks: paths with one entry and several exits, translated from stack to register form. PUSH, DUP,
//! SWAP, POP and static jumps, which are most of solc's output, then take no time.
//!
//! Only simple arithmetic, jumps and accesses to allocated memory are implemented here. revm runs every other instruction, and
//! all cold code. Results, gas and the order of observations are the same either way.

mod cache;
mod model;
mod registers;
mod run;
#[cfg(test)]
mod tests;
mod translate;

pub(super) use cache::interpret;
pub(super) use run::{Frame, Observer};
