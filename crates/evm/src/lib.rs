//! Bytecode, and its instrumented execution with cheatcodes.
//!
//! [`code`] is static: it splits each contract into basic blocks, maps them to source lines, and reads storage layouts. In
//! [`evm`], an [`Executor`](evm::Executor) runs one call on a [`Snapshot`](evm::Snapshot) and records an
//! [`Observation`](evm::Observation). Nothing here knows what a bug is.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod code;
pub mod evm;
