//! An attacker's [`Gain`] is the objective of the operators and the input of the gain judge. Only assets in the ledger
//! count, not internal balances.

use super::{
    Lab, Sighting,
    effects::{callee, dust, is_paid_for, received},
};
use crate::{
    experiment::{Amount, Asset, Intervention, Ledger, Record, Run, Scenario, Term, Transfer, magnitude},
    proof::Violation,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::FailureKind;
use bellwether_world::world::is_actor;

/// A run whose attacker has more of one asset, at the expense of others, and no less of any.
pub(crate) struct Gain {
    pub(crate) run: Run,
    pub(crate) asset: Asset,
    pub(crate) amount: U256,
    /// Whether the attacker made a payment during the run.
    pub(crate) has_stake: bool,
}

/// The last sender's gain of any asset.
pub(crate) fn gain(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Gain> {
    measure(lab, scenario, None)
}

fn measure(lab: &mut Lab<'_>, scenario: &Scenario, only: Option<Payout>) -> Option<Gain> {
    let (table, run) = (&lab.harness.calls, lab.runner.run(scenario).filter(Run::succeeded)?);
    let last = &run.last().transaction;
    let (attacker, payer) = only.map_or((last.sender, lab.subject.address), |it| (it.attacker, it.payer));
    let (mut total, mut costs, mut has_stake) = (Ledger::default(), Vec::new(), false);
    for record in run.records.iter().filter(|record| record.transaction.sender == attacker && record.succeeded()) {
        let (callee, ledger) = (callee(table, &record.transaction), lab.runner.ledger(record));
        // Minting directly on a token models a purchase. Tokens minted to a contract may reach the payer, so they count
        // as a cost.
        if callee != payer && ledger.entries().all(|entry| entry.0.token() == Some(callee) && entry.2.is_positive()) {
            costs.extend(
                ledger
                    .entries()
                    .filter(|entry| entry.1 == payer || !is_actor(entry.1) && record.after.has_code(entry.1)),
            );
            continue;
        }
        total.merge(ledger);
        has_stake |= ledger.has_loss(&[attacker]) || is_paid_for(record);
        if only.is_some() && record.transaction.call != last.call {
            costs.extend(ledger.entries().filter(|entry| entry.1 == attacker && entry.2.is_positive()));
        }
    }
    let asset = only.map(|it| it.asset).or_else(|| Some(received(&total, attacker)?.0))?;
    let cost: Amount = costs.iter().filter(|cost| cost.0 == asset).map(|cost| cost.2).sum();
    let amount = total.taken(asset, &[attacker]).saturating_sub(magnitude(cost));
    // A trade is not a gain, even if its price is zero or is paid in a token that the ledger cannot read.
    let transfers = || run.records.iter().flat_map(|record| Transfer::all(&record.outcome.logs));
    let is_price = |paid: Transfer| {
        paid.from == attacker
            && paid.asset != asset
            && !transfers().any(|transfer| (transfer.asset, transfer.to) == (paid.asset, attacker))
    };
    let is_gain = !amount.is_zero()
        && !total.has_loss(&[attacker])
        && !run.records.iter().any(|record| {
            Transfer::all(&record.outcome.logs).any(|it| is_price(it) && !is_empty_burn(lab, record, it))
        });
    is_gain.then_some(Gain { run, asset, amount, has_stake })
}

/// Whether the called contract logs a burn of its shares, by more than rounding, that leaves the holder's balance as it was.
fn is_empty_burn(lab: &mut Lab<'_>, record: &Record, Transfer { asset, from, to, amount }: Transfer) -> bool {
    let is_burn = to.is_zero() && asset == Asset::Erc20(callee(&lab.harness.calls, &record.transaction));
    let Some(balance) = crate::experiment::Query::balance(asset, from) else { return false };
    is_burn && amount > dust(U256::ZERO) && {
        let [had, has] =
            [Term::before(balance.clone()), Term::after(balance)].map(|it| it.value(&mut lab.runner, record));
        had.is_some() && had == has
    }
}

/// A payment to the sender of the last call.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Payout {
    pub(crate) asset: Asset,
    pub(crate) payer: Address,
    pub(crate) attacker: Address,
}

impl Payout {
    /// The payment at the violation, if the ledger confirms it.
    pub(crate) fn of(lab: &mut Lab<'_>, scenario: &Scenario, violation: &Violation) -> Option<Self> {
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

    /// The gain of this asset after interventions. Payouts of other functions than the last do not count, so that a theft is
    /// reported where it happens.
    pub(crate) fn gain(self, lab: &mut Lab<'_>, scenario: &Scenario, interventions: &[Intervention]) -> Option<Gain> {
        measure(lab, &lab.vary(scenario, interventions), Some(self))
    }

    /// The payer's receipts from other accounts' calls, as call index and amount.
    pub(crate) fn deposits(self, lab: &mut Lab<'_>, run: &Run) -> Vec<(usize, U256)> {
        let others = run.records.iter().enumerate().filter(|(_, it)| it.transaction.sender != self.attacker);
        let received = others.map(|(at, record)| (at, lab.runner.ledger(record).change(self.asset, self.payer)));
        received.filter(|(_, amount)| amount.is_positive()).map(|(at, amount)| (at, magnitude(amount))).collect()
    }
}
