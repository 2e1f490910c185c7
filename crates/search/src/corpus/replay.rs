//! A [`ReplayQueue`] holds the sequences of an earlier build or run that are still to be replayed on this build, in
//! priority order. Shared prefixes, which are common, run only once.

use super::{inherited::InheritedCorpus, state::State};
use alloy_primitives::map::HashMap;
use bellwether_world::input::{
    BlockWords, CallId, CallbackAction, Deployment, Sequence, Setup, SetupStep, Transaction, Value, encode::encode,
};
use parking_lot::{Mutex, MutexGuard};
use std::{
    collections::VecDeque,
    hash::{DefaultHasher, Hasher},
    sync::{
        Arc,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
};

/// The number of transactions replayed before any other work. Heuristic. They come from the entries with the most
/// coverage, so the effect of an edit shows before the whole corpus has run.
const FIRST: u64 = 256;
/// The queue length beyond which sequences from other machines are dropped. Heuristic: twice a contract's stored
/// corpus.
const MAX_ADDED: usize = 2048;

/// The sequences to replay, and the states that replayed prefixes led to.
#[derive(Debug, Default)]
pub struct ReplayQueue {
    parts: Mutex<Parts>,
    /// The number of sequences left, read by fuzzers at every step.
    left: AtomicUsize,
    /// Transactions that were replayed.
    transactions: AtomicU64,
}

#[derive(Debug, Default)]
struct Parts {
    left: VecDeque<Arc<Sequence>>,
    /// The sequences that follow `left`.
    inherited: Option<InheritedCorpus>,
    /// Inherited sequences that added no coverage. They go last, and are not passed on to the next build.
    spare: VecDeque<Sequence>,
    /// The state after each prefix, by [`PrefixHash`].
    states: HashMap<u64, Arc<State>>,
}

impl Parts {
    fn convert_inherited(&mut self) {
        if let Some(inherited) = self.convert_essential() {
            self.spare.extend(inherited.spare());
        }
    }

    /// Moves the essential part of the inherited corpus to `left`, and returns the corpus for the rest.
    fn convert_essential(&mut self) -> Option<InheritedCorpus> {
        let inherited = self.inherited.take()?;
        self.left.extend(inherited.essential().map(Arc::new));
        Some(inherited)
    }

    fn len(&self) -> usize {
        self.left.len() + self.spare.len() + self.inherited.as_ref().map_or(0, InheritedCorpus::len)
    }
}

impl ReplayQueue {
    pub fn of(sequences: Vec<Sequence>) -> Self {
        let left = AtomicUsize::new(sequences.len());
        let parts = Mutex::new(Parts { left: sequences.into_iter().map(Arc::new).collect(), ..Parts::default() });
        Self { parts, left, transactions: AtomicU64::new(0) }
    }

    /// Appends the corpus of the last build.
    pub fn followed_by(self, inherited: InheritedCorpus) -> Self {
        self.lock().inherited = Some(inherited);
        self.record_remaining(&self.lock());
        self
    }

    /// The number of sequences left.
    pub fn len(&self) -> usize {
        self.left.load(Ordering::Relaxed)
    }

    /// Counts a replayed transaction.
    pub fn count(&self) {
        self.transactions.fetch_add(1, Ordering::Relaxed);
    }

    /// The number of transactions that were replayed.
    pub fn transactions(&self) -> u64 {
        self.transactions.load(Ordering::Relaxed)
    }

    /// Whether the rest of the queue may wait for other work.
    pub fn may_wait(&self) -> bool {
        self.transactions() >= FIRST
    }

    /// Whether the next sequence is one of those that go before the corpus of the last build.
    pub fn is_before_inherited(&self) -> bool {
        let parts = self.lock();
        parts.inherited.is_some() && !parts.left.is_empty()
    }

    /// The next sequence, if there is one.
    pub fn next(&self) -> Option<Sequence> {
        if self.is_empty() {
            return None;
        }
        let mut parts = self.lock();
        if parts.left.is_empty() {
            parts.convert_inherited();
        }
        let next = parts.left.pop_front().map(Arc::unwrap_or_clone).or_else(|| parts.spare.pop_front());
        self.record_remaining(&parts);
        next
    }

    /// Adds sequences from other machines, with findings at the front. The excess is dropped if they arrive faster than
    /// they run.
    pub fn add(&self, findings: Vec<Sequence>, entries: Vec<Sequence>) {
        let mut parts = self.lock();
        parts.convert_inherited();
        let room = MAX_ADDED.saturating_sub(parts.left.len());
        findings.into_iter().take(room).rev().for_each(|sequence| parts.left.push_front(Arc::new(sequence)));
        let room = MAX_ADDED.saturating_sub(parts.left.len());
        parts.left.extend(entries.into_iter().take(room).map(Arc::new));
        self.record_remaining(&parts);
    }

    /// Puts back a sequence that was not replayed to its end, as the next one.
    pub fn put_back(&self, sequence: Sequence) {
        let mut parts = self.lock();
        parts.left.push_front(Arc::new(sequence));
        self.record_remaining(&parts);
    }

    /// Whether no sequence is left. The count alone is enough, without the lock: it changes only under the lock, and a
    /// fuzzer sees at least its own writes, so the fuzzer that took the last sequence knows that it was the last.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The sequences left to replay, for the next build. Spare ones that are not converted yet are dropped.
    pub fn hand_over(&self) -> Vec<Arc<Sequence>> {
        let mut parts = self.lock();
        parts.convert_essential();
        self.record_remaining(&parts);
        parts.left.iter().cloned().collect()
    }

    /// Drops the spare sequences, and all states that the queue holds.
    pub fn drop_spare(&self) {
        let mut parts = self.lock();
        parts.convert_essential();
        parts.spare = VecDeque::new();
        parts.states = HashMap::default();
        self.record_remaining(&parts);
    }

    /// The state at the end of a prefix that was replayed already.
    pub fn state(&self, way: PrefixHash) -> Option<Arc<State>> {
        self.lock().states.get(&way.0).cloned()
    }

    /// Records the state that a prefix leads to, while sequences are left that can start from it; after that, only the
    /// corpus keeps states.
    pub fn record(&self, way: PrefixHash, state: &Arc<State>) {
        let mut parts = self.lock();
        if self.is_empty() {
            parts.states = HashMap::default();
        } else {
            parts.states.insert(way.0, state.clone());
        }
    }

    fn record_remaining(&self, parts: &Parts) {
        self.left.store(parts.len(), Ordering::Relaxed);
    }

    fn lock(&self) -> MutexGuard<'_, Parts> {
        self.parts.lock()
    }
}

/// The hash of a setup and the transactions after it. If two prefixes have the same hash, a sequence starts from the wrong
/// state, which is still a valid state to start from.
#[derive(Debug, Clone, Copy, Default)]
pub struct PrefixHash(pub u64);

impl PrefixHash {
    pub fn of(setup: &Setup) -> Self {
        setup.steps().iter().fold(Self(0), |way, step| match step {
            SetupStep::Deploy(deployment) => way.behind(deployment),
            SetupStep::Call(transaction) => way.then(transaction),
        })
    }

    /// The hash with one more deployment.
    fn behind(self, deployment: &Deployment) -> Self {
        let Deployment { instance, arguments, sender, value } = deployment;
        let numbers = [self.0, u64::from(instance.0)].map(u64::to_le_bytes);
        Self::hash(&[numbers.as_flattened(), sender.as_slice(), value.as_le_slice()], arguments)
    }

    /// The hash with one more transaction.
    pub fn then(self, transaction: &Transaction) -> Self {
        let Transaction { call, arguments, sender, value, env, at, gas_limit, callback } = transaction;
        let CallId { target, function } = *call;
        let called = u64::from(target.0) << 16 | u64::from(function.0);
        let BlockWords { prevrandao, base_fee, coinbase } = env.block;
        let is_set = [prevrandao.is_some(), base_fee.is_some(), coinbase.is_some(), env.is_batched].map(u8::from);
        let numbers = [self.0, called, env.seconds, env.blocks, base_fee.unwrap_or_default()].map(u64::to_le_bytes);
        let (prevrandao, coinbase) = (prevrandao.unwrap_or_default(), coinbase.unwrap_or_default());
        let words = [sender.as_slice(), value.as_le_slice(), prevrandao.as_le_slice(), coinbase.as_slice()].concat();
        let words = at.map_or(words.clone(), |at| [&words, at.as_slice()].concat());
        let hash = Self::hash(&[&is_set, numbers.as_flattened(), &words], arguments);
        let hash = gas_limit.map_or(hash, |gas| Self::hash(&[&hash.0.to_le_bytes(), &gas.to_le_bytes()], &[]));
        let Some(callback) = callback else { return hash };
        let (action, call) = match &callback.action {
            CallbackAction::Revert => (0_u8, None),
            CallbackAction::Repeat => (1, None),
            CallbackAction::Call(call) => (2, Some(call)),
            CallbackAction::Answer => (3, None),
            CallbackAction::BurnGas => (4, None),
            CallbackAction::Bomb => (5, None),
            CallbackAction::Return(_) => (6, None),
        };
        let mut answer = callback.answer.unwrap_or_default().to_le_bytes_vec();
        answer.extend(transaction.returned_words().into_iter().flatten().flat_map(|word| word.to_le_bytes::<32>()));
        let kind = [action, u8::from(callback.answer.is_some())];
        let reacting = Self::hash(&[&hash.0.to_le_bytes(), callback.account.as_slice(), &kind, &answer], &[]);
        call.map_or(reacting, |call| reacting.then(call))
    }

    /// For one function, arguments are equal if their encodings are.
    fn hash(parts: &[&[u8]], arguments: &[Value]) -> Self {
        let mut bytes = parts.concat();
        encode(arguments, &mut bytes);
        let mut hasher = DefaultHasher::new();
        hasher.write(&bytes);
        Self(hasher.finish())
    }
}
