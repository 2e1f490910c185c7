//! Suggests annotations. Candidates are built from a contract's types and statements, compiled into a copy of its source, and fuzzed together with
//! the project's tests. Those that were neither refuted nor trivial are offered.

mod candidates;
mod choice;
mod clauses;
mod facts;
mod rounds;
mod terms;
mod trial;

pub use choice::{Suggestion, Suggestions};
pub use rounds::{Round, suggest};
