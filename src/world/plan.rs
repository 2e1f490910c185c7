//! The released [`Plan`] and its cache.

use crate::{
    code::Programs,
    compile::{Build, ContractId},
    convert::{IntoReleased, mirror},
    input::{CallTable, Setup},
    project::WorldConfig,
    world::{Blueprint, World, WorldError},
};
use bellwether_world::world as engine;
use std::sync::Arc;

mirror! {
    /// A world for a contract.
    #[derive(Debug, Clone)]
    pub struct Plan copies engine::Plan {
        /// The accounts, and the code of the instances.
        pub world: World => twin,
        /// The calls of the world.
        pub calls: CallTable,
        /// The best setup that was found.
        pub setup: Setup => twin,
        /// The number of calls at the end of the setup that the user wrote.
        pub configured_calls: usize,
        /// The blueprint of each instance.
        pub blueprints: Vec<Blueprint>,
    }
}

/// How the worlds of the last build were planned.
#[derive(Debug, Default)]
pub struct Plans {
    pub(crate) engine: engine::Plans,
}

impl Plans {
    /// Plans a world for a contract that honours its configuration.
    ///
    /// # Errors
    ///
    /// If a linked library cannot be deployed, or the configuration cannot be honoured.
    pub fn plan(
        &self,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        main: ContractId,
        config: &WorldConfig,
    ) -> Result<Plan, WorldError> {
        self.engine.plan(build, programs, main, config).into_released()
    }

    /// Forgets the worlds of contracts that are not in a build.
    pub fn retain(&self, build: &Build) {
        self.engine.retain(build);
    }
}
