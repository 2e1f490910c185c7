//! The configuration of Echidna and Medusa, the two fuzzers of Crytic. Which contract a file applies to is decided in `world`.

mod echidna;
mod files;
mod medusa;
mod model;
#[cfg(test)]
mod tests;

pub use echidna::HARNESS_ADDRESS;
pub(super) use files::{at_root, find, read, tool_by_name_or_keys};
pub use model::{CALL_GAS, CryticConfig, DEPLOYER, SENDERS, Tool};
