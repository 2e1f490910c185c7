//! `world` builds the environment of a contract: the actors and their roles, and a plan with dependencies, stubs,
//! proxies, factories, and the calls that connect them.

mod action;
mod actors;
pub(crate) mod assertions;
pub mod attacker;
mod blueprint;
mod candidate_cache;
mod clones;
mod codeless;
mod collections;
mod configured;
mod configured_calls;
pub(crate) mod configured_values;
mod creators;
pub mod crytic;
mod defaults;
mod dependencies;
mod draft;
mod environment;
mod factories;
pub mod foundry;
mod funding;
mod implementations;
mod inference;
mod inherited;
mod initializer;
mod kept_plan;
mod mocks;
mod permissions;
mod plan;
mod plan_store;
mod planner;
mod plans;
pub mod proxied;
mod proxies;
mod proxy_targets;
mod ranking;
pub mod recorded;
mod registration;
mod registries;
mod rehearsal;
pub mod repair;
pub mod stand_in;
mod wanted_type;
mod wiring;

pub use action::{Action, Scope};
pub use actors::{
    ACTORS, Actor, ActorRole, INITIAL_BALANCE, STRANGER, STRANGERS_CONTRACT, is_actor, is_deployer, users,
};
pub use blueprint::{Blueprint, minimal_proxy_of};
pub(crate) use clones::implementation_of;
pub use codeless::replace_codeless;
pub use configured::unknown_contracts;
pub use crytic::{unknown_harness_names, unmatched_prefixes};
pub use environment::{Account, World, WorldError};
pub use implementations::are_namesakes;
pub use inherited::inherited_definition;
pub use initializer::{
    InitializerModifier, has_first_initializer, initializer_modifier, is_first_initializer, is_initializer,
};
pub use mocks::MOCKS_SOURCE;
pub(crate) use mocks::Mock;
pub use plan::Plan;
pub use plan_store::EXECUTABLE;
pub(crate) use planner::plan_behind_proxy;
pub use plans::Plans;
pub use proxy_targets::PROXY_SLOTS;
pub(crate) use proxy_targets::{is_plain_proxy, possible_implementations};
