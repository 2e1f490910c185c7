//! Gives a slot the value that a branch needs. The search finds such values on forced states (HARVEY §V).

use super::{
    model::{Chain, MAX_SOLVED},
    writers::Demand,
};
use alloy_primitives::U256;
use bellwether_evm::evm::SlotAccess;
use bellwether_world::{
    input::Transaction,
    world::repair::{Goal, Path, Place, Renaming, solve_with_earlier, with_preimage},
};

impl Chain<'_, '_> {
    /// Appends writers that leave a word in a slot which `reader` reads, or that come nearest to it.
    pub(crate) fn store(&mut self, reader: &Transaction, slot: SlotAccess, word: U256) {
        let start = self.state.clone();
        if self.trace(&start, reader).is_none() {
            return;
        }
        let place = Place::of(slot, &self.executor.observation().preimages);
        let preimage = self.preimage_of(word);
        self.cx.feedbacks.examples.request(place.variable);
        let demand = Demand { place: &place, reader, distance: self.distance(&place, word) };
        let mut nearest = start.clone();
        let mut least = demand.distance;
        for attempt in 0..self.cx.tuning.writers_per_slot as u32 {
            self.state = start.clone();
            if !self.change(demand, attempt.min(self.cx.tuning.storage_depth.saturating_sub(1))) {
                continue;
            }
            if self.cx.session.settings.techniques.input_to_state
                && let Some(preimage) = &preimage
            {
                self.hash_in_last_write(&place, preimage);
            }
            self.solve_last_write(self.state.depth.saturating_sub(start.depth), &place, word);
            if self.distance(&place, word) < demand.distance {
                self.repeat_last_write(&place, word);
            }
            if self.distance(&place, word) < least {
                least = self.distance(&place, word);
                nearest = self.state.clone();
            }
            if least.is_zero() {
                break;
            }
        }
        self.state = nearest;
    }

    /// If the last step stored a hash of its arguments, repeats it with this preimage instead.
    fn hash_in_last_write(&mut self, place: &Place, wanted: &[u8]) -> Option<()> {
        let (before, last) = self.state.own_step()?;
        self.trace(&before, &last.call)?;
        let hashed = self.preimage_of(place.value_in(&self.state.snapshot))?;
        let call = with_preimage(&self.cx.generator, &last.call, &hashed, wanted)?;
        self.state = before;
        self.call(call, &Path::default(), &[]).ok()
    }

    /// The bytes from which the last run computed a hash.
    fn preimage_of(&self, hash: U256) -> Option<Vec<u8>> {
        let mut preimages = self.executor.observation().preimages.iter();
        preimages.find(|preimage| preimage.hash == hash.to_be_bytes::<32>()).map(|preimage| preimage.bytes.to_vec())
    }

    /// Solves the last `count` steps for the word. If that comes no nearer, the chain stays as it was.
    fn solve_last_write(&mut self, count: usize, place: &Place, word: U256) {
        let distance = self.distance(place, word);
        let Some((before, last)) = self.state.own_step() else { return };
        if distance.is_zero() {
            return;
        }
        let unsolved = std::mem::replace(&mut self.state, before);
        if let Some(solved) =
            solve_with_earlier(self, count.clamp(1, MAX_SOLVED) - 1, &last.call, Goal::Store(place.slot, word))
        {
            let _ = self.call(solved, &last.path, &[]);
        }
        if self.distance(place, word) >= distance {
            self.state = unsolved;
        }
    }

    /// A writer that brought the slot nearer once may do so again.
    fn repeat_last_write(&mut self, place: &Place, word: U256) {
        let Some((_, last)) = self.state.own_step() else { return };
        for _ in 0..self.cx.tuning.writer_repeats {
            let before = self.state.clone();
            let distance = self.distance(place, word);
            self.renaming = Renaming::default();
            // A step of less than a 64th would not arrive within the longest sequence.
            if distance.is_zero()
                || !self.repeat(&last)
                || self.distance(place, word) >= distance - (distance >> 6_usize)
            {
                self.state = before;
                return;
            }
        }
    }

    fn distance(&self, place: &Place, word: U256) -> U256 {
        place.value_in(&self.state.snapshot).abs_diff(word)
    }
}
