//! Searches for an attacker's net gain around a call that moves assets: it opens a position, then tries every way to close it.

use super::{
    books,
    moves::{
        callee, donation, has_effect, id_argument, ledger_of, moves, own, received, returned_id, sized, spent, success,
        then, with_newcomer,
    },
};
use crate::{
    experiment::{Asset, Record, Run, Scenario, Term, Transfer, magnitude},
    input::{Deed, InstanceId, Reaction, Transaction, Value},
    oracle::{exploit::Exploit, trial::Trial},
    world::{World, users},
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

/// Amounts with which one function is tried to close a position. Heuristic.
const MAX_AMOUNTS: usize = 4;
/// Gains that are minimised and judged in one search. Heuristic.
const MAX_JUDGED: usize = 3;
/// A trade of this many times a market's reserve moves its price. Heuristic.
const PUSH: u64 = 3;
/// The factor by which such a trade moves a constant-product price.
const PRICE_MOVE: u64 = (PUSH + 1) * (PUSH + 1);

/// A tenth of the tokens that each account starts with.
const RESERVE: u128 = 100_000_000_000_000_000_000;

/// A run whose last sender has more of one asset, at the expense of others, and no less of any.
pub(in crate::oracle) struct Gain {
    pub(in crate::oracle) run: Run,
    pub(in crate::oracle) asset: Asset,
    pub(in crate::oracle) amount: U256,
}

pub(in crate::oracle) fn gain(trial: &mut Trial<'_>, scenario: &Scenario) -> Option<Gain> {
    let run = success(trial, scenario, &[])?;
    let attacker = run.last().transaction.sender;
    let ledger = ledger_of(trial, &run, attacker);
    let (asset, amount) = received(&ledger, attacker).filter(|_| !ledger.has_loss(&[attacker]))?;
    Some(Gain { run, asset, amount })
}

type Judge = fn(&mut Trial<'_>, &Scenario) -> Option<Exploit>;

/// The first gain from a variation of the last call that `judge` accepts.
pub(in crate::oracle) fn one_call(trial: &mut Trial<'_>, judge: Judge) -> Option<Exploit> {
    let (whole, attacker) = with_newcomer(trial)?;
    let mut search = Search::new(trial, judge, whole, attacker)?;
    search.own_contract().or_else(|| search.refund())
}

/// The first gain from calls around the last one that `judge` accepts.
pub(in crate::oracle) fn several_calls(trial: &mut Trial<'_>, judge: Judge) -> Option<Exploit> {
    let (whole, attacker) = with_newcomer(trial)?;
    let mut search = Search::new(trial, judge, whole.clone(), attacker)?;
    let run = search.run()?;
    search.moves = moves(search.trial, attacker);
    let ledger = search.trial.runner.ledger(run.last());
    let (asset, amount) = spent(ledger, attacker).unwrap_or((Asset::Ether, U256::ZERO));
    let trade = received(ledger, attacker);
    let pays_zero = has_effect(run.last()) && Transfer::all(&run.last().outcome.logs).any(|it| it.from == attacker);
    trade
        .and_then(|(bought, _)| search.manipulation([bought, asset], amount))
        .or_else(|| search.round_trip(&whole, amount, pays_zero))
        .or_else(|| search.funded_round_trip(&run))
        .or_else(|| trade.is_none().then(|| search.inflation(&run, asset, amount))?)
}

struct Search<'a, 'h> {
    trial: &'a mut Trial<'h>,
    judge: Judge,
    judged: usize,
    attacker: Address,
    /// The calls of others before `call`.
    before: Scenario,
    /// The call that moves assets, as the attacker makes it.
    call: Transaction,
    moves: Vec<Transaction>,
}

impl<'a, 'h> Search<'a, 'h> {
    fn new(trial: &'a mut Trial<'h>, judge: Judge, mut before: Scenario, attacker: Address) -> Option<Self> {
        let call = before.calls.pop().filter(|it| it.call.target == InstanceId::MAIN)?;
        let call = own(&trial.harness.calls, &call, attacker);
        Some(Self { trial, judge, judged: 0, attacker, before, call, moves: Vec::new() })
    }

    /// The run in which the attacker makes the call as it is, if that succeeds.
    fn run(&mut self) -> Option<Run> {
        success(self.trial, &then(&self.before, std::slice::from_ref(&self.call)), &[])
    }

    fn sized(&self, call: &Transaction, amount: U256) -> Transaction {
        sized(&self.trial.harness.calls, call, amount)
    }

    fn attempt(&mut self, scenario: Scenario) -> Option<Exploit> {
        gain(self.trial, &scenario).filter(|_| self.judged < MAX_JUDGED)?;
        self.judged += 1;
        (self.judge)(self.trial, &scenario).or_else(|| {
            let minimal = self.trial.minimize(scenario, |trial, it| gain(trial, it).is_some());
            (self.judge)(self.trial, &minimal)
        })
    }

    /// Tries each function of a contract with the amounts that the attacker holds or is credited.
    fn close(&mut self, open: &Scenario, contract: InstanceId) -> Option<Exploit> {
        let run = success(self.trial, open, &[])?;
        let ledger = ledger_of(self.trial, &run, self.attacker);
        let own = ledger
            .entries()
            .filter(|it| it.1 == self.attacker)
            .map(|it| magnitude(it.2) + U256::from(it.2.is_negative()));
        let credits = books::changes(self.attacker, &run.last().before, &run)
            .into_iter()
            .filter_map(|(_, old, new)| new.checked_sub(old));
        let amounts: BTreeSet<U256> = own.chain(credits).chain([U256::ONE]).collect();
        let is_opening = |it: &Transaction| it.sender == self.attacker && it.call.target == contract;
        let opened = run.records.iter().rfind(|it| is_opening(&it.transaction))?;
        let mut tried = Vec::new();
        for exit in self.moves.clone().into_iter().filter(|it| it.call.target == contract) {
            let exit =
                if exit.call == self.call.call { reversed(&self.call) } else { Some(self.closing(exit, opened)) };
            let Some(exit) = exit else { continue };
            for amount in amounts.iter().take(MAX_AMOUNTS) {
                let exit = [self.sized(&exit, *amount)];
                if !tried.contains(&exit)
                    && let Some(exploit) = self.attempt(then(open, &exit))
                {
                    return Some(exploit);
                }
                tried.push(exit);
            }
        }
        None
    }

    /// A call about the position that another one opened: it passes the same ids, and the one that was returned.
    fn closing(&self, mut exit: Transaction, opened: &Record) -> Transaction {
        let (table, enter) = (&self.trial.harness.calls, &opened.transaction);
        if let Some((id, returned)) = id_argument(table, &mut exit).zip(returned_id(opened)) {
            *id = returned;
        }
        let passed = || table.function(enter.call).inputs.iter().zip(&enter.arguments);
        for (parameter, value) in table.function(exit.call).inputs.iter().zip(&mut exit.arguments) {
            if let Some((_, same)) = passed().find(|it| it.0 == parameter && !parameter.name.is_empty()) {
                value.clone_from(same);
            }
        }
        exit
    }

    /// Names the attacker's contract in place of each contract among the arguments.
    fn own_contract(&mut self) -> Option<Exploit> {
        (0..self.call.arguments.len()).find_map(|at| {
            self.call.arguments[at].as_address().filter(|it| self.before.start.has_code(*it))?;
            let mut call = self.sized(&self.call, U256::ONE);
            call.arguments[at] = Value::Address(self.attacker);
            call.reaction =
                Some(Box::new(Reaction { account: self.attacker, deed: Deed::Answer, answer: Some(U256::ONE) }));
            self.attempt(then(&self.before, &[call]))
        })
    }

    /// Sends only as much ether as comes back.
    fn refund(&mut self) -> Option<Exploit> {
        let run = (!self.call.value.is_zero()).then(|| self.run())??;
        let ledger = self.trial.runner.ledger(run.last());
        received(ledger, self.attacker)?;
        let (asset, spent) = spent(ledger, self.attacker).unwrap_or((Asset::Ether, U256::ZERO));
        let value = self.call.value.checked_sub(spent).filter(|it| asset == Asset::Ether && !it.is_zero())?;
        self.attempt(then(&self.before, &[Transaction { value, ..self.call.clone() }]))
    }

    fn round_trip(&mut self, after: &Scenario, amount: U256, pays_zero: bool) -> Option<Exploit> {
        let is_free = amount.is_zero();
        let enter =
            if is_free { self.call.clone() } else { self.sized(&self.call, amount.div_ceil(U256::from(PRICE_MOVE))) };
        (!is_free || pays_zero).then(|| self.close(&then(after, &[enter]), InstanceId::MAIN))?
    }

    /// A round trip in a market that first gets plenty of both tokens. The fuzzer's own reserves are mostly lopsided.
    fn funded_round_trip(&mut self, run: &Run) -> Option<Exploit> {
        let (table, attacker) = (&self.trial.harness.calls, self.attacker);
        let transfers = Vec::from_iter(Transfer::all(&run.last().outcome.logs));
        let paid = transfers.iter().find(|it| it.from == attacker)?;
        let bought = transfers.iter().find(|it| it.to == attacker && it.from == paid.to && it.asset != paid.asset)?;
        let [first, second] =
            [paid, bought].map(|it| donation(table, it.asset, (World::owner(), paid.to), U256::from(RESERVE)));
        let enter = self.sized(&self.call, U256::from(RESERVE / u128::from(PRICE_MOVE)));
        self.close(&then(&self.before, &[first?, second?, enter]), InstanceId::MAIN)
    }

    fn manipulation(&mut self, assets: [Asset; 2], amount: U256) -> Option<Exploit> {
        let table = &self.trial.harness.calls;
        let exploit = self.sized(&self.call, amount.div_ceil(U256::from(PRICE_MOVE)));
        let honest = success(self.trial, &then(&self.before, std::slice::from_ref(&exploit)), &[])?;
        let fair = self.trial.runner.ledger(honest.last()).taken(assets[0], &[self.attacker]);
        let is_consulted =
            |it: &Transaction| honest.calls.iter().any(|node| node.depth > 0 && node.target == callee(table, it));
        self.moves.clone().into_iter().filter(is_consulted).find_map(|push| {
            assets.into_iter().find_map(|asset| {
                let reserve =
                    Term::holding(asset, callee(table, &push)).value(&mut self.trial.runner, honest.last())?;
                let open =
                    then(&self.before, &[self.sized(&push, reserve.saturating_mul(U256::from(PUSH))), exploit.clone()]);
                let run = success(self.trial, &open, &[])?;
                (self.trial.runner.ledger(run.last()).taken(assets[0], &[self.attacker]) > fair)
                    .then(|| self.close(&open, push.call.target))?
            })
        })
    }

    /// Front-runs the first deposit with the smallest one and a donation, so that the victim gets one share.
    fn inflation(&mut self, run: &Run, asset: Asset, amount: U256) -> Option<Exploit> {
        let table = &self.trial.harness.calls;
        let contract = callee(table, &self.call);
        let gift = donation(table, asset, (self.attacker, contract), amount >> 1_usize)?;
        let mut empty = self.before.clone();
        let mut records = run.records.iter();
        empty.calls.retain(|_| {
            records.next().is_some_and(|it| {
                it.transaction.value.is_zero() && it.outcome.logs.iter().all(|log| Some(log.address) != asset.token())
            })
        });
        let deposit = own(table, &self.call, users().find(|user| *user != self.attacker)?);
        self.close(&then(&empty, &[self.sized(&self.call, U256::ONE), gift, deposit]), InstanceId::MAIN)
    }
}

/// A trade in the other direction: its first two addresses swapped, or its first flag flipped.
fn reversed(call: &Transaction) -> Option<Transaction> {
    let mut back = call.clone();
    let mut tokens =
        (0..call.arguments.len()).filter(|at| call.arguments[*at].as_address().is_some_and(|it| it != call.sender));
    if let (Some(first), Some(second)) = (tokens.next(), tokens.next()) {
        back.arguments.swap(first, second);
    } else {
        let flag = back.arguments.iter_mut().find(|it| it.as_bool().is_some())?;
        *flag = Value::Bool(!flag.as_bool()?);
    }
    Some(back)
}
