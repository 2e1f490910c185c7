//! `blocked-exit`: a call that works for a user reverts after an unprivileged account's calls. Each cause is proved by an
//! intervention that removes it, which lock periods, loans, trades and liquidations do not respond to.

use super::{
    execution::Execution,
    exploit::{Exploit, called, function_place},
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    triage::{
        attacker::sent_by,
        books, donations, griefing, growth,
        moves::{
            donation, dust, is_of_token, is_plain, is_setting, is_user, ledger_of, moves, payer, received, sized,
            spent, success, with_newcomer,
        },
    },
    trial::Trial,
    violation::{Cause, Violation},
    violations::Violations,
    weight::Weight,
};
use crate::{
    evm::{Branch, CallKind, Edge, Instruments, Status, selectors::BALANCE_OF},
    experiment::{
        Asset,
        Intervention::{self, Drop, Insert, React, Replace},
        Law, Override, Run, Scenario, Select,
    },
    input::{CallId, Deed, EnvStep, Reaction},
    project::Level,
    world::{World, users},
};
use alloy_primitives::{Address, U256, map::HashSet};

const META: OracleMeta = oracle_meta! {
    id: "blocked-exit",
    title: "Blocked withdrawal",
    swc: "113",
    level: Level::Warning,
    description: "An unprivileged account can make another user's withdrawal or call revert",
};

#[derive(Debug)]
pub(super) struct BlockedExit;

impl Oracle for BlockedExit {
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
        let seen = execution.observation();
        if is_user(execution.call.sender)
            && let Some((harness, function)) = called(execution)
            && (execution.outcome.status != Status::Success
                || !seen.failures.is_empty()
                || has_loop(&seen.branches)
                || seen.reads.iter().any(|read| read.address != harness.calls.main().address))
        {
            violations.add(function_place(harness, CallId::main(function.id)), Cause::Other("call can be blocked"));
        }
    }

    fn weigh(&self, _: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let last = trial.runner.run(&trial.last_call()?)?;
        let mut all = vec![trial.scenario()?];
        all.extend((trial.may_search && last.succeeded()).then(|| attacks(trial, &last)).flatten().unwrap_or_default());
        let exploit = all.iter().find_map(|attack| {
            let run = trial.runner.run(attack)?;
            let mut causes = [by_refusal, donations::direct, by_insolvency].into_iter().filter(|_| !run.succeeded());
            causes.find_map(|cause| cause(trial, attack, &run)).or_else(|| griefing::judge(trial, attack, &run))
        });
        let exploit = exploit.or_else(|| donations::forced(trial, &all[0], &last)).or_else(|| {
            let run = trial.runner.run(&all[0]).filter(|run| run.succeeded() && has_loop(&run.branches))?;
            growth::judge(trial, &all[0], &run)
        })?;
        Some(exploit.weight(trial))
    }
}

/// Whether a run takes one branch both ways, as it does that of a loop.
fn has_loop(branches: &[Branch]) -> bool {
    let taken = branches.iter().map(Edge::of).collect::<HashSet<_>>();
    taken.iter().any(|edge| taken.contains(&edge.other()))
}

/// Ways to block a call that succeeds.
fn attacks(trial: &mut Trial<'_>, last: &Run) -> Option<Vec<Scenario>> {
    let (table, scenario, victim) = (&trial.harness.calls, trial.scenario()?, last.last().transaction.sender);
    let (at, other) = (scenario.last(), users().rfind(|user| *user != victim)?);
    let (mut tried, mut all) = (Vec::new(), Vec::new());
    for node in last.calls.iter().filter(|node| node.kind != CallKind::Delegate) {
        let reads_own_balance = node.selector() == Some(BALANCE_OF) && node.input.ends_with(&node.caller[..]);
        if tried.contains(&node.target) {
            continue;
        } else if reads_own_balance {
            let gift = donation(table, Asset::Erc20(node.target), (other, node.caller), U256::ONE);
            all.extend(gift.map(|gift| trial.vary(&scenario, &[Insert(at, vec![gift])])));
        } else if is_user(node.target) && node.target != victim {
            all.push(trial.vary(&scenario, &[React(at, Some(Reaction::new(node.target, Deed::Refuse)))]));
        } else {
            continue;
        }
        tried.push(node.target);
    }
    let gift = donation(table, Asset::Ether, (other, table.main().address), U256::ONE);
    all.extend(gift.map(|gift| trial.vary(&scenario, &[Insert(at, vec![gift])])));
    all.extend(
        griefing::attacks(trial, last, other).into_iter().map(|it| trial.vary(&scenario, &[Insert(at, vec![it])])),
    );
    // Another user makes the victim's deposits, just before or long before, and withdraws first.
    if books::is_debited(victim, last)
        && let Some((mut scenario, newcomer)) = with_newcomer(trial)
    {
        scenario.calls.iter_mut().for_each(|call| call.env = EnvStep::default());
        let own = scenario.calls.iter().filter(|call| call.sender == victim);
        let mut mirrored: Vec<_> = own.map(|call| sent_by(table, call, newcomer)).collect();
        all.push(trial.vary(&scenario, &[Insert(scenario.last(), mirrored.clone())]));
        all.extend(after_top_ups(trial, &scenario, newcomer).unwrap_or_default());
        let exit = Insert(scenario.last(), vec![mirrored.pop()?]);
        all.push(trial.vary(&scenario, &[exit, Insert(0, mirrored)]));
    }
    Some(all)
}

/// The victim deposits, the deployer pays in as much again, such as a reward, and then a newcomer deposits and withdraws.
fn after_top_ups(trial: &mut Trial<'_>, scenario: &Scenario, newcomer: Address) -> Option<Vec<Scenario>> {
    let (table, victim) = (&trial.harness.calls, scenario.calls.last()?.sender);
    let payout = |trial: &mut Trial<'_>, scenario: &Scenario| {
        let run = success(trial, scenario, &[])?;
        received(trial.runner.ledger(run.last()), victim).map(|paid| (paid, run))
    };
    // Other calls could explain a shortfall.
    let alone = trial.vary(scenario, &[Drop(Select::NotSentBy(victim))]);
    payout(trial, &alone)?;
    let alone = trial.minimize(alone, |trial, shorter| payout(trial, shorter).is_some());
    let ((asset, due), exit) = payout(trial, &alone)?;
    let mut top_ups = Vec::from_iter(moves(trial, World::owner()).iter().map(|it| sized(table, it, due)));
    top_ups.retain(|call| {
        success(trial, &exit.last().scenario(), &[Replace(0, vec![call.clone()])])
            .is_some_and(|run| spent(trial.runner.ledger(run.last()), call.sender).is_some_and(|it| it.0 == asset))
    });
    let mirrored = alone.calls.iter().map(|call| sent_by(table, call, newcomer));
    let inserted = |top_up| Insert(alone.last(), [top_up].into_iter().chain(mirrored.clone()).collect());
    Some(top_ups.into_iter().map(|top_up| trial.vary(&alone, &[inserted(top_up)])).collect())
}

/// The attacker made itself a recipient of the victim's call, and rejects the payment.
fn by_refusal(trial: &mut Trial<'_>, attack: &Scenario, run: &Run) -> Option<Exploit> {
    let (table, call) = (&trial.harness.calls, &run.last().transaction);
    let attacker = call.reaction.as_ref().filter(|it| it.deed == Deed::Refuse)?.account;
    if attack.calls.iter().any(|it| it.sender != attacker && it.names(attacker, table)) || attacker == call.sender {
        return None;
    }
    success(trial, attack, &[React(attack.last(), None)])?;
    let blocks = |trial: &mut Trial<'_>, it: &Scenario| {
        success(trial, it, &[]).is_none() && success(trial, it, &[React(it.last(), None)]).is_some()
    };
    // Without the attacker the call must still matter: a purchase from the attacker, or a payout of its prize, does not.
    let without = success(trial, attack, &[Drop(Select::SentBy(attacker))])?;
    trial.runner.ledger(without.last()).entries().next()?;
    let is_open = trial.starts().into_iter().all(|start| blocks(trial, &Scenario::new(start, attack.calls.clone())));
    let loss = format!(
        "{} becomes a recipient and reverts when paid, so {}'s call reverts too.",
        trial.name(attacker),
        trial.name(call.sender)
    );
    let remedy = "Let each recipient withdraw in a call of its own.";
    is_open.then(|| {
        Exploit::new(attack.clone(), Law::Succeeds, "a recipient that reverts blocks this function", loss, remedy)
    })
}

/// Each of two depositors can withdraw, but the contract lacks the funds for the second.
fn by_insolvency(trial: &mut Trial<'_>, attack: &Scenario, run: &Run) -> Option<Exploit> {
    let (table, at) = (&trial.harness.calls, attack.last().checked_sub(1)?);
    let (first, second) = (&attack.calls[at], &attack.calls[at + 1]);
    if first.call != second.call || first.sender == second.sender || !is_user(first.sender) {
        return None;
    }
    let without = success(trial, attack, &[Drop(Select::SentBy(first.sender))])
        .filter(|it| books::is_debited(second.sender, it))?;
    let ledger = trial.runner.ledger(without.last());
    let (asset, due) = received(ledger, second.sender)?;
    let contract = payer(ledger, asset)?;
    let funded = |amount| [Intervention::Override(at + 1, Override::Fund(asset, contract, amount))];
    let (mut has_deposit, mut is_explained) = (false, false);
    for record in run.records.iter().filter(|it| it.succeeded()) {
        let (call, ledger) = (&record.transaction, trial.runner.ledger(record));
        has_deposit |= call.sender == second.sender
            && !is_of_token(table, call.call)
            && spent(ledger, call.sender).is_some_and(|it| it.0 == asset);
        // A loan, a trade or an owner's setting explains a shortfall, and so does interest over time.
        is_explained |= call.call != second.call && ledger.change(asset, contract).is_negative()
            || !is_plain(table, call)
            || call.env != EnvStep::default()
            || is_setting(trial, record);
    }
    let taken = ledger_of(trial, run, first.sender);
    if !has_deposit
        || is_explained
        || taken.has_loss(&[first.sender])
        || success(trial, attack, &funded(dust(due))).is_some()
    {
        return None;
    }
    success(trial, attack, &funded(due))?;
    let as_planned = |trial: &mut Trial<'_>, start| {
        let attack = Scenario::new(start, attack.calls.clone());
        success(trial, &attack, &[]).is_none() && success(trial, &attack, &funded(due)).is_some()
    };
    let loss = format!(
        "After {} withdraws, the contract cannot pay the {} that it owes {}.",
        trial.name(first.sender),
        asset.text(trial.harness, due),
        trial.name(second.sender)
    );
    let exploit = Exploit::new(
        attack.clone(),
        Law::Succeeds,
        "not all users can withdraw",
        loss,
        "The contract credits more than it receives.",
    );
    trial.starts().into_iter().all(|start| as_planned(trial, start)).then_some(Exploit { from: at, ..exploit })
}
