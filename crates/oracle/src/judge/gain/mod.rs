//! Judges a gain: an attacker ends with more of one asset and no less of any other. That may be a reward or arbitrage,
//! so a control experiment must show where it comes from. This file has the controls of `profit`. Those of
//! `ether-theft` and `reentrancy` are in [`theft`] and [`reentry`].

mod control;

pub(crate) mod inflation;
pub mod reentry;

pub mod theft;

use self::control::Cause;
use super::judgement::{HELD, Judgement, judged};
use crate::{
    attack::{
        Lab, account_storage,
        calls::with_word,
        effects::{callee, is_plain, is_user, payer, received, spent},
        exits::ids,
        gain::{Gain, gain},
        numbers,
    },
    experiment::{
        Asset,
        Intervention::{Drop, Replace},
        Law, Record, Run, Scenario, Select, Term, Transfer,
    },
    proof::{
        Checked::{NotApplicable, Violated},
        Proof,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallTable, CallbackAction, EnvStep, FunctionKind, Transaction},
    world::is_actor,
};

/// An experiment that tests one explanation of a gain. The number is the index of the attack's first call.
type Control = fn(&mut Lab<'_>, &Scenario, usize, &Gain) -> Option<Cause>;

/// The controls that need realistic parameters, in the order in which they are tried.
const CONTROLS: [Control; 4] = [trusted_contract, price_manipulation, round_trip, inflation::sandwich];

/// Judges whether the last sender gains within one block. If no control explains the gain, retries with a minimized
/// scenario.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let Some(found) = gain(lab, scenario) else { return HELD };
        let judgement = judge_gain(lab, scenario, &found);
        Some(judgement.or_try_if(lab.may_search, || judge_minimized(lab, scenario)))
    })
}

/// Judges the scenario without the calls that the gain does not need. An attack of several calls keeps at least two.
fn judge_minimized(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    let is_multi_call = has_several_attacker_calls(scenario);
    let minimal = scenario
        .clone()
        .minimized(|shorter| has_several_attacker_calls(shorter) == is_multi_call && gain(lab, shorter).is_some());
    if minimal.calls == scenario.calls {
        return NotApplicable;
    }
    let Some(found) = gain(lab, &minimal) else { return NotApplicable };
    judge_gain(lab, &minimal, &found)
}

fn has_several_attacker_calls(scenario: &Scenario) -> bool {
    let Some((last, earlier)) = scenario.calls.split_last() else { return false };
    earlier.iter().any(|call| call.sender == last.sender)
}

fn judge_gain(lab: &mut Lab<'_>, scenario: &Scenario, found: &Gain) -> Judgement {
    judged(lab, |lab| exploit(lab, scenario, found).map(Violated))
}

/// The proof of an exploit, if the attacker needs no help and a control traces the gain to the subject.
fn exploit(lab: &mut Lab<'_>, scenario: &Scenario, found: &Gain) -> Option<Proof> {
    let attacker = scenario.calls.last()?.sender;
    let records = &found.run.records;
    let from = records
        .iter()
        .position(|record| record.transaction.sender == attacker && !is_funding(lab, record, attacker))?;
    if is_named_by_others(lab, &found.run, attacker) || !is_user(attacker) {
        return None;
    }
    if !is_realistic(&lab.harness.calls, scenario, from) || records.iter().any(|record| !record.succeeded()) {
        return None;
    }

    let (title, fault, remedy) = find_cause(lab, scenario, from, found)?;
    if scenario.calls[fault].call.target != lab.subject.id {
        return None;
    }
    if !lab.as_planned(scenario, |lab, planned| gain(lab, planned).is_some()) {
        return None;
    }

    let victim = match scenario.calls[from..].iter().find(|call| call.sender != attacker) {
        Some(call) => call.sender,
        None => payer(&lab.ledger_of(&found.run, attacker), found.asset)?,
    };
    let holding = Term::holding(found.asset, attacker);
    let final_balance = holding.value(&mut lab.runner, found.run.last())?;
    let initial_balance = final_balance.checked_sub(found.amount)?;
    let law = Law::at_most(holding, Term::Number(initial_balance));
    let loss = format!(
        "{} gains {} at the expense of {}, and loses nothing else.",
        lab.name(attacker),
        found.asset.text(lab.harness, found.amount),
        lab.name(victim)
    );
    Some(Proof::new(scenario.clone(), law, title, loss, remedy).blaming(fault).starting(from))
}

/// Whether a call only prepares the attack: another account moves tokens, or the attacker approves them. The gain
/// counts only the attacker's own calls.
fn is_funding(lab: &mut Lab<'_>, record: &Record, attacker: Address) -> bool {
    if !lab.subject.is_of_other_token(record.transaction.call) {
        return false;
    }
    let moves_assets = lab.moves_assets(record);
    if record.transaction.sender == attacker { !moves_assets } else { moves_assets }
}

/// Whether another sender passes the attacker's address, other than to fund it. That may be a gift or an approval.
fn is_named_by_others(lab: &mut Lab<'_>, run: &Run, attacker: Address) -> bool {
    let table = &lab.harness.calls;
    for record in &run.records {
        let call = &record.transaction;
        if call.sender != attacker && call.names(attacker, table) && !is_funding(lab, record, attacker) {
            return true;
        }
    }
    false
}

/// Whether the attack from index `from` on runs without a delay, and all calls are plain. Only an attack of a single
/// call need not be plain itself.
fn is_realistic(table: &CallTable, scenario: &Scenario, from: usize) -> bool {
    let (earlier, attack) = scenario.calls.split_at(from);
    if attack.iter().any(|call| call.env != EnvStep::default()) {
        return false;
    }
    let must_be_plain = if attack.len() == 1 { earlier } else { &scenario.calls[..] };
    must_be_plain.iter().all(|call| is_plain(table, call))
}

/// The first explanation of the gain that a control confirms.
fn find_cause(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    // An owner's setting may be an absurd price, but no price explains a refund.
    if let Some(cause) = refund(lab, scenario, from, found) {
        return Some(cause);
    }
    if found.run.records.iter().any(|record| lab.is_setting(record)) {
        return None;
    }
    CONTROLS.into_iter().find_map(|control| control(lab, scenario, from, found))
}

/// Whether the last sender still gains if these calls are dropped.
fn gains_without(lab: &mut Lab<'_>, scenario: &Scenario, dropped: Vec<usize>) -> bool {
    let control = lab.vary(scenario, &[Drop(Select::At(dropped))]);
    gain(lab, &control).is_some()
}

/// The contract trusts a caller-supplied contract, and pays out deposits.
fn trusted_contract(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let table = &lab.harness.calls;
    let call = scenario.calls.last()?;
    let callback = call.callback.as_ref()?;
    if callback.account != call.sender || callback.action != CallbackAction::Answer || callback.answer.is_none() {
        return None;
    }
    // A router forwards its leftover balance, so the contract must have got all its funds as deposits.
    let contract = callee(table, call);
    for record in &found.run.records {
        let called = record.transaction.call;
        let may_deposit =
            !lab.subject.is_of_other_token(called) && table.function(called).kind == FunctionKind::Function;
        if !may_deposit && lab.runner.ledger(record).change(found.asset, contract).is_positive() {
            return None;
        }
    }

    // The gain must depend on the value that the attacker's contract returns.
    let mut returning_zero = call.clone();
    returning_zero.callback.as_mut()?.answer = Some(U256::ZERO);
    let control = lab.vary(scenario, &[Replace(scenario.last(), vec![returning_zero])]);
    if gain(lab, &control).is_some() {
        return None;
    }
    Some(("the contract trusts a contract that the caller names", from, "Accept only known contracts."))
}

/// The buyer must send a price, but ends with the goods and the price.
fn refund(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let ledger = lab.runner.ledger(found.run.last());
    let seller = payer(ledger, found.asset)?;
    let is_token_sale = is_actor(seller) && found.asset.token().is_some();
    if !is_token_sale || received(ledger, seller).is_some() {
        return None;
    }
    let purchase = scenario.calls.last()?;
    if from != scenario.last() || !purchase.is_plain() {
        return None;
    }
    // If the call also succeeds without ether, the goods have no price.
    let unpaid = Transaction { value: U256::ZERO, ..purchase.clone() };
    if lab.success(scenario, &[Replace(scenario.last(), vec![unpaid])]).is_some() {
        return None;
    }
    Some(("the buyer gets the price back", from, "Pay the seller."))
}

/// The attacker's calls start with a stake, and pay each time that they are repeated. A reward or a stray balance pays
/// once.
fn round_trip(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let opening = &found.run.records[from];
    if !is_stake(lab, opening, found.asset) || is_loan(opening, found) {
        return None;
    }
    let attacker = opening.transaction.sender;
    let contract = opening.transaction.call.target;
    for call in &scenario.calls[from..] {
        // Trades between two contracts are arbitrage.
        let stays_in_contract = call.call.target == contract || lab.subject.is_of_other_token(call.call);
        if call.sender != attacker || !stays_in_contract {
            return None;
        }
    }
    if gains_without(lab, scenario, vec![from]) {
        return None;
    }
    // Positions may be numbered, and then each round has the next id.
    let is_repeatable = [0, 1].into_iter().any(|id_step| gains_in_more_rounds(lab, scenario, from, found, id_step));
    if !is_repeatable {
        return None;
    }
    Some((
        "a round trip is profitable",
        from + 1,
        "It pays each time that it is repeated. Check the price, the rounding and what a newcomer is credited.",
    ))
}

/// Whether the sender of a call pays in an asset. A price that is rounded down to nothing is still a stake.
fn is_stake(lab: &mut Lab<'_>, record: &Record, asset: Asset) -> bool {
    let sender = record.transaction.sender;
    let change = lab.runner.ledger(record).change(asset, sender);
    if change.is_zero() {
        return Transfer::all(&record.outcome.logs).any(|transfer| transfer.from == sender && transfer.asset == asset);
    }
    change.is_negative()
}

/// Whether the attacker borrows against a donation. A donation buys nothing, so a payout that raises the attacker's
/// internal balance is a loan.
fn is_loan(opening: &Record, found: &Gain) -> bool {
    if account_storage::is_booked(opening, found.asset) {
        return false;
    }
    let changes = account_storage::changes(opening.transaction.sender, &found.run.last().before, &found.run);
    changes.into_iter().any(|(contract, old, new)| found.asset.token() != Some(contract) && new > old)
}

/// Whether two more rounds of the attack both succeed and raise the gain. Each round raises the position's id by
/// `id_step`.
fn gains_in_more_rounds(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain, id_step: u64) -> bool {
    let table = &lab.harness.calls;
    let opening = &found.run.records[from];
    let position_ids = ids(opening);
    let mut longer = scenario.clone();
    let mut gained = found.amount;
    for round in 1..=2 {
        for call in &scenario.calls[from..] {
            let repetition = if call.call == opening.transaction.call {
                call.clone()
            } else {
                with_raised_id(table, call, &position_ids, round * id_step)
            };
            longer.calls.push(repetition);
        }
        let Some(total) = gain(lab, &longer) else { return false };
        let all_succeed = total.run.records.iter().all(|record| record.succeeded());
        if !all_succeed || total.asset != found.asset || total.amount <= gained {
            return false;
        }
        gained = total.amount;
    }
    true
}

/// The call with `offset` added to its last argument that is one of `position_ids`. It is unchanged if it has no such
/// argument, or if the sum does not fit.
fn with_raised_id(table: &CallTable, call: &Transaction, position_ids: &[U256], offset: u64) -> Transaction {
    let id_argument = numbers(table, call).into_iter().rfind(|(_, number)| position_ids.contains(number));
    let Some((field, id)) = id_argument else { return call.clone() };
    with_word(table, call, &field, id + U256::from(offset)).unwrap_or_else(|| call.clone())
}

/// Trades on another contract make a call pay more, and are then undone.
fn price_manipulation(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let calls = &scenario.calls;
    let first_trade = &found.run.records[from];
    let attacker = first_trade.transaction.sender;
    let market = first_trade.transaction.call.target;
    let pays_market = spent(lab.runner.ledger(first_trade), attacker).is_some();
    let is_undone = market != lab.subject.id && calls.last()?.call.target == market;
    if !pays_market || !is_undone || calls[from..].iter().any(|call| call.sender != attacker) {
        return None;
    }

    for (at, record) in found.run.records.iter().enumerate().skip(from) {
        if record.transaction.call.target != lab.subject.id {
            continue;
        }
        let Some((asset, paid)) = received(lab.runner.ledger(record), attacker) else { continue };
        // The control ends with this call, and has no trades on the market.
        let dropped = (from..calls.len()).filter(|other| *other > at || calls[*other].call.target == market);
        let Some(control) = lab.success(scenario, &[Drop(Select::At(dropped.collect()))]) else { continue };
        if lab.runner.ledger(control.last()).taken(asset, &[attacker]) < paid {
            return Some(("a spot price can be manipulated", at, "Use a price that one transaction cannot move."));
        }
    }
    None
}
