//! Funds a contract by a transaction, so that the funds can be a part of a published attack.

use super::{calls::donation, lab::Lab};
use crate::experiment::{Asset, Intervention::Replace, Record};
use alloy_primitives::{Address, U256};
use bellwether_world::{input::Transaction, world::World};

/// A transfer to a contract that works just before the recorded call, from the first account but `excluded` that can afford it. In a
/// test's world, or where a signer deploys, the owner has no tokens.
pub(super) fn funding(
    lab: &mut Lab<'_>,
    before: &Record,
    (asset, amount): (Asset, U256),
    contract: Address,
    excluded: Address,
) -> Option<Transaction> {
    let of_tests = lab.harness.has_fixed_setup().then(|| lab.harness.senders());
    let mut donors = of_tests.unwrap_or_else(World::senders).into_iter().filter(|it| *it != excluded);
    donors.find_map(|donor| {
        let gift = donation(lab, asset, (donor, contract), amount)?;
        let run = lab.success(&before.scenario(), &[Replace(0, vec![gift.clone()])])?;
        lab.moves_assets(run.last()).then_some(gift)
    })
}
