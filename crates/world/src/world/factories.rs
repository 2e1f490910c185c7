//! Creates the main instance through a factory of the build, as needed when its constructor calls its deployer.

use super::{action::Action, blueprint::minimal_proxy_of, clones::implementation_of, draft::Draft};
use crate::input::{CallId, Transaction};
use alloy_primitives::Address;
use bellwether_evm::{
    code::Stage,
    evm::{Snapshot, Status},
};

/// Attempts for each function of a factory, each with other arguments. Heuristic.
const TRIES: usize = 64;

impl Draft<'_> {
    /// A call of the factory that creates the main instance, and the state after it. Default arguments are changed one
    /// at a time, for as long as the call gets further; then arguments are drawn at random.
    pub(super) fn create_main(&mut self, state: &Snapshot) -> Option<(Transaction, Snapshot)> {
        let table = self.generator.calls.clone();
        let functions: Vec<CallId> =
            table.state_changing().iter().copied().filter(|call| call.target == self.dependencies.factory()).collect();
        let plain: Vec<Transaction> = functions.iter().map(|call| self.plain_call(*call)).collect();
        let repaired = plain.iter().find_map(|call| {
            self.repair(&table.function(call.call).inputs, &call.arguments, |draft, arguments| {
                let call = Transaction { arguments, ..call.clone() };
                draft.creating(&call, state).map(|after| (call, after))
            })
        });
        if repaired.is_some() {
            return repaired;
        }
        functions.iter().cycle().take((TRIES - 1) * functions.len()).find_map(|call| {
            let call = self.generator.transaction(&mut self.rng, *call);
            self.creating(&call, state).map(|after| (call, after))
        })
    }

    /// The state after a call, if it creates the main instance.
    fn creating(&mut self, call: &Transaction, state: &Snapshot) -> Option<Snapshot> {
        let (outcome, after) = self.act(Action::Call(call), state);
        if outcome.status != Status::Success || after.has_created_the_same(state) {
            return None;
        }
        self.locate_main(state, &after).then_some(after)
    }

    /// Records the address of the main instance, if it was created between two states.
    pub(super) fn locate_main(&mut self, state: &Snapshot, after: &Snapshot) -> bool {
        let is_main = |at: &Address| {
            let code = after.code(*at);
            // A clone without arguments behaves like the contract itself.
            let cloned = implementation_of(&code).filter(|_| minimal_proxy_of(&code).is_none());
            let programs = self.programs.recognise(&cloned.map_or(code, |it| after.code(it)), Stage::Runtime);
            programs.iter().any(|id| self.programs.get(*id).contract == self.main)
        };
        let Some(address) = after.created().filter(|at| !state.has_code(*at)).find(is_main) else { return false };
        self.dependencies.created_at = Some(address);
        self.renew_calls();
        true
    }
}
