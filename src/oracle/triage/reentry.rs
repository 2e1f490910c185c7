//! Inserts callbacks into the last call, and compares the attacker's holdings with those after the flattened calls.

use super::{
    attacker::{self, Role},
    callbacks::OpenCall,
    flatten,
};
use crate::{
    attack::{books, calls::sent_by, exits::is_claim},
    evm::selectors::{BALANCE_OF, TRANSFER, TRANSFER_FROM},
    experiment::{
        Asset, Compared, Divergence, Experiment,
        Intervention::{self, Insert, React, Replace},
        Observable, Relation, Run, Scenario, magnitude, map_amounts,
    },
    input::{Deed, FunctionKind, Reaction, Transaction, Value},
    oracle::{proof::Proof, trial::Trial, violation::Violation},
    project::Level,
    world::{World, users},
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

/// A gain below this fraction of the payout is rounding. Heuristic.
const ROUNDING: u64 = 10_000;
/// Internal balances of the attacker that callbacks pass, and their most bits. Heuristic.
const MAX_HELD: (usize, usize) = (2, 128);
const TOKEN_CALLS: [[u8; 4]; 3] = [BALANCE_OF, TRANSFER, TRANSFER_FROM];
const FLATTENED: &str = "without reentrancy";

/// The ether that reentrancy gains.
#[derive(Debug, Clone)]
pub struct Reentry {
    /// The gain over the same calls without reentrancy, in wei.
    pub gain: U256,
    /// The transactions of the attack.
    pub attack: Vec<Transaction>,
}

/// An attack that gains ether. A victim may deposit first, and an accomplice may repeat the last call.
pub(in crate::oracle) fn ether_gain(trial: &mut Trial<'_>, violation: &Violation) -> Option<Reentry> {
    let (table, scenario) = (&trial.harness.calls, trial.scenario()?);
    if let Some(open) = scenario.calls.iter().rposition(|call| call.reaction.is_some()) {
        return gains_ether(trial, scenario, open, violation);
    }
    let by_user = attacker::recast(table, &scenario, Role::LastSender, users().next()?);
    let (callee, scenario) =
        [scenario, by_user].into_iter().find_map(|it| Some((called(trial, &it, violation)?, it)))?;
    let (person, mut others) = (callee.account, Vec::from_iter(users().filter(|user| *user != callee.account)));
    others.sort_by_key(|user| scenario.calls.iter().any(|call| call.sender == *user));
    let [victim, accomplice, ..] = others[..] else { return None };
    let deposits = scenario.calls[..scenario.last()].iter().enumerate().rev();
    let deposits = deposits.filter(|(_, call)| call.sender == person && !call.value.is_zero());
    let mirrored: Vec<_> = deposits.map(|(at, call)| Insert(at, vec![sent_by(table, call, victim)])).collect();
    let plain = [trial.vary(&scenario, &mirrored), scenario];
    let mut bases: Vec<_> = plain.into_iter().flat_map(|it| [withdrawing(trial, &it, person, 1), it]).collect();
    let prepared: Vec<_> = bases.iter().filter_map(|base| funded_and_approved(trial, base, person)).collect();
    bases.extend(prepared);
    viable(trial, bases).into_iter().find_map(|base| {
        let open = base.last();
        let mut again = Transaction { sender: accomplice, ..base.calls[open].clone() };
        again.put_in_place(person, accomplice, table);
        callbacks(trial, &base, &callee, accomplice).into_iter().find_map(|attack| {
            let assisted = trial.vary(&attack, &[Insert(open + 1, vec![again.clone()])]);
            [attack, assisted].into_iter().find_map(|attack| gains_ether(trial, attack, open, violation))
        })
    })
}

/// An attack after which the attacker has more assets or internal balances than after any order or subset of its calls.
pub(in crate::oracle) fn any_gain(trial: &mut Trial<'_>, violation: &Violation) -> Option<Vec<Transaction>> {
    let scenario = trial.scenario()?;
    let (callee, open) = (called(trial, &scenario, violation)?, scenario.last());
    let mut uncashed = None;
    let mut judge = |trial: &mut Trial<'_>, attack: Scenario| {
        let (proof, is_cashed) = is_ahead(trial, &attack, callee.account, violation)?;
        uncashed.get_or_insert_with(|| (proof.clone(), attack.calls.clone()));
        is_cashed.then_some((proof, attack.calls))
    };
    let shown = scenario.calls[open].calls_back().then(|| judge(trial, scenario.clone())).flatten();
    // After the first half of a call, the attacker already has a balance in the second.
    let mut half = Transaction { value: scenario.calls[open].value >> 1, ..scenario.calls[open].clone() };
    map_amounts(&trial.harness.calls, &mut half, |amount| amount >> 1);
    let in_two = (half != scenario.calls[open])
        .then(|| trial.vary(&scenario, &[Replace(open, vec![half; 2]), React(open, Some(callee.clone()))]));
    let bases = [Some(withdrawing(trial, &scenario, callee.account, 1)), in_two, Some(scenario)];
    let accomplice = users().rfind(|user| *user != callee.account)?;
    let cashed = shown.or_else(|| {
        let mut bases = viable(trial, bases.into_iter().flatten().collect()).into_iter();
        bases.find_map(|base| callbacks(trial, &base, &callee, accomplice).into_iter().find_map(|it| judge(trial, it)))
    });
    if cashed.is_none() && uncashed.is_some() {
        trial
            .lower(Level::Information, "no call turns the larger number into an asset, so it may be a debt or a count");
    }
    let (proof, attack) = cashed.or(uncashed)?;
    trial.prove(proof);
    Some(attack)
}

/// The user that is called at the violation, as an account that only accepts the call.
pub(super) fn called(trial: &mut Trial<'_>, scenario: &Scenario, violation: &Violation) -> Option<Reaction> {
    if let Some(reaction) = scenario.calls.last()?.reaction.as_deref() {
        return Some(Reaction { deed: Deed::Answer, ..*reaction });
    }
    let callee = trial.witness(scenario, violation)?.failure.kind.decisive()?;
    users().any(|user| user == callee).then(|| Reaction::new(callee, Deed::Answer))
}

/// The scenario with each callback that the callee may make during the last call.
pub(super) fn callbacks(
    trial: &mut Trial<'_>,
    scenario: &Scenario,
    callee: &Reaction,
    accomplice: Address,
) -> Vec<Scenario> {
    let Some(run) = trial.runner.run(scenario) else { return Vec::new() };
    let (harness, person, before) = (trial.harness, callee.account, &run.last().before);
    let contracts: Vec<_> = harness.calls.instances().iter().map(|it| it.address).chain(before.created()).collect();
    let words =
        books::keys(person, &run.preimages).flat_map(|slot| contracts.iter().map(move |it| before.slot(*it, slot)));
    let held: BTreeSet<U256> = words.filter(|word| (1..=MAX_HELD.1).contains(&word.bit_len())).collect();
    let held = &Vec::from_iter(held.into_iter().take(MAX_HELD.0));
    let paid_in = scenario.calls.iter().map(|call| call.value).max().unwrap_or_default();
    let open = OpenCall {
        harness,
        outer: &run.last().transaction,
        before: Some(before),
        person,
        accomplice,
        paid_in,
        held,
        made: trial.made,
    };
    let calls = open.calls_back().into_iter().chain(open.paying_calls_back()).map(|call| Deed::Call(Box::new(call)));
    let reacting = |deed| trial.vary(scenario, &[React(scenario.last(), Some(Reaction { deed, ..*callee }))]);
    [Deed::Repeat].into_iter().chain(calls).map(reacting).collect()
}

/// The distinct scenarios whose last call gets as far as calling another account.
fn viable(trial: &mut Trial<'_>, scenarios: Vec<Scenario>) -> Vec<Scenario> {
    let mut viable: Vec<Scenario> = Vec::new();
    for scenario in scenarios {
        if viable.iter().all(|it| it.calls != scenario.calls)
            && trial.runner.run(&scenario).is_some_and(|it| it.calls.len() > 1)
        {
            viable.push(scenario);
        }
    }
    viable
}

/// The scenario whose last call asks for a fraction of the attacker's ether deposits.
fn withdrawing(trial: &Trial<'_>, scenario: &Scenario, attacker: Address, divisor: u8) -> Scenario {
    let own = scenario.calls[..scenario.last()].iter().filter(|call| call.sender == attacker);
    let (amount, mut changed) = (own.fold(U256::ZERO, |sum, call| sum.saturating_add(call.value)), scenario.clone());
    map_amounts(&trial.harness.calls, &mut changed.calls[scenario.last()], |_| amount / U256::from(divisor));
    changed
}

/// Prepares callbacks into other contracts: each of them holds ether and may spend the attacker's tokens.
fn funded_and_approved(trial: &Trial<'_>, scenario: &Scenario, attacker: Address) -> Option<Scenario> {
    let (table, amount) = (&trial.harness.calls, scenario.calls.iter().map(|call| call.value).max()?);
    let mut calls = Vec::new();
    for call in table.state_changing().iter().filter(|call| !table.is_created(call.target)) {
        let plain = Transaction::with_nothing(*call, attacker, table);
        if table.function(*call).kind == FunctionKind::Receive {
            calls.push(Transaction { sender: World::owner(), value: amount.saturating_add(amount), ..plain });
        } else if table.function(*call).signature == "approve(address,uint256)" {
            let spenders =
                table.deployed().filter(|(id, _)| *id != call.target).map(|(_, it)| Value::Address(it.address));
            calls.extend(
                spenders.map(|it| Transaction { arguments: vec![it, Value::Uint(amount, 256)], ..plain.clone() }),
            );
        }
    }
    (table.deployed().count() > 1)
        .then(|| withdrawing(trial, &trial.vary(scenario, &[Insert(scenario.last(), calls)]), attacker, 2))
}

/// Compares a run with each of its flattened forms; `None` if one of them has no divergence that `counts`.
pub(super) fn against_all(
    trial: &mut Trial<'_>,
    experiment: Experiment<'_>,
    run: &Run,
    counts: impl Fn(&Divergence) -> bool,
) -> Option<Vec<Compared>> {
    let each = experiment.interventions.chunks(1).map(|interventions| {
        let mut compared = Experiment { interventions, ..experiment }.against(&mut trial.runner, run.clone())?;
        compared.divergences.retain(&counts);
        (!compared.divergences.is_empty()).then_some(compared)
    });
    each.collect()
}

fn gains_ether(trial: &mut Trial<'_>, attack: Scenario, open: usize, violation: &Violation) -> Option<Reentry> {
    let person = attack.calls[open].reaction.as_ref().filter(|it| attack.calls[open].at != Some(it.account))?.account;
    let attackers =
        Vec::from_iter(BTreeSet::from_iter(attack.calls[open..].iter().map(|it| it.sender).chain([person])));
    let run = trial.witness(&attack, violation)?.run;
    let experiment = Experiment {
        scenario: &attack,
        interventions: &flatten::orders(trial.harness, &attack, open),
        observables: &[Observable::Holdings(attackers.clone())],
        relation: Relation::NoGreater,
    };
    let gain = |divergence: &Divergence| match *divergence {
        Divergence::Balance { asset: Asset::Ether, changes: [actual, flat], .. } => magnitude(actual - flat),
        _ => U256::ZERO,
    };
    let all = against_all(trial, experiment, &run, |it| !gain(it).is_zero())?.into_iter();
    let (gain, closest) = all.map(|it| (gain(&it.divergences[0]), it)).min_by_key(|(gain, _)| *gain)?;
    if open == attack.last() {
        let is_rounding =
            gain.saturating_mul(U256::from(ROUNDING)) < trial.runner.ledger(run.last()).taken(Asset::Ether, &attackers);
        if is_rounding
            || attackers.iter().any(|it| books::is_debited(*it, &run)) && flatten::expects_callback(trial, &attack)
        {
            return None;
        }
    }
    trial.prove(Proof::new(FLATTENED, closest));
    Some(Reentry { gain, attack: attack.calls })
}

/// If the last call uses the attacker's contract as a token: the slots that it writes for any sender. Those are the books
/// of a token that is worth nothing, and not the attacker's credit.
fn token_entries(
    trial: &mut Trial<'_>,
    attack: &Scenario,
    run: &Run,
    person: Address,
) -> Option<BTreeSet<(Address, U256)>> {
    run.calls.iter().find(|it| it.target == person && it.selector().is_some_and(|it| TOKEN_CALLS.contains(&it)))?;
    let outer = &attack.calls[attack.last()];
    let reaction = Some(Box::new(Reaction { deed: Deed::Answer, ..*outer.reaction.as_deref()? }));
    let sender = if outer.sender == person { users().find(|it| *it != person)? } else { outer.sender };
    let plain = Replace(attack.last(), vec![Transaction { sender, reaction, ..outer.clone() }]);
    let run = trial.lab.runner.run(&trial.lab.vary(attack, &[plain]))?;
    Some(run.last().before.changes(run.end()).into_iter().map(|change| (change.0, change.1)).collect())
}

/// The proof of a gain, and whether the attacker can cash it in.
fn is_ahead(trial: &mut Trial<'_>, attack: &Scenario, person: Address, violation: &Violation) -> Option<(Proof, bool)> {
    let (run, open) = (trial.witness(attack, violation)?.run, attack.last());
    let subsets = flatten::pairs(trial.harness, &attack.calls[open]).into_iter().flatten().map(|call| vec![call]);
    let subsets = [Vec::new()].into_iter().chain(subsets).map(|calls| Replace(open, calls));
    let interventions: Vec<Intervention> =
        flatten::orders(trial.harness, attack, open).into_iter().chain(subsets).collect();
    let observables = &[Observable::Storage, Observable::Holdings(vec![person])];
    let experiment =
        Experiment { scenario: attack, interventions: &interventions, observables, relation: Relation::Equal };
    let of_token = token_entries(trial, attack, &run, person);
    let is_credit = |account, slot| {
        books::is_keyed_by(person, slot, &run.preimages)
            && of_token.as_ref().is_none_or(|entries| {
                !entries.contains(&(account, slot)) && books::times_keyed(person, slot, &run.preimages) < 2
            })
    };
    let owns = |word: U256| Address::from_word(word.into()) == person;
    let all = against_all(trial, experiment, &run, |divergence| match *divergence {
        Divergence::Balance { changes: [actual, flat], .. } => actual > flat,
        Divergence::Slot { account, slot, words: [actual, flat] } if account != person => {
            actual > flat && is_credit(account, slot)
                || owns(actual) && !owns(flat) && !owns(run.last().before.slot(account, slot))
        }
        _ => false,
    })?;
    let pays = trial.runner.ledger(run.last()).has_loss(&[person]) || books::is_debited(person, &run);
    if pays && flatten::expects_callback(trial, attack) {
        return None;
    }
    let is_unproved = |it: &Compared| {
        it.divergences.iter().all(|it| match *it {
            Divergence::Slot { account, slot, words: [actual, _] } => {
                !owns(actual) && !is_claim(trial, &run, person, (account, slot))
            }
            _ => false,
        })
    };
    let is_debt = all.iter().all(is_unproved);
    // A gain explains more than a smaller loss, and an order that works more than one that reverts.
    let closest = all.into_iter().min_by_key(|it| {
        let is_loss =
            matches!(it.divergences[0], Divergence::Balance { changes: [actual, _], .. } if !actual.is_positive());
        (is_loss, it.counterfactual.records.get(open).is_some_and(|record| !record.succeeded()))
    })?;
    Some((Proof::new(FLATTENED, closest), !is_debt))
}
