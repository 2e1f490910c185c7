//! A live chain's state for fork tests, and the budget that bounds each wait and transaction.
//!
//! [`fork`] answers reads of accounts and slots from caches, and fetches what they lack from a node on its own threads.
//! [`budget`] has the deadlines and cancellation that all longer work checks, and [`panics`] contains the bugs of that work.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

pub mod budget;
pub mod fork;
pub mod panics;
