//! The oracles, with their attacks, experiments and judges.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

pub mod attack;
mod compat;
pub mod experiment;
pub mod judge;
pub mod oracle;
pub mod witness;

use bellwether_analysis::lookahead;
use bellwether_evm::{code, evm};
use bellwether_fork::fork;
use bellwether_source::{compile, names, project, spec, syntax};
use bellwether_world::{harness, input, world};
