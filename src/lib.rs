//! The engine of Bellwether: a fuzzer for Solidity that knows no editor. Its modules form layers, and each imports only
//! from lower ones (see `ARCHITECTURE.md`). `examples/fuzz_project.rs` compiles and fuzzes a project.

mod attack;
mod budget;
pub mod code;
mod compat;
pub mod compile;
pub mod corpus;
pub mod diff;
pub mod evm;
mod experiment;
pub mod finding;
#[doc(hidden)]
pub mod fork;
pub mod fuzz;
pub mod harness;
pub mod input;
mod judge;
pub mod lookahead;
mod names;
pub mod oracle;
pub mod project;
pub mod report;
mod search;
pub mod solve;
mod spec;
#[doc(hidden)]
pub mod suggest;
mod syntax;
pub mod tuning;
mod witness;
pub mod world;

pub use compat::{archive, subject};
