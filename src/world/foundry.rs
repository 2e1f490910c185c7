//! The world of a Foundry test contract.

use crate::{
    code::Programs,
    compile::{Build, ContractId},
    convert::{IntoReleased, ToEngine},
    input::{CallTable, Setup},
    world::{Blueprint, Plan, World},
};
use bellwether_world::world::foundry as engine;
use std::sync::Arc;

pub use engine::is_suite;

/// The world that a test contract sets up, and its instances.
#[derive(Debug, Clone, Copy)]
pub struct SetUpWorld<'a> {
    /// The world, in which the test contract is the main instance.
    pub world: &'a World,
    /// The call table.
    pub calls: &'a CallTable,
    /// The deployment of the test contract, and the call of `setUp()`.
    pub setup: &'a Setup,
    /// The blueprint of each instance.
    pub blueprints: &'a [Blueprint],
}

impl SetUpWorld<'_> {
    /// The same world with `contract` as the main instance: its first proxy, or else its first instance. One beside
    /// a proxy is an implementation, if only for a later upgrade. `None` if the setup does not deploy it.
    pub fn with_main(self, contract: ContractId, build: &Build, programs: &Arc<Programs>) -> Option<Plan> {
        let Self { world, calls, setup, blueprints } = self;
        engine::SetUpWorld { world: &world.to_engine(), calls, setup: &setup.to_engine(), blueprints }
            .with_main(contract, build, programs)
            .into_released()
    }
}
