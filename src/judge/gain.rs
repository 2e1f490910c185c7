//! Gain: an attacker ends with more of one asset and no less of any other. Only the ledger counts, so the gain is cashed in. It may be a
//! reward or arbitrage, so a control experiment must show where it comes from.

use crate::{
    attack::{
        Lab, books,
        calls::{then, with_word},
        effects::{callee, credited, dust, is_entry, is_of_token, is_plain, is_user, payer, received, spent},
        exits::{Position, ids},
        numbers,
        operators::in_later_blocks,
        trades::{Gain, gain},
    },
    evm::CallKind,
    experiment::{
        Intervention::{Drop, Replace},
        Law, Record, Scenario, Select, Term, Transfer, magnitude,
    },
    input::{CallTable, Deed, EnvStep, FunctionKind, InstanceId, Origin, Transaction},
    witness::Witness,
    world::is_actor,
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

const INFLATION: &str = "the first depositor can inflate the share price";
const VIRTUAL_SHARES: &str = "Add virtual shares, or count deposits instead of reading the balance.";
/// A front-runner that takes less than one part in this many of a deposit only collects a fee. Heuristic.
const VICTIM_SHARE: u64 = 10;

/// A title, the position of the faulty call, and a remedy.
type Cause = (&'static str, usize, &'static str);

/// The last sender gains within one block. If other calls are in the way, it is judged without them.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Witness> {
    let found = gain(lab, scenario)?;
    explained(lab, scenario, found).or_else(|| {
        let own =
            |it: &Scenario| it.calls.iter().filter(|call| call.sender == it.calls[it.last()].sender).count().min(2);
        let minimal = lab
            .may_search
            .then(|| scenario.clone().minimized(|it| own(it) == own(scenario) && gain(lab, it).is_some()))?;
        let found = (minimal.calls != scenario.calls).then(|| gain(lab, &minimal))??;
        explained(lab, &minimal, found)
    })
}

fn explained(lab: &mut Lab<'_>, scenario: &Scenario, found: Gain) -> Option<Witness> {
    let (table, attacker) = (&lab.harness.calls, scenario.calls.last()?.sender);
    // The attacker may be given tokens and approve them first. The gain counts only its own calls.
    let mut is_funding = |it: &Record| {
        is_of_token(table, it.transaction.call) && lab.moves_assets(it) != (it.transaction.sender == attacker)
    };
    let from = found.run.records.iter().position(|it| it.transaction.sender == attacker && !is_funding(it))?;
    let is_named = found
        .run
        .records
        .iter()
        .any(|it| it.transaction.sender != attacker && it.transaction.names(attacker, table) && !is_funding(it));
    let attack = &scenario.calls[from..];
    let is_fair = is_user(attacker)
        && attack.iter().all(|call| call.env == EnvStep::default() && (attack.len() == 1 || is_plain(table, call)))
        && scenario.calls[..from].iter().all(|call| is_plain(table, call))
        && found.run.records.iter().all(|it| it.succeeded())
        && !is_named;
    // An owner's setting may be an absurd price, but no price explains a refund.
    let (title, fault, remedy) = is_fair.then(|| refund(lab, scenario, from, &found))?.or_else(|| {
        found.run.records.iter().all(|it| !lab.is_setting(it)).then_some(())?;
        [own_contract, manipulation, round_trip, sandwich, deposits_of_others]
            .into_iter()
            .find_map(|control| control(lab, scenario, from, &found))
    })?;
    if scenario.calls[fault].call.target != InstanceId::MAIN
        || !lab.as_planned(scenario, |lab, it| gain(lab, it).is_some())
    {
        return None;
    }
    let Gain { run, asset, amount } = found;
    let victim = attack.iter().map(|call| call.sender).find(|sender| *sender != attacker);
    let victim = victim.or_else(|| payer(&lab.ledger_of(&run, attacker), asset))?;
    let holding = Term::holding(asset, attacker);
    let initial = holding.value(&mut lab.runner, run.last())?.checked_sub(amount)?;
    let loss = format!(
        "{} gains {} at the expense of {}, and loses nothing else.",
        lab.name(attacker),
        asset.text(lab.harness, amount),
        lab.name(victim)
    );
    let law = Law::AtMost(holding, Term::Number(initial));
    Some(Witness::new(scenario.clone(), law, title, loss, remedy).blaming(fault).starting(from))
}

/// The contract believes a contract that the caller names, and pays out deposits.
fn own_contract(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let (table, call) = (&lab.harness.calls, scenario.calls.last()?);
    call.reaction.as_ref().filter(|it| it.account == call.sender && it.deed == Deed::Answer && it.answer.is_some())?;
    // A router passes on whatever is left in it, and that is nobody's deposit.
    let is_deposit =
        |it: &Transaction| !is_of_token(table, it.call) && table.function(it.call).kind == FunctionKind::Function;
    let are_deposits = found.run.records.iter().all(|it| {
        is_deposit(&it.transaction) || !lab.runner.ledger(it).change(found.asset, callee(table, call)).is_positive()
    });
    let mut silent = call.clone();
    silent.reaction.as_mut()?.answer = Some(U256::ZERO);
    (are_deposits && gain(lab, &lab.vary(scenario, &[Replace(scenario.last(), vec![silent])])).is_none()).then_some((
        "the contract trusts a contract that the caller names",
        from,
        "Accept only known contracts.",
    ))
}

/// The buyer must send a price, but ends with the goods and the price.
fn refund(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let ledger = lab.runner.ledger(found.run.last());
    let seller = payer(ledger, found.asset).filter(|it| is_actor(*it) && found.asset.token().is_some())?;
    let unpaid = Transaction {
        value: U256::ZERO,
        ..scenario.calls.last().filter(|it| from == scenario.last() && it.reaction.is_none())?.clone()
    };
    (received(ledger, seller).is_none() && lab.success(scenario, &[Replace(scenario.last(), vec![unpaid])]).is_none())
        .then_some(("the buyer gets the price back", from, "Pay the seller."))
}

/// The attacker's calls start with a stake, and pay each time that they are repeated. A reward or a stray balance pays once.
fn round_trip(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let (table, round, enter) = (&lab.harness.calls, &scenario.calls[from..], &found.run.records[from]);
    let Transaction { sender: attacker, call: opening, .. } = enter.transaction;
    let change = lab.runner.ledger(enter).change(found.asset, attacker);
    // A price that is rounded down to nothing is still a stake.
    let is_free =
        change.is_zero() && Transfer::all(&enter.outcome.logs).any(|it| (it.from, it.asset) == (attacker, found.asset));
    // Trades between two contracts are arbitrage.
    let is_alone = round
        .iter()
        .all(|it| it.sender == attacker && (it.call.target == opening.target || is_of_token(table, it.call)));
    // A donation buys nothing, so a payout that raises an entry of the attacker is a loan.
    let is_book = |contract: Address| Some(contract) != found.asset.token();
    let is_loan = !enter.before.changes(&enter.after).iter().any(|it| is_book(it.0))
        && books::changes(attacker, &found.run.last().before, &found.run).iter().any(|it| is_book(it.0) && it.2 > it.1);
    if !(change.is_negative() || is_free)
        || is_loan
        || !is_alone
        || gain(lab, &lab.vary(scenario, &[Drop(Select::At(vec![from]))])).is_some()
    {
        return None;
    }
    // Positions may be numbered, and then each round has the next id.
    let (ids, mut steps) = (ids(enter), [0, 1].into_iter());
    let renumbered = |call: &Transaction, by: u64| {
        let id = numbers(table, call).into_iter().rfind(|it| ids.contains(&it.1) && call.call != opening);
        id.and_then(|(field, id)| with_word(table, call, &field, id + U256::from(by))).unwrap_or_else(|| call.clone())
    };
    steps.find_map(|step| {
        [step, 2 * step].into_iter().try_fold((scenario.clone(), found.amount), |(so_far, before), by| {
            let longer = then(&so_far, &Vec::from_iter(round.iter().map(|it| renumbered(it, by))));
            let more = gain(lab, &longer).filter(|it| it.run.records.iter().all(|it| it.succeeded()))?;
            (more.asset == found.asset && more.amount > before).then_some((longer, more.amount))
        })
    })?;
    Some((
        "a round trip is profitable",
        from + 1,
        "It pays each time that it is repeated. Check the price, the rounding and what a newcomer is credited.",
    ))
}

/// Trades on another contract make a call pay more, and are then undone.
fn manipulation(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let (calls, push) = (&scenario.calls, &found.run.records[from]);
    let (attacker, market) = (push.transaction.sender, push.transaction.call.target);
    let is_undone = market != InstanceId::MAIN && calls.last()?.call.target == market;
    spent(lab.runner.ledger(push), attacker)
        .filter(|_| is_undone && calls[from..].iter().all(|it| it.sender == attacker))?;
    (from..calls.len()).filter(|at| calls[*at].call.target == InstanceId::MAIN).find_map(|at| {
        let (asset, paid) = received(lab.runner.ledger(&found.run.records[at]), attacker)?;
        let trades = (from..calls.len()).filter(|it| *it > at || calls[*it].call.target == market);
        let honest = lab.success(scenario, &[Drop(Select::At(trades.collect()))])?;
        (lab.runner.ledger(honest.last()).taken(asset, &[attacker]) < paid).then_some((
            "a spot price can be manipulated",
            at,
            "Use a price that one transaction cannot move.",
        ))
    })
}

/// The attacker takes a part of a deposit that has no slippage limit, which an earlier depositor does not without the attacker's other calls.
fn sandwich(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let (table, enter) = (&lab.harness.calls, &scenario.calls[from]);
    let [at] = Vec::from_iter((from..scenario.last()).filter(|at| scenario.calls[*at].sender != enter.sender))[..]
    else {
        return None;
    };
    let deposit = Some(&found.run.records[at]).filter(|it| it.transaction.call == enter.call)?;
    let (asset, deposited) = spent(lab.runner.ledger(deposit), deposit.transaction.sender)?;
    // A payment that the contract does not book buys no shares.
    deposit.before.changes(&deposit.after).into_iter().find(|change| Some(change.0) != asset.token())?;
    let is_large = |it: &Gain| it.asset == asset && it.amount > deposited / U256::from(VICTIM_SHARE);
    let others = Vec::from_iter((from + 1..at).filter(|it| scenario.calls[*it].call != enter.call));
    let mut needs = |calls| !gain(lab, &lab.vary(scenario, &[Drop(Select::At(calls))])).is_some_and(|it| is_large(&it));
    (!has_limit(table, enter) && is_large(found) && needs(others) && needs(vec![at])).then_some((
        INFLATION,
        from,
        VIRTUAL_SHARES,
    ))
}

/// Whatever the attacker does, an account that only deposited could withdraw its principal before, and cannot afterwards.
fn deposits_of_others(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let (Gain { run, asset, .. }, attacker) = (found, scenario.calls[from].sender);
    let attack = &run.records[from..];
    (attack.len() > 1 && attack.iter().all(|it| it.transaction.sender == attacker)).then_some(())?;
    let before = lab.runner.run(&Scenario::new(scenario.start.clone(), scenario.calls[..from].to_vec()))?;
    // A payment that raises no entry is a donation or repays a debt, and an entry without a payment may be that debt.
    let is_booked = |lab: &mut Lab<'_>, it: &Record, sender| {
        it.transaction.sender == sender
            && lab.runner.ledger(it).change(*asset, sender).is_negative()
            && it
                .before
                .changes(&it.after)
                .iter()
                .any(|it| is_entry(it.1) && it.3 > it.2 && Some(it.0) != asset.token())
    };
    BTreeSet::from_iter(scenario.calls[..from].iter().map(|it| it.sender)).into_iter().find(|victim| {
        let ledger = lab.ledger_of(&before, *victim);
        // One who put in two assets has traded with the attacker, and one who got an asset has borrowed.
        let is_depositor = before.records.iter().any(|it| is_booked(lab, it, *victim))
            && received(&ledger, *victim).is_none()
            && ledger.entries().all(|it| it.1 != *victim || it.0 == *asset || it.2.is_positive());
        spent(&ledger, *victim).filter(|_| is_depositor).is_some_and(|(_, principal)| {
            let [had, has] =
                [&before, run].map(|it| Position::of(lab, it, *victim, InstanceId::MAIN, *asset).worth(lab));
            found.amount > dust(principal) && has.saturating_add(dust(principal)) < had.min(principal)
        })
    })?;
    // What the last call pays alone is a gift, or else a theft.
    let is_certain = gain(lab, &lab.vary(scenario, &[Drop(Select::At((from..scenario.last()).collect()))])).is_none()
        && attack.iter().all(|it| !has_unseen_payment(lab, it))
        && in_later_blocks(lab, scenario, from).iter().all(|it| gain(lab, it).is_some());
    is_certain.then_some((
        "an attacker profits from the deposits of others",
        scenario.last(),
        "The depositor can no longer withdraw in full. Check what these calls credit and debit.",
    ))
}

/// Whether a call reaches a stand-in or an account without code, either of which may be a token that the ledger cannot read.
pub(super) fn has_unseen_payment(lab: &mut Lab<'_>, record: &Record) -> bool {
    let table = &lab.harness.calls;
    let is_made_up = |it: Address| {
        !record.after.has_code(it) || table.at(it).is_some_and(|it| table.instance(it).origin == Origin::StandIn)
    };
    lab.runner.run(&record.scenario()).is_none_or(|run| {
        run.calls.iter().any(|it| it.kind == CallKind::Call && !it.input.is_empty() && is_made_up(it.target))
    })
}

/// The attacker's deposit and donation leave the last depositor, who pays more than both, with no more shares than the attacker.
/// No exit is needed, so this also judges a vault that queues its withdrawals.
pub(crate) fn dilution(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Witness> {
    let (table, [.., enter, gift, deposit]) = (&lab.harness.calls, &scenario.calls[..]) else { return None };
    let (attacker, victim, from) = (enter.sender, deposit.sender, scenario.last() - 2);
    let is_fair = is_user(attacker)
        && (gift.sender, enter.call, enter.call.target) == (attacker, deposit.call, InstanceId::MAIN)
        && attacker != victim
        && (is_of_token(table, gift.call) || table.function(gift.call).kind == FunctionKind::Receive)
        && !has_limit(table, deposit)
        && scenario.calls.iter().all(|it| is_plain(table, it));
    let run =
        is_fair.then(|| lab.success(scenario, &[]))?.filter(|run| run.records.iter().all(|it| !lab.is_setting(it)))?;
    let (own, ledger) = (lab.ledger_of(&run, attacker), lab.runner.ledger(run.last()));
    let (shares, held) = credited(&own, attacker).filter(|_| received(&own, attacker).is_none())?;
    let ((asset, cost), got) = (spent(&own, attacker)?, magnitude(ledger.change(shares, victim)));
    let paid = spent(ledger, victim).filter(|it| it.0 == asset && it.1 > cost.saturating_add(cost >> 1))?.1;
    let honest = lab.success(scenario, &[Drop(Select::At(vec![from + 1]))]).filter(|_| got <= held)?;
    let due = magnitude(lab.runner.ledger(honest.last()).change(shares, victim));
    let loss = format!(
        "{} pays {} and gets no more shares than {}, who paid {}.",
        lab.name(victim),
        asset.text(lab.harness, paid),
        lab.name(attacker),
        asset.text(lab.harness, cost)
    );
    let law = Law::AtMost(Term::holding(shares, attacker).plus(1), Term::holding(shares, victim));
    (due / U256::from(VICTIM_SHARE) > held
        && lab.as_planned(scenario, |lab, it| {
            lab.success(it, &[]).is_some_and(|run| law.breach(&mut lab.runner, run.last()).is_some())
        }))
    .then(|| Witness::new(scenario.clone(), law, INFLATION, loss, VIRTUAL_SHARES).blaming(from))
}

/// Whether a deposit has a second number, which may limit its slippage. One that repeats its ether does not.
fn has_limit(table: &CallTable, deposit: &Transaction) -> bool {
    let numbers = numbers(table, deposit);
    numbers.len() > 1 || !deposit.value.is_zero() && numbers.iter().any(|it| it.1 != deposit.value)
}
