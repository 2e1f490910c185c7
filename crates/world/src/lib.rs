//! Call sequences, and the deployments that they run on.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

mod compat;
pub mod harness;
pub mod input;
pub mod recording;
pub mod world;
