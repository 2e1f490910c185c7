//! An attacker's [`Profit`]: its net gain of one asset at the expense of other accounts, as the ledger shows it.

use crate::{
    attack::{Lab, Sighting},
    evm::FailureKind,
    experiment::{Amount, Asset, Intervention, Ledger, Record, Run, Scenario, Transfer, magnitude},
    witness::Violation,
    world::is_actor,
};
use alloy_primitives::{Address, U256};

/// A payment to the sender of the last call.
#[derive(Debug, Clone, Copy)]
pub(super) struct Payout {
    pub(super) asset: Asset,
    pub(super) payer: Address,
    pub(super) attacker: Address,
}

/// A run in which the attacker ends with more of one asset and no less of any other.
#[derive(Debug)]
pub(super) struct Profit {
    pub(super) run: Run,
    pub(super) gain: U256,
    /// Whether the attacker paid something in on the way.
    pub(super) has_stake: bool,
}

impl Payout {
    /// The payment at the violation, if the ledger confirms it.
    pub(super) fn of(lab: &mut Lab<'_>, scenario: &Scenario, violation: &Violation) -> Option<Self> {
        let Sighting { run, failure } = lab.sighting(scenario, violation)?;
        let (token, payer) = match failure.kind {
            FailureKind::CallOut { account, .. } => (None, account),
            FailureKind::TokenMove { token, from, .. } => (Some(token), from),
            _ => return None,
        };
        let (attacker, ledger) = (run.last().transaction.sender, lab.runner.ledger(run.last()));
        let mut assets = ledger.entries().map(|(asset, ..)| asset);
        let asset = assets.find(|asset| asset.token() == token && ledger.change(*asset, attacker).is_positive())?;
        Some(Self { asset, payer, attacker })
    }

    /// The profit of the attacker's calls after interventions. Payouts of other functions than the last do not count,
    /// so that a theft is reported where it happens.
    pub(super) fn profit(
        self,
        lab: &mut Lab<'_>,
        scenario: &Scenario,
        interventions: &[Intervention],
    ) -> Option<Profit> {
        let run = lab.runner.run(&lab.vary(scenario, interventions)).filter(Run::succeeded)?;
        let (mut total, mut elsewhere, mut has_stake) = (Ledger::default(), Amount::ZERO, false);
        for record in run.records.iter().filter(|it| it.transaction.sender == self.attacker && it.succeeded()) {
            let (call, ledger) = (&record.transaction, lab.runner.ledger(record));
            // Minting at the token stands for buying it.
            let callee = call.at.unwrap_or(lab.harness.calls.instance(call.call.target).address);
            if callee != self.payer
                && ledger.entries().all(|(asset, _, it)| asset.token() == Some(callee) && it.is_positive())
            {
                // What the attacker buys for the payer is a cost, and so is what may reach it through another contract.
                let is_funded = |to: Address| to == self.payer || !is_actor(to) && record.after.has_code(to);
                let bought = ledger.entries().filter(|(asset, to, _)| *asset == self.asset && is_funded(*to));
                elsewhere += bought.map(|(.., amount)| amount).sum::<Amount>();
                continue;
            }
            total.merge(ledger);
            has_stake |= ledger.has_loss(&[self.attacker]) || self.is_paid_for(record);
            if call.call != run.last().transaction.call {
                elsewhere += ledger.change(self.asset, self.attacker).max(Amount::ZERO);
            }
        }
        let gain = total.taken(self.asset, &[self.attacker]).saturating_sub(magnitude(elsewhere));
        // A trade stays one if its price is zero, or is in a token that the ledger cannot read.
        let trades = run.records.iter().flat_map(|it| Transfer::all(&it.outcome.logs)).any(|paid| {
            let mut all = run.records.iter().flat_map(|it| Transfer::all(&it.outcome.logs));
            paid.from == self.attacker
                && paid.asset != self.asset
                && !all.any(|it| (it.asset, it.to) == (paid.asset, paid.from))
        });
        (!gain.is_zero() && !trades && !total.has_loss(&[self.attacker])).then_some(Profit { run, gain, has_stake })
    }

    /// What the payer received in each call of another account, by position.
    pub(super) fn deposits(self, lab: &mut Lab<'_>, run: &Run) -> Vec<(usize, U256)> {
        let others = run.records.iter().enumerate().filter(|(_, it)| it.transaction.sender != self.attacker);
        let received = others.map(|(at, record)| (at, lab.runner.ledger(record).change(self.asset, self.payer)));
        received.filter(|(_, amount)| amount.is_positive()).map(|(at, amount)| (at, magnitude(amount))).collect()
    }

    /// Whether the attacker pays ether or tokens in a call of its own, even if the call pays more back.
    pub(super) fn is_paid_for(self, record: &Record) -> bool {
        !record.transaction.value.is_zero()
            || Transfer::all(&record.outcome.logs).any(|it| it.from == self.attacker && !it.amount.is_zero())
    }
}
