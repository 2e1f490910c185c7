//! The senders of an invariant run. Without `targetSender`, forge sends from random addresses and from those in the state.

use super::targets::Targets;
use crate::world::environment::World;
use alloy_primitives::{Address, keccak256};
use bellwether_evm::evm::TEST_ADDRESS;

/// The number of unrelated senders. It exceeds the number of calls in a sequence.
const SPARE_SENDERS: usize = 64;

/// Senders that nothing in the state refers to, with their names.
pub(super) fn spare_senders() -> impl Iterator<Item = (Address, String)> {
    (1..=SPARE_SENDERS).map(|number| format!("sender{number}")).map(|name| (Address::from_word(keccak256(&name)), name))
}

/// The senders, and the end index of each tier. The tiers are: the actors; the test contract and the accounts that it
/// stores; unrelated senders.
pub(super) fn senders(targets: &Targets, stored: &[Address]) -> (Vec<Address>, Vec<usize>) {
    let mut senders: Vec<Address> = targets.senders.difference(&targets.excluded_senders).copied().collect();
    let mut tiers = Vec::new();
    if senders.is_empty() {
        let mut actors = World::senders();
        actors.sort_unstable();
        for tier in [actors, [&[TEST_ADDRESS], stored].concat(), spare_senders().map(|(address, _)| address).collect()]
        {
            for sender in tier {
                if !targets.excluded_senders.contains(&sender) && !senders.contains(&sender) {
                    senders.push(sender);
                }
            }
            tiers.extend(Some(senders.len()).filter(|end| *end > 0));
        }
    }
    (senders, tiers)
}
