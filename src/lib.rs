//! The engine of Bellwether: a fuzzer for Solidity that knows no editor. Its modules form layers, and each imports only
//! from lower ones (see `ARCHITECTURE.md`). `examples/fuzz_project.rs` compiles and fuzzes a project.

mod api;
mod compat;
pub mod corpus;
pub mod diff;
pub mod fuzz;
#[doc(hidden)]
pub mod mutate;
#[doc(hidden)]
pub mod recorder;
pub mod report;
mod search;
#[doc(hidden)]
pub mod suggest;
pub mod tuning;

pub use api::*;
#[doc(hidden)]
pub use bellwether_world::recording;
pub use compat::{archive, subject};
