//! An [`Ordinary`] sequence is the start of each attack: a sampled sequence, reduced to the calls of honest users.

use super::{
    calls::{donation, moves, own, sized},
    effects::{callee, has_effect, is_plain, received, spent},
    funding::funding,
    lab::Lab,
};
use crate::experiment::{
    Asset,
    Intervention::{Insert, Replace},
    Run, Scenario, magnitude, map_accounts,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::CallKind;
use bellwether_world::{
    input::{EnvStep, Transaction},
    world::{World, users},
};

/// One token with 18 decimals.
pub(crate) const UNIT: U256 = U256::from_limbs([1_000_000_000_000_000_000, 0, 0, 0]);
/// The bit lengths of a realistic amount: more than dust, less than most of an account's funds. Heuristic.
const REAL_BITS: std::ops::RangeInclusive<usize> = 16..=67;

/// A sequence as honest users would run it, and an attacker who takes no part in it.
#[derive(Clone)]
pub(crate) struct Ordinary {
    pub(crate) scenario: Scenario,
    pub(crate) run: Run,
    pub(crate) attacker: Address,
}

impl Ordinary {
    /// The plain calls of the lab's sequence. Delays and parameter changes are dropped unless the last call needs them.
    pub(crate) fn of(lab: &mut Lab<'_>) -> Option<Self> {
        let (table, mut scenario) = (&lab.harness.calls, lab.scenario().filter(|_| lab.may_search)?);
        let last = scenario.calls.last().filter(|call| is_plain(table, call))?.sender;
        let [other, .., attacker] = Vec::from_iter(users().filter(|user| *user != last))[..] else { return None };
        scenario.calls.retain(|call| is_plain(table, call));
        scenario
            .calls
            .iter_mut()
            .for_each(|call| map_accounts(table, call, &|it| if it == attacker { other } else { it }));
        let mut ordinary = Self { run: lab.success(&scenario, &[])?, scenario, attacker };
        let at_once =
            ordinary.scenario.calls.iter().map(|call| Transaction { env: EnvStep::default(), ..call.clone() });
        ordinary.prefer(lab, at_once.collect());
        for drops_settings in [true, false] {
            let earlier = ordinary.run.records[..ordinary.scenario.last()].iter();
            let kept = earlier.filter(|it| has_effect(it) && !(drops_settings && lab.is_setting(it)));
            let calls = kept.map(|it| it.transaction.clone()).chain([ordinary.last().clone()]).collect();
            ordinary.prefer(lab, calls);
        }
        Some(ordinary)
    }

    /// Switches to realistic amounts if the last call moves a tiny or a huge amount.
    pub(crate) fn realistic(mut self, lab: &mut Lab<'_>) -> Self {
        let most = lab.runner.ledger(self.run.last()).entries().map(|entry| magnitude(entry.2)).max();
        if most.is_some_and(|most| !REAL_BITS.contains(&most.bit_len())) {
            let mut calls = resized(lab, &self.run);
            // The last call may take an id, or its sender's whole balance.
            if !self.prefer(lab, calls.clone()) {
                calls[self.scenario.last()] = self.last().clone();
                self.prefer(lab, calls);
            }
        }
        self
    }

    /// If the last call queries a contract in which earlier calls moved assets, rebuilds the sequence: only the
    /// necessary calls, realistic amounts, and a deposit that funds the payout. The fuzzer's own trades leave absurd
    /// prices and empty pools.
    pub(crate) fn with_liquidity(&self, lab: &mut Lab<'_>) -> Option<Self> {
        let table = &lab.harness.calls;
        self.run.records.iter().find(|record| {
            let call = &record.transaction;
            call.call.target != lab.subject.id
                && !lab.subject.is_of_other_token(call.call)
                && self.run.calls.iter().any(|it| it.kind == CallKind::Static && it.target == callee(table, call))
                && lab.moves_assets(record)
        })?;
        // The smallest amount needs no funds.
        let smallest = self.instead(lab, &[sized(lab, self.last(), U256::ONE)]);
        let base = if lab.success(&smallest, &[]).is_some() { smallest } else { self.scenario.clone() };
        let needed = base.minimized(|it| lab.success(it, &[]).is_some_and(|it| lab.moves_assets(it.last())));
        let run = lab.success(&needed, &[])?;
        let real = Scenario::new(needed.start, resized(lab, &run));
        let own = moves(lab, World::owner()).into_iter().filter(|it| it.call.target == lab.subject.id);
        let mut deposits = Vec::from_iter(own.map(|it| vec![sized(lab, &it, UNIT)]));
        for asset in table.deployed().map(|it| Asset::Erc20(it.1.address)).chain([Asset::Ether]) {
            deposits
                .extend(funding(lab, run.last(), (asset, UNIT), lab.subject.address, self.attacker).map(|it| vec![it]));
        }
        [Vec::new()].into_iter().chain(deposits).find_map(|deposit| {
            let scenario = lab.vary(&real, &[Insert(real.last(), deposit)]);
            let run = lab
                .success(&scenario, &[])
                .filter(|run| run.records.iter().all(|record| record.succeeded() && !lab.is_setting(record)))?;
            received(lab.runner.ledger(run.last()), self.last().sender)?;
            Some(Self { scenario, run, attacker: self.attacker })
        })
    }

    /// Funds the attacker so that it can copy the last sender's deposit. In a test's world, that takes tokens and an
    /// approval.
    pub(crate) fn funded(mut self, lab: &mut Lab<'_>) -> Self {
        if let Some(fundings) = self.fundings(lab) {
            let _ = fundings.into_iter().any(|calls| self.prefer(lab, calls));
        }
        self
    }

    /// Sequences in which the depositor sends the attacker as much as it deposits: on top of the deposit, or by
    /// splitting it in half.
    fn fundings(&self, lab: &mut Lab<'_>) -> Option<Vec<Vec<Transaction>>> {
        let (table, holder) = (&lab.harness.calls, self.last().sender);
        let (at, (asset, amount)) = self.run.records.iter().enumerate().rev().find_map(|(at, it)| {
            let is_own = it.transaction.sender == holder && it.transaction.call.target == lab.subject.id;
            let stake = is_own.then(|| spent(lab.runner.ledger(it), holder))??;
            (stake.0.token()? != lab.subject.address).then_some((at, stake))
        })?;
        let deposit = &self.scenario.calls[at];
        let copy = Replace(0, vec![own(table, deposit, self.attacker)]);
        if lab.success(&self.run.records[at].scenario(), &[copy]).is_some() {
            return None;
        }
        let spender = vec![lab.subject.address.into(), U256::MAX.into()];
        let approval = lab.call_of((self.attacker, asset.token()?), "approve(address,uint256)", spender)?;
        let shares = [(amount, deposit.clone()), (amount >> 1, sized(lab, deposit, amount >> 1))].into_iter().map(
            |(share, deposit)| {
                let calls = vec![donation(lab, asset, (holder, self.attacker), share)?, approval.clone(), deposit];
                Some(lab.vary(&self.scenario, &[Replace(at, calls)]).calls)
            },
        );
        shares.collect()
    }

    /// Switches to `calls` if the last one still succeeds with no less effect. Returns whether it did.
    fn prefer(&mut self, lab: &mut Lab<'_>, calls: Vec<Transaction>) -> bool {
        let other = Scenario::new(self.scenario.start.clone(), calls);
        let Some(run) = (other.calls != self.scenario.calls).then(|| lab.success(&other, &[])).flatten() else {
            return false;
        };
        let [was, is] = [&self.run, &run].map(|it| (lab.moves_assets(it.last()), has_effect(it.last())));
        if is >= was {
            (self.scenario, self.run) = (other, run);
        }
        is >= was
    }

    pub(crate) fn last(&self) -> &Transaction {
        &self.run.last().transaction
    }

    /// The scenario with other calls in the place of the last one.
    pub(super) fn instead(&self, lab: &Lab<'_>, calls: &[Transaction]) -> Scenario {
        lab.vary(&self.scenario, &[Replace(self.scenario.last(), calls.to_vec())])
    }

    /// The scenario with other calls before the last one.
    pub(super) fn behind(&self, lab: &Lab<'_>, calls: &[Transaction]) -> Scenario {
        lab.vary(&self.scenario, &[Insert(self.scenario.last(), calls.to_vec())])
    }
}

/// The calls of a run, with the amount set to one whole token in each call that moves assets.
fn resized(lab: &mut Lab<'_>, run: &Run) -> Vec<Transaction> {
    let calls = run.records.iter().map(|it| match lab.moves_assets(it) {
        true => sized(lab, &it.transaction, UNIT),
        false => it.transaction.clone(),
    });
    calls.collect()
}
