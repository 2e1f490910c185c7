//! Mutation testing: which small changes of the code do the project's tests miss, and which calls would notice them?
//!
//! `mutator.rs` lists the mutants, and `combined.rs` compiles them together where it can. `kill.rs` runs the tests that reach each.
//! `survivors.rs` searches the survivors with the behaviour diff, and `pins.rs` writes the calls as tests.
//! Nothing here writes to the project.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod assembly;
mod combined;
mod context;
mod control;
mod inputs;
mod kill;
mod mutant;
mod mutator;
mod operators;
mod outcome;
mod pins;
mod recorded;
mod run;
mod runner;
mod schema;
mod store;
mod suite;
mod survivors;
mod variants;

pub use context::{Mutation, Options, Stage};
pub use mutant::{Mutant, MutantKind, functions};
pub use mutator::{mutants_of, production_sources};
pub use outcome::{Gap, Outcome, Results, Score, Search};
pub use pins::{WrittenTests, write_tests};
pub use run::{MutateError, run};
