//! A [`Denial`] is a reverted call that a missing permission of an instance may explain: the instance made the call, or
//! it queried another instance before it reverted.

use crate::{input::InstanceId, world::plan::Plan};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CallKind, CallNode, Observation};
use std::collections::BTreeSet;

/// The most keys of one denial. Heuristic.
const MAX_KEYS: usize = 4;

pub(super) struct Denial {
    /// The call in which the revert began.
    pub(super) call: CallNode,
    /// The addresses of the instances that may lack a permission.
    pub(super) grantees: Vec<Address>,
    /// The instances that may grant it.
    pub(super) authorities: BTreeSet<InstanceId>,
    /// The hashes by which the transaction last looked something up, such as a role or a node.
    pub(super) keys: Vec<U256>,
}

impl Denial {
    /// The denial in the detailed observation of a reverted transaction.
    pub(super) fn of(seen: &Observation, plan: &Plan) -> Option<Self> {
        let nodes = seen.calls.nodes();
        let failed_last =
            |at: &usize| nodes.iter().rposition(|node| node.parent == Some(*at)).filter(|last| !nodes[*last].success);
        let failed = std::iter::successors(nodes.first().filter(|node| !node.success).map(|_| 0), failed_last);
        let at = failed.filter(|at| nodes[*at].kind == CallKind::Call).last()?;
        let call = nodes[at].clone();
        // Mocks and stubs have no permissions to grant.
        let contract =
            |address| plan.calls.at(address).filter(|id| plan.blueprints[usize::from(id.0)].contract().is_some());
        let queries = nodes[at + 1..].iter().filter(|it| it.target != call.target && it.logs.is_empty());
        let queries = queries.filter(|query| query.storage.iter().all(|access| access.stored.is_none()));
        let mut authorities = BTreeSet::from_iter(queries.filter_map(|query| contract(query.target)));
        let mut grantees = Vec::from_iter((!authorities.is_empty()).then_some(call.target));
        if contract(call.caller).is_some() && call.caller != call.target {
            authorities.insert(contract(call.target)?);
            grantees.insert(0, call.caller);
        }
        (!grantees.is_empty()).then(|| Self { call, grantees, authorities, keys: looked_up_keys(seen) })
    }
}

/// The hashes by which a transaction last looked something up.
pub(crate) fn looked_up_keys(seen: &Observation) -> Vec<U256> {
    let mut distinct = BTreeSet::new();
    let keys = seen.preimages.iter().rev().filter(|preimage| preimage.bytes.len() == 64);
    let keys = keys.map(|key| U256::from_be_slice(&key.bytes[..32]));
    keys.filter(|key| distinct.insert(*key) && !is_address(*key)).take(MAX_KEYS).collect()
}

/// Whether a word has the size of a contract's address.
fn is_address(word: U256) -> bool {
    (129..=160).contains(&word.bit_len())
}
