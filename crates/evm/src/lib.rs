//! Bytecode, and its instrumented execution with cheatcodes.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

pub mod code;
mod compat;
pub mod evm;
