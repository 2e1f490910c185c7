//! Projects, Solidity syntax, annotations and compilation.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

pub mod compile;
pub mod names;
pub mod project;
pub mod spec;
pub mod syntax;
