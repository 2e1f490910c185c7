//! The linked libraries of a [`Harness`]'s world.

use super::Harness;
use crate::input::InstanceId;
use alloy_primitives::Address;
use std::collections::BTreeMap;

impl Harness {
    /// The address of each library by file and name, with the libraries that it links to.
    pub fn libraries(&self) -> BTreeMap<(String, String), Address> {
        let Self { build, world, .. } = self;
        let mut open = Vec::new();
        for (instance, code) in (0..).map(InstanceId).zip(&world.creations).take(self.calls.instances().len()) {
            if let Some(contract) = self.deployed_contract(instance) {
                open.extend(build.contract(contract).creation.libraries_in(code));
            }
        }
        let mut found = BTreeMap::new();
        while let Some((name, address)) = open.pop() {
            let library = build.find_contract(&name.0, &name.1);
            if let (None, Some(library)) = (found.insert(name, address), library) {
                open.extend(build.contract(library).runtime.libraries_in(&world.genesis.code(address)));
            }
        }
        found
    }
}
