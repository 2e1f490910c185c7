//! Creates the main instance through a factory of the build, as needed when its constructor calls its deployer.

use super::{
    action::Action,
    blueprint::minimal_proxy_of,
    clones::implementation_of,
    draft::{Draft, Prepared},
};
use crate::input::Transaction;
use alloy_primitives::Address;
use bellwether_evm::{code::Stage, evm::Snapshot};

/// Attempts for each function of a factory, each with other arguments. Heuristic.
const TRIES: usize = 64;

/// The nesting of the calls that a factory may need first, such as the registration of its caller. Heuristic.
const ENABLER_DEPTH: u32 = 2;

impl Draft<'_> {
    /// The calls with which the factory creates the main instance. Default arguments are repaired; then arguments are
    /// drawn at random.
    pub(super) fn create_main(&mut self, state: &Snapshot) -> Option<Prepared> {
        let mut functions = self.generator.calls.state_changing().to_vec();
        functions.retain(|call| call.target == self.dependencies.factory());
        let plain: Vec<Transaction> = functions.iter().map(|call| self.plain_call(*call)).collect();
        for call in &plain {
            if let Some((call, after)) = self.repair(call, state)
                && self.locate_main(state, &after)
            {
                return Some(Prepared { calls: vec![call], state: after });
            }
        }
        // Stored sequences rely on the instances of the declared world, which another way of deploying would renumber.
        if self.dependencies.creator.is_some() {
            for call in &plain {
                if let Some(prepared) = self.unblock(call, &[], ENABLER_DEPTH, state)
                    && self.locate_main(state, &prepared.state)
                {
                    return Some(prepared);
                }
            }
        }
        functions.iter().cycle().take((TRIES - 1) * functions.len()).find_map(|function| {
            let call = self.generator.transaction(&mut self.rng, *function);
            let (_, after) = self.act(Action::Call(&call), state);
            self.locate_main(state, &after).then(|| Prepared { calls: vec![call], state: after })
        })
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
