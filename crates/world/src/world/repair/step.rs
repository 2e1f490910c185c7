//! A [`KnownCall`] is a call that succeeded, with all that is needed to repeat it elsewhere: its path, the storage that it used,
//! and the results to which later calls may refer. Each step links to the one before it, and holds no state.

use super::{
    path::Path,
    place::{Place, Variable, slot_hash},
};
use crate::input::{EnvStep, Transaction};
use alloy_primitives::{Address, U256, map::HashSet};
use bellwether_evm::evm::{
    CallTarget, Executor, FailureKind, Observation, Outcome, SlotAccess, Snapshot, UnchangedCode, formula::BALANCE_SLOT,
};
use std::sync::Arc;

/// The most writes and reads of a step. Heuristics.
pub(super) const MAX_WRITES: usize = 24;
const MAX_READS: usize = 128;
/// The most events of a step, and the most words of an event or a return value. Heuristic.
const MAX_WORDS: usize = 4;
/// The most steps that are looked back on. Heuristic.
const MAX_HISTORY: usize = 64;

#[derive(Debug)]
pub struct KnownCall {
    pub call: Transaction,
    previous: Option<Arc<KnownCall>>,
    /// `block.timestamp` during the call.
    pub timestamp: u64,
    pub path: Path,
    /// The slots that it changed, and the callee's balance if it changed that.
    pub writes: Vec<Place>,
    /// The slots that it wrote and left as they were. In another state it may change them.
    pub idle_writes: Vec<Place>,
    /// The hashes of the slots that it read.
    reads: Box<[u64]>,
    pub(super) results: Box<[(Origin, U256)]>,
}

/// Where a call left a word. The likeliest origin of an id comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    /// A key under which it wrote a variable, by depth.
    Key(Variable, u8),
    Returned(u8),
    /// A field of an event, by a part of the event's signature hash.
    Logged(u64, u8),
    Created,
    /// The value of a counter before it grew by one, such as the index of an element that was pushed.
    Counted(Variable),
}

impl KnownCall {
    /// The executor's last call, which kept its hash preimages and led from `before` to `after`.
    pub fn new(
        call: Transaction,
        previous: Option<Arc<Self>>,
        executor: &Executor,
        outcome: &Outcome,
        [before, after]: [&Snapshot; 2],
    ) -> Self {
        let observation = executor.observation();
        let mut writes = written_places(executor, before, after);
        let idle_writes = writes.extract_if(.., |place| place.value_in(before) == place.value_in(after)).collect();
        let mut results = Vec::new();
        let words = |bytes| <[u8]>::chunks_exact(bytes, 32).map(U256::from_be_slice);
        results.extend((0..).map(Origin::Returned).zip(words(&outcome.output)).take(MAX_WORDS));
        for log in outcome.logs.iter().rev().take(MAX_WORDS) {
            let mut fields = log.topics().iter().map(|topic| U256::from_be_bytes(topic.0)).chain(words(&log.data.data));
            let event = fields.next().unwrap_or_default().wrapping_to();
            results.extend((0..).map(|index| Origin::Logged(event, index)).zip(fields).take(MAX_WORDS));
        }
        for place in &writes {
            results.extend((0..).map(|depth| Origin::Key(place.variable, depth)).zip(place.keys.iter().copied()));
            let count = place.value_in(before);
            if count.wrapping_add(U256::ONE) == place.value_in(after) {
                results.push((Origin::Counted(place.variable), count));
            }
        }
        if !after.has_created_the_same(before) {
            let created = after.created().filter(|address| !before.has_code(*address));
            results.extend(created.take(MAX_WORDS).map(|address| (Origin::Created, address.into_word().into())));
        }
        Self {
            call,
            previous,
            timestamp: after.moment().timestamp,
            path: Path::of(&observation.branches),
            writes,
            idle_writes,
            reads: observation.reads.iter().take(MAX_READS).map(|read| slot_hash(*read)).collect(),
            results: results.into(),
        }
    }

    /// The same step on a new build, where it is `call` and follows `previous`.
    pub fn rebased(&self, call: Transaction, previous: Option<Arc<Self>>, unchanged: &UnchangedCode) -> Self {
        Self {
            call,
            previous,
            timestamp: self.timestamp,
            path: self.path.rebased(unchanged),
            writes: self.writes.clone(),
            idle_writes: self.idle_writes.clone(),
            reads: self.reads.clone(),
            results: self.results.clone(),
        }
    }

    /// This step and the latest ones before it, backwards.
    pub fn history(self: &Arc<Self>) -> impl Iterator<Item = &Arc<Self>> {
        std::iter::successors(Some(self), |step| step.previous.as_ref()).take(MAX_HISTORY)
    }

    /// The earlier steps whose writes this one depends on, directly or not, in order.
    pub fn causes(self: &Arc<Self>) -> Vec<Arc<Self>> {
        causes(self.history().skip(1), self.reads.to_vec(), |_| false)
    }

    /// Its call, after those of the earlier steps that it depends on, that pay ether or that wait.
    pub fn sequence(self: &Arc<Self>) -> Vec<Transaction> {
        let is_needed = |step: &Self| !step.call.value.is_zero() || step.call.env != EnvStep::default();
        let earlier = causes(self.history().skip(1), self.reads.to_vec(), is_needed);
        earlier.iter().chain([self]).map(|step| step.call.clone()).collect()
    }

    /// The causes of a call after this step, which read these slots.
    pub fn causes_of(self: &Arc<Self>, reads: &[SlotAccess]) -> Vec<Arc<Self>> {
        causes(self.history(), reads.iter().take(MAX_READS).map(|read| slot_hash(*read)).collect(), |_| false)
    }

    /// The words that it returned, logged or used as keys.
    pub fn results(&self) -> impl Iterator<Item = U256> {
        self.results.iter().map(|(_, word)| *word)
    }

    pub fn write_to(&self, variable: Variable) -> Option<&Place> {
        self.writes.iter().chain(&self.idle_writes).find(|place| place.variable == variable)
    }

    /// Its size in bytes, without its call's arguments.
    pub fn bytes(&self) -> u64 {
        let writes: usize = self
            .writes
            .iter()
            .chain(&self.idle_writes)
            .map(|place| size_of::<Place>() + 32 * place.keys.capacity())
            .sum();
        (size_of::<Self>() + self.path.bytes() + writes + size_of_val(&*self.reads) + size_of_val(&*self.results))
            as u64
    }
}

fn written_places(executor: &Executor, before: &Snapshot, after: &Snapshot) -> Vec<Place> {
    let (observation, mut places) = (executor.observation(), Vec::<Place>::new());
    for write in &observation.writes {
        let slot = SlotAccess { address: write.address, slot: write.slot };
        if places.iter().any(|known| known.slot == slot) {
            continue;
        }
        // A loop must leave room for the variables that are written after it.
        let place = Place::of(slot, &observation.preimages);
        if places.iter().filter(|known| known.variable == place.variable).count() < MAX_WORDS {
            places.push(place);
        }
        if places.len() == MAX_WRITES {
            break;
        }
    }
    if let Some(&CallTarget::Account(address, _)) = executor.last_call().map(|call| &call.target)
        && (before.balance(address) != after.balance(address) || has_paid_zero(observation, address))
    {
        places.push(Place::of(SlotAccess { address, slot: BALANCE_SLOT }, &[]));
    }
    places
}

fn has_paid_zero(observation: &Observation, payer: Address) -> bool {
    observation.failures.iter().any(|event| matches!(event.kind, FailureKind::CallOut { account, pays: false, speaks: false, .. } if account == payer))
}

fn causes<'a>(
    history: impl Iterator<Item = &'a Arc<KnownCall>>,
    reads: Vec<u64>,
    is_needed: fn(&KnownCall) -> bool,
) -> Vec<Arc<KnownCall>> {
    let (mut needed, mut causes) = (HashSet::<u64>::from_iter(reads), Vec::new());
    for earlier in history {
        if is_needed(earlier) || earlier.writes.iter().any(|place| needed.contains(&slot_hash(place.slot))) {
            needed.extend(&earlier.reads);
            causes.push(earlier.clone());
        }
    }
    causes.reverse();
    causes
}
