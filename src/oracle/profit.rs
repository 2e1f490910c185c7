//! `profit`: within one block, an attacker ends with more of one asset and no less of any other. A gain alone may be a
//! reward or arbitrage, so each kind of attack has a control experiment.

use super::{
    execution::Execution,
    exploit::{Exploit, called, contract_place, function_place},
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    triage::{
        attacker::is_named,
        batches,
        moves::{
            callee, id_argument, is_of_token, is_plain, is_setting, is_user, ledger_of, payer, received, returned_id,
            spent, success, then,
        },
        strategies::{self, Gain, gain},
    },
    trial::Trial,
    violation::{Cause, Violation},
    violations::Violations,
    weight::Weight,
};
use crate::{
    evm::{CallTarget, FailureKind, Instruments, Status},
    experiment::{
        Intervention::{Drop, Replace},
        Law, Scenario, Select, Term, Transfer,
    },
    input::{CallId, Deed, EnvStep, FunctionKind, InstanceId, Parameter, Transaction, Type},
    project::Level,
    world::is_actor,
};
use alloy_primitives::U256;

const META: OracleMeta = oracle_meta! {
    id: "profit",
    title: "Risk-free profit",
    swc: "114",
    level: Level::Warning,
    description: "An attacker profits within one block by inflating shares, moving a price or repeating a round trip",
};

const ONE_CALL: Cause = Cause::Other("an attacker profits from one call");
const SEVERAL_CALLS: Cause = Cause::Other("an attacker profits without risk");

/// A front-runner that takes less than one part in this many of a deposit only collects a fee. Heuristic.
const VICTIM_SHARE: u64 = 10;

/// A title, the offset of the faulty call in the attack, and a remedy.
type Verdict = (&'static str, usize, &'static str);

#[derive(Debug)]
pub(super) struct Profit;

impl Oracle for Profit {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn needs(&self) -> Needs {
        Needs {
            every_transaction: true,
            instruments: Instruments { calls_out: true, ..Instruments::default() },
            ..Needs::default()
        }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let Execution { call, outcome, harness: Some(harness), .. } = *execution else { return };
        let CallTarget::Account(to, _) = call.target else { return };
        let moves_assets = || {
            !call.value.is_zero()
                || execution
                    .observation()
                    .failures
                    .iter()
                    .any(|it| matches!(it.kind, FailureKind::CallOut { pays: true, .. }))
                || Transfer::all(&outcome.logs).any(|it| it.asset.token() != Some(to))
        };
        if outcome.status != Status::Success || !is_actor(call.sender) || !moves_assets() {
            return;
        }
        // An attack of several calls may end with any function, so its violation is the contract's.
        violations.add(contract_place(harness), SEVERAL_CALLS);
        if let Some((_, function)) = called(execution)
            && (!call.value.is_zero() || function.inputs.iter().any(is_chosen))
        {
            violations.add(function_place(harness, CallId::main(function.id)), ONE_CALL);
        }
    }

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let scenario = trial.scenario()?;
        let attacker = scenario.calls.last()?.sender;
        let is_one_call = scenario.calls.iter().filter(|call| call.sender == attacker).count() == 1;
        let wants_one_call = violation.cause == ONE_CALL;
        let search = if wants_one_call { strategies::one_call } else { strategies::several_calls };
        let exploit = ((is_one_call == wants_one_call).then(|| judge(trial, &scenario)).flatten())
            .or_else(|| wants_one_call.then(|| batches::repeated_claim(trial))?)
            .or_else(|| trial.may_search.then(|| search(trial, judge))?);
        Some(exploit?.weight(trial))
    }
}

/// Whether the caller can name a contract or repeat an entry in this parameter.
fn is_chosen(parameter: &Parameter) -> bool {
    matches!(parameter.ty, Type::Address | Type::Contract { .. } | Type::Array(_))
}

fn judge(trial: &mut Trial<'_>, scenario: &Scenario) -> Option<Exploit> {
    let (table, attacker) = (&trial.harness.calls, scenario.calls.last()?.sender);
    let from = scenario.calls.iter().position(|call| call.sender == attacker)?;
    let attack = &scenario.calls[from..];
    let control = match Vec::from_iter(attack.iter().map(|call| call.sender == attacker))[..] {
        [true] if attack[0].reaction.is_some() => own_contract,
        [true] if !attack[0].value.is_zero() => refund,
        [true, true] => round_trip,
        [true, true, true] => manipulation,
        [true, true, false, true] => inflation,
        _ => return None,
    };
    let is_fair = is_user(attacker)
        && attack.iter().all(|call| call.env == EnvStep::default() && (attack.len() == 1 || is_plain(table, call)))
        && scenario.calls[..from].iter().all(|call| is_plain(table, call))
        && !is_named(table, scenario, attacker);
    let found = is_fair.then(|| gain(trial, scenario))??;
    // No price explains a refund.
    let is_refund = attack.len() == 1 && attack[0].reaction.is_none();
    if found.run.records.iter().any(|record| !record.succeeded() || !is_refund && is_setting(trial, record)) {
        return None;
    }
    let (title, fault, remedy) = control(trial, scenario, &found)?;
    // Random constructor arguments may be absurd prices.
    let mut starts = trial.starts().into_iter();
    if attack[fault].call.target != InstanceId::MAIN
        || !starts.all(|it| gain(trial, &Scenario::new(it, scenario.calls.clone())).is_some())
    {
        return None;
    }
    let Gain { run, asset, amount } = found;
    let victim = attack.iter().map(|call| call.sender).find(|sender| *sender != attacker);
    let victim = victim.or_else(|| payer(&ledger_of(trial, &run, attacker), asset))?;
    let holding = Term::holding(asset, attacker);
    let initial = holding.value(&mut trial.runner, run.last())?.checked_sub(amount)?;
    let loss = format!(
        "{} gains {} at the expense of {}, and loses nothing else.",
        trial.name(attacker),
        asset.text(trial.harness, amount),
        trial.name(victim)
    );
    let law = Law::AtMost(holding, Term::Number(initial));
    Some(Exploit { from, fault: from + fault, ..Exploit::new(scenario.clone(), law, title, loss, remedy) })
}

/// The contract believes a contract that the caller names, and pays out deposits.
fn own_contract(trial: &mut Trial<'_>, scenario: &Scenario, found: &Gain) -> Option<Verdict> {
    let (table, call) = (&trial.harness.calls, scenario.calls.last()?);
    call.reaction.as_ref().filter(|it| it.account == call.sender && it.deed == Deed::Answer && it.answer.is_some())?;
    // A router passes on whatever is left in it, and that is nobody's deposit.
    let is_deposit =
        |it: &Transaction| !is_of_token(table, it.call) && table.function(it.call).kind == FunctionKind::Function;
    let are_deposits = found.run.records.iter().all(|it| {
        is_deposit(&it.transaction) || !trial.runner.ledger(it).change(found.asset, callee(table, call)).is_positive()
    });
    let mut silent = call.clone();
    silent.reaction.as_mut()?.answer = Some(U256::ZERO);
    (are_deposits && gain(trial, &trial.vary(scenario, &[Replace(scenario.last(), vec![silent])])).is_none())
        .then_some(("the contract trusts a contract that the caller names", 0, "Accept only known contracts."))
}

/// The buyer must send a price, but ends with the goods and the price.
fn refund(trial: &mut Trial<'_>, scenario: &Scenario, found: &Gain) -> Option<Verdict> {
    let ledger = trial.runner.ledger(found.run.last());
    let seller = payer(ledger, found.asset).filter(|it| is_actor(*it) && found.asset.token().is_some())?;
    let unpaid = Transaction { value: U256::ZERO, ..scenario.calls.last()?.clone() };
    (received(ledger, seller).is_none()
        && success(trial, scenario, &[Replace(scenario.last(), vec![unpaid])]).is_none())
    .then_some(("the buyer gets the price back", 0, "Pay the seller."))
}

/// Entering and leaving pays each time. A reward or a stray balance pays once, and needs no stake.
fn round_trip(trial: &mut Trial<'_>, scenario: &Scenario, found: &Gain) -> Option<Verdict> {
    let at = scenario.last() - 1;
    let [enter, exit] = [at, at + 1].map(|at| &found.run.records[at]);
    // A price that is rounded down to nothing is still a stake.
    let buyer = enter.transaction.sender;
    if spent(trial.runner.ledger(enter), buyer).is_none_or(|it| it.0 != found.asset)
        && !Transfer::all(&enter.outcome.logs).any(|it| it.from == buyer && it.asset == found.asset)
    {
        return None;
    }
    // A call that pays by itself opens no position.
    if trial.runner.ledger(enter).change(found.asset, buyer).is_positive() {
        return None;
    }
    let mut gain_after = |intervention| gain(trial, &trial.vary(scenario, &[intervention])).map(|_| ());
    if enter.transaction.call.target != exit.transaction.call.target || gain_after(Drop(Select::At(vec![at]))).is_some()
    {
        return None;
    }
    let table = &trial.harness.calls;
    [1, 2].into_iter().try_fold((scenario.clone(), found.amount), |(so_far, before), _| {
        let again = then(&so_far, std::slice::from_ref(&enter.transaction));
        let opened = success(trial, &again, &[])?;
        // Positions may be numbered, so the exit takes the new id where the first one stood.
        let mut close = exit.transaction.clone();
        if let (Some(old), Some(new)) = (returned_id(enter), returned_id(opened.last()))
            && let Some(id) = id_argument(table, &mut close).filter(|id| **id == old)
        {
            *id = new;
        }
        let longer = then(&again, &[close]);
        let run = gain(trial, &longer)?.run;
        let amount = ledger_of(trial, &run, buyer).taken(found.asset, &[buyer]);
        (amount > before).then_some((longer, amount))
    })?;
    Some((
        "a round trip is profitable",
        1,
        "It pays each time that it is repeated. Check the price, the rounding and what a newcomer is credited.",
    ))
}

/// A trade elsewhere makes the call pay more, and is then undone.
fn manipulation(trial: &mut Trial<'_>, scenario: &Scenario, found: &Gain) -> Option<Verdict> {
    let at = scenario.last() - 2;
    let [push, exploit, undo] = &found.run.records[at..] else { return None };
    let (attacker, market) = (push.transaction.sender, push.transaction.call.target);
    spent(trial.runner.ledger(push), attacker)
        .filter(|_| market == undo.transaction.call.target && market != InstanceId::MAIN)?;
    let (asset, paid) = received(trial.runner.ledger(exploit), attacker)?;
    let honest = success(trial, scenario, &[Drop(Select::At(vec![at, at + 2]))])?;
    (trial.runner.ledger(honest.last()).taken(asset, &[attacker]) < paid).then_some((
        "a spot price can be manipulated",
        1,
        "Use a price that one transaction cannot move.",
    ))
}

/// The first depositor donates, and takes part of a deposit that has no slippage limit.
fn inflation(trial: &mut Trial<'_>, scenario: &Scenario, found: &Gain) -> Option<Verdict> {
    let at = scenario.last() - 3;
    let (enter, deposit) = (&scenario.calls[at], &found.run.records[at + 2]);
    let (asset, deposited) = spent(trial.runner.ledger(deposit), deposit.transaction.sender)?;
    // A payment that the contract does not book buys no shares.
    deposit.before.changes(&deposit.after).into_iter().find(|change| Some(change.0) != asset.token())?;
    let numbers =
        enter.arguments.iter().filter(|it| it.as_uint().is_some()).count() + usize::from(!enter.value.is_zero());
    let is_large = |it: &Gain| it.asset == asset && it.amount > deposited / U256::from(VICTIM_SHARE);
    let mut needs =
        |at| !gain(trial, &trial.vary(scenario, &[Drop(Select::At(vec![at]))])).is_some_and(|it| is_large(&it));
    (enter.call == deposit.transaction.call && numbers == 1 && is_large(found) && needs(at + 1) && needs(at + 2))
        .then_some((
            "the first depositor can inflate the share price",
            0,
            "Add virtual shares, or count deposits instead of reading the balance.",
        ))
}
