//! Searches for an attacker's net gain around a call that moves assets. An attack opens a position, changes its value,
//! and then takes the best-paying exits until the attacker has a profit.

use super::{
    calls::{addressed, donation, leaves, moves, own, sent_by, sized, then, with_entries},
    effects::{callee, credited, has_effect, is_user, payout, received, spent},
    exits::Position,
    funding::funding,
    gain::gain,
    lab::Lab,
    ordinary::{Ordinary, UNIT},
};
use crate::experiment::{Asset, Run, Scenario, Term, Transfer};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{Callback, CallbackAction, EnvStep, InstanceId, Transaction, Value},
    world::World,
};

/// The most exits that close one position. Heuristic.
const MAX_EXITS: usize = 3;
/// The most calls that are tried between opening and closing, in one search. Heuristic.
const MAX_DETOURS: usize = 3;
/// A trade of this many times a market's reserve moves its price. Heuristic.
const PUSH: u64 = 3;
/// The factor by which such a trade moves a constant-product price.
const PRICE_MOVE: u64 = (PUSH + 1) * (PUSH + 1);
/// Divides the waits before a claim that would empty the contract. Heuristic.
const SOONER: u64 = 64;
/// A tenth of the whole tokens that each account starts with.
const RESERVE: u64 = 100;

/// An attack so far, and the contract and asset in which it is to be closed.
type Open = (Scenario, InstanceId, Asset);

impl Ordinary {
    /// The attacker makes the last call with its own contract in place of each contract argument, or sends only the
    /// ether that was refunded.
    pub(crate) fn single_calls(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let call = own(&lab.harness.calls, self.last(), self.attacker);
        let mut single = sized(lab, &call, U256::ONE);
        let is_contract = |value: &Value| value.as_address().is_some_and(|it| self.scenario.start.has_code(it));
        let contracts = Vec::from_iter(
            leaves(&mut single).into_iter().enumerate().filter(|(_, it)| is_contract(it)).map(|(at, _)| at),
        );
        let mut calls = Vec::from_iter(contracts.into_iter().map(|at| {
            let mut call = single.clone();
            *leaves(&mut call)[at] = Value::Address(self.attacker);
            call.gas_limit = None;
            call.callback = Some(Box::new(Callback {
                account: self.attacker,
                action: CallbackAction::Answer,
                answer: Some(U256::ONE),
            }));
            call
        }));
        let ledger = lab.runner.ledger(self.run.last());
        let price = spent(ledger, self.last().sender).map_or(U256::ZERO, |it| it.1);
        calls.extend((call.value > price).then(|| Transaction { value: call.value - price, ..call }));
        calls.into_iter().map(|call| self.instead(lab, &[call])).collect()
    }

    /// The last call with the first array entry duplicated: in all arrays, which may be parallel, and in each array
    /// alone.
    pub(crate) fn doubled_entries(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let call = self.last();
        let arrays = (0..call.arguments.len()).filter(|at| call.arguments[*at].as_array().is_some());
        let doubled =
            |only: Option<usize>| with_entries(call, &|at| 1 + usize::from(only.is_none_or(|only| only == at)));
        [None].into_iter().chain(arrays.map(Some)).filter_map(doubled).map(|it| self.instead(lab, &[it])).collect()
    }

    /// Requests a payout twice, for its recipient and for another wallet.
    pub(crate) fn repetitions(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let (table, mut last) = (&lab.harness.calls, Transaction { value: U256::ZERO, ..self.last().clone() });
        let Some((recipient, asset, due)) = payout(lab.runner.ledger(self.run.last()), last.sender) else {
            return Vec::new();
        };
        let (mut redirected, sender) = (last.clone(), last.sender);
        redirected.replace_arguments(table, |word| {
            (word == U256::from_be_slice(&recipient[..])).then(|| self.attacker.into_word().into())
        });
        if recipient != sender {
            last.sender = self.attacker;
        }
        let is_redirected = is_user(sender) && redirected.arguments != last.arguments;
        let calls = [last].into_iter().chain(is_redirected.then_some(redirected));
        calls.flat_map(|call| self.repeated(lab, call, (recipient, asset, due))).collect()
    }

    /// A payout twice, as it is and in two ways that leave the contract funds for the second request: after a donation or another
    /// deposit, and after shorter waits, in which less of a reward accrues.
    fn repeated(
        &self,
        lab: &mut Lab<'_>,
        last: Transaction,
        (recipient, asset, due): (Address, Asset, U256),
    ) -> Vec<Scenario> {
        let table = &lab.harness.calls;
        let twice = [last.clone(), Transaction { env: EnvStep::default(), ..last.clone() }];
        let plain = self.instead(lab, &twice);
        let mut sooner = plain.clone();
        for EnvStep { seconds, blocks, .. } in sooner.calls.iter_mut().map(|call| &mut call.env) {
            (*seconds, *blocks) = (seconds.div_ceil(SOONER), blocks.div_ceil(SOONER));
        }
        // A user's own donation would count as its stake.
        let excluded = if is_user(recipient) { recipient } else { self.attacker };
        let gift = funding(lab, self.run.last(), (asset, due), callee(table, &last), excluded);
        let funds = gift.map_or_else(|| self.copied_deposits(lab, [last.sender, recipient]), |gift| vec![gift]);
        let funded = (!funds.is_empty()).then(|| self.instead(lab, &[&funds[..], &twice].concat()));
        let sooner = (sooner.calls != plain.calls).then_some(sooner);
        [plain].into_iter().chain(funded).chain(sooner).collect()
    }

    /// The earlier calls that pay something in, made again by an account that is not `involved`, and for itself.
    fn copied_deposits(&self, lab: &mut Lab<'_>, involved: [Address; 2]) -> Vec<Transaction> {
        let is_free = |account: &Address| !involved.contains(account) && *account != self.attacker;
        let Some(depositor) = World::senders().into_iter().find(is_free) else { return Vec::new() };
        let table = &lab.harness.calls;
        let earlier = self.run.records[..self.scenario.last()].iter();
        let deposits = earlier.filter(|record| spent(lab.runner.ledger(record), record.transaction.sender).is_some());
        deposits.map(|record| own(table, &record.transaction, depositor)).collect()
    }

    /// After a claim, its sender passes its position to the attacker with each function that can, and the attacker claims too.
    pub(crate) fn handovers(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let (table, holder, ledger) = (&lab.harness.calls, self.last().sender, lab.runner.ledger(self.run.last()));
        let Some((asset, _)) = credited(ledger, holder).filter(|_| !ledger.has_loss(&[holder])) else {
            return Vec::new();
        };
        let position = Position::of(lab, &self.run, holder, lab.subject.id, asset);
        let claim = Transaction { env: EnvStep::default(), ..sent_by(table, self.last(), self.attacker) };
        let others =
            moves(lab, holder).into_iter().filter(|it| it.call.target == claim.call.target && it.call != claim.call);
        let handovers = others.filter_map(|call| {
            let forms = position.forms(lab, call).concat();
            let calls =
                Vec::from_iter(forms.iter().flat_map(|form| addressed(lab, form, self.attacker).into_iter().skip(1)));
            calls.into_iter().find(|it| lab.after(&self.run, it).is_some_and(|it| has_effect(it.last())))
        });
        handovers.map(|handover| then(&self.scenario, &[handover, claim.clone()])).collect()
    }

    /// The attacker, who has no position, twice asks each function for one unit of each asset that the last call moved.
    pub(crate) fn exits_without_position(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let moved = lab.runner.ledger(self.run.last()).entries().filter(|entry| entry.1 == self.last().sender);
        let exits = moved.flat_map(|(asset, ..)| {
            Position::of(lab, &self.run, self.attacker, lab.subject.id, asset).exits(lab, EnvStep::default())
        });
        exits.map(|exit| then(&self.scenario, &[exit.call.clone(), exit.call])).collect()
    }

    /// If the last call is a deposit, the attacker front-runs it with a minimal deposit and a donation.
    pub(crate) fn first_deposits(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let call = own(&lab.harness.calls, self.last(), self.attacker);
        let stake = spent(lab.runner.ledger(self.run.last()), self.last().sender);
        Vec::from_iter(stake.and_then(|(asset, amount)| self.sandwich(lab, &call, asset, amount)))
    }

    /// The attacks of several calls that end with a gain.
    pub(crate) fn trades(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let (sender, call) = (self.last().sender, own(&lab.harness.calls, self.last(), self.attacker));
        let ledger = lab.runner.ledger(self.run.last());
        // A price that is rounded down to nothing is still a stake.
        let free = || {
            Transfer::all(&self.run.last().outcome.logs).find(|it| it.from == sender).map(|it| (it.asset, U256::ZERO))
        };
        let (stake, bought) = (spent(ledger, sender).or_else(free), received(ledger, sender));
        let small = stake
            .filter(|it| !it.1.is_zero())
            .map_or(call.clone(), |it| sized(lab, &call, it.1.div_ceil(U256::from(PRICE_MOVE))));
        let mut open = Vec::new();
        if let Some((bought, _)) = bought {
            open.extend(
                self.pushed_prices(lab, &small, [bought, stake.map_or(Asset::Ether, |it| it.0)]).unwrap_or_default(),
            );
        }
        if let Some((asset, amount)) = stake.filter(|_| has_effect(self.run.last())) {
            let entered = then(&self.scenario, &[small]);
            let detours = detours(lab, &entered, asset).unwrap_or_default();
            let special = self.with_reserves(lab, &call).or_else(|| self.sandwich(lab, &call, asset, amount));
            open.extend([entered].into_iter().chain(special).chain(detours).map(|it| (it, lab.subject.id, asset)));
        }
        open.into_iter().filter_map(|open| close(lab, open, self.attacker)).collect()
    }

    /// A large trade on each contract that the call consults, if the call then pays more of the first asset.
    fn pushed_prices(&self, lab: &mut Lab<'_>, call: &Transaction, assets: [Asset; 2]) -> Option<Vec<Open>> {
        let table = &lab.harness.calls;
        let honest = lab.success(&self.instead(lab, std::slice::from_ref(call)), &[])?;
        let paid = |lab: &mut Lab<'_>, run: &Run| lab.runner.ledger(run.last()).taken(assets[0], &[self.attacker]);
        let is_consulted =
            |it: &Transaction| honest.calls.iter().any(|node| node.depth > 0 && node.target == callee(table, it));
        let pushes = moves(lab, self.attacker)
            .into_iter()
            .filter(is_consulted)
            .flat_map(|push| assets.map(|asset| (push.clone(), asset)));
        let pushed = pushes.filter_map(|(push, asset)| {
            let reserve = Term::holding(asset, callee(table, &push)).value(&mut lab.runner, honest.last())?;
            let open = self.instead(lab, &[sized(lab, &push, reserve.saturating_mul(U256::from(PUSH))), call.clone()]);
            let run = lab.success(&open, &[]).filter(|run| paid(lab, run) > paid(lab, &honest))?;
            let (stake, _) = spent(lab.runner.ledger(&run.records[open.last() - 1]), self.attacker)?;
            Some((open, push.call.target, stake))
        });
        Some(pushed.collect())
    }

    /// A trade in a market that first gets plenty of both tokens. The fuzzer's own reserves are mostly lopsided.
    fn with_reserves(&self, lab: &Lab<'_>, call: &Transaction) -> Option<Scenario> {
        let (transfers, reserve) =
            (Vec::from_iter(Transfer::all(&self.run.last().outcome.logs)), UNIT * U256::from(RESERVE));
        let paid = transfers.iter().find(|transfer| transfer.from == self.last().sender)?;
        let bought = transfers.iter().find(|transfer| transfer.from == paid.to && transfer.asset != paid.asset)?;
        let [first, second] = [paid, bought].map(|it| donation(lab, it.asset, (World::owner(), paid.to), reserve));
        Some(self.instead(lab, &[first?, second?, sized(lab, call, reserve / U256::from(PRICE_MOVE))]))
    }

    /// The smallest deposit and a donation before the first deposit of another account.
    fn sandwich(&self, lab: &mut Lab<'_>, call: &Transaction, asset: Asset, amount: U256) -> Option<Scenario> {
        let (table, contract) = (&lab.harness.calls, callee(&lab.harness.calls, call));
        let gift = donation(lab, asset, (self.attacker, contract), amount >> 1_usize)?;
        let around = [sized(lab, call, U256::ONE), gift, own(table, call, self.last().sender)];
        let earlier = self.run.records[..self.scenario.last()].iter();
        let empty = earlier.filter(|it| {
            let ledger = lab.runner.ledger(it);
            ledger.change(asset, self.attacker).is_positive() || ledger.entries().all(|entry| entry.0 != asset)
        });
        Some(Scenario::new(self.scenario.start.clone(), empty.map(|it| it.transaction.clone()).chain(around).collect()))
    }
}

/// The open position followed by a call that uses the position without spending the asset, such as a loan or a
/// self-transfer.
fn detours(lab: &mut Lab<'_>, open: &Scenario, asset: Asset) -> Option<Vec<Scenario>> {
    let run = lab.success(open, &[])?;
    let Transaction { sender, call: opening, .. } = run.last().transaction;
    let position = Position::of(lab, &run, sender, opening.target, asset);
    let others = moves(lab, sender).into_iter().filter(|it| it.call.target == opening.target && it.call != opening);
    let detours = others.filter_map(|call| {
        let sizes = position.forms(lab, call).into_iter().next()?;
        let (call, done) = sizes.into_iter().find_map(|call| lab.after(&run, &call).map(|done| (call, done)))?;
        let is_free = !lab.runner.ledger(done.last()).change(asset, sender).is_negative();
        (is_free && has_effect(done.last())).then(|| then(open, &[call]))
    });
    Some(detours.take(MAX_DETOURS).collect())
}

/// Appends the best-paying exit until the attacker has a profit.
fn close(lab: &mut Lab<'_>, (mut attack, contract, asset): Open, attacker: Address) -> Option<Scenario> {
    let mut run = lab.success(&attack, &[])?;
    for _ in 0..MAX_EXITS {
        let best = Position::of(lab, &run, attacker, contract, asset).exits(lab, EnvStep::default()).pop()?;
        attack.calls.push(best.call);
        if gain(lab, &attack).is_some() {
            return Some(attack);
        }
        run = lab.success(&attack, &[])?;
    }
    None
}
