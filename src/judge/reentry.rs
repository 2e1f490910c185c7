//! Gain by reentrancy: the attacker has more than after the same calls without the callback.

use crate::{
    attack::{
        Lab, books,
        calls::sent_by,
        exits::is_claim,
        flatten,
        reentry::{callbacks, called, funded_and_approved, viable, withdrawing},
        senders::{Role, recast},
    },
    evm::selectors::{BALANCE_OF, TRANSFER, TRANSFER_FROM},
    experiment::{
        Asset, Compared, Divergence, Experiment,
        Intervention::{self, Insert, React, Replace},
        Observable, Relation, Run, Scenario, magnitude, map_amounts,
    },
    input::{Deed, Reaction, Transaction},
    project::Level,
    witness::{Counterfactual, Violation},
    world::users,
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

/// A gain below this fraction of the payout is rounding. Heuristic.
const ROUNDING: u64 = 10_000;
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
pub(crate) fn ether_gain(lab: &mut Lab<'_>, violation: &Violation) -> Option<Reentry> {
    let (table, scenario) = (&lab.harness.calls, lab.scenario()?);
    if let Some(open) = scenario.calls.iter().rposition(|call| call.reaction.is_some()) {
        return gains_ether(lab, scenario, open, violation);
    }
    let by_user = recast(table, &scenario, Role::LastSender, users().next()?);
    let (callee, scenario) = [scenario, by_user].into_iter().find_map(|it| Some((called(lab, &it, violation)?, it)))?;
    let (person, mut others) = (callee.account, Vec::from_iter(users().filter(|user| *user != callee.account)));
    others.sort_by_key(|user| scenario.calls.iter().any(|call| call.sender == *user));
    let [victim, accomplice, ..] = others[..] else { return None };
    let deposits = scenario.calls[..scenario.last()].iter().enumerate().rev();
    let deposits = deposits.filter(|(_, call)| call.sender == person && !call.value.is_zero());
    let mirrored: Vec<_> = deposits.map(|(at, call)| Insert(at, vec![sent_by(table, call, victim)])).collect();
    let plain = [lab.vary(&scenario, &mirrored), scenario];
    let mut bases: Vec<_> = plain.into_iter().flat_map(|it| [withdrawing(lab, &it, person, 1), it]).collect();
    let prepared: Vec<_> = bases.iter().filter_map(|base| funded_and_approved(lab, base, person)).collect();
    bases.extend(prepared);
    viable(lab, bases).into_iter().find_map(|base| {
        let open = base.last();
        let mut again = Transaction { sender: accomplice, ..base.calls[open].clone() };
        again.put_in_place(person, accomplice, table);
        callbacks(lab, &base, &callee, accomplice).into_iter().find_map(|attack| {
            let assisted = lab.vary(&attack, &[Insert(open + 1, vec![again.clone()])]);
            [attack, assisted].into_iter().find_map(|attack| gains_ether(lab, attack, open, violation))
        })
    })
}

/// An attack after which the attacker has more assets or internal balances than after any order or subset of its calls.
pub(crate) fn any_gain(lab: &mut Lab<'_>, violation: &Violation) -> Option<Vec<Transaction>> {
    let scenario = lab.scenario()?;
    let (callee, open) = (called(lab, &scenario, violation)?, scenario.last());
    let mut uncashed = None;
    let mut judge = |lab: &mut Lab<'_>, attack: Scenario| {
        let (proof, is_cashed) = is_ahead(lab, &attack, callee.account, violation)?;
        uncashed.get_or_insert_with(|| (proof.clone(), attack.calls.clone()));
        is_cashed.then_some((proof, attack.calls))
    };
    let shown = scenario.calls[open].calls_back().then(|| judge(lab, scenario.clone())).flatten();
    // After the first half of a call, the attacker already has a balance in the second.
    let mut half = Transaction { value: scenario.calls[open].value >> 1, ..scenario.calls[open].clone() };
    map_amounts(&lab.harness.calls, &mut half, |amount| amount >> 1);
    let in_two = (half != scenario.calls[open])
        .then(|| lab.vary(&scenario, &[Replace(open, vec![half; 2]), React(open, Some(callee.clone()))]));
    let bases = [Some(withdrawing(lab, &scenario, callee.account, 1)), in_two, Some(scenario)];
    let accomplice = users().rfind(|user| *user != callee.account)?;
    let cashed = shown.or_else(|| {
        let mut bases = viable(lab, bases.into_iter().flatten().collect()).into_iter();
        bases.find_map(|base| callbacks(lab, &base, &callee, accomplice).into_iter().find_map(|it| judge(lab, it)))
    });
    if cashed.is_none() && uncashed.is_some() {
        lab.lower(Level::Information, "no call turns the larger number into an asset, so it may be a debt or a count");
    }
    let (proof, attack) = cashed.or(uncashed)?;
    lab.prove(proof);
    Some(attack)
}

/// Compares a run with each of its flattened forms; `None` if one of them has no divergence that `counts`.
pub(super) fn against_all(
    lab: &mut Lab<'_>,
    experiment: Experiment<'_>,
    run: &Run,
    counts: impl Fn(&Divergence) -> bool,
) -> Option<Vec<Compared>> {
    let each = experiment.interventions.chunks(1).map(|interventions| {
        let mut compared = Experiment { interventions, ..experiment }.against(&mut lab.runner, run.clone())?;
        compared.divergences.retain(&counts);
        (!compared.divergences.is_empty()).then_some(compared)
    });
    each.collect()
}

fn gains_ether(lab: &mut Lab<'_>, attack: Scenario, open: usize, violation: &Violation) -> Option<Reentry> {
    let person = attack.calls[open].reaction.as_ref().filter(|it| attack.calls[open].at != Some(it.account))?.account;
    let attackers =
        Vec::from_iter(BTreeSet::from_iter(attack.calls[open..].iter().map(|it| it.sender).chain([person])));
    let run = lab.sighting(&attack, violation)?.run;
    let experiment = Experiment {
        scenario: &attack,
        interventions: &flatten::orders(lab.harness, &attack, open),
        observables: &[Observable::Holdings(attackers.clone())],
        relation: Relation::NoGreater,
    };
    let gain = |divergence: &Divergence| match *divergence {
        Divergence::Balance { asset: Asset::Ether, changes: [actual, flat], .. } => magnitude(actual - flat),
        _ => U256::ZERO,
    };
    let all = against_all(lab, experiment, &run, |it| !gain(it).is_zero())?.into_iter();
    let (gain, closest) = all.map(|it| (gain(&it.divergences[0]), it)).min_by_key(|(gain, _)| *gain)?;
    if open == attack.last() {
        let is_rounding =
            gain.saturating_mul(U256::from(ROUNDING)) < lab.runner.ledger(run.last()).taken(Asset::Ether, &attackers);
        if is_rounding
            || attackers.iter().any(|it| books::is_debited(*it, &run)) && flatten::expects_callback(lab, &attack)
        {
            return None;
        }
    }
    lab.prove(Counterfactual::new(FLATTENED, closest));
    Some(Reentry { gain, attack: attack.calls })
}

/// If the last call uses the attacker's contract as a token: the slots that it writes for any sender. Those are the books
/// of a token that is worth nothing, and not the attacker's credit.
fn token_entries(
    lab: &mut Lab<'_>,
    attack: &Scenario,
    run: &Run,
    person: Address,
) -> Option<BTreeSet<(Address, U256)>> {
    run.calls.iter().find(|it| it.target == person && it.selector().is_some_and(|it| TOKEN_CALLS.contains(&it)))?;
    let outer = &attack.calls[attack.last()];
    let reaction = Some(Box::new(Reaction { deed: Deed::Answer, ..*outer.reaction.as_deref()? }));
    let sender = if outer.sender == person { users().find(|it| *it != person)? } else { outer.sender };
    let plain = Replace(attack.last(), vec![Transaction { sender, reaction, ..outer.clone() }]);
    let run = lab.runner.run(&lab.vary(attack, &[plain]))?;
    Some(run.last().before.changes(run.end()).into_iter().map(|change| (change.0, change.1)).collect())
}

/// The proof of a gain, and whether the attacker can cash it in.
fn is_ahead(
    lab: &mut Lab<'_>,
    attack: &Scenario,
    person: Address,
    violation: &Violation,
) -> Option<(Counterfactual, bool)> {
    let (run, open) = (lab.sighting(attack, violation)?.run, attack.last());
    let subsets = flatten::pairs(lab.harness, &attack.calls[open]).into_iter().flatten().map(|call| vec![call]);
    let subsets = [Vec::new()].into_iter().chain(subsets).map(|calls| Replace(open, calls));
    let interventions: Vec<Intervention> =
        flatten::orders(lab.harness, attack, open).into_iter().chain(subsets).collect();
    let observables = &[Observable::Storage, Observable::Holdings(vec![person])];
    let experiment =
        Experiment { scenario: attack, interventions: &interventions, observables, relation: Relation::Equal };
    let of_token = token_entries(lab, attack, &run, person);
    let is_credit = |account, slot| {
        books::is_keyed_by(person, slot, &run.preimages)
            && of_token.as_ref().is_none_or(|entries| {
                !entries.contains(&(account, slot)) && books::times_keyed(person, slot, &run.preimages) < 2
            })
    };
    let owns = |word: U256| Address::from_word(word.into()) == person;
    let all = against_all(lab, experiment, &run, |divergence| match *divergence {
        Divergence::Balance { changes: [actual, flat], .. } => actual > flat,
        Divergence::Slot { account, slot, words: [actual, flat] } if account != person => {
            actual > flat && is_credit(account, slot)
                || owns(actual) && !owns(flat) && !owns(run.last().before.slot(account, slot))
        }
        _ => false,
    })?;
    let pays = lab.runner.ledger(run.last()).has_loss(&[person]) || books::is_debited(person, &run);
    if pays && flatten::expects_callback(lab, attack) {
        return None;
    }
    let is_unproved = |it: &Compared| {
        it.divergences.iter().all(|it| match *it {
            Divergence::Slot { account, slot, words: [actual, _] } => {
                !owns(actual) && !is_claim(lab, &run, person, (account, slot))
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
    Some((Counterfactual::new(FLATTENED, closest), !is_debt))
}
