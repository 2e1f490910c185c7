//! Static reachability and arithmetic that guide the search.
//!
//! [`lookahead`] finds which targets a path can still reach. [`solve`] predicts the input that flips a comparison. Neither
//! executes a transaction.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod lookahead;
pub mod solve;
