//! Gain: an attacker ends with more of one asset and no less of any other. That may be a reward or arbitrage, so a control experiment
//! must show where it comes from. `profit`, `ether-theft` and `reentrancy` differ in their controls.

pub(crate) mod claims;
mod control;
mod depositors;
pub(crate) mod inflation;
pub mod reentry;
pub(crate) mod rounding;
pub mod theft;

use self::control::{Cause, is_riskless};
use super::{
    caveats::has_unseen_payment,
    judgement::{HELD, Judgement, judged},
};
use crate::{
    attack::{
        Lab, account_storage,
        calls::{then, with_word},
        effects::{callee, dust, is_plain, is_user, payer, received, spent},
        exits::ids,
        gain::{Gain, gain},
        numbers,
    },
    experiment::{
        Intervention::{Drop, Replace},
        Law, Record, Scenario, Select, Term, Transfer,
    },
    witness::{
        Checked::{NotApplicable, Violated},
        Witness,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallbackAction, EnvStep, FunctionKind, Transaction},
    world::is_actor,
};

/// Judges whether the last sender gains within one block. If no control explains the gain, retries with a minimized
/// scenario.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let Some(found) = gain(lab, scenario) else { return HELD };
        Some(explained(lab, scenario, found).or_try_if(lab.may_search, || {
            let own =
                |it: &Scenario| it.calls.iter().filter(|call| call.sender == it.calls[it.last()].sender).count().min(2);
            let minimal = scenario.clone().minimized(|it| own(it) == own(scenario) && gain(lab, it).is_some());
            let found = (minimal.calls != scenario.calls).then(|| gain(lab, &minimal)).flatten();
            found.map_or(NotApplicable, |found| explained(lab, &minimal, found))
        }))
    })
}

fn explained(lab: &mut Lab<'_>, scenario: &Scenario, found: Gain) -> Judgement {
    judged(lab, |lab| {
        let (table, attacker) = (&lab.harness.calls, scenario.calls.last()?.sender);
        // The attacker may be given tokens and approve them first. The gain counts only its own calls.
        let mut is_funding = |it: &Record| {
            lab.subject.is_of_other_token(it.transaction.call)
                && lab.moves_assets(it) != (it.transaction.sender == attacker)
        };
        let from =
            found.run.records.iter().position(|record| record.transaction.sender == attacker && !is_funding(record))?;
        let is_named = found.run.records.iter().any(|record| {
            record.transaction.sender != attacker && record.transaction.names(attacker, table) && !is_funding(record)
        });
        let attack = &scenario.calls[from..];
        let is_fair = is_user(attacker)
            && attack.iter().all(|call| call.env == EnvStep::default() && (attack.len() == 1 || is_plain(table, call)))
            && scenario.calls[..from].iter().all(|call| is_plain(table, call))
            && found.run.records.iter().all(|record| record.succeeded())
            && !is_named;
        // An owner's setting may be an absurd price, but no price explains a refund.
        let (title, fault, remedy) = is_fair.then(|| refund(lab, scenario, from, &found))?.or_else(|| {
            if !found.run.records.iter().all(|record| !lab.is_setting(record)) {
                return None;
            }
            [own_contract, manipulation, round_trip, inflation::sandwich, deposits_of_others]
                .into_iter()
                .find_map(|control| control(lab, scenario, from, &found))
        })?;
        if scenario.calls[fault].call.target != lab.subject.id
            || !lab.as_planned(scenario, |lab, it| gain(lab, it).is_some())
        {
            return None;
        }
        let Gain { run, asset, amount, .. } = found;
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
        let law = Law::at_most(holding, Term::Number(initial));
        Some(Violated(Witness::new(scenario.clone(), law, title, loss, remedy).blaming(fault).starting(from)))
    })
}

/// The contract trusts a caller-supplied contract, and pays out deposits.
fn own_contract(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let (table, call) = (&lab.harness.calls, scenario.calls.last()?);
    call.callback.as_ref().filter(|callback| {
        callback.account == call.sender && callback.action == CallbackAction::Answer && callback.answer.is_some()
    })?;
    // A router forwards its leftover balance, which is not a deposit.
    let is_deposit = |it: &Transaction| {
        !lab.subject.is_of_other_token(it.call) && table.function(it.call).kind == FunctionKind::Function
    };
    let are_deposits = found.run.records.iter().all(|record| {
        is_deposit(&record.transaction)
            || !lab.runner.ledger(record).change(found.asset, callee(table, call)).is_positive()
    });
    let mut silent = call.clone();
    silent.callback.as_mut()?.answer = Some(U256::ZERO);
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
        ..scenario.calls.last().filter(|call| from == scenario.last() && call.is_plain())?.clone()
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
    let is_alone = round.iter().all(|it| {
        it.sender == attacker && (it.call.target == opening.target || lab.subject.is_of_other_token(it.call))
    });
    // A donation buys nothing, so a payout that raises the attacker's internal balance is a loan.
    let is_book = |contract: Address| Some(contract) != found.asset.token();
    let is_loan = !account_storage::is_booked(enter, found.asset)
        && account_storage::changes(attacker, &found.run.last().before, &found.run)
            .iter()
            .any(|change| is_book(change.0) && change.2 > change.1);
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
        let id = numbers(table, call).into_iter().rfind(|number| ids.contains(&number.1) && call.call != opening);
        id.and_then(|(field, id)| with_word(table, call, &field, id + U256::from(by))).unwrap_or_else(|| call.clone())
    };
    steps.find_map(|step| {
        [step, 2 * step].into_iter().try_fold((scenario.clone(), found.amount), |(so_far, before), by| {
            let longer = then(&so_far, &Vec::from_iter(round.iter().map(|it| renumbered(it, by))));
            let more = gain(lab, &longer).filter(|it| it.run.records.iter().all(|record| record.succeeded()))?;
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
    let is_undone = market != lab.subject.id && calls.last()?.call.target == market;
    spent(lab.runner.ledger(push), attacker)
        .filter(|_| is_undone && calls[from..].iter().all(|it| it.sender == attacker))?;
    let subject = lab.subject.id;
    (from..calls.len()).filter(|at| calls[*at].call.target == subject).find_map(|at| {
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

/// Whatever the attacker does, an account that only deposited could withdraw its principal before, and cannot afterwards.
fn deposits_of_others(lab: &mut Lab<'_>, scenario: &Scenario, from: usize, found: &Gain) -> Option<Cause> {
    let (attack, attacker) = (&found.run.records[from..], scenario.calls[from].sender);
    if attack.len() <= 1 || !attack.iter().all(|it| it.transaction.sender == attacker) {
        return None;
    }
    let mut shortfalls = depositors::shortfalls(lab, scenario, from, found).into_iter();
    shortfalls.find(|shortfall| {
        found.amount.min(shortfall.had.min(shortfall.principal) - shortfall.has) > dust(shortfall.principal)
    })?;
    // If the last call pays without the others, it is a gift or a plain theft.
    let is_certain = gain(lab, &lab.vary(scenario, &[Drop(Select::At((from..scenario.last()).collect()))])).is_none()
        && attack.iter().all(|it| !has_unseen_payment(lab, it))
        && is_riskless(lab, scenario, from, gain);
    is_certain.then_some((
        "an attacker profits from the deposits of others",
        scenario.last(),
        "The depositor can no longer withdraw in full. Check what these calls credit and debit.",
    ))
}
