//! Call sequences, and the deployments that they run on.
//!
//! [`input`] generates, mutates and encodes calls. [`world`] plans how a contract is deployed: from a test's `setUp()`, from a
//! [`recording`], from settings, or by inference. A [`Harness`](harness::Harness) joins a contract with its world, and runs sequences.
//! [`world::repair`] gets calls past their guards.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod harness;
pub mod input;
pub mod recording;
pub mod world;
