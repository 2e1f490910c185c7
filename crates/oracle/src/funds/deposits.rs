//! [`Deposits`] notes the functions whose payments the search could not follow back to the holder.

use super::{
    base::{Base, HOLDER},
    history::Step,
};
use crate::{attack::Lab, experiment::magnitude};
use alloy_primitives::U256;
use bellwether_world::input::{CallId, takes_signature};
use std::collections::BTreeMap;

/// For each function that records a payment as the holder's claim, whether some cash-out has paid the holder after it.
#[derive(Debug, Default)]
pub(super) struct Deposits(pub(super) BTreeMap<CallId, bool>);

impl Deposits {
    pub(super) fn observe(&mut self, lab: &Lab<'_>, base: &Base) {
        let own = Vec::from_iter(base.history.steps_of(HOLDER).filter(|step| step.call.sender == HOLDER));
        // A call that gives up a claim for nothing may ask an operator or another chain to pay it.
        let is_request = |step: &Step| {
            step.debits
                && step.named.is_empty()
                && !step.is_payout_to(HOLDER)
                && step.spends(HOLDER).all(|asset| base.history.is_receipt(asset, HOLDER))
        };
        for (at, deposit) in own.iter().enumerate().filter(|(_, step)| step.is_payment() && !is_request(step)) {
            if base.pays_holder() {
                self.0.insert(deposit.call.call, true);
            } else if own[at + 1..].iter().any(|step| is_request(step))
                || is_recorded(base, deposit) && may_pay_out(lab)
            {
                self.0.entry(deposit.call.call).or_insert(false);
            }
        }
    }
}

/// Whether an entry holds a payment, less a small fee.
fn is_recorded(base: &Base, deposit: &Step) -> bool {
    deposit.spends(HOLDER).any(|asset| {
        let paid = magnitude(deposit.ledger.change(asset, HOLDER));
        let amounts = paid - paid / U256::from(10)..=paid;
        deposit.entries().any(|(contract, slot)| amounts.contains(&base.history.state.slot(contract, slot)))
    })
}

/// Whether the subject has paid somebody, or may do so against a signature.
fn may_pay_out(lab: &Lab<'_>) -> bool {
    let functions = &lab.harness.calls.instance(lab.subject.id).interface.functions;
    lab.roles.has_payout(lab.subject.id) || functions.iter().any(|function| takes_signature(&function.inputs))
}
