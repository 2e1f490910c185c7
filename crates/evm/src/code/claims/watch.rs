//! A [`SlotWatch`] holds a program's colliding slots and the instructions that may write them, for checking at run
//! time.

use super::owner::ProgramClaims;
use crate::code::layout::{Derivation, DerivationStep, MAX_STEPS};
use alloy_primitives::{U256, keccak256};

/// The largest offset from a hash at which a slot still counts as derived from it. Heuristic: arrays may be long, but
/// hashes are much further apart.
const MAX_DISTANCE: u32 = 1 << 20;
/// The most colliding slots whose array data slot is precomputed. Heuristic.
const MAX_ARRAYS: u64 = 64;

/// An inclusive range of slots.
pub(super) type SlotRange = (U256, U256);

/// A KECCAK256 result observed at run time or precomputed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HashedSlot {
    /// The hash.
    pub hash: U256,
    /// The last word of the preimage.
    pub parent: U256,
    /// Whether a key precedes that word.
    pub has_key: bool,
    /// Whether the hash is explicit in the source, rather than generated for a mapping or an array.
    pub by_hand: bool,
}

/// The slots and instructions to watch while a program runs.
#[derive(Debug, Default)]
pub struct SlotWatch {
    /// By pc: whether the SSTORE or TSTORE is watched.
    pub(super) sites: Vec<bool>,
    /// By pc: whether the KECCAK256 is explicit in the source.
    pub(super) by_hand: Vec<bool>,
    /// The colliding slots.
    pub(super) contested: Vec<SlotRange>,
    /// The colliding slots in transient storage.
    pub(super) transient: Vec<SlotRange>,
    /// The slots of variables whose data an explicit hash should not address.
    pub(super) roots: Vec<SlotRange>,
    /// The hashes of colliding slots, since the compiler may have constant-folded an array's data slot.
    pub(super) lists: Vec<HashedSlot>,
    /// The program's slot uses.
    pub(super) claims: ProgramClaims,
}

impl SlotWatch {
    /// The program's slot uses.
    pub fn claims(&self) -> &ProgramClaims {
        &self.claims
    }

    /// Whether the write at `pc` is watched.
    #[inline]
    pub fn looks_at(&self, pc: usize) -> bool {
        self.sites.get(pc).copied().unwrap_or(false)
    }

    /// Whether the hash at `pc` is explicit in the source.
    pub fn is_by_hand(&self, pc: usize) -> bool {
        self.by_hand.get(pc).copied().unwrap_or(false)
    }

    /// Whether any transient slots collide.
    pub fn looks_at_transient(&self) -> bool {
        !self.transient.is_empty()
    }

    /// Whether two uses collide at `slot`.
    pub fn is_contested(&self, slot: U256, is_transient: bool) -> bool {
        is_in(if is_transient { &self.transient } else { &self.contested }, slot)
    }

    /// Traces `slot` back through `hashes` to a watched slot. Also returns whether the last hash is explicit in the
    /// source.
    pub fn derive(&self, slot: U256, hashes: &[HashedSlot]) -> Option<(Derivation, bool)> {
        let is_root = |at, by_hand| is_in(&self.contested, at) || (by_hand && is_in(&self.roots, at));
        derivation_of(slot, hashes.iter().rev().chain(&self.lists), is_root)
    }

    /// Precomputes the data slots of dynamic arrays at the colliding slots.
    pub(super) fn precompute_array_slots(&mut self) {
        let of_range = |(first, last): &SlotRange| {
            let count = last.wrapping_sub(*first).saturating_to::<u64>().min(MAX_ARRAYS);
            let first = *first;
            (0..=count).map(move |at| first.wrapping_add(U256::from(at)))
        };
        let list = |parent: U256| HashedSlot {
            hash: U256::from_be_bytes(keccak256(parent.to_be_bytes::<32>()).0),
            parent,
            has_key: false,
            by_hand: false,
        };
        self.lists = self.contested.iter().flat_map(of_range).take(MAX_ARRAYS as usize).map(list).collect();
    }
}

/// Traces `slot` back through `hashes` to a slot that satisfies `is_root`. The flag, which is passed to `is_root` and
/// returned, is whether the last hash is explicit in the source.
pub fn derivation_of<'a>(
    slot: U256,
    hashes: impl Iterator<Item = &'a HashedSlot> + Clone,
    is_root: impl Fn(U256, bool) -> bool,
) -> Option<(Derivation, bool)> {
    let (mut at, mut steps, mut by_hand) = (slot, Vec::new(), None);
    while steps.len() < MAX_STEPS {
        let distance = |known: &HashedSlot| u32::try_from(at.wrapping_sub(known.hash)).ok();
        let leads_there = |known: &&HashedSlot| distance(known).is_some_and(|distance| distance < MAX_DISTANCE);
        let known = hashes.clone().find(leads_there)?;
        steps.push(DerivationStep { has_key: known.has_key, distance: distance(known)? });
        let last_by_hand = *by_hand.get_or_insert(known.by_hand);
        at = known.parent;
        if is_root(at, last_by_hand) {
            let mut derivation = Derivation { root: at, steps: [None; MAX_STEPS] };
            for (to, step) in derivation.steps.iter_mut().zip(steps.into_iter().rev()) {
                *to = Some(step);
            }
            return Some((derivation, last_by_hand));
        }
    }
    None
}

fn is_in(ranges: &[SlotRange], slot: U256) -> bool {
    ranges.iter().any(|(first, last)| (*first..=*last).contains(&slot))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hashed_slot_is_traced_to_its_root() {
        let word = U256::from::<u64>;
        let hashed = |hash: u64, parent: u64, has_key, by_hand| HashedSlot {
            hash: word(hash),
            parent: word(parent),
            has_key,
            by_hand,
        };
        let far = 1 << 30;
        let watch =
            SlotWatch { contested: vec![(word(3), word(4))], roots: vec![(word(7), word(7))], ..SlotWatch::default() };
        let hashes = [
            hashed(far, 4, true, false),
            hashed(2 * far, far + 5, false, false),
            hashed(3 * far, 7, true, true),
            hashed(4 * far, 7, true, false),
            hashed(5 * far, 9, true, true),
        ];
        let derived = |slot: u64| {
            let (derivation, by_hand) = watch.derive(word(slot), &hashes)?;
            let steps = derivation.steps.iter().flatten().map(|step| (step.has_key, step.distance));
            Some((derivation.root.to::<u64>(), steps.collect::<Vec<_>>(), by_hand))
        };
        assert_eq!(derived(far), Some((4, vec![(true, 0)], false)));
        assert_eq!(derived(2 * far + 1), Some((4, vec![(true, 5), (false, 1)], false)));
        assert_eq!(derived(3 * far), Some((7, vec![(true, 0)], true)));
        assert_eq!(derived(4 * far), None, "the compiler computes it");
        assert_eq!(derived(5 * far), None, "nobody else is there");
        assert_eq!(derived(far / 2), None);
        assert_eq!(derived(4), None);
    }
}
