//! Gain: an attacker ends with more of one asset and no less of any other. Only the ledger counts, so the gain is cashed in. It may be a
//! reward or arbitrage, so a control experiment must show where it comes from.

use super::exploit::Exploit;
use crate::{
    attack::{
        Lab, books,
        calls::{by_outsider, then, variants, with_entries, with_word},
        effects::{callee, is_of_token, is_plain, is_user, payer, received, spent},
        exits::ids,
        numbers,
        trades::{Gain, gain},
    },
    experiment::{
        Intervention::{self, Drop, Repeat, Replace},
        Law, Override, Record, Run, Scenario, Select, Term, Transfer, magnitude,
    },
    input::{Deed, EnvStep, FunctionKind, InstanceId, Transaction},
    world::is_actor,
};
use alloy_primitives::U256;

/// A front-runner that takes less than one part in this many of a deposit only collects a fee. Heuristic.
const VICTIM_SHARE: u64 = 10;

/// A title, the position of the faulty call, and a remedy.
type Cause = (&'static str, usize, &'static str);

/// The last sender gains within one block. If other calls are in the way, it is judged without them.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Exploit> {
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

fn explained(lab: &mut Lab<'_>, scenario: &Scenario, found: Gain) -> Option<Exploit> {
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
        [own_contract, manipulation, round_trip, sandwich]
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
    Some(Exploit { from, fault, ..Exploit::new(scenario.clone(), law, title, loss, remedy) })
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
    if !(change.is_negative() || is_free)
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
    let enter = &scenario.calls[from];
    let [at] = Vec::from_iter((from..scenario.last()).filter(|at| scenario.calls[*at].sender != enter.sender))[..]
    else {
        return None;
    };
    let deposit = Some(&found.run.records[at]).filter(|it| it.transaction.call == enter.call)?;
    let (asset, deposited) = spent(lab.runner.ledger(deposit), deposit.transaction.sender)?;
    // A payment that the contract does not book buys no shares.
    deposit.before.changes(&deposit.after).into_iter().find(|change| Some(change.0) != asset.token())?;
    let has_limit = numbers(&lab.harness.calls, enter).len() + usize::from(!enter.value.is_zero()) > 1;
    let is_large = |it: &Gain| it.asset == asset && it.amount > deposited / U256::from(VICTIM_SHARE);
    let others = Vec::from_iter((from + 1..at).filter(|it| scenario.calls[*it].call != enter.call));
    let mut needs = |calls| !gain(lab, &lab.vary(scenario, &[Drop(Select::At(calls))])).is_some_and(|it| is_large(&it));
    (!has_limit && is_large(found) && needs(others) && needs(vec![at])).then_some((
        "the first depositor can inflate the share price",
        from,
        "Add virtual shares, or count deposits instead of reading the balance.",
    ))
}

/// The last call repeats the one before it and is paid again. The amount is its sender's due and not its choice, and nothing records it.
pub(crate) fn endless_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Exploit> {
    let (table, at) = (&lab.harness.calls, scenario.last());
    let [.., first, call] = &scenario.calls[..] else { return None };
    let is_repeated =
        *call == Transaction { env: EnvStep::default(), ..first.clone() } && call.call.target == InstanceId::MAIN;
    let is_fair = is_repeated && is_user(call.sender) && scenario.calls.iter().all(|it| is_plain(table, it));
    let run = is_fair.then(|| lab.success(scenario, &[]))??;
    let ledger = lab.runner.ledger(run.last());
    let (asset, due) =
        received(ledger, call.sender).filter(|_| !ledger.has_loss(&[call.sender]) && call.value.is_zero())?;
    let contract = payer(ledger, asset).filter(|it| *it == table.main().address && Some(*it) != asset.token())?;
    let funds = Intervention::Override(0, Override::Fund(asset, contract, due.saturating_mul(U256::from(4))));
    let mut paid = |call: Transaction| {
        let run =
            lab.success(&run.last().scenario(), &[Replace(0, vec![call.clone()]), Repeat(0..1, 1), funds.clone()])?;
        let is_recorded = run.last().before.changes(run.end()).iter().any(|it| Some(it.0) != asset.token());
        Some(lab.runner.ledger(run.last()).taken(asset, &[call.sender])).filter(|it| !it.is_zero() && !is_recorded)
    };
    let is_claim = paid(call.clone()) == Some(due)
        && !numbers(table, call).iter().any(|it| it.1 == U256::ONE && due == U256::ONE)
        && paid(by_outsider(table, call)).is_none()
        && variants(table, call).all(|it| paid(it).is_none_or(|it| it == due));
    // A role that the setup or the deployer gave may include any number of payouts.
    let has_stake = run
        .records
        .iter()
        .any(|it| it.transaction.sender == call.sender && lab.runner.ledger(it).has_loss(&[call.sender]));
    let is_allotted = || {
        books::keys(call.sender, &run.preimages).any(|slot| run.end().slot(contract, slot) == due && due > U256::ONE)
    };
    let holding = Term::holding(asset, call.sender);
    let law = Law::AtMost(holding.clone(), Term::Number(holding.value(&mut lab.runner, &run.records[at - 1])?));
    let loss = format!(
        "{} gets {} with each call, and no storage records it.",
        lab.name(call.sender),
        asset.text(lab.harness, due)
    );
    (is_claim && (has_stake || is_allotted())).then(|| {
        Exploit::new(scenario.clone(), law, "a claim can be repeated", loss, "Deduct the claim before paying it.")
    })
}

/// The last call has one entry twice. It pays more than two calls with that entry do, and books nothing more for it.
pub(crate) fn doubled_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Exploit> {
    let call = scenario.calls.last().filter(|it| is_user(it.sender) && is_plain(&lab.harness.calls, it))?;
    let is_uniform =
        call.arguments.iter().filter_map(|it| it.as_array()).all(|items| items.iter().all(|it| *it == items[0]));
    let (once, attacker) = (with_entries(call, &|_| 1).filter(|it| is_uniform && it != call)?, call.sender);
    let single = lab.success(scenario, &[Replace(scenario.last(), vec![once.clone()])])?;
    let ledger = lab.runner.ledger(single.last());
    let (asset, _, due) = ledger
        .entries()
        .find(|it| it.1 == attacker && it.2.is_positive())
        .filter(|_| spent(ledger, attacker).is_none())?;
    let again =
        lab.after(&single, &once).is_some_and(|it| !lab.runner.ledger(it.last()).change(asset, attacker).is_zero());
    let run = lab.success(scenario, &[]).filter(|_| !again)?;
    let booked = |it: &Run| {
        Vec::from_iter(
            books::changes(attacker, &it.last().before, it).into_iter().filter(|it| Some(it.0) != asset.token()),
        )
    };
    let paid = Some(lab.runner.ledger(run.last()).change(asset, attacker))
        .filter(|it| *it > due && booked(&run) == booked(&single))?;
    let holding = Term::holding(asset, attacker);
    let law = Law::AtMost(holding.clone(), Term::Number(holding.value(&mut lab.runner, single.last())?));
    let loss = format!(
        "{} gets {} for a claim of {}, which a second call does not pay again.",
        lab.name(attacker),
        asset.text(lab.harness, magnitude(paid)),
        asset.text(lab.harness, magnitude(due))
    );
    let remedy = "Mark each entry as used before the next.";
    Some(Exploit::new(scenario.clone(), law, "a claim can be repeated within one batch", loss, remedy))
}
