//! Confirmation, shrinking, explanations and regression tests.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

pub mod finding;

use bellwether_evm::{code, evm};
use bellwether_oracle::{attack, experiment, oracle, witness};
use bellwether_repair::repair;
use bellwether_source::{compile, names, project, spec, syntax};
use bellwether_world::{harness, input, world};
