//! Static reachability and arithmetic that guide the search.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

mod compat;
pub mod lookahead;
pub mod solve;
