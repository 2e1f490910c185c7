//! Call sequences, and the deployments that they run on.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

mod compat;
pub mod harness;
pub mod input;
pub mod recording;
pub mod world;

use bellwether_evm::{code, evm};
use bellwether_fork::{budget, fork};
use bellwether_source::{compile, names, project, spec};
