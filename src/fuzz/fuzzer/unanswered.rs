//! An [`Unanswered`] call is one that might go on otherwise if somebody in it were a contract.

use super::context::Context;
use crate::{
    corpus::State,
    evm::{Failure, FailureKind, Observation},
    input::Transaction,
    world::is_actor,
};
use alloy_primitives::Address;
use std::sync::Arc;

/// A call in which a person without code is paid, called by a function, or asked for code.
#[derive(Debug)]
pub(super) struct Unanswered {
    /// The state before it.
    pub(super) state: Arc<State>,
    /// The call.
    pub(super) transaction: Transaction,
    /// The person.
    pub(super) person: Address,
    /// Whether it ends otherwise if the person has code.
    pub(super) wants_code: bool,
    /// How many of the same calls there were so far, with this one.
    pub(super) times: u64,
}

impl Context {
    /// Notes a call in which a person has no code.
    pub(super) fn note_codeless(
        &mut self,
        observation: &Observation,
        state: &Arc<State>,
        transaction: &Transaction,
        new_path: bool,
    ) {
        let is_person = |account: &&Address| is_actor(**account);
        let asked = observation.codeless.iter().find(is_person).copied();
        let called = |failure: &Failure| match failure.kind {
            FailureKind::CallOut { to, pays, may_act, .. } if pays || may_act => Some(to).filter(|to| is_person(&to)),
            _ => None,
        };
        let Some(person) = asked.or_else(|| observation.failures.iter().find_map(called)) else { return };
        // Nobody in a test is somebody else than its author says.
        let is_free = !self.session.harness.calls.has_handlers() && transaction.reaction.is_none();
        self.unanswered.note(transaction.call, new_path, |times| {
            is_free.then(|| {
                let (state, transaction) = (state.clone(), transaction.clone());
                Unanswered { state, transaction, person, wants_code: asked.is_some(), times }
            })
        });
    }
}
