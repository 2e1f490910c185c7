//! Running contracts: the EVM, cheatcodes, deployment and `setUp()`.

#[path = "../support/mod.rs"]
mod support;

mod attacker;
mod cheatcodes;
mod hostile_contracts;
mod instruments;
mod mocks;
mod operands;
mod permissions;
mod properties;
mod refusals;
mod setups;
mod snapshots;
mod stand_in;
mod verdicts;
mod worlds;
