//! A [`Blocked`] call says where it stopped, and which storage has to change for it.

use super::{fix::Obstacle, guard::GuardId, place::Place};
use crate::{
    input::{Field, Transaction},
    world::actors::is_actor,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Observation, SlotAccess, Snapshot, formula::BALANCE_SLOT};

/// The number of reads, from the last one, among which a guard's storage is sought. Heuristic.
const MAX_READS: usize = 48;
/// The number of reads that a blocked call reports. Heuristic.
const LAST_READS: usize = 3;
/// A guard that lies more branches before a revert does not explain it. Heuristic.
const MAX_GAP: usize = 8;

/// A call that did not get to the end of its path.
#[derive(Debug)]
pub struct Blocked {
    /// The variant that got furthest.
    pub call: Transaction,
    /// The guard that stopped it, and its branch distance.
    pub guard: Option<GuardId>,
    pub distance: U256,
    /// The words that the guard compared.
    pub operands: Vec<U256>,
    /// The number of branches of its run.
    pub length: u64,
    /// The number of its storage reads and writes.
    accesses: usize,
    /// The last account without code that it called.
    pub codeless: Option<Address>,
    /// The places with an account that may have to be a contract, such as the implementation of a clone.
    pub(super) stored_accounts: Vec<Place>,
    /// The storage that has to change.
    pub places: Vec<Place>,
    /// The storage that it read last, which may decide an alternative such as `a` in `a || b`.
    pub last_reads: Vec<Place>,
    /// The fields that chose the storage which has to change.
    pub keys: Vec<Field>,
}

impl Blocked {
    /// A call that has not run.
    pub(super) fn new(call: Transaction) -> Self {
        Self {
            call,
            guard: None,
            distance: U256::MAX,
            operands: Vec::new(),
            length: 0,
            accesses: 0,
            codeless: None,
            stored_accounts: Vec::new(),
            places: Vec::new(),
            last_reads: Vec::new(),
            keys: Vec::new(),
        }
    }

    /// Whether it came nearer to passing the same guard, or got to a later one.
    pub fn is_further_than(&self, other: &Self) -> bool {
        if self.guard == other.guard { self.distance < other.distance } else { self.progress() > other.progress() }
    }

    /// Whether it came an eighth nearer to passing the same guard.
    pub(super) fn is_much_nearer_than(&self, other: &Self) -> bool {
        self.guard == other.guard && self.distance < other.distance - (other.distance >> 3_usize)
    }

    /// Building a revert's message can take more branches than the code after the check, so storage counts first.
    pub(super) fn progress(&self) -> (usize, u64) {
        (self.accesses, self.length)
    }

    pub(super) fn describe(&mut self, obstacles: &[Obstacle], observation: &Observation, state: &Snapshot) {
        self.length = observation.length;
        self.accesses = observation.reads.len() + observation.writes.len();
        self.codeless = observation.codeless.last().copied();
        self.guard = obstacles.first().map(|obstacle| obstacle.id);
        let branch = obstacles.first().and_then(|obstacle| obstacle.branch);
        self.distance = branch.map_or(U256::MAX, |(_, branch)| branch.cost());
        self.operands = branch.iter().flat_map(|(_, branch)| [branch.left, branch.right]).collect();
        self.places = match (observation.unpaid, obstacles.iter().find(|obstacle| !obstacle.places.is_empty())) {
            (Some(unpaid), _) => vec![Place::of(SlotAccess { address: unpaid.payer, slot: BALANCE_SLOT }, &[])],
            (None, Some(obstacle)) => obstacle.places.clone(),
            (None, None) => Vec::new(),
        };
        let is_explained = branch.is_some_and(|(index, _)| index + MAX_GAP >= observation.branches.len());
        let needs_code = |account: Address| match self.codeless {
            Some(codeless) => account == codeless && !account.is_zero(),
            None => !is_explained && is_actor(account),
        };
        self.stored_accounts.clear();
        if self.codeless.is_some() || !is_explained {
            self.stored_accounts.extend(
                last_reads(observation)
                    .filter(|place| {
                        place.keys.is_empty() && needs_code(Address::from_word(place.value_in(state).into()))
                    })
                    .take(LAST_READS),
            );
        }
        self.last_reads = last_reads(observation).take(LAST_READS).collect();
        self.keys = obstacles.first().map(|obstacle| obstacle.guard.keys.clone()).unwrap_or_default();
    }
}

pub(super) fn last_reads(observation: &Observation) -> impl Iterator<Item = Place> {
    observation.reads.iter().rev().take(MAX_READS).map(|read| Place::of(*read, &observation.preimages))
}
