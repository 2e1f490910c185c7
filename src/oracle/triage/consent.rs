//! An attacker spends tokens whose owner never dealt with it.

use super::{
    attacker::is_named,
    books::has_part,
    moves::{OUTSIDER, callee, donation, is_of_token, is_plain, received, spent, success},
};
use crate::{
    evm::selectors::APPROVE,
    experiment::{Asset, Intervention::Replace, Law, Query, Run, Scenario, Term, Transfer},
    input::{InstanceId, Transaction},
    oracle::{exploit::Exploit, trial::Trial},
    world::{ACTORS, World, is_actor, is_deployer},
};
use alloy_primitives::{Address, B256, U256, b256};

/// `Approval(address,address,uint256)`.
const APPROVAL: B256 = b256!("8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925");

/// The last call takes tokens from an account that the attacker chooses, and that only approved the contract.
pub(in crate::oracle) fn foreign_spend(trial: &mut Trial<'_>, last: &Run) -> Option<Exploit> {
    let (table, call) = (&trial.harness.calls, &last.last().transaction);
    let is_foreign = |it: &Transfer| {
        it.from != call.sender && is_actor(it.from) && call.names(it.from, table) && !it.amount.is_zero()
    };
    let victim = Transfer::all(&last.last().outcome.logs).find(is_foreign)?.from;
    // An account that answers a callback takes part.
    if call.reaction.as_ref().is_some_and(|it| it.account == victim) {
        return None;
    }
    let run = trial.runner.run(&trial.scenario()?)?;
    // Any other call of the victim or the deployer may be an order, a subscription or a loan.
    let neutral = run.records[..run.records.len() - 1].iter().filter(|record| {
        let it = &record.transaction;
        let hands_out = Transfer::all(&record.outcome.logs)
            .any(|it| it.to == victim && it.asset.token() == Some(table.main().address));
        let is_bystanders = it.sender != victim && !is_deployer(it.sender);
        is_plain(table, it) && (is_of_token(table, it.call) || is_bystanders || hands_out && is_deployer(it.sender))
    });
    let scenario = trial.scenario_of(neutral.map(|it| it.transaction.clone()).chain([call.clone()]).collect())?;
    let loses = |trial: &mut Trial<'_>, scenario: &Scenario| {
        let run = success(trial, scenario, &[])?;
        spent(trial.runner.ledger(run.last()), victim)
    };
    let (asset, amount) = loses(trial, &scenario)?;
    let scenario = trial.minimize(scenario, |trial, it| loses(trial, it) == Some((asset, amount)));
    loses(trial, &by_outsider(trial, &scenario)).filter(|_| !is_named(table, &scenario, call.sender))?;
    let law = keeps(asset, victim)?;
    let loss = format!(
        "{} loses {} in a call by {}, without having agreed to it.",
        trial.name(victim),
        asset.text(trial.harness, amount),
        trial.name(call.sender)
    );
    let remedy = "Take tokens only from `msg.sender`, or check its allowance.";
    Some(Exploit::new(scenario, law, "anyone can spend another account's tokens", loss, remedy))
}

/// The attacker names another contract as the borrower of a loan, and that contract pays the fee each time.
pub(in crate::oracle) fn forced_loan(trial: &mut Trial<'_>, last: &Run) -> Option<Exploit> {
    let (table, call) = (&trial.harness.calls, &last.last().transaction);
    let transfers = Vec::from_iter(Transfer::all(&last.last().outcome.logs));
    let (borrower, asset, fee) = transfers.iter().enumerate().find_map(|(at, lent)| {
        let repaid = transfers[at..]
            .iter()
            .find(|it| it.from == lent.to && it.asset == lent.asset && it.amount > lent.amount)?;
        (lent.to != callee(table, call) && call.names(lent.to, table))
            .then(|| (lent.to, lent.asset, repaid.amount - lent.amount))
    })?;
    let scenario = trial.scenario()?;
    if !is_actor(borrower) {
        return drained(trial, scenario, borrower);
    }
    // The same loan for each contract of the project, once that holds the fee.
    let contracts = table.deployed().filter(|(id, _)| trial.harness.contract_of(*id).is_some()).map(|it| it.1.address);
    Vec::from_iter(contracts).into_iter().find_map(|victim| {
        let mut loan = Transaction { reaction: None, ..call.clone() };
        loan.put_in_place(borrower, victim, table);
        let funds = donation(table, asset, (World::owner(), victim), fee)?;
        let attack = trial
            .vary(&scenario, &[Replace(scenario.last(), vec![funds, Transaction { sender: call.sender, ..loan }])]);
        drained(trial, attack, victim)
    })
}

/// The exploit in which the last call costs a contract tokens, and its sender nothing.
fn drained(trial: &mut Trial<'_>, scenario: Scenario, victim: Address) -> Option<Exploit> {
    let (table, call) = (&trial.harness.calls, scenario.calls.last()?.clone());
    let loses = |trial: &mut Trial<'_>, scenario: &Scenario| {
        let run = success(trial, scenario, &[])?;
        let ledger = trial.runner.ledger(run.last());
        spent(ledger, victim).filter(|_| received(ledger, victim).is_none() && spent(ledger, call.sender).is_none())
    };
    let (asset, amount) = loses(trial, &scenario).filter(|_| victim != callee(table, &call))?;
    let scenario = trial.minimize(scenario, |trial, it| loses(trial, it) == Some((asset, amount)));
    // A call of the borrower itself may be an order.
    let is_unasked = scenario.calls.iter().all(|it| is_plain(table, it) && callee(table, it) != victim);
    loses(trial, &by_outsider(trial, &scenario)).filter(|_| is_unasked)?;
    let law = keeps(asset, victim)?;
    let loss = format!(
        "{} pays a fee of {} for a loan that {} asked for.",
        trial.name(victim),
        asset.text(trial.harness, amount),
        trial.name(call.sender)
    );
    let remedy = "Check the loan's initiator in the borrower's callback.";
    Some(Exploit::new(scenario, law, "anyone can make a borrower pay for a loan", loss, remedy))
}

/// The contract forwards the attacker's `approve` call to a token that it manages.
pub(in crate::oracle) fn forced_approval(trial: &mut Trial<'_>, last: &Run) -> Option<Exploit> {
    let (table, record) = (&trial.harness.calls, last.last());
    let (call, contract) = (&record.transaction, callee(table, &record.transaction));
    let (token, spender) = record.outcome.logs.iter().find_map(|log| match *log.topics() {
        [APPROVAL, owner, spender] if owner == contract.into_word() => Some((log.address, Address::from_word(spender))),
        _ => None,
    })?;
    let scenario = trial.scenario()?;
    // A plain forwarder holds no funds, and knows no token.
    let is_managed = has_part(&scenario.start.code(contract), &token[..])
        || scenario.start.words(contract).any(|word| has_part(&word.to_be_bytes::<32>(), &token[..]));
    if !is_managed
        || !has_part(call.calldata(table).get(4..)?, &APPROVE)
        || !is_actor(spender)
        || call.call.target != InstanceId::MAIN
    {
        return None;
    }
    let allowance = Query {
        contract: token,
        signature: "allowance(address,address)",
        arguments: [contract, spender].map(Term::Account).into(),
    };
    let law = Law::AtMost(Term::After(allowance), Term::Number(U256::ZERO));
    let approves = |trial: &mut Trial<'_>, scenario: &Scenario| {
        success(trial, scenario, &[]).is_some_and(|run| law.breach(&mut trial.runner, run.last()).is_some())
    };
    let scenario = trial.minimize(scenario, approves);
    let is_alone = scenario
        .calls
        .iter()
        .all(|it| is_plain(table, it) && (it.sender == call.sender || is_of_token(table, it.call)));
    let works_for_all = is_alone
        && ACTORS.iter().all(|actor| {
            let mut other = scenario.clone();
            other.calls.iter_mut().filter(|it| it.sender == call.sender).for_each(|it| it.sender = actor.address);
            approves(trial, &other)
        });
    let loss =
        format!("{} can then take the contract's {}.", trial.name(spender), Asset::Erc20(token).name(trial.harness));
    let remedy = "Do not call an address and data that the caller chooses.";
    works_for_all.then(|| Exploit::new(scenario, law, "anyone can make the contract approve them", loss, remedy))
}

/// The law that an account's balance of a token does not fall.
fn keeps(asset: Asset, account: Address) -> Option<Law> {
    let Term::After(balance) = Term::holding(asset, account) else { return None };
    Some(Law::AtMost(Term::Before(balance.clone()), Term::After(balance)))
}

fn by_outsider(trial: &Trial<'_>, scenario: &Scenario) -> Scenario {
    let last = Transaction { sender: OUTSIDER, value: U256::ZERO, ..scenario.calls[scenario.last()].clone() };
    trial.vary(scenario, &[Replace(scenario.last(), vec![last])])
}
