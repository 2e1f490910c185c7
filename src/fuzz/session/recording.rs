//! A [`Recording`] holds the calls that a test makes into the contracts under test, as plain transactions of another
//! harness: with the sender that was pranked, the ether that was sent and the time that was warped.

use crate::{
    evm::{CHEATCODE_ADDRESS, CallKind, CallNode, Moment, TEST_ADDRESS},
    harness::Harness,
    input::{EnvStep, InstanceId, Transaction},
};
use alloy_primitives::{Address, U256, keccak256};
use std::{collections::BTreeMap, sync::Arc};

/// A call of a test, and how it ended there.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct RecordedCall {
    pub(crate) transaction: Transaction,
    pub(crate) succeeded: bool,
}

/// The calls of one test contract, translated into the world of `to`.
pub(crate) struct Recording<'a> {
    to: &'a Harness,
    /// The instance of `to` for each address in the test's world.
    instances: BTreeMap<Address, InstanceId>,
    /// The block of the last recorded call.
    last: Moment,
    pub(crate) calls: Vec<RecordedCall>,
    /// Whether the test overwrote the contract's storage or code, or called as an account that cannot send transactions.
    /// What fails after that is no bug.
    pub(super) is_unrealistic: bool,
}

impl<'a> Recording<'a> {
    /// Instances of the same contract correspond in the order of their creation.
    pub(crate) fn new(suite: &Harness, to: &'a Harness, start: Moment) -> Self {
        let is_callable = |id: &InstanceId| to.calls.calls().iter().any(|call| call.target == *id);
        let mut free: Vec<_> = (0..to.calls.instances().len() as u16).map(InstanceId).filter(is_callable).collect();
        let is_own = to.suite().is_some_and(|own| Arc::ptr_eq(own, suite.compiled()));
        let instances = suite.as_set_up_world().contracts().into_iter().filter_map(|(address, contract)| {
            let fits = |id: &InstanceId| match is_own {
                true => to.calls.instance(*id).address == address,
                false => to.contract_of(*id) == Some(contract),
            };
            let at = free.iter().position(fits)?;
            Some((address, free.remove(at)))
        });
        Self { to, instances: instances.collect(), last: start, calls: Vec::new(), is_unrealistic: false }
    }

    /// Adds the calls in the call tree of a run that began in this block.
    pub(crate) fn add(&mut self, mut now: Moment, nodes: &[CallNode]) {
        // Whether each call is one of a contract under test, or inside of one.
        let mut is_inside = vec![false; nodes.len()];
        for (at, node) in nodes.iter().enumerate() {
            is_inside[at] = node.parent.is_some_and(|parent| is_inside[parent]);
            if node.target == CHEATCODE_ADDRESS {
                self.follow_cheatcode(node, &mut now);
            } else if let Some(&instance) = self.instances.get(&node.target).filter(|_| !is_inside[at]) {
                is_inside[at] = true;
                if matches!(node.kind, CallKind::Call | CallKind::Static) {
                    self.add_call(node, instance, now);
                }
            }
        }
    }

    fn follow_cheatcode(&mut self, node: &CallNode, now: &mut Moment) {
        let Some(word) = node.input.get(4..36).map(U256::from_be_slice) else { return };
        let is = |signature: &str| node.input.starts_with(&keccak256(signature)[..4]);
        if is("warp(uint256)") {
            now.timestamp = word.saturating_to();
        } else if is("roll(uint256)") {
            now.number = word.saturating_to();
        } else if is("store(address,bytes32,bytes32)") || is("etch(address,bytes)") {
            self.is_unrealistic |= self.instances.get(&Address::from_word(word.into())) == Some(&InstanceId::MAIN);
        }
    }

    fn add_call(&mut self, node: &CallNode, instance: InstanceId, now: Moment) {
        let calls = &self.to.calls;
        let Ok(mut transaction) = Transaction::decode(&node.input, instance, calls) else { return };
        let changes_state = calls.can_change_state(transaction.call);
        if node.caller.is_zero() || self.instances.contains_key(&node.caller) {
            self.is_unrealistic |= changes_state && node.success;
            return;
        }
        if !changes_state && self.calls.iter().any(|known| known.transaction.call == transaction.call) {
            return;
        }
        transaction.replace_arguments(calls, |word| {
            let instance = self.instances.get(&Address::from_word(word.into())).filter(|_| word.bit_len() <= 160)?;
            Some(calls.instance(*instance).address.into_word().into())
        });
        // A handler's address may be that of a contract under test in the other world.
        let is_taken = self.instances.values().any(|id| calls.instance(*id).address == node.caller);
        (transaction.sender, transaction.value) = (if is_taken { TEST_ADDRESS } else { node.caller }, node.value);
        let blocks = now.number.saturating_sub(self.last.number);
        let step = EnvStep::default().with_seconds(now.timestamp.saturating_sub(self.last.timestamp));
        transaction.env = if blocks > 0 { step.with_blocks(blocks) } else { step };
        if changes_state && node.success {
            self.last = now;
        }
        self.calls.push(RecordedCall { transaction, succeeded: node.success });
    }
}
