//! Inserts callbacks into the last call, and prepares the deposits that they need.

use super::{
    account_storage,
    callbacks::OpenCall,
    calls::{sent_by, then},
    lab::Lab,
    senders::{Role, recast},
};
use crate::{
    experiment::{
        Intervention::{Insert, React, Replace},
        Scenario, map_amounts,
    },
    proof::Violation,
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{Callback, CallbackAction, FunctionKind, Transaction, Value},
    world::{World, users},
};
use std::collections::BTreeSet;

/// The maximum count and bit length of the attacker's internal balances that callbacks pass as arguments. Heuristic.
const MAX_HELD: (usize, usize) = (2, 128);

/// The user that is called at the violation, as an account that only accepts the call.
pub(crate) fn called(lab: &mut Lab<'_>, scenario: &Scenario, violation: &Violation) -> Option<Callback> {
    let last = scenario.calls.last().filter(|call| call.gas_limit.is_none())?;
    if let Some(callback) = last.callback.as_deref() {
        return Some(Callback { action: CallbackAction::Answer, ..*callback });
    }
    let callee = lab.sighting(scenario, violation)?.failure.kind.decisive()?;
    users().any(|user| user == callee).then(|| Callback::new(callee, CallbackAction::Answer))
}

/// The scenario with each callback that the callee may make during the last call.
pub(crate) fn callbacks(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    callee: &Callback,
    accomplice: Address,
) -> Vec<Scenario> {
    let Some(run) = lab.runner.run(scenario) else { return Vec::new() };
    let (harness, actor, before) = (lab.harness, callee.account, &run.last().before);
    let contracts: Vec<_> =
        harness.calls.instances().iter().map(|instance| instance.address).chain(before.created()).collect();
    let words = account_storage::keys(actor, &run.preimages)
        .flat_map(|slot| contracts.iter().map(move |it| before.slot(*it, slot)));
    let held: BTreeSet<U256> = words.filter(|word| (1..=MAX_HELD.1).contains(&word.bit_len())).collect();
    let held = &Vec::from_iter(held.into_iter().take(MAX_HELD.0));
    let paid_in = scenario.calls.iter().map(|call| call.value).max().unwrap_or_default();
    let open = OpenCall {
        harness,
        outer: &run.last().transaction,
        before: Some(before),
        actor,
        accomplice,
        paid_in,
        held,
        made: lab.made,
    };
    let calls =
        open.calls_back().into_iter().chain(open.paying_calls_back()).map(|call| CallbackAction::Call(Box::new(call)));
    let reacting = |action| lab.vary(scenario, &[React(scenario.last(), Some(Callback { action, ..*callee }))]);
    [CallbackAction::Repeat].into_iter().chain(calls).map(reacting).collect()
}

/// Tries callbacks that draw on ether until the judge accepts one. A victim may deposit first, and an accomplice may repeat the last call.
pub(crate) fn on_deposits<T>(
    lab: &mut Lab<'_>,
    scenario: Scenario,
    violation: &Violation,
    mut judge: impl FnMut(&mut Lab<'_>, Scenario) -> Option<T>,
) -> Option<T> {
    let table = &lab.harness.calls;
    let by_user = recast(table, &scenario, Role::LastSender, users().next()?);
    let (callee, scenario) = [scenario, by_user].into_iter().find_map(|it| Some((called(lab, &it, violation)?, it)))?;
    let (actor, mut others) = (callee.account, Vec::from_iter(users().filter(|user| *user != callee.account)));
    others.sort_by_key(|user| scenario.calls.iter().any(|call| call.sender == *user));
    let [victim, accomplice, ..] = others[..] else { return None };
    let deposits = scenario.calls[..scenario.last()].iter().enumerate().rev();
    let deposits = deposits.filter(|(_, call)| call.sender == actor && !call.value.is_zero());
    let mirrored: Vec<_> = deposits.map(|(at, call)| Insert(at, vec![sent_by(table, call, victim)])).collect();
    let plain = [lab.vary(&scenario, &mirrored), scenario];
    let mut bases: Vec<_> = plain.into_iter().flat_map(|it| [withdrawing(lab, &it, actor, 1), it]).collect();
    let prepared: Vec<_> = bases.iter().filter_map(|base| funded_and_approved(lab, base, actor)).collect();
    bases.extend(prepared);
    viable(lab, bases).into_iter().find_map(|base| {
        let mut again = Transaction { sender: accomplice, ..base.calls[base.last()].clone() };
        again.put_in_place(actor, accomplice, table);
        callbacks(lab, &base, &callee, accomplice).into_iter().find_map(|attack| {
            judge(lab, attack.clone()).or_else(|| judge(lab, then(&attack, std::slice::from_ref(&again))))
        })
    })
}

/// Tries callbacks that draw on the attacker's internal balances until the judge accepts one, starting with the
/// scenario's own callback.
pub(crate) fn on_balances<T>(
    lab: &mut Lab<'_>,
    scenario: Scenario,
    violation: &Violation,
    mut judge: impl FnMut(&mut Lab<'_>, Scenario) -> Option<T>,
) -> Option<T> {
    let (callee, open) = (called(lab, &scenario, violation)?, scenario.last());
    if scenario.calls[open].calls_back()
        && let Some(verdict) = judge(lab, scenario.clone())
    {
        return Some(verdict);
    }
    // Split the call into two of half the amount, so that the attacker already has a balance in the second.
    let mut half = Transaction { value: scenario.calls[open].value >> 1, ..scenario.calls[open].clone() };
    map_amounts(&lab.harness.calls, &mut half, |amount| amount >> 1);
    let in_two = (half != scenario.calls[open])
        .then(|| lab.vary(&scenario, &[Replace(open, vec![half; 2]), React(open, Some(callee.clone()))]));
    let bases = [Some(withdrawing(lab, &scenario, callee.account, 1)), in_two, Some(scenario)];
    let accomplice = users().rfind(|user| *user != callee.account)?;
    let bases = viable(lab, bases.into_iter().flatten().collect());
    bases.iter().find_map(|base| {
        callbacks(lab, base, &callee, accomplice).into_iter().find_map(|callback| judge(lab, callback))
    })
}

/// The distinct scenarios whose last call gets as far as calling another account.
fn viable(lab: &mut Lab<'_>, scenarios: Vec<Scenario>) -> Vec<Scenario> {
    let mut viable: Vec<Scenario> = Vec::new();
    for scenario in scenarios {
        if viable.iter().all(|it| it.calls != scenario.calls)
            && lab.runner.run(&scenario).is_some_and(|it| it.calls.len() > 1)
        {
            viable.push(scenario);
        }
    }
    viable
}

/// The scenario whose last call asks for a fraction of the attacker's ether deposits.
fn withdrawing(lab: &Lab<'_>, scenario: &Scenario, attacker: Address, divisor: u8) -> Scenario {
    let own = scenario.calls[..scenario.last()].iter().filter(|call| call.sender == attacker);
    let (amount, mut changed) = (own.fold(U256::ZERO, |sum, call| sum.saturating_add(call.value)), scenario.clone());
    map_amounts(&lab.harness.calls, &mut changed.calls[scenario.last()], |_| amount / U256::from(divisor));
    changed
}

/// Prepares callbacks into other contracts: each of them holds ether and may spend the attacker's tokens.
fn funded_and_approved(lab: &Lab<'_>, scenario: &Scenario, attacker: Address) -> Option<Scenario> {
    let (table, amount) = (&lab.harness.calls, scenario.calls.iter().map(|call| call.value).max()?);
    let mut calls = Vec::new();
    for call in table.state_changing().iter().filter(|call| !table.is_created(call.target)) {
        let plain = Transaction::with_nothing(*call, attacker, table);
        if table.function(*call).kind == FunctionKind::Receive {
            calls.push(Transaction { sender: World::owner(), value: amount.saturating_add(amount), ..plain });
        } else if table.function(*call).signature == "approve(address,uint256)" {
            let spenders =
                table.deployed().filter(|(id, _)| *id != call.target).map(|(_, it)| Value::Address(it.address));
            calls.extend(
                spenders
                    .map(|spender| Transaction { arguments: vec![spender, Value::Uint(amount, 256)], ..plain.clone() }),
            );
        }
    }
    (table.deployed().count() > 1)
        .then(|| withdrawing(lab, &lab.vary(scenario, &[Insert(scenario.last(), calls)]), attacker, 2))
}
