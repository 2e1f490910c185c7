//! Deployment plans: dependencies, mocks, proxies and funding.

mod action;
pub mod attacker;
mod environment;
pub mod foundry;
mod plan;

pub use self::{
    action::Action,
    environment::World,
    plan::{Plan, Plans},
};
pub use bellwether_world::world::{
    ACTORS, Account, Actor, ActorRole, Blueprint, INITIAL_BALANCE, STRANGERS_CONTRACT, WorldError, is_actor,
    is_deployer, minimal_proxy_of, unknown_contracts, unknown_harness_names, users,
};

/// The stub for a dependency without code.
pub mod stand_in {
    pub use bellwether_world::world::stand_in::{SOURCE, creation};
}
