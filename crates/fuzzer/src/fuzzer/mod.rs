//! One worker's fuzzing loop. The `stages` propose transactions, and `execute` takes each through the parts of the `context`.

mod budget;
mod chain;
mod context;
mod created;
mod deployments;
mod dictionary;
mod effort;
mod execute;
mod experience;
mod facts;
mod failed_deployment;
mod feedbacks;
mod first_deployments;
mod goals;
mod judge;
mod keep;
mod migration;
mod model;
mod pick;
mod progress;
mod properties;
mod receive;
mod reentrant;
mod repetition;
mod reuse;
mod runner;
mod setup_variants;
mod setups;
mod stages;
mod store;
mod wiring;

pub use dictionary::{dictionary, dictionary_of};
pub use model::Fuzzer;
