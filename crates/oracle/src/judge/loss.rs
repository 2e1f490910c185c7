//! Loss: an account's assets or claims fall in a call that it neither sent nor signed.

use super::{
    judgement::{HELD, Judgement, first_violation, judged},
    privilege::asks_mock_authority,
};
use crate::{
    attack::{
        Lab,
        account_storage::{self},
        calls::{self, donation, is_named},
        effects::{callee, is_customer, is_entry, is_plain, received, spent},
        exits::Position,
        numbers,
    },
    experiment::{Asset, Intervention::Replace, Law, Query, Record, Run, Scenario, Term, Transfer},
    witness::{
        Checked::{NotApplicable, Violated},
        Witness,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::selectors::APPROVE;
use bellwether_world::{
    input::{
        EnvStep, Transaction,
        packed::{self, has_part},
    },
    world::{ACTORS, World, is_actor, is_deployer},
};

/// The last call takes another account's tokens, or the claim that its deposit gave it.
pub(crate) fn judge(lab: &mut Lab<'_>, _: &Scenario, run: &Run) -> Judgement {
    judged(lab, |lab| {
        let judgement = tokens(lab, run).or_try(|| first_violation(deposits(lab, run), |it| claim(lab, run, it)));
        (!judgement.is_violated() || !asks_mock_authority(lab, run.last())).then_some(judgement)
    })
}

/// The calls of a run in one block, without those that may be the victim's consent: an order, a subscription or a loan.
/// It keeps the calls that fund the victim (`gives`), and the deployer's calls before the first of them.
fn unasked(lab: &mut Lab<'_>, run: &Run, victim: Address, gives: impl Fn(&Record) -> bool) -> Option<Scenario> {
    let (table, (last, earlier)) = (&lab.harness.calls, run.records.split_last()?);
    let first = earlier.iter().position(|it| gives(it)).unwrap_or(0);
    let kept = earlier.iter().enumerate().filter(|(at, record)| {
        let it = &record.transaction;
        let is_neutral = it.sender != victim && (!is_deployer(it.sender) || *at < first && !it.names(victim, table));
        is_plain(table, it) && (is_neutral || lab.subject.is_of_other_token(it.call) || gives(record))
    });
    let calls =
        kept.map(|it| it.1).chain([last]).map(|it| Transaction { env: EnvStep::default(), ..it.transaction.clone() });
    lab.scenario_of(calls.collect())
}

/// The minimal scenario in which a condition holds, if it also holds for an unfunded account that no call mentions.
fn open_to_all(lab: &mut Lab<'_>, scenario: Scenario, holds: impl Fn(&mut Lab<'_>, &Run) -> bool) -> Option<Scenario> {
    let shows = |lab: &mut Lab<'_>, it: &Scenario| lab.success(it, &[]).is_some_and(|run| holds(lab, &run));
    if !shows(lab, &by_outsider(lab, &scenario)) || !shows(lab, &scenario) {
        return None;
    }
    let scenario = scenario.minimized(|it| shows(lab, it));
    let is_unprivileged = !is_named(&lab.harness.calls, &scenario, scenario.calls.last()?.sender);
    (is_unprivileged && shows(lab, &by_outsider(lab, &scenario))).then_some(scenario)
}

/// A payment to the contract that the last call goes to.
struct Deposit<'r> {
    victim: Address,
    asset: Asset,
    /// The mapping and array entries that it changed.
    credits: Vec<(Address, U256)>,
    /// `None` for a deposit in the setup.
    record: Option<&'r Record>,
}

/// The deposits of other accounts than the last sender: those of the run, latest first, then those of the setup.
fn deposits<'r>(lab: &mut Lab<'_>, run: &'r Run) -> Vec<Deposit<'r>> {
    let call = &run.last().transaction;
    let others = run.records.iter().rev().filter(|record| {
        record.transaction.sender != call.sender && record.transaction.call.target == call.call.target
    });
    let mut all = Vec::from_iter(others.filter_map(|record| {
        let victim = record.transaction.sender;
        let (asset, _) = spent(lab.runner.ledger(record), victim)?;
        let changed = record.before.changes(&record.after).into_iter().map(|change| (change.0, change.1));
        let credits = changed.filter(|it| is_entry(it.1) && Some(it.0) != asset.token()).collect();
        Some(Deposit { victim, asset, credits, record: Some(record) })
    }));
    let earlier = lab.setup_deposits().filter(|deposit| deposit.is_at_rest && deposit.holder != call.sender);
    all.extend(earlier.map(|it| Deposit {
        victim: it.holder,
        asset: it.asset,
        credits: it.credits.clone(),
        record: None,
    }));
    all
}

/// The attacker takes a deposit's credit or the funds behind it, and the depositor can no longer withdraw it.
fn claim(lab: &mut Lab<'_>, run: &Run, Deposit { victim, asset, credits, record }: Deposit<'_>) -> Judgement {
    judged(lab, |lab| {
        let (table, call) = (&lab.harness.calls, &run.last().transaction);
        if !is_plain(table, call) || credits.is_empty() {
            return None;
        }
        let debited = credits
            .iter()
            .filter(|credit| run.end().slot(credit.0, credit.1) < run.last().before.slot(credit.0, credit.1));
        let debited = debited
            .max_by_key(|it| account_storage::is_keyed_by(victim, it.1, &run.preimages))
            .filter(|_| call.names(victim, table));
        let takes = |lab: &mut Lab<'_>, run: &Run| {
            let (last, ledger) = (run.last(), lab.runner.ledger(run.last()));
            let attacker = last.transaction.sender;
            let is_booked = account_storage::changes(attacker, &last.before, run)
                .iter()
                .any(|change| Some(change.0) != asset.token() && change.2 > change.1);
            let paid = ledger.taken(asset, &[attacker]);
            let is_taken = match debited {
                Some(it) => {
                    last.after.slot(it.0, it.1) < last.before.slot(it.0, it.1) && (is_booked || !paid.is_zero())
                }
                // A loan is recorded in storage, and the caller does not choose the size of a reward.
                None => !is_booked && paid > U256::ONE && numbers(table, call).iter().any(|number| number.1 == paid),
            };
            is_taken
                && ledger.entries().all(|entry| entry.1 != victim || entry.2.is_negative())
                && record.is_none_or(|deposit| {
                    run.records.iter().any(|record| {
                        record.succeeded()
                            && (record.transaction.sender, record.transaction.call)
                                == (victim, deposit.transaction.call)
                    })
                })
        };
        if !takes(lab, run) {
            return HELD;
        }
        let scenario = unasked(lab, run, victim, |it| record.is_some_and(|deposit| std::ptr::eq(it, deposit)))?;
        let scenario = open_to_all(lab, scenario, takes)?;
        let [before, after] = [lab.vary(&scenario, &[Replace(scenario.last(), Vec::new())]), scenario.clone()]
            .map(|it| lab.runner.run(&it));
        let after = after?;
        let before = before.or_else(|| (scenario.last() == 0).then(|| after.undone()))?;
        let [had, has] = [&before, &after].map(|it| Position::of(lab, it, victim, call.call.target, asset).worth(lab));
        let loss = format!(
            "{} could withdraw {}. After {}'s call, to which it did not agree, it gets {}.",
            lab.name(victim),
            asset.text(lab.harness, had),
            lab.name(call.sender),
            asset.text(lab.harness, has)
        );
        let holding = Term::holding(asset, call.sender);
        let law = match debited {
            Some(it) => Law::at_most(Term::Number(before.end().slot(it.0, it.1)), Term::stored(it.0, it.1)),
            None => Law::at_most(holding.clone(), Term::Number(holding.value(&mut lab.runner, before.last())?)),
        };
        let remedy = "Check that the caller owns the deposit, or has its owner's approval.";
        (has < had)
            .then(|| Violated(Witness::new(scenario, law, "anyone can take another account's deposit", loss, remedy)))
            .or(HELD)
    })
}

/// The last call takes tokens from an account that the attacker chooses, by its address or by the id of its token.
fn tokens(lab: &mut Lab<'_>, run: &Run) -> Judgement {
    judged(lab, |lab| {
        let (table, call) = (&lab.harness.calls, &run.last().transaction);
        let is_named_account = |it: Address| {
            is_customer(lab.harness, it) && (it == lab.harness.test_address() || lab.harness.world.people.contains(&it))
        };
        let is_foreign = |it: &Transfer| {
            let is_chosen =
                call.names(it.from, table) || it.asset == Asset::Erc721(lab.subject.address) && !is_deployer(it.from);
            it.from != call.sender
                && (is_actor(it.from) || is_named_account(it.from))
                && is_chosen
                && !it.amount.is_zero()
        };
        let Transfer { from: victim, asset, .. } = Transfer::all(&run.last().outcome.logs).find(is_foreign)?;
        // An account that handles a callback consents to the transfer.
        if call.callback.as_ref().is_some_and(|callback| callback.account == victim) {
            return None;
        }
        let is_own_token = asset.token() == Some(lab.subject.address);
        // A callback's direct call to another token is not this contract's fault.
        let mut direct = run.calls.iter().filter(|call| is_actor(call.caller) && Some(call.target) == asset.token());
        if !is_own_token && direct.any(|it| it.success && has_part(&it.input, &victim[..])) {
            return None;
        }
        let gives = |it: &Record| {
            is_own_token && Transfer::all(&it.outcome.logs).any(|it| (it.to, it.asset) == (victim, asset))
        };
        let lost = |lab: &mut Lab<'_>, run: &Run| {
            let ledger = lab.runner.ledger(run.last());
            // Shares that are redeemed for their holder are not lost.
            spent(ledger, victim).filter(|it| it.0 == asset && !(is_own_token && received(ledger, victim).is_some()))
        };
        let scenario = unasked(lab, run, victim, gives)?;
        let Some(scenario) = open_to_all(lab, scenario, |lab, run| lost(lab, run).is_some()) else { return HELD };
        let run = lab.runner.run(&scenario)?;
        let (_, amount) = lost(lab, &run)?;
        let law = keeps(asset, victim)?;
        let loss = format!(
            "{} loses {} in a call by {}, without having agreed to it.",
            lab.name(victim),
            asset.text(lab.harness, amount),
            lab.name(call.sender)
        );
        let remedy = "Take tokens only from `msg.sender`, or check its allowance.";
        Some(Violated(Witness::new(scenario, law, "anyone can spend another account's tokens", loss, remedy)))
    })
}

/// The attacker names another contract as the borrower of a loan, and that contract pays the fee each time.
pub(crate) fn forced_loan(lab: &mut Lab<'_>, scenario: &Scenario, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let (table, call) = (&lab.harness.calls, &last.last().transaction);
        let transfers = Vec::from_iter(Transfer::all(&last.last().outcome.logs));
        let (borrower, asset, fee) = transfers.iter().enumerate().find_map(|(at, outgoing)| {
            let repaid = transfers[at..]
                .iter()
                .find(|it| it.from == outgoing.to && it.asset == outgoing.asset && it.amount > outgoing.amount)?;
            (outgoing.to != callee(table, call) && call.names(outgoing.to, table))
                .then(|| (outgoing.to, outgoing.asset, repaid.amount - outgoing.amount))
        })?;
        if !is_actor(borrower) {
            return Some(drained(lab, scenario.clone(), borrower));
        }
        // Try the loan with each project contract as the borrower, after funding it with the fee.
        let contracts =
            table.deployed().filter(|(id, _)| lab.harness.contract_of(*id).is_some()).map(|it| it.1.address);
        Some(first_violation(Vec::from_iter(contracts), |victim| {
            let mut loan = Transaction { gas_limit: None, callback: None, ..call.clone() };
            loan.put_in_place(borrower, victim, table);
            let Some(funds) = donation(lab, asset, (World::owner(), victim), fee) else { return NotApplicable };
            let attack = lab
                .vary(scenario, &[Replace(scenario.last(), vec![funds, Transaction { sender: call.sender, ..loan }])]);
            drained(lab, attack, victim)
        }))
    })
}

/// The exploit in which the last call costs a contract tokens, and its sender nothing.
fn drained(lab: &mut Lab<'_>, scenario: Scenario, victim: Address) -> Judgement {
    judged(lab, |lab| {
        let (table, call) = (&lab.harness.calls, scenario.calls.last()?.clone());
        let loses = |lab: &mut Lab<'_>, scenario: &Scenario| {
            let run = lab.success(scenario, &[])?;
            let ledger = lab.runner.ledger(run.last());
            spent(ledger, victim).filter(|_| received(ledger, victim).is_none() && spent(ledger, call.sender).is_none())
        };
        let (asset, amount) = loses(lab, &scenario).filter(|_| victim != callee(table, &call))?;
        let scenario = scenario.minimized(|it| loses(lab, it) == Some((asset, amount)));
        // A direct call to the borrower may have requested the loan.
        let is_unasked = scenario.calls.iter().all(|call| is_plain(table, call) && callee(table, call) != victim);
        if loses(lab, &by_outsider(lab, &scenario)).is_none() {
            return HELD;
        }
        if !is_unasked {
            return None;
        }
        let law = keeps(asset, victim)?;
        let loss = format!(
            "{} pays a fee of {} for a loan that {} asked for.",
            lab.name(victim),
            asset.text(lab.harness, amount),
            lab.name(call.sender)
        );
        let remedy = "Check the loan's initiator in the borrower's callback.";
        Some(Violated(Witness::new(scenario, law, "anyone can make a borrower pay for a loan", loss, remedy)))
    })
}

/// The contract forwards the attacker's `approve` call to a token that it manages.
pub(crate) fn forced_approval(lab: &mut Lab<'_>, scenario: &Scenario, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let (table, record) = (&lab.harness.calls, last.last());
        let (call, contract) = (&record.transaction, callee(table, &record.transaction));
        let approval = last.calls.iter().find(|call| call.caller == contract && call.selector() == Some(APPROVE))?;
        let (token, spender) = (approval.target, Address::from_slice(approval.input.get(16..36)?));
        // A plain forwarder holds no funds, and knows no token.
        let is_managed = has_part(&scenario.start.code(contract), &token[..])
            || scenario.start.words(contract).any(|word| packed::holds(word, token));
        if !is_managed
            || !has_part(call.calldata(table).get(4..)?, &APPROVE)
            || !is_actor(spender)
            || call.call.target != lab.subject.id
        {
            return None;
        }
        let allowance = Query::new(token, "allowance(address,address)", [contract, spender].map(Term::Account).into());
        let law = Law::at_most(Term::after(allowance), Term::Number(U256::ZERO));
        let approves = |lab: &mut Lab<'_>, scenario: &Scenario| {
            lab.success(scenario, &[]).is_some_and(|run| law.breach(&mut lab.runner, run.last()).is_some())
        };
        let scenario = scenario.clone().minimized(|it| approves(lab, it));
        let is_alone = scenario
            .calls
            .iter()
            .all(|it| is_plain(table, it) && (it.sender == call.sender || lab.subject.is_of_other_token(it.call)));
        if !is_alone {
            return None;
        }
        let works_for_all = ACTORS.iter().all(|actor| {
            let mut other = scenario.clone();
            other.calls.iter_mut().filter(|it| it.sender == call.sender).for_each(|call| call.sender = actor.address);
            approves(lab, &other)
        });
        let loss =
            format!("{} can then take the contract's {}.", lab.name(spender), Asset::Erc20(token).name(lab.harness));
        let remedy = "Do not call an address and data that the caller chooses.";
        works_for_all
            .then(|| Violated(Witness::new(scenario, law, "anyone can make the contract approve them", loss, remedy)))
            .or(HELD)
    })
}

/// The law that an account's balance of a token does not fall.
fn keeps(asset: Asset, account: Address) -> Option<Law> {
    let balance = Query::balance(asset, account)?;
    Some(Law::at_most(Term::before(balance.clone()), Term::after(balance)))
}

fn by_outsider(lab: &Lab<'_>, scenario: &Scenario) -> Scenario {
    let last = calls::by_outsider(&lab.harness.calls, &scenario.calls[scenario.last()]);
    lab.vary(scenario, &[Replace(scenario.last(), vec![last])])
}
