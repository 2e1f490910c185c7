//! From a folder of Solidity to a build.
//!
//! [`project`] reads the layout and the settings. [`compile`] finds solc, caches its output, and assembles a
//! [`Build`](compile::Build). Ask [`Semantics`](compile::Semantics) what compiled code means; it returns the trees of [`bellwether_syntax`].
//! [`spec`] turns annotations into code, and [`names`] lists the words from which an author's intent is guessed.
//! [`secrets`] masks the keys that tests read, and [`writes`] is the only way to change a file.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod compile;
pub mod names;
pub mod project;
pub mod secrets;
pub mod spec;
pub mod writes;
