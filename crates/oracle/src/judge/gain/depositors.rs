//! The victims of a gain: depositors that can withdraw less after the attack than without it.

use crate::{
    attack::{
        Lab, account_storage,
        calls::by_outsider,
        effects::{is_entry, received, spent},
        exits::{Position, waits},
        gain::Gain,
    },
    experiment::{Asset, Intervention::Drop, Run, Scenario},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{input::InstanceId, world::STRANGER};
use std::collections::BTreeSet;

/// An account that only deposited, and can no longer withdraw its principal.
pub(super) struct Shortfall {
    pub(super) depositor: Address,
    pub(super) principal: U256,
    /// The withdrawable amount without the attack (`had`) and after it (`has`).
    pub(super) had: U256,
    pub(super) has: U256,
}

/// The depositors harmed by the attack, which consists of the last sender's calls from index `from` on.
pub(super) fn shortfalls(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, gain: &Gain) -> Vec<Shortfall> {
    let (asset, attacker) = (gain.asset, gain.run.last().transaction.sender);
    let attack = scenario.select(|at, call| at >= from && call.sender == attacker);
    let honest = lab.vary(scenario, &[Drop(attack)]);
    let Some(run) = lab.runner.run(&honest).or_else(|| honest.calls.is_empty().then(|| gain.run.undone())) else {
        return Vec::new();
    };
    let earlier = lab.setup_principals(asset);
    let shortfall = |depositor| {
        let ledger = lab.ledger_of(&run, depositor);
        // An account that paid two assets has traded with the attacker, and one that received an asset has borrowed.
        let only_deposits = received(&ledger, depositor).is_none()
            && ledger.entries().all(|entry| entry.1 != depositor || entry.0 == asset || entry.2.is_positive());
        // Any call of a depositor of the setup may be its consent.
        let is_idle = scenario.calls.iter().all(|call| call.sender != depositor);
        let in_setup = earlier.get(&depositor).copied().filter(|_| is_idle);
        let paid = spent(&ledger, depositor).map(|it| it.1).into_iter().chain(in_setup);
        let principal = paid.reduce(U256::saturating_add).filter(|_| only_deposits)?;
        // A payment that raises no internal balance is a donation or repays a debt.
        let deposit = run.records.iter().rfind(|record| {
            record.transaction.sender == depositor
                && lab.runner.ledger(record).change(asset, depositor).is_negative()
                && record
                    .before
                    .changes(&record.after)
                    .iter()
                    .any(|change| is_entry(change.1) && change.3 > change.2 && Some(change.0) != asset.token())
        });
        let contract = deposit.map(|it| it.transaction.call.target).or(in_setup.map(|_| lab.subject.id))?;
        let had = own_claim(lab, &run, depositor, contract, asset)?;
        let has = Position::of(lab, &gain.run, depositor, contract, asset).worth(lab);
        (has < had.min(principal)).then_some(Shortfall { depositor, principal, had, has })
    };
    let accounts = honest.calls.iter().map(|call| call.sender).chain(earlier.keys().copied());
    BTreeSet::from_iter(accounts).into_iter().filter_map(shortfall).collect()
}

/// The most that an account can withdraw, apart from a prize that any caller gets.
fn own_claim(lab: &mut Lab<'_>, run: &Run, account: Address, contract: InstanceId, asset: Asset) -> Option<U256> {
    let position = Position::of(lab, run, account, contract, asset);
    let exits = Vec::from_iter(waits().into_iter().flat_map(|wait| position.exits(lab, wait)));
    let own = exits.into_iter().filter(|exit| {
        let copy = lab.after(run, &by_outsider(&lab.harness.calls, &exit.call));
        copy.is_none_or(|copy| received(lab.runner.ledger(copy.last()), STRANGER).is_none())
            || lab.after(run, &exit.call).is_some_and(|it| account_storage::is_debited(account, &it))
    });
    own.map(|it| it.paid).max()
}
