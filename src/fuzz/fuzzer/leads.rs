//! Records the transactions that the `answer` and `pay-in` stages rerun.

use super::{callback_candidate::CallbackCandidate, context::Context, unpaid::UnpaidCall};
use crate::{
    corpus::State,
    evm::{Failure, FailureKind, Observation, Unpaid},
    input::Transaction,
    world::is_actor,
};
use alloy_primitives::Address;
use std::sync::Arc;

impl Context {
    /// Records a transaction that calls an EOA or checks its code.
    pub(super) fn record_codeless(
        &mut self,
        observation: &Observation,
        state: &Arc<State>,
        transaction: &Transaction,
        new_path: bool,
    ) {
        let is_eoa = |account: &&Address| is_actor(**account);
        let asked = observation.codeless.iter().find(is_eoa).copied();
        let called = |failure: &Failure| match failure.kind {
            FailureKind::CallOut { to, pays, may_act, .. } if pays || may_act => Some(to).filter(|to| is_eoa(&to)),
            _ => None,
        };
        let Some(actor) = asked.or_else(|| observation.failures.iter().find_map(called)) else { return };
        // A test's author chooses its senders, so no attacker acts there.
        let is_free = !self.session.harness.calls.has_handlers() && transaction.reaction.is_none();
        self.callback_candidates.record(transaction.call, new_path, |times| {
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
        new_path: bool,
    ) {
        let Some(unpaid) = unpaid else { return };
        // A test's author chooses its senders, so no depositor is added there.
        let is_free = self.session.harness.calls.rules().bare.is_none() && state.depth + 1 < self.max_depth;
        self.unpaid.record(transaction.call, new_path, |_| {
            is_free.then(|| UnpaidCall { state: state.clone(), transaction: transaction.clone(), unpaid })
        });
    }
}
