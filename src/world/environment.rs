//! The released [`World`].

use crate::{
    code::Programs,
    compile::Build,
    convert::{IntoReleased, ToEngine, mirror},
    evm::{Call, Executor, Moment, Outcome, Snapshot},
    input::{CallTable, InstanceId},
    project::TestConfig,
    world::{Account, Action, Blueprint, WorldError},
};
use alloy_primitives::{Address, Bytes};
use bellwether_world::world as engine;
use std::sync::Arc;

mirror! {
    /// Accounts, libraries and the contract's creation code linked to them.
    #[derive(Debug, Clone)]
    pub struct World wraps engine::World {
        /// The state before the contract is deployed.
        pub genesis: Snapshot,
        /// The creation code of each instance, linked.
        pub creations: Vec<Bytes>,
        /// The EOAs whose addresses a test contract stores.
        pub people: Vec<Address>,
    }
}

impl World {
    /// The world for these instances.
    ///
    /// # Errors
    ///
    /// If a library that one of them is linked to cannot be deployed.
    pub fn new(build: &Build, programs: &Arc<Programs>, blueprints: &[Blueprint]) -> Result<Self, WorldError> {
        engine::World::new(build, programs, blueprints).into_released()
    }

    /// The world for the instances of a test contract, which begins as forge's do: at the first block, with cheatcodes.
    ///
    /// # Errors
    ///
    /// If a library that one of them is linked to cannot be deployed.
    pub fn of_tests(
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        blueprints: &[Blueprint],
        config: TestConfig,
    ) -> Result<Self, WorldError> {
        engine::World::of_tests(build, programs, blueprints, config).into_released()
    }

    /// The address of the deployer.
    pub fn owner() -> Address {
        engine::World::owner()
    }

    /// All actors' addresses, the owner's included.
    pub fn senders() -> Vec<Address> {
        engine::World::senders()
    }

    /// The address of an instance. It depends on nothing but the index in the call table, so that arguments can name instances
    /// that are deployed later, and stay valid when the setup changes.
    pub fn address(instance: InstanceId) -> Address {
        engine::World::address(instance)
    }

    /// Whether an instance is at a hard-coded address.
    pub fn is_at_fixed_address(instance: InstanceId, calls: &CallTable) -> bool {
        engine::World::is_at_fixed_address(instance, calls)
    }

    /// Classifies an address, given the instances of `calls`.
    pub fn account(address: Address, calls: &CallTable) -> Account {
        engine::World::account(address, calls)
    }

    /// Converts an action to an EVM call, given the current block environment `now`.
    pub fn call(&self, calls: &CallTable, action: Action<'_>, now: Moment) -> Call {
        action.in_engine(|action| self.to_engine().call(calls, action, now)).into_released()
    }

    /// The result of an action on a state, and the state after it: unchanged except for the time if it failed.
    pub fn act(
        &self,
        executor: &mut Executor,
        calls: &CallTable,
        action: Action<'_>,
        state: &Snapshot,
    ) -> (Outcome, Snapshot) {
        action.in_engine(|action| self.to_engine().act(executor, calls, action, state))
    }

    /// An executor with the rules of the EVM version that the main contract was compiled for.
    pub fn executor(&self, programs: &Arc<Programs>) -> Executor {
        self.to_engine().executor(programs)
    }

    /// Gives an executor the artifacts and cheatcode settings of this world. Has no effect in a world without tests.
    pub fn prepare(&self, executor: &mut Executor) {
        self.to_engine().prepare(executor);
    }

    /// Whether contracts can use cheatcodes, and so reach states that are impossible on a real chain.
    pub fn has_cheatcodes(&self) -> bool {
        self.to_engine().has_cheatcodes()
    }

    /// The creation code of an instance, linked.
    pub fn creation(&self, instance: InstanceId) -> &Bytes {
        &self.creations[usize::from(instance.0)]
    }

    /// The name of a library, forge's default sender, a signer, or an EOA that a test contract stores.
    pub fn name(&self, address: Address) -> Option<&str> {
        self.engine.name(address)
    }

    /// Whether this is an unchanged copy of `other`.
    pub(crate) fn is_copy_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.engine, &other.engine)
            && self.genesis == other.genesis
            && self.creations == other.creations
            && self.people == other.people
    }
}
