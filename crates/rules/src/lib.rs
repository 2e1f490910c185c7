//! Suggests annotations that span several functions. Candidates are built from a contract's types, and evaluated on the states
//! of a running campaign's corpus and of a short walk from them. Nothing is compiled. Those that were neither refuted nor
//! trivial are offered.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod candidates;
mod choice;
mod limits;
mod quotes;
mod reader;
mod terms;
mod trial;

pub use choice::{Suggestion, Suggestions};
