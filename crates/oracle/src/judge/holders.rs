//! Tells a privilege from a token balance. The deployer often starts as the only holder, but anyone can become one.

use super::attacker::{StrangerPower, Strangers, needs_grant};
use crate::{
    attack::{Lab, calls::donation, effects::callee},
    experiment::{Asset, Intervention::Replace, Scenario, Term},
    proof::Violation,
};
use alloy_primitives::U256;
use bellwether_world::{
    input::{Transaction, packed::has_part},
    world::{is_deployer, users},
};

/// The attack, if every user can send the last call, if need be with its sender's tokens, up to `max_bits` bits of them.
/// The arguments stay, since renaming the sender in them can merge two accounts that must differ.
pub(crate) fn any_holder(lab: &mut Lab<'_>, violation: &Violation, max_bits: usize) -> Option<Strangers> {
    lab.starts().into_iter().find_map(|start| {
        let scenario = Scenario::new(start, lab.sequence.transactions.clone());
        by_every_user(lab, &scenario, None, violation).or_else(|| {
            let tokens = spare_tokens(lab, &scenario).filter(|token| (1..=max_bits).contains(&token.1.bit_len()))?;
            by_every_user(lab, &scenario, Some(tokens), violation)
        })
    })
}

/// The last sender's balance of the token that it calls. The deployer keeps half, since a majority may be a privilege.
fn spare_tokens(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<(Asset, U256)> {
    let last = scenario.calls.last()?;
    let token = Asset::Erc20(callee(&lab.harness.calls, last));
    let query = crate::experiment::Query::balance(token, last.sender)?;
    let run = lab.success(scenario, &[])?;
    let balance = Term::before(query).value(&mut lab.runner, run.last())?;
    Some((token, balance >> usize::from(is_deployer(last.sender))))
}

fn by_every_user(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    tokens: Option<(Asset, U256)>,
    violation: &Violation,
) -> Option<Strangers> {
    let (last, mut attacks) = (scenario.calls.last()?, Vec::new());
    for user in users() {
        let mut calls = vec![Transaction { sender: user, ..last.clone() }];
        if let Some((token, amount)) = tokens.filter(|_| user != last.sender) {
            calls.insert(0, donation(lab, token, (last.sender, user), amount)?);
        }
        let attack = lab.vary(scenario, &[Replace(scenario.last(), calls)]);
        lab.sighting(&attack, violation).filter(|it| it.run.succeeded())?;
        attacks.push((user, attack));
    }
    // The added transfer is no grant, even if the ledger does not know the token.
    let earlier = Vec::from_iter(scenario.calls[..scenario.last()].iter().map(|it| it.calldata(&lab.harness.calls)));
    let is_named = |user: &[u8]| earlier.iter().any(|data| has_part(data, user));
    let (_, attack) = attacks
        .into_iter()
        .find(|(user, attack)| !is_named(&user[..]) || !needs_grant(lab, attack, *user, violation))?;
    Some(Strangers { power: StrangerPower::Reach, attack: attack.calls })
}
