//! [`Leads`] are the transactions and states that the `answer`, `pay-in` and `withdraw` stages follow up.

use super::{
    callback_candidate::CallbackCandidate,
    feedback::{Facts, Feedback},
    rerun::Rerun,
    unpaid::UnpaidCall,
    withdrawals::Withdrawals,
};
use crate::{
    corpus::State,
    evm::{Failure, FailureKind, Unpaid},
    input::{CallTable, Transaction},
    world::is_actor,
};
use alloy_primitives::Address;
use std::sync::Arc;

#[derive(Default)]
pub(super) struct Leads {
    /// Transactions that call an EOA, to be rerun with a contract at its address.
    pub(super) callback_candidates: Rerun<CallbackCandidate>,
    /// Transactions in which a contract lacks ether, to be rerun after a deposit.
    pub(super) unpaid: Rerun<UnpaidCall>,
    /// The ether deposits and withdrawals seen so far.
    pub(super) withdrawals: Withdrawals,
}

impl Feedback for Leads {
    fn observe(&mut self, facts: &Facts<'_>) {
        let Facts { session, executor, state, transaction, max_depth, novelty, .. } = *facts;
        let (calls, observation) = (&session.harness.calls, facts.observation());
        self.record_codeless(facts);
        self.record_unpaid(observation.unpaid, state, transaction, calls, max_depth, novelty.new_path);
        if facts.succeeded() {
            let balances = || [state.snapshot.balance(transaction.sender), executor.balance_after(transaction.sender)];
            self.withdrawals.record(transaction, observation, novelty.new_path, calls, balances);
        }
    }
}

impl Leads {
    /// Drops the waiting leads, which keep their states alive.
    pub(super) fn clear(&mut self) {
        self.callback_candidates.take();
        self.unpaid.take();
        self.withdrawals.take();
    }

    /// Records a transaction that calls an EOA or checks its code.
    fn record_codeless(&mut self, facts: &Facts<'_>) {
        let Facts { session, state, transaction, novelty, .. } = *facts;
        let observation = facts.observation();
        let is_eoa = |account: &&Address| is_actor(**account);
        let asked = observation.codeless.iter().find(is_eoa).copied();
        let called = |failure: &Failure| match failure.kind {
            FailureKind::CallOut { to, pays, may_act, .. } if pays || may_act => Some(to).filter(|to| is_eoa(&to)),
            _ => None,
        };
        let Some(actor) = asked.or_else(|| observation.failures.iter().find_map(called)) else { return };
        // A test's author chooses its senders, so no attacker acts there.
        let is_free = !session.harness.calls.has_handlers() && transaction.reaction.is_none();
        self.callback_candidates.record(transaction.call, novelty.new_path, |times| {
            is_free.then(|| {
                let (state, transaction) = (state.clone(), transaction.clone());
                CallbackCandidate { state, transaction, actor, wants_code: asked.is_some(), times }
            })
        });
    }

    /// Records a transaction in which a contract lacked ether.
    pub(super) fn record_unpaid(
        &mut self,
        unpaid: Option<Unpaid>,
        state: &Arc<State>,
        transaction: &Transaction,
        calls: &CallTable,
        max_depth: usize,
        new_path: bool,
    ) {
        let Some(unpaid) = unpaid else { return };
        // A test's author chooses its senders, so no depositor is added there.
        let is_free = calls.rules().bare.is_none() && state.depth + 1 < max_depth;
        self.unpaid.record(transaction.call, new_path, |_| {
            is_free.then(|| UnpaidCall { state: state.clone(), transaction: transaction.clone(), unpaid })
        });
    }
}
