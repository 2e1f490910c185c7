//! Builds the attacks that aim at a net gain around a call that moves assets. Some are a fixed pattern, such as a
//! repeated claim. The others open a position, change its value, and then take the best-paying exits until the attacker
//! has a profit. A judge decides whether an attack shows a bug.

use super::{
    calls::{addressed, donation, leaves, moves, own, sent_by, sized, then, with_entries},
    effects::{callee, credited, has_effect, is_user, payout, received, spent},
    exits::Position,
    funding::funding,
    gain::gain,
    lab::Lab,
    ordinary::{Ordinary, UNIT},
};
use crate::experiment::{Asset, Scenario, Term, Transfer};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, Callback, CallbackAction, EnvStep, InstanceId, Transaction, Value},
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

/// An attack that has opened a position and not closed it yet.
struct OpenAttack {
    scenario: Scenario,
    /// The contract in which the position is to be closed.
    contract: InstanceId,
    /// The asset that the exits must pay.
    asset: Asset,
}

/// A payment that the last call makes.
struct Payment {
    recipient: Address,
    asset: Asset,
    amount: U256,
}

impl Ordinary {
    /// The attacker makes the last call with its own contract in place of each contract argument, or sends only the
    /// ether that was refunded.
    pub(crate) fn single_calls(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let call = own(&lab.harness.calls, self.last(), self.attacker);
        let mut smallest = sized(lab, &call, U256::ONE);
        let mut attacks = Vec::new();
        for leaf_index in self.contract_arguments(&mut smallest) {
            let with_own_contract = self.with_attacker_contract(&smallest, leaf_index);
            attacks.push(self.instead(lab, &[with_own_contract]));
        }

        let ledger = lab.runner.ledger(self.run.last());
        let price = spent(ledger, self.last().sender).map_or(U256::ZERO, |(_, amount)| amount);
        if call.value > price {
            let underpaid = Transaction { value: call.value - price, ..call };
            attacks.push(self.instead(lab, &[underpaid]));
        }
        attacks
    }

    /// The indices of the call's [`leaves`] that are addresses of contracts.
    fn contract_arguments(&self, call: &mut Transaction) -> Vec<usize> {
        let mut indices = Vec::new();
        for (index, value) in leaves(call).into_iter().enumerate() {
            if value.as_address().is_some_and(|address| self.scenario.start.has_code(address)) {
                indices.push(index);
            }
        }
        indices
    }

    /// The call with the attacker's contract in one argument. That contract returns 1 from every function.
    fn with_attacker_contract(&self, call: &Transaction, leaf_index: usize) -> Transaction {
        let mut attack = call.clone();
        *leaves(&mut attack)[leaf_index] = Value::Address(self.attacker);
        let callback = Callback { account: self.attacker, action: CallbackAction::Answer, answer: Some(U256::ONE) };
        attack.callback = Some(Box::new(callback));
        attack.gas_limit = None;
        attack
    }

    /// The last call with the first array entry duplicated: in all arrays, which may be parallel, and in each array
    /// alone.
    pub(crate) fn doubled_entries(&self, lab: &Lab<'_>) -> Vec<Scenario> {
        let call = self.last();
        let mut batches = Vec::from_iter(with_entries(call, &|_| 2));
        for (doubled_index, argument) in call.arguments.iter().enumerate() {
            if argument.as_array().is_some() {
                batches.extend(with_entries(call, &|index| if index == doubled_index { 2 } else { 1 }));
            }
        }
        // With one array, both ways give the same call.
        batches.dedup();
        batches.into_iter().map(|batch| self.instead(lab, &[batch])).collect()
    }

    /// Requests a payout twice, for its recipient and for another wallet.
    pub(crate) fn repetitions(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let sender = self.last().sender;
        let Some((recipient, asset, amount)) = payout(lab.runner.ledger(self.run.last()), sender) else {
            return Vec::new();
        };
        let payment = Payment { recipient, asset, amount };

        // If the call pays another account than its sender, the attacker may be able to trigger it too.
        let requester = if recipient == sender { sender } else { self.attacker };
        let request = Transaction { sender: requester, value: U256::ZERO, ..self.last().clone() };
        let mut attacks = self.requested_twice(lab, &request, &payment);

        let recipient_word = U256::from_be_slice(recipient.as_slice());
        let attacker_word = U256::from_be_slice(self.attacker.as_slice());
        let mut redirected = Transaction { value: U256::ZERO, ..self.last().clone() };
        redirected.replace_arguments(&lab.harness.calls, |word| (word == recipient_word).then_some(attacker_word));
        if is_user(sender) && redirected.arguments != request.arguments {
            attacks.extend(self.requested_twice(lab, &redirected, &payment));
        }
        attacks
    }

    /// A payout twice, as it is and in two ways that leave the contract funds for the second request: after a donation
    /// or another deposit, and after shorter waits, in which less of a reward accrues.
    fn requested_twice(&self, lab: &mut Lab<'_>, request: &Transaction, payment: &Payment) -> Vec<Scenario> {
        let twice = [request.clone(), Transaction { env: EnvStep::default(), ..request.clone() }];
        let plain = self.instead(lab, &twice);
        let sooner = with_shorter_waits(&plain);
        let has_waits = sooner.calls != plain.calls;
        let mut attacks = vec![plain];

        let mut funded = self.funding_calls(lab, request, payment);
        if !funded.is_empty() {
            funded.extend(twice);
            attacks.push(self.instead(lab, &funded));
        }
        if has_waits {
            attacks.push(sooner);
        }
        attacks
    }

    /// The calls that give the contract funds for one more payment: a donation, or else copies of the earlier deposits.
    fn funding_calls(&self, lab: &mut Lab<'_>, request: &Transaction, payment: &Payment) -> Vec<Transaction> {
        let contract = callee(&lab.harness.calls, request);
        // A user's own donation would count as its stake.
        let excluded = if is_user(payment.recipient) { payment.recipient } else { self.attacker };
        match funding(lab, self.run.last(), (payment.asset, payment.amount), contract, excluded) {
            Some(gift) => vec![gift],
            None => self.copied_deposits(lab, [request.sender, payment.recipient, self.attacker]),
        }
    }

    /// The earlier calls that deposit an asset, made again by an account that is not `involved`, and for itself.
    fn copied_deposits(&self, lab: &mut Lab<'_>, involved: [Address; 3]) -> Vec<Transaction> {
        let Some(depositor) = World::senders().into_iter().find(|account| !involved.contains(account)) else {
            return Vec::new();
        };
        let mut deposits = Vec::new();
        for record in &self.run.records[..self.scenario.last()] {
            if spent(lab.runner.ledger(record), record.transaction.sender).is_some() {
                deposits.push(own(&lab.harness.calls, &record.transaction, depositor));
            }
        }
        deposits
    }

    /// After a claim, its sender passes its position to the attacker with each function that can, and the attacker
    /// claims too.
    pub(crate) fn handovers(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let holder = self.last().sender;
        let ledger = lab.runner.ledger(self.run.last());
        let Some((asset, _)) = credited(ledger, holder) else { return Vec::new() };
        if ledger.has_loss(&[holder]) {
            return Vec::new();
        }
        let subject = lab.subject.id;
        let position = Position::of(lab, &self.run, holder, subject, asset);
        let claim = Transaction { env: EnvStep::default(), ..sent_by(&lab.harness.calls, self.last(), self.attacker) };
        let mut attacks = Vec::new();
        for call in calls_of_other_functions(lab, holder, claim.call) {
            if let Some(transfer) = self.transfer_to_attacker(lab, &position, call) {
                attacks.push(then(&self.scenario, &[transfer, claim.clone()]));
            }
        }
        attacks
    }

    /// The first variant of a call that passes the position's amounts and the attacker's address, and has an effect.
    fn transfer_to_attacker(
        &self,
        lab: &mut Lab<'_>,
        position: &Position<'_>,
        call: Transaction,
    ) -> Option<Transaction> {
        let mut transfers = Vec::new();
        for with_amount in position.forms(lab, call).concat() {
            // The first variant passes only the sender's own address.
            transfers.extend(addressed(lab, &with_amount, self.attacker).into_iter().skip(1));
        }
        transfers.into_iter().find(|transfer| lab.after(&self.run, transfer).is_some_and(|run| has_effect(run.last())))
    }

    /// The attacker, who has no position, twice asks each function for one unit of each asset that the last call moved.
    pub(crate) fn exits_without_position(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let subject = lab.subject.id;
        let ledger = lab.runner.ledger(self.run.last());
        let mut attacks = Vec::new();
        for (asset, account, _) in ledger.entries() {
            if account != self.last().sender {
                continue;
            }
            let position = Position::of(lab, &self.run, self.attacker, subject, asset);
            for exit in position.exits(lab, EnvStep::default()) {
                attacks.push(then(&self.scenario, &[exit.call.clone(), exit.call]));
            }
        }
        attacks
    }

    /// If the last call is a deposit, the attacker front-runs it with a minimal deposit and a donation.
    pub(crate) fn first_deposits(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let Some((asset, amount)) = spent(lab.runner.ledger(self.run.last()), self.last().sender) else {
            return Vec::new();
        };
        let deposit = own(&lab.harness.calls, self.last(), self.attacker);
        Vec::from_iter(self.sandwich(lab, &deposit, asset, amount))
    }

    /// The attacks of several calls that end with a gain.
    pub(crate) fn trades(&self, lab: &mut Lab<'_>) -> Vec<Scenario> {
        let call = own(&lab.harness.calls, self.last(), self.attacker);
        let stake = self.stake_of_last_call(lab);
        let bought = received(lab.runner.ledger(self.run.last()), self.last().sender);
        // The contract must be able to pay for the trade after the price has moved.
        let small_trade = match stake {
            Some((_, amount)) if !amount.is_zero() => sized(lab, &call, amount.div_ceil(U256::from(PRICE_MOVE))),
            _ => call.clone(),
        };

        let mut open_attacks = Vec::new();
        if let Some((bought_asset, _)) = bought {
            let sold_asset = stake.map_or(Asset::Ether, |(asset, _)| asset);
            open_attacks.extend(self.price_manipulations(lab, &small_trade, bought_asset, sold_asset));
        }
        if let Some((asset, amount)) = stake
            && has_effect(self.run.last())
        {
            let entered = then(&self.scenario, &[small_trade]);
            let with_detours = detours(lab, &entered, asset);
            let prepared = self.with_reserves(lab, &call).or_else(|| self.sandwich(lab, &call, asset, amount));
            for scenario in [entered].into_iter().chain(prepared).chain(with_detours) {
                open_attacks.push(OpenAttack { scenario, contract: lab.subject.id, asset });
            }
        }
        open_attacks.into_iter().filter_map(|attack| attack.close(lab, self.attacker)).collect()
    }

    /// The asset that the last call's sender pays, and how much. A price that is rounded down to nothing is still a
    /// stake.
    fn stake_of_last_call(&self, lab: &mut Lab<'_>) -> Option<(Asset, U256)> {
        let record = self.run.last();
        let sender = record.transaction.sender;
        if let Some(stake) = spent(lab.runner.ledger(record), sender) {
            return Some(stake);
        }
        let transfer = Transfer::all(&record.outcome.logs).find(|transfer| transfer.from == sender)?;
        Some((transfer.asset, U256::ZERO))
    }

    /// A large trade on each contract that `call` consults, if `call` then pays more of the asset that it buys.
    fn price_manipulations(
        &self,
        lab: &mut Lab<'_>,
        call: &Transaction,
        bought: Asset,
        sold: Asset,
    ) -> Vec<OpenAttack> {
        let at_fair_price = self.instead(lab, std::slice::from_ref(call));
        let Some(fair_run) = lab.success(&at_fair_price, &[]) else { return Vec::new() };
        let mut attacks = Vec::new();
        for trade in moves(lab, self.attacker) {
            let market = callee(&lab.harness.calls, &trade);
            let is_consulted = fair_run.calls.iter().any(|node| node.depth > 0 && node.target == market);
            if !is_consulted {
                continue;
            }
            // The function may take either asset, so it is tried with a multiple of each reserve.
            for asset in [bought, sold] {
                let Some(reserve) = Term::holding(asset, market).value(&mut lab.runner, fair_run.last()) else {
                    continue;
                };
                let large_trade = sized(lab, &trade, reserve.saturating_mul(U256::from(PUSH)));
                let scenario = self.instead(lab, &[large_trade, call.clone()]);
                let Some(run) = lab.success(&scenario, &[]) else { continue };
                let manipulated_payout = lab.runner.ledger(run.last()).taken(bought, &[self.attacker]);
                let fair_payout = lab.runner.ledger(fair_run.last()).taken(bought, &[self.attacker]);
                if manipulated_payout <= fair_payout {
                    continue;
                }
                let trade_ledger = lab.runner.ledger(&run.records[scenario.last() - 1]);
                if let Some((staked_asset, _)) = spent(trade_ledger, self.attacker) {
                    attacks.push(OpenAttack { scenario, contract: trade.call.target, asset: staked_asset });
                }
            }
        }
        attacks
    }

    /// A trade in a market that first gets plenty of both tokens. The fuzzer's own reserves are mostly lopsided.
    fn with_reserves(&self, lab: &Lab<'_>, call: &Transaction) -> Option<Scenario> {
        let transfers = Vec::from_iter(Transfer::all(&self.run.last().outcome.logs));
        let sold = transfers.iter().find(|transfer| transfer.from == self.last().sender)?;
        let market = sold.to;
        let bought = transfers.iter().find(|transfer| transfer.from == market && transfer.asset != sold.asset)?;

        let reserve = UNIT * U256::from(RESERVE);
        let sold_reserve = donation(lab, sold.asset, (World::owner(), market), reserve)?;
        let bought_reserve = donation(lab, bought.asset, (World::owner(), market), reserve)?;
        let trade = sized(lab, call, reserve / U256::from(PRICE_MOVE));
        Some(self.instead(lab, &[sold_reserve, bought_reserve, trade]))
    }

    /// The attacker's smallest deposit and a donation of half of `amount`, before the first deposit of another account.
    fn sandwich(&self, lab: &mut Lab<'_>, deposit: &Transaction, asset: Asset, amount: U256) -> Option<Scenario> {
        let table = &lab.harness.calls;
        let gift = donation(lab, asset, (self.attacker, callee(table, deposit)), amount >> 1_usize)?;
        let smallest_deposit = sized(lab, deposit, U256::ONE);
        let victim_deposit = own(table, deposit, self.last().sender);

        // The vault must be empty, so an earlier call may move the asset only to fund the attacker.
        let mut calls = Vec::new();
        for record in &self.run.records[..self.scenario.last()] {
            let ledger = lab.runner.ledger(record);
            let funds_attacker = ledger.change(asset, self.attacker).is_positive();
            let moves_asset = ledger.entries().any(|(moved, ..)| moved == asset);
            if funds_attacker || !moves_asset {
                calls.push(record.transaction.clone());
            }
        }
        calls.extend([smallest_deposit, gift, victim_deposit]);
        Some(Scenario::new(self.scenario.start.clone(), calls))
    }
}

impl OpenAttack {
    /// Appends the best-paying exit until the attacker has a profit.
    fn close(self, lab: &mut Lab<'_>, attacker: Address) -> Option<Scenario> {
        let mut attack = self.scenario;
        let mut run = lab.success(&attack, &[])?;
        for _ in 0..MAX_EXITS {
            let position = Position::of(lab, &run, attacker, self.contract, self.asset);
            let best_exit = position.exits(lab, EnvStep::default()).pop()?;
            attack.calls.push(best_exit.call);
            if gain(lab, &attack).is_some() {
                return Some(attack);
            }
            run = lab.success(&attack, &[])?;
        }
        None
    }
}

fn with_shorter_waits(scenario: &Scenario) -> Scenario {
    let mut sooner = scenario.clone();
    for call in &mut sooner.calls {
        call.env.seconds = call.env.seconds.div_ceil(SOONER);
        call.env.blocks = call.env.blocks.div_ceil(SOONER);
    }
    sooner
}

/// One call by `sender` of each other function of the contract that has `function`.
fn calls_of_other_functions(lab: &Lab<'_>, sender: Address, function: CallId) -> Vec<Transaction> {
    let mut calls = moves(lab, sender);
    calls.retain(|other| other.call.target == function.target && other.call != function);
    calls
}

/// The open position followed by a call that uses the position without spending the asset, such as a loan or a
/// self-transfer.
fn detours(lab: &mut Lab<'_>, entered: &Scenario, asset: Asset) -> Vec<Scenario> {
    let Some(run) = lab.success(entered, &[]) else { return Vec::new() };
    let opening = &run.last().transaction;
    let position = Position::of(lab, &run, opening.sender, opening.call.target, asset);
    let mut scenarios = Vec::new();
    for call in calls_of_other_functions(lab, opening.sender, opening.call) {
        let Some(by_falling_amount) = position.forms(lab, call).into_iter().next() else { continue };
        let Some(detour_run) = by_falling_amount.iter().find_map(|variant| lab.after(&run, variant)) else { continue };
        let detour = detour_run.last();
        let spends_asset = lab.runner.ledger(detour).change(asset, opening.sender).is_negative();
        if spends_asset || !has_effect(detour) {
            continue;
        }
        scenarios.push(then(entered, std::slice::from_ref(&detour.transaction)));
        if scenarios.len() == MAX_DETOURS {
            break;
        }
    }
    scenarios
}
