//! A live chain's state for fork tests, and the budget that bounds each wait and transaction.
//!
//! An inner crate of `bellwether`, with no stable API of its own.

pub mod budget;
pub mod fork;
