//! The oracles, with their attacks, experiments and judges.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

pub mod attack;
mod compat;
pub mod experiment;
pub mod judge;
pub mod oracle;
pub mod witness;
