//! An [`Entrance`] is a way to reach a violation. A deferred violation is triaged once for each, whatever the budget.

use bellwether_search::corpus::State;
use bellwether_world::{
    harness::Harness,
    input::{CallId, InstanceId, Transaction},
    world::is_deployer,
};

/// The entry point through which the last call reaches a violation. Shared code may be exploitable through only one of
/// its callers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Entrance {
    pub(super) call: CallId,
    pub(super) is_by_deployer: bool,
    /// Signs that the earlier steps need no assumption.
    pub(super) history: [bool; 5],
}

impl Entrance {
    pub(crate) fn of(last: &Transaction) -> Self {
        Self { call: last.call, is_by_deployer: is_deployer(last.sender), history: Default::default() }
    }

    /// Also tells histories apart, so that frequent invented counterexamples cannot crowd out a rare real one.
    pub(crate) fn after(harness: &Harness, state: &State, last: &Transaction) -> Self {
        let earlier = state.last_calls(state.depth);
        let history = [
            !state.is_impossible,
            *state.setup == harness.setup,
            state.setup.steps().len() == harness.setup.steps().len(),
            earlier.iter().all(|it| !is_deployer(it.sender)),
            earlier.iter().all(|it| it.call.target == InstanceId::MAIN && it.is_plain()),
        ];
        Self { history, ..Self::of(last) }
    }
}
