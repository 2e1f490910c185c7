//! Finds the [`Keys`] of a mapping's entries. A transaction's hash preimages give the path to each written
//! slot, and snapshots store these paths.

use super::{
    recorder::Recorder,
    snapshot::{Cleared, MappingChanges, MappingPath, Snapshot},
};
use crate::code::{Derivation, DerivationStep, ProgramId, Programs, Stage, entry_slot};
use alloy_primitives::{Address, Bytes, U256, map::HashMap};
use revm::{Journal, state::EvmState};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    rc::Rc,
};

/// The most hashes recorded per transaction. Heuristic.
const MAX_HASHES: usize = 1 << 20;
/// The deepest nesting of mappings and arrays followed.
const MAX_DEPTH: usize = 8;
/// The bit length of the largest offset from a hash to a slot derived from it.
const OFFSET_BITS: usize = 32;
/// Integers up to this bound are tried as constant keys.
const SMALL_KEYS: u64 = 32;
/// The most mappings whose constant keys are cached. Heuristic.
const MAX_CACHED: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Keys {
    /// The transaction's hashes, each with the range of its preimage in `inputs`. The shared buffer avoids an
    /// allocation per hash.
    preimages: BTreeMap<U256, Range<usize>>,
    inputs: Vec<u8>,
    /// The ranges of the observed writes that a `delete` made.
    pub(super) deletions: Vec<Range<usize>>,
    /// The writes of zero that the finished transaction has kept.
    kept: Vec<Cleared>,
}

impl Keys {
    pub(super) fn begin(&mut self) {
        self.preimages.clear();
        self.inputs.clear();
        self.deletions.clear();
        self.kept.clear();
    }

    /// Called when the outermost call succeeds.
    pub(super) fn finish(&mut self, recorder: &Recorder) {
        self.kept = self.cleared(recorder, 0..usize::MAX).collect();
    }

    /// The writes of zero into mappings, among this range of the observed writes, that were not rolled back.
    pub(super) fn cleared(&self, recorder: &Recorder, range: Range<usize>) -> impl Iterator<Item = Cleared> {
        recorder.kept.writes.iter().filter(move |at| range.contains(*at)).filter_map(|at| {
            let write = &recorder.observation.writes[*at];
            let is_cleared = write.value.is_zero()
                && is_hashed(write.slot)
                && self.parent(write.slot).is_none_or(|(_, key)| !key.is_empty());
            let is_deleted = || self.deletions.iter().any(|it| it.contains(at));
            is_cleared.then(|| Cleared { account: write.address, slot: write.slot, is_deleted: is_deleted() })
        })
    }

    pub(super) fn hashed(&mut self, hash: U256, input: &[u8]) {
        if input.len() >= 32 && self.preimages.len() < MAX_HASHES {
            self.preimages.entry(hash).or_insert_with(|| {
                self.inputs.extend_from_slice(input);
                self.inputs.len() - input.len()..self.inputs.len()
            });
        }
    }

    /// The entries that a transaction has cleared, and the paths of the slots that it has set, except `known` slots.
    pub(super) fn paths(&self, changes: &EvmState, known: impl Fn(U256) -> bool) -> MappingChanges {
        let slots = changes.values().flat_map(|account| &account.storage);
        let nonzero = slots.filter(|(_, it)| !it.present_value.is_zero()).map(|(slot, _)| *slot);
        let new = nonzero.chain(self.kept.iter().map(|it| it.slot)).filter(|slot| !known(*slot));
        MappingChanges {
            paths: new.filter_map(|slot| Some((slot, self.path(slot)?))).collect(),
            cleared: self.kept.clone(),
        }
    }

    /// The parent slot and the key from which a slot was hashed.
    fn parent(&self, slot: U256) -> Option<(U256, &[u8])> {
        let (key, parent) = self.inputs[below(&self.preimages, slot)?.clone()].split_last_chunk::<32>()?;
        Some((U256::from_be_bytes(*parent), key))
    }

    fn path(&self, mut slot: U256) -> Option<MappingPath> {
        let mut path = Vec::new();
        while let Some((parent, key)) = self.parent(slot).filter(|_| path.len() < MAX_DEPTH) {
            slot = parent;
            path.push((slot, Bytes::copy_from_slice(key)));
        }
        (!path.is_empty()).then(|| path.into())
    }

    /// The keys of the mapping at a slot, in order: those of its nonzero slots and of the `zero` ones.
    pub(super) fn of(
        &self,
        journal: &Journal<Snapshot>,
        recorder: &Recorder,
        account: Address,
        mapping: U256,
        zero: BTreeSet<U256>,
    ) -> Vec<Bytes> {
        let (state, loaded) = (&journal.database, journal.state.get(&account));
        let changed = loaded.into_iter().flat_map(|it| &it.storage).map(|(slot, it)| (*slot, it.present_value));
        let kept = state
            .storage_of(account)
            .filter(|(slot, _)| loaded.is_none_or(|loaded| !loaded.storage.contains_key(slot)));
        let (mut keys, mut unexplained) = (BTreeSet::new(), Vec::new());
        // The mapping that holds this one, if any.
        let mut outer: Option<U256> = None;
        let nonzero = changed.chain(kept).filter(|(slot, word)| !word.is_zero() && is_hashed(*slot));
        for slot in nonzero.map(|(slot, _)| slot).chain(zero) {
            let path = state.mapping_path(slot).cloned().or_else(|| self.path(slot));
            let path = path.as_deref().unwrap_or_default();
            match path.iter().position(|(parent, _)| *parent == mapping) {
                Some(at) => {
                    keys.insert(path[at].1.clone());
                    outer = outer.or(path.get(at + 1).filter(|(_, key)| key.len() == 32).map(|(parent, _)| *parent));
                }
                None => unexplained.extend(
                    Some(path.last().map_or(slot, |(root, _)| *root)).filter(|it| is_hashed(*it) && *it != mapping),
                ),
            }
        }
        // The optimizer can precompute the slots of an inner mapping only if its outer key is constant.
        if let Some(program) = recorder.program().filter(|_| !unexplained.is_empty())
            && outer.is_none_or(|outer| below(&constant_keys(&recorder.programs, program, outer), mapping).is_some())
        {
            let constant = constant_keys(&recorder.programs, program, mapping);
            keys.extend(unexplained.into_iter().filter_map(|slot| below(&constant, slot).cloned()));
        }
        Vec::from_iter(keys)
    }
}

/// Constant keys by the slots of their entries. The optimizer may have precomputed these hashes.
type ConstantKeys = Rc<BTreeMap<U256, Bytes>>;

/// The cache belongs to the thread, since each experiment has a new executor.
fn constant_keys(programs: &Programs, program: ProgramId, mapping: U256) -> ConstantKeys {
    thread_local! {
        /// By the hash of the creation code, and the mapping.
        static CACHE: RefCell<HashMap<(u64, U256), ConstantKeys>> = RefCell::default();
    }
    let stages =
        [Stage::Creation, Stage::Runtime].map(|it| programs.get(programs.id(programs.get(program).contract, it)));
    let compute = || {
        let written =
            stages.iter().flat_map(|stage| stage.constants()).chain(programs.annotations().literals.iter().flatten());
        let keys = written.copied().chain((0..=SMALL_KEYS).map(U256::from)).map(|key| key.to_be_bytes::<32>());
        Rc::new(keys.map(|key| (entry_slot(mapping, &key), key.into())).collect())
    };
    CACHE.with_borrow_mut(|cache| {
        if cache.len() >= MAX_CACHED {
            cache.clear();
        }
        cache.entry((stages[0].hash(), mapping)).or_insert_with(compute).clone()
    })
}

/// The slot of the state variable that contains `slot`, if it can be traced through the transaction's hashes.
pub(super) fn root_of(keys: Option<&Keys>, slot: U256) -> Option<U256> {
    let parent = |slot: &U256| keys?.parent(*slot).map(|(parent, _)| parent);
    std::iter::successors(Some(slot), parent).take(MAX_DEPTH).find(|slot| !is_hashed(*slot))
}

/// The hashes that lead to `slot`. The root is itself a hash if the optimizer precomputed it.
pub(super) fn derivation(keys: Option<&Keys>, slot: U256) -> Derivation {
    let mut found = Derivation { root: slot, steps: Default::default() };
    while let Some(keys) = keys
        && found.steps.contains(&None)
        && let Some((parent, key)) = keys.parent(found.root)
        && let Some((hash, _)) = keys.preimages.range(..=found.root).next_back()
    {
        found.steps.rotate_right(1);
        found.steps[0] =
            Some(DerivationStep { has_key: !key.is_empty(), distance: (found.root - *hash).saturating_to() });
        found.root = parent;
    }
    found
}

fn is_hashed(slot: U256) -> bool {
    slot.bit_len() > 2 * OFFSET_BITS
}

/// The entry of the nearest hash at or below `slot`, if the offset fits in `OFFSET_BITS`.
fn below<T>(hashes: &BTreeMap<U256, T>, slot: U256) -> Option<&T> {
    hashes.range(..=slot).next_back().filter(|(hash, _)| (slot - **hash).bit_len() <= OFFSET_BITS).map(|(_, it)| it)
}
