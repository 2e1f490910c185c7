//! Gain by reentrancy: the attacker has more than after the same calls without the callback.

use crate::{
    attack::{
        Lab, account_storage,
        exits::is_claim,
        flatten::{self, against_all},
        reentry::{on_balances, on_deposits},
    },
    experiment::{
        Asset, Compared, Divergence, Experiment,
        Intervention::{self, Replace},
        Observable, Relation, Run, Runner, Scenario, Transfer, magnitude,
    },
    judge::judgement::{Judgement, judged},
    proof::{Counterfactual, Reason, Violation},
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{
    Snapshot,
    selectors::{BALANCE_OF, TRANSFER, TRANSFER_FROM},
};
use bellwether_world::{
    harness::Harness,
    input::{Callback, CallbackAction, Transaction},
    world::users,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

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

/// An attack that gains ether.
pub fn ether_gain(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<Reentry> {
    judged(lab, |lab| {
        let scenario = lab.scenario()?;
        let judge = |lab: &mut Lab<'_>, attack| gains_ether(lab, attack, violation);
        let gain = if lab.has_callback_or_gas_limit() {
            judge(lab, scenario)
        } else {
            on_deposits(lab, scenario, violation, judge)
        };
        let gain = gain?;
        lower_if_victim_chose_attacker(lab, &gain.attack);
        Some(Judgement::Violated(gain))
    })
}

/// An attack after which the attacker has more assets or internal balances than after any order or subset of its calls.
pub fn any_gain(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<Vec<Transaction>> {
    judged(lab, |lab| {
        let mut uncashed = None;
        let cashed = on_balances(lab, lab.scenario()?, violation, |lab, attack| {
            let (proof, is_cashed) = is_ahead(lab, &attack, violation)?;
            uncashed.get_or_insert_with(|| (proof.clone(), attack.calls.clone()));
            is_cashed.then_some((proof, attack.calls))
        });
        if cashed.is_none() && uncashed.is_some() {
            lab.assume(
                Reason::IntendedEffect
                    .as_in("no call turns the larger number into an asset, so it may be a debt or a count"),
            );
        }
        let (proof, attack) = cashed.or(uncashed)?;
        lab.record(proof);
        lower_if_victim_chose_attacker(lab, &attack);
        Some(Judgement::Violated(attack))
    })
}

fn lower_if_victim_chose_attacker(lab: &mut Lab<'_>, attack: &[Transaction]) {
    if victim_chose_attacker(lab, attack) == Some(true) {
        lab.assume(
            Reason::IntendedEffect
                .as_in("the victim passes the attacker's contract as a dependency, and loses only what it sends"),
        );
    }
}

/// Whether the last call names the attacker where a contract is required, and the attacker gains only what that call's sender
/// pays. A recipient with a hook does not count, since it may as well be an account without code.
fn victim_chose_attacker(lab: &mut Lab<'_>, attack: &[Transaction]) -> Option<bool> {
    let call = attack.last()?;
    let attacker = call.callback.as_ref()?.account;
    if call.sender == attacker {
        return None;
    }
    let scenario = lab.scenario_of(attack.to_vec())?;
    let run = lab.runner.run(&scenario)?;
    let ledger = lab.runner.ledger(run.last());
    let gains =
        Vec::from_iter(ledger.entries().filter(|(_, holder, change)| *holder == attacker && change.is_positive()));
    let is_paid_by_victim = gains.iter().all(|(asset, _, gain)| *gain <= -ledger.change(*asset, call.sender));
    if gains.is_empty() || !is_paid_by_victim {
        return None;
    }
    Some(is_passed_as_contract(lab, &scenario, attacker))
}

/// Whether the last call names an account, and fails if that account has no code.
fn is_passed_as_contract(lab: &mut Lab<'_>, scenario: &Scenario, account: Address) -> bool {
    let call = &scenario.calls[scenario.last()];
    if !call.names(account, &lab.harness.calls) {
        return false;
    }
    let Some(run) = lab.runner.run(scenario) else { return false };
    // An earlier callback has left code in the account.
    let start = Rc::new(run.last().before.with_code(account, Bytes::new()));
    lab.success(&Scenario::new(start, vec![Transaction { callback: None, ..call.clone() }]), &[]).is_none()
}

fn gains_ether(lab: &mut Lab<'_>, attack: Scenario, violation: &Violation) -> Option<Reentry> {
    let open = attack.calls.iter().rposition(|call| call.callback.is_some())?;
    let actor = attack.calls[open]
        .callback
        .as_ref()
        .filter(|callback| attack.calls[open].at != Some(callback.account))?
        .account;
    let attackers = Vec::from_iter(BTreeSet::from_iter(attack.calls[open..].iter().map(|it| it.sender).chain([actor])));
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
            || attackers.iter().any(|attacker| account_storage::is_debited(*attacker, &run))
                && flatten::expects_callback(lab, &attack)
        {
            return None;
        }
    }
    lab.record(Counterfactual::new(FLATTENED, closest));
    Some(Reentry { gain, attack: attack.calls })
}

/// If the last call uses the attacker's contract as a token: the slots that it writes for any sender. They account for
/// a worthless token, and are not the attacker's credit.
fn token_entries(lab: &mut Lab<'_>, attack: &Scenario, run: &Run, actor: Address) -> Option<BTreeSet<(Address, U256)>> {
    run.calls.iter().find(|it| it.target == actor && it.selector().is_some_and(|it| TOKEN_CALLS.contains(&it)))?;
    let outer = &attack.calls[attack.last()];
    let callback = Some(Box::new(Callback { action: CallbackAction::Answer, ..*outer.callback.as_deref()? }));
    let sender = if outer.sender == actor { users().find(|user| *user != actor)? } else { outer.sender };
    let plain = Replace(attack.last(), vec![Transaction { sender, callback, ..outer.clone() }]);
    let run = lab.runner.run(&lab.vary(attack, &[plain]))?;
    Some(run.last().before.changes(run.end()).into_iter().map(|change| (change.0, change.1)).collect())
}

/// Whether reentrancy only gives the attacker other ids, and no more of them in any mapping.
fn is_renumbered(compared: &Compared, run: &Run, actor: Address) -> bool {
    let owns = |word: U256| Address::from_word(word.into()) == actor;
    let mapping = |slot: U256, run: &Run| {
        account_storage::entry_of(slot, &run.preimages).and_then(|entry| entry.bytes.last_chunk::<32>().copied())
    };
    let mut surplus = BTreeMap::<_, i64>::new();
    for (account, slot, flat, actual) in compared.counterfactual.end().changes(run.end()) {
        let mapping = mapping(slot, run).or_else(|| mapping(slot, &compared.counterfactual));
        *surplus.entry((account, mapping)).or_default() += i64::from(owns(actual)) - i64::from(owns(flat));
    }
    let is_ownership = |it: &Divergence| matches!(*it, Divergence::Slot { words: [actual, _], .. } if owns(actual));
    surplus.values().all(|ids| *ids <= 0) && compared.divergences.iter().all(is_ownership)
}

/// The proof of a gain, and whether the attacker can cash it in.
fn is_ahead(lab: &mut Lab<'_>, attack: &Scenario, violation: &Violation) -> Option<(Counterfactual, bool)> {
    let (run, open) = (lab.sighting(attack, violation)?.run, attack.last());
    let actor = attack.calls[open].callback.as_ref()?.account;
    let mut interventions = flatten::orders(lab.harness, attack, open);
    interventions.extend(flatten::subsets(lab.harness, attack));
    let observables = &[Observable::Storage, Observable::Holdings(vec![actor])];
    let experiment =
        Experiment { scenario: attack, interventions: &interventions, observables, relation: Relation::Equal };
    let of_token = token_entries(lab, attack, &run, actor);
    let is_credit = |account, slot| {
        account_storage::is_keyed_by(actor, slot, &run.preimages)
            && of_token.as_ref().is_none_or(|entries| {
                !entries.contains(&(account, slot)) && account_storage::times_keyed(actor, slot, &run.preimages) < 2
            })
    };
    // The address of a contract that the caller passes is stored as a token or a callee, and not as an owner.
    let is_callee = is_passed_as_contract(lab, attack, actor);
    let owns = |word: U256| !is_callee && Address::from_word(word.into()) == actor;
    let all = against_all(lab, experiment, &run, |divergence| match *divergence {
        Divergence::Balance { changes: [actual, flat], .. } => actual > flat,
        Divergence::Slot { account, slot, words: [actual, flat] } if account != actor => {
            actual > flat && is_credit(account, slot)
                || owns(actual) && !owns(flat) && !owns(run.last().before.slot(account, slot))
        }
        _ => false,
    })?;
    if all.iter().any(|compared| is_renumbered(compared, &run, actor)) {
        return None;
    }
    // Minting directly on a token models a purchase.
    let buys = attack.calls[open].callback_call().is_some_and(|it| lab.subject.is_of_other_token(it.call))
        && Transfer::all(&run.last().outcome.logs).any(|it| it.from.is_zero() && it.to != actor);
    let pays = buys || lab.runner.ledger(run.last()).has_loss(&[actor]) || account_storage::is_debited(actor, &run);
    if pays && flatten::expects_callback(lab, attack) {
        return None;
    }
    let is_unproved = |it: &Compared| {
        it.divergences.iter().all(|it| match *it {
            Divergence::Slot { account, slot, words: [actual, _] } => {
                !owns(actual) && !is_claim(lab, &run, actor, (account, slot))
            }
            _ => false,
        })
    };
    let is_debt = all.iter().all(is_unproved);
    // As proof, prefer a gain to a reduced loss, and a call order that succeeds to one that reverts.
    let closest = all.into_iter().min_by_key(|it| {
        let is_loss =
            matches!(it.divergences[0], Divergence::Balance { changes: [actual, _], .. } if !actual.is_positive());
        (is_loss, it.counterfactual.records.get(open).is_some_and(|record| !record.succeeded()))
    })?;
    Some((Counterfactual::new(FLATTENED, closest), !is_debt))
}

/// The storage that a call leaves only with its callback.
pub fn without_callback(harness: &Harness, before: &Snapshot, call: &Transaction) -> Option<Counterfactual> {
    let accepts = Callback { action: CallbackAction::Answer, ..*call.callback.as_deref()? };
    let experiment = Experiment {
        scenario: &Scenario::new(before.clone().into(), vec![call.clone()]),
        interventions: &[Intervention::React(0, Some(accepts))],
        observables: &[Observable::Storage],
        relation: Relation::Equal,
    };
    let compared = experiment.run(&mut Runner::new(harness, harness.executor(), u64::MAX))?;
    Some(Counterfactual::new("without the callback", compared))
}
