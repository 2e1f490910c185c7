//! Factories: contracts of the build that create the main instance, where it cannot be deployed by itself because its constructor
//! asks its deployer.

use super::{action::Action, blueprint::minimal_proxy_of, clones::implementation_of, draft::Draft};
use crate::{
    code::{Programs, Stage},
    compile::{Build, ContractId},
    evm::{Snapshot, Status},
    input::{CallId, InstanceId, Transaction, Type},
};
use alloy_primitives::{Address, U256};

/// How often each function of a factory is tried, each time with other words; chosen by hand.
const TRIES: usize = 64;
/// The numbers that replace a larger one, the first first: a half and a tenth with 18 decimals, and a percentage.
const SMALLER: [u64; 3] = [500_000_000_000_000_000, 100_000_000_000_000_000, 100];
/// Factories of one contract that are tried; chosen by hand.
pub(super) const MAX_FACTORIES: usize = 3;

/// The place of the factory among the instances.
pub(super) const FACTORY: InstanceId = InstanceId(1);

/// The contracts that hold the creation code of a contract, those with the fewest functions first.
pub(super) fn factories(build: &Build, programs: &Programs, main: ContractId) -> Vec<ContractId> {
    let created = programs.first_like(programs.id(main, Stage::Creation));
    let holds = |id: &ContractId| {
        *id != main
            && !build.is_wrapper(*id)
            && build.contract(*id).is_deployable()
            && !build.source(build.contract(*id).source).is_test
            && programs.embedded(programs.id(*id, Stage::Runtime)).contains(&created)
    };
    let mut found: Vec<ContractId> = build.contract_ids().filter(holds).collect();
    found.sort_by_key(|id| {
        (build.source(build.contract(*id).source).foreign, build.contract(*id).abi.functions().count())
    });
    found.truncate(MAX_FACTORIES);
    found
}

impl Draft<'_> {
    /// A call of the factory that creates the main instance, and the state after it. Plain arguments are changed one at a time, for as
    /// long as the call gets further; then arguments are drawn at random.
    pub(super) fn create_main(&mut self, state: &Snapshot) -> Option<(Transaction, Snapshot)> {
        let table = self.generator.calls.clone();
        let functions: Vec<CallId> =
            table.state_changing().iter().copied().filter(|call| call.target == FACTORY).collect();
        let plain: Vec<Transaction> = functions.iter().map(|call| self.plain_call(*call)).collect();
        if let Some(found) = plain.into_iter().find_map(|call| self.climb(call, state)) {
            return Some(found);
        }
        functions.iter().cycle().take((TRIES - 1) * functions.len()).find_map(|call| {
            let call = self.generator.transaction(&mut self.rng, *call);
            self.creating(&call, state).map(|after| (call, after))
        })
    }

    /// Makes one number of a call smaller at a time, and keeps each change after which more branches run.
    fn climb(&mut self, mut call: Transaction, state: &Snapshot) -> Option<(Transaction, Snapshot)> {
        let table = self.generator.calls.clone();
        let function = table.function(call.call);
        let mut candidates = vec![call.clone()];
        let (mut furthest, mut tries) = (0, 0..TRIES);
        while let Some((candidate, _)) = candidates.pop().zip(tries.next()) {
            if let Some(after) = self.creating(&candidate, state) {
                return Some((candidate, after));
            }
            if self.branches() <= furthest {
                continue;
            }
            (furthest, call) = (self.branches(), candidate);
            let numbers =
                call.words(&table).into_iter().filter(|(it, _)| matches!(it.leaf(function), Some(Type::Uint(_))));
            let numbers = Vec::from_iter(numbers.rev());
            candidates.clear();
            for smaller in SMALLER.map(U256::from).into_iter().rev() {
                for (field, _) in numbers.iter().filter(|(_, word)| smaller < *word) {
                    let mut changed = call.clone();
                    changed.set_word(function, field, smaller);
                    candidates.push(changed);
                }
            }
        }
        None
    }

    /// The state after a call, if it creates the main instance.
    fn creating(&mut self, call: &Transaction, state: &Snapshot) -> Option<Snapshot> {
        let (outcome, after) = self.act(Action::Call(call), state);
        if outcome.status != Status::Success || after.has_created_the_same(state) {
            return None;
        }
        let is_main = |at: &Address| {
            let code = after.code(*at);
            // A clone without arguments behaves like the contract itself.
            let cloned = implementation_of(&code).filter(|_| minimal_proxy_of(&code).is_none());
            let programs = self.programs.recognise(&cloned.map_or(code, |it| after.code(it)), Stage::Runtime);
            programs.iter().any(|id| self.programs.get(*id).contract == self.main)
        };
        self.companions.created_at = Some(after.created().filter(|at| !state.has_code(*at)).find(is_main)?);
        self.renew_calls();
        Some(after)
    }
}
