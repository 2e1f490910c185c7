//! Judges share inflation: the attacker makes a tiny first deposit in a vault and donates to it, which raises the share
//! price so far that the victim's deposit is rounded down to few shares or none.

use super::control::Cause;
use crate::{
    attack::{
        Lab, account_storage,
        effects::{credited, is_plain, is_user, received, spent},
        gain::{Gain, gain},
        numbers,
    },
    experiment::{Asset, Intervention::Drop, Law, Record, Scenario, Select, Term, magnitude},
    judge::judgement::{HELD, Judgement, judged},
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::input::{CallTable, FunctionKind, Transaction};
use std::collections::BTreeSet;

const INFLATION: &str = "the first depositor can inflate the share price";
const VIRTUAL_SHARES: &str = "Add virtual shares, or count deposits instead of reading the balance.";
/// A front-runner that takes less than one part in this many of a deposit only collects a fee. Heuristic.
const VICTIM_SHARE: u64 = 10;

/// A sandwich: the attacker captures part of a deposit that has no slippage limit. Depositing first, without the
/// attacker's other calls, does not yield that gain.
pub(super) fn sandwich(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let first_deposit = &scenario.calls[from];
    let attacker = first_deposit.sender;
    let calls_of_others = Vec::from_iter((from..scenario.last()).filter(|at| scenario.calls[*at].sender != attacker));
    let [victim_at] = calls_of_others[..] else { return None };
    let victim_deposit = &found.run.records[victim_at];
    if victim_deposit.transaction.call != first_deposit.call {
        return None;
    }
    // A deposit of nothing buys no shares whose price could rise.
    spent(lab.runner.ledger(&found.run.records[from]), attacker)?;
    let (asset, deposited) = spent(lab.runner.ledger(victim_deposit), victim_deposit.transaction.sender)?;
    // A payment that the contract does not credit buys no shares.
    if !account_storage::is_booked(victim_deposit, asset) {
        return None;
    }
    if has_slippage_limit(&lab.harness.calls, first_deposit) || !exceeds_fee(found, asset, deposited) {
        return None;
    }

    // The gain must need both the calls that move the price and the victim's deposit.
    let price_moves = Vec::from_iter((from + 1..victim_at).filter(|at| scenario.calls[*at].call != first_deposit.call));
    let until_victim = Scenario::new(scenario.start.clone(), scenario.calls[..=victim_at].to_vec());
    let undisturbed = lab.success(&until_victim, &[Drop(Select::At(price_moves.clone()))]);
    if undisturbed.is_some_and(|run| bookings(run.last(), asset) == bookings(victim_deposit, asset)) {
        // The victim is credited the same, so no price has moved.
        return None;
    }
    for dropped in [price_moves, vec![victim_at]] {
        let control = lab.vary(scenario, &[Drop(Select::At(dropped))]);
        if gain(lab, &control).is_some_and(|remaining| exceeds_fee(&remaining, asset, deposited)) {
            return None;
        }
    }
    Some((INFLATION, from, VIRTUAL_SHARES))
}

/// By how much a deposit changes each slot, besides those of the deposited token.
fn bookings(deposit: &Record, asset: Asset) -> BTreeSet<(Address, U256, U256)> {
    let changes = deposit.before.changes(&deposit.after).into_iter();
    let booked = changes.filter(|(contract, ..)| Some(*contract) != asset.token());
    booked.map(|(contract, slot, old, new)| (contract, slot, new.wrapping_sub(old))).collect()
}

/// Whether a gain is too large a part of the victim's deposit to be a fee.
fn exceeds_fee(found: &Gain, asset: Asset, deposited: U256) -> bool {
    found.asset == asset && found.amount > deposited / U256::from(VICTIM_SHARE)
}

/// The attacker's deposit and donation leave the last depositor, who pays more than both, with no more shares than the
/// attacker. No exit is needed, so this also judges a vault that queues its withdrawals.
pub(crate) fn dilution(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| check_dilution(lab, scenario))
}

fn check_dilution(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Judgement> {
    if !ends_with_front_run_deposit(lab, scenario) {
        return None;
    }
    let first_deposit_at = scenario.last() - 2;
    let donation_at = first_deposit_at + 1;
    let attacker = scenario.calls[first_deposit_at].sender;
    let victim = scenario.calls[scenario.last()].sender;

    let run = lab.success(scenario, &[])?;
    if run.records.iter().any(|record| lab.is_setting(record)) {
        return None;
    }
    let attacker_ledger = lab.ledger_of(&run, attacker);
    let victim_ledger = lab.runner.ledger(run.last());
    // Shares are minted. An attacker that receives an asset from another account has traded instead.
    if received(&attacker_ledger, attacker).is_some() {
        return None;
    }
    let (shares, attacker_shares) = credited(&attacker_ledger, attacker)?;
    let (asset, attacker_paid) = spent(&attacker_ledger, attacker)?;
    let (victim_asset, victim_paid) = spent(victim_ledger, victim)?;
    // The victim must pay clearly more than the attacker: over one and a half times as much.
    if victim_asset != asset || victim_paid <= attacker_paid.saturating_add(attacker_paid >> 1) {
        return None;
    }

    let without_donation = lab.success(scenario, &[Drop(Select::At(vec![donation_at]))])?;
    let victim_shares = magnitude(victim_ledger.change(shares, victim));
    if victim_shares > attacker_shares {
        return HELD;
    }
    // The donation is the cause only if the victim gets far more shares without it.
    let fair_shares = magnitude(lab.runner.ledger(without_donation.last()).change(shares, victim));
    if fair_shares / U256::from(VICTIM_SHARE) <= attacker_shares {
        return None;
    }

    let law = Law::at_most(Term::holding(shares, attacker).plus(1), Term::holding(shares, victim));
    if !lab.as_planned(scenario, |lab, planned| breaks_law(lab, planned, &law)) {
        return None;
    }
    let loss = format!(
        "{} pays {} and gets no more shares than {}, who paid {}.",
        lab.name(victim),
        asset.text(lab.harness, victim_paid),
        lab.name(attacker),
        asset.text(lab.harness, attacker_paid)
    );
    let proof = Proof::new(scenario.clone(), law, INFLATION, loss, VIRTUAL_SHARES);
    Some(Violated(proof.blaming(first_deposit_at)))
}

/// Whether the last three calls are a user's deposit, its donation, and another account's deposit without a slippage
/// limit. All calls must be plain.
fn ends_with_front_run_deposit(lab: &Lab<'_>, scenario: &Scenario) -> bool {
    let table = &lab.harness.calls;
    let [.., first_deposit, donation, victim_deposit] = &scenario.calls[..] else { return false };
    let attacker = first_deposit.sender;
    if !is_user(attacker) || donation.sender != attacker || victim_deposit.sender == attacker {
        return false;
    }
    if first_deposit.call != victim_deposit.call || first_deposit.call.target != lab.subject.id {
        return false;
    }
    let is_direct_transfer =
        lab.subject.is_of_other_token(donation.call) || table.function(donation.call).kind == FunctionKind::Receive;
    is_direct_transfer
        && !has_slippage_limit(table, victim_deposit)
        && scenario.calls.iter().all(|call| is_plain(table, call))
}

/// Whether the scenario's last call succeeds and breaks the law.
fn breaks_law(lab: &mut Lab<'_>, scenario: &Scenario, law: &Law) -> bool {
    let Some(run) = lab.success(scenario, &[]) else { return false };
    law.breach(&mut lab.runner, run.last()).is_some()
}

/// Whether a deposit has a second number that may be a slippage limit. A copy of `msg.value` does not count.
fn has_slippage_limit(table: &CallTable, deposit: &Transaction) -> bool {
    let numbers = numbers(table, deposit);
    if numbers.len() > 1 {
        return true;
    }
    !deposit.value.is_zero() && numbers.iter().any(|(_, number)| *number != deposit.value)
}
