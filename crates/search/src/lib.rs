//! The corpus, and the search for inputs that reach what its entries just missed.
//!
//! [`corpus`] holds states, entries and coverage, in memory and on disk. [`search`] solves for a missed branch or write, and
//! [`tuning`] has the constants of both and of the fuzzer.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod corpus;
pub mod search;
pub mod tuning;
