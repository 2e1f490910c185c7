//! `world` says what is around a contract: the actors and their roles, and the plan of its world, with companions, stand-ins,
//! proxies, factories, and the calls that connect them.

mod action;
mod actors;
pub mod attacker;
mod blueprint;
mod codeless;
mod collections;
mod companions;
mod configured;
mod configured_calls;
pub(crate) mod crytic;
mod draft;
mod factories;
pub mod foundry;
mod funding;
mod ground;
mod implementations;
mod inference;
mod inherited;
mod initializer;
mod mocks;
mod plain;
mod plan;
mod planner;
mod plans;
mod proxies;
mod ranking;
mod registration;
mod registries;
mod rehearsal;
pub mod stand_in;
mod tried;
mod wanted_type;
mod wiring;

pub use action::Action;
pub use actors::{ACTORS, Actor, ActorRole, INITIAL_BALANCE, STRANGERS_CONTRACT, is_actor, is_deployer, users};
pub use blueprint::{Blueprint, minimal_proxy_of};
pub(crate) use codeless::replace_codeless;
pub use configured::unknown_contracts;
pub use crytic::unknown_harness_names;
pub use ground::{Account, World, WorldError};
pub(crate) use implementations::are_namesakes;
pub(crate) use inherited::inherited_definition;
pub(crate) use initializer::is_called_initializer;
pub use plan::Plan;
pub use plans::Plans;
