//! Imports another fuzzer's calls as sequences, mapping its sender and contract addresses to ours.

use super::foreign_call::ForeignCall;
use alloy_primitives::Address;
use bellwether_source::project::crytic::DEPLOYER;
use bellwether_world::{
    harness::Harness,
    input::{EnvStep, InstanceId, Sequence, Transaction, addresses_mut, generate::MAX_SECONDS},
    world::users,
};
use std::collections::{BTreeMap, BTreeSet};

/// Converts another fuzzer's calls to transactions in one contract's world. Unknown senders are mapped
/// deterministically to the world's accounts.
#[derive(Debug)]
pub struct Adoption<'a> {
    harness: &'a Harness,
    /// Our address for each foreign sender.
    sender_map: BTreeMap<Address, Address>,
}

/// An imported sequence and its fit. It belongs to the contract of the project that it fits best.
#[derive(Debug, Clone, PartialEq)]
pub struct Adopted {
    /// The sequence.
    pub sequence: Sequence,
    /// How well it fits.
    pub fit: Fit,
}

/// How well calls fit a world. Lower is better.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fit {
    /// Calls that no contract in the world accepts.
    pub left_out: usize,
    /// Calls to an address that has no instance.
    moved: usize,
    /// Calls to contracts other than the main one.
    beside: usize,
}

impl<'a> Adoption<'a> {
    /// Maps the foreign `senders` to the accounts of a harness.
    pub fn new(harness: &'a Harness, senders: &BTreeSet<Address>) -> Self {
        let here = harness.senders();
        let deployer =
            harness.setup.main().map(|deployment| deployment.sender).filter(|deployer| here.contains(deployer));
        let users: Vec<Address> = users().filter(|user| here.contains(user)).collect();
        let others = if users.is_empty() { here.clone() } else { users };
        let unknown = senders.iter().filter(|sender| !here.contains(sender));
        let mut in_turn = others.into_iter().cycle();
        let map_sender = |sender: &Address| {
            let deployer = deployer.filter(|_| *sender == DEPLOYER);
            Some((*sender, deployer.or_else(|| in_turn.next())?))
        };
        Self { harness, sender_map: unknown.filter_map(map_sender).collect() }
    }

    /// Converts calls to a sequence; `None` if no contract in this world accepts any of them.
    pub fn adopt(&self, calls: &[ForeignCall]) -> Option<Adopted> {
        let mut fit = Fit::default();
        let mut transactions = Vec::new();
        // The delay of a dropped call carries over to the next one.
        let mut waited = (0_u64, 0_u64);
        for call in calls {
            waited = (waited.0.saturating_add(call.seconds), waited.1.saturating_add(call.blocks));
            match self.transaction(call, &mut fit) {
                Some(transaction) => {
                    let env = self.step(std::mem::take(&mut waited));
                    transactions.push(Transaction { env, ..transaction });
                }
                None => fit.left_out += 1,
            }
        }
        let sequence = Sequence { setup: self.harness.setup.clone(), transactions };
        (!sequence.transactions.is_empty()).then_some(Adopted { sequence, fit })
    }

    fn transaction(&self, call: &ForeignCall, fit: &mut Fit) -> Option<Transaction> {
        let ForeignCall { sender, target, calldata, value, .. } = call;
        let calls = &self.harness.calls;
        let known = calls.at(*target);
        let takes = |id: &InstanceId| {
            let selector = calldata.first_chunk::<4>();
            selector.is_some_and(|selector| calls.instance(*id).interface.by_selector(*selector).is_some())
        };
        let ids = || (0..).map(InstanceId).take(calls.instances().len());
        let id = known.or_else(|| ids().find(takes)).unwrap_or(InstanceId::MAIN);
        let mut transaction = Transaction::decode(calldata, id, calls).ok()?;
        fit.moved += usize::from(known.is_none());
        fit.beside += usize::from(id != InstanceId::MAIN);
        for address in transaction.arguments.iter_mut().flat_map(addresses_mut) {
            let is_contract = *address == *target && known.is_none();
            *address = if is_contract { calls.instance(id).address } else { self.map_sender(*address) };
        }
        transaction.sender = self.map_sender(*sender);
        if calls.rules().bare.is_none() && calls.function(transaction.call).is_payable() {
            transaction.value = *value;
        }
        Some(transaction)
    }

    /// A valid time and block step, clamped to this world's limits.
    fn step(&self, (mut seconds, mut blocks): (u64, u64)) -> EnvStep {
        if let Some(most) = self.harness.calls.rules().bare {
            (seconds, blocks) = (seconds.min(most.seconds), blocks.min(most.blocks));
        }
        if seconds == 0 && blocks == 0 {
            return EnvStep::default();
        }
        let (seconds, blocks) = (seconds.clamp(1, MAX_SECONDS), blocks.clamp(1, MAX_SECONDS / EnvStep::BLOCK_TIME));
        EnvStep { seconds, blocks, ..EnvStep::default() }
    }

    fn map_sender(&self, address: Address) -> Address {
        self.sender_map.get(&address).copied().unwrap_or(address)
    }
}
