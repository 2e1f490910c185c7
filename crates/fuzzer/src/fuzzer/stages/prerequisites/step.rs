//! A [`PrerequisiteCall`] is a call that the search has run, with what later calls can take from it.

use crate::fuzzer::{budget::TransactionBudget, context::Context};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Observation, Snapshot, Status};
use bellwether_search::corpus::PrefixHash;
use bellwether_world::{input::Transaction, world::is_actor};
use std::sync::Arc;

/// The gas that counts as one more run. Heuristic.
const GAS_PER_RUN: u64 = 500_000;
/// The most slots of a struct in a mapping, and the most nested mappings. Heuristics.
const MAX_MEMBERS: u64 = 32;
const MAX_NESTING: usize = 4;
/// The most reads or writes of one call that are traced back to their variables. Heuristic.
pub(super) const MAX_SLOTS: usize = 48;

/// Consecutive steps from the root.
pub(super) type Path = Vec<Arc<PrerequisiteCall>>;

pub(super) struct PrerequisiteCall {
    pub(super) call: Transaction,
    pub(super) succeeded: bool,
    /// The first word of its output.
    returned: Option<U256>,
    /// The slots that it changed.
    pub(super) writes: Vec<Slot>,
    /// The contracts that called an actor. An actor is the target of a default call, so these may forward calls.
    pub(super) forwarders: Vec<Address>,
    /// The hash of the calls up to this one.
    pub(super) hash: PrefixHash,
    after: Snapshot,
}

impl PrerequisiteCall {
    /// The words by which later calls may refer to its effect: its result, and the keys that it wrote under.
    pub(super) fn ids(&self) -> impl Iterator<Item = U256> {
        self.returned.into_iter().chain(self.writes.iter().flat_map(|write| write.keys.iter().copied()))
    }
}

/// A storage slot, traced back through the hashes of a run.
#[derive(Clone)]
pub(super) struct Slot {
    pub(super) account: Address,
    pub(super) slot: U256,
    /// The slot of the state variable that it belongs to.
    pub(super) variable: U256,
    /// Its word-sized mapping keys, the outermost first.
    pub(super) keys: Vec<U256>,
}

impl Slot {
    pub(super) fn of(account: Address, slot: U256, seen: &Observation) -> Self {
        let (mut variable, mut keys) = (slot, Vec::new());
        for _ in 0..MAX_NESTING {
            let hashed = seen
                .preimages
                .iter()
                .find(|preimage| variable.wrapping_sub(preimage.hash.into()) < U256::from(MAX_MEMBERS));
            let Some((key, parent)) = hashed.and_then(|hashed| hashed.bytes.split_last_chunk::<32>()) else { break };
            if key.len() == 32 {
                keys.insert(0, U256::from_be_slice(key));
            }
            variable = U256::from_be_bytes(*parent);
        }
        Self { account, slot, variable, keys }
    }

    pub(super) fn is(&self, other: &Self) -> bool {
        (self.account, self.slot) == (other.account, other.slot)
    }

    pub(super) fn shares_variable(&self, other: &Self) -> bool {
        (self.account, self.variable) == (other.account, other.variable)
    }
}

/// Runs calls without oracles.
pub(super) struct Runner<'a, 'b> {
    pub(super) cx: &'a mut Context,
    pub(super) executor: &'a mut Executor,
    pub(super) budget: &'a mut TransactionBudget<'b>,
    pub(super) root: &'a Snapshot,
    /// The runs so far. An expensive one counts as several.
    pub(super) cost: u64,
}

impl Runner<'_, '_> {
    /// Runs a call and appends it to a path. `None` if it could not run.
    pub(super) fn extend(&mut self, path: &mut Path, call: Transaction) -> Option<Arc<PrerequisiteCall>> {
        if self.budget.is_over() || path.len() > self.cx.max_depth || !self.cx.generator.allows(&call) {
            return None;
        }
        let (before, hash) = path.last().map_or((self.root, PrefixHash::default()), |it| (&it.after, it.hash));
        self.cx.cost.is_uncapped = true;
        let outcome = self.cx.peek_in_detail(self.executor, before, &call, self.budget);
        self.cx.cost.is_uncapped = false;
        let outcome = outcome?;
        self.cost += 1 + outcome.gas / GAS_PER_RUN;
        let (after, seen) = (self.executor.commit(), self.executor.observation());
        let changes = seen.writes.iter().filter(|write| before.differs_at(&after, [(write.address, write.slot)]));
        let step = Arc::new(PrerequisiteCall {
            succeeded: outcome.status == Status::Success,
            returned: outcome.output.get(..32).map(U256::from_be_slice),
            writes: changes.take(MAX_SLOTS).map(|change| Slot::of(change.address, change.slot, seen)).collect(),
            forwarders: seen
                .calls
                .nodes()
                .iter()
                .filter(|node| is_actor(node.target))
                .map(|node| node.caller)
                .collect(),
            hash: hash.then(&call),
            call,
            after,
        });
        path.push(step.clone());
        Some(step)
    }
}
