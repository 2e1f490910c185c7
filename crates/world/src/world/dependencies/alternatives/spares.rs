//! Spare instances: contracts that the main one calls, although none of its parameters is known to stand for them. Their
//! addresses reach it in a payload, through an allowlist or in a clone's code. The search finds out where to pass them.

use super::stands_alone;
use crate::{
    input::InstanceId,
    world::{
        blueprint::Blueprint,
        dependencies::{Choice, Dependencies, MAX_INSTANCES, candidates, counted, fits, interface},
        mocks::Mock,
    },
};
use std::collections::BTreeSet;

/// The selector of `transfer(address,uint256)`.
const TRANSFER_SELECTOR: [u8; 4] = [0xa9, 0x05, 0x9c, 0xbb];

impl Dependencies {
    pub(super) fn add_spares(&mut self, choice: Choice<'_>) {
        let Choice { build, configured: (main, _), .. } = choice;
        let has_token = self.interfaces.iter().any(|interface| interface.is_token());
        if self.has_factory()
            && !has_token
            && build.contract(main).runtime.code.windows(4).any(|bytes| bytes == TRANSFER_SELECTOR)
        {
            self.add(Blueprint::of_mock(Mock::Erc20), choice);
        }
        for name in stored_types(choice) {
            if self.blueprints.len() < MAX_INSTANCES
                && !self.blueprints.iter().any(|blueprint| fits(blueprint, &name, choice))
            {
                self.add_spare(&name, choice);
            }
        }
    }

    /// Adds a contract of the project that needs no other one to be deployed.
    fn add_spare(&mut self, name: &str, choice: Choice<'_>) {
        let spare = candidates(name, choice)
            .into_iter()
            .find(|id| stands_alone(*id, choice) && !choice.build.source(choice.build.contract(*id).source).foreign);
        let Some(spare) = spare else { return };
        self.add(Blueprint::Contract(spare), choice);
        // Its setters may connect it to the main instance.
        for (wanted, _) in interface(spare, choice).functions.iter().flat_map(counted) {
            if fits(&self.blueprints[0], &wanted, choice) {
                self.fitting.entry(wanted).or_insert_with(|| vec![InstanceId::MAIN]);
            }
        }
    }
}

/// The contract types as which the main contract uses the members of its stored structs.
fn stored_types(choice: Choice<'_>) -> BTreeSet<String> {
    let Choice { build, programs, configured: (main, _), .. } = choice;
    let Some(layout) = programs.layout(build, main) else { return BTreeSet::new() };
    let addresses = layout.structs.values().flatten().filter(|member| member.ty.packed_bytes() == Some(20));
    addresses.filter_map(|member| programs.contract_types(build).of_member(build, main, &member.name)).collect()
}
