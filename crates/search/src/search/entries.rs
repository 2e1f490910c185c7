//! Finds writers of a mapping entry, by putting the wanted key into a call that wrote another entry of the same
//! mapping.

use super::{
    objective_search::ObjectiveSearch,
    runner::{Runner, RunnerParts},
    writers::Writer,
};
use alloy_primitives::{Address, U256, keccak256};
use bellwether_evm::evm::Preimage;
use bellwether_world::input::Transaction;

/// The most slots of a struct in a mapping. Heuristic.
const MAX_MEMBERS: u64 = 16;
/// The maximum number of functions to try for one entry. Heuristic.
const MAX_WRITERS: usize = 2;

impl<R: Runner> ObjectiveSearch<'_, R> {
    /// Calls that should write the mapping slot that `reader` reads, from functions not in `known`. `preimages` caches
    /// the reader's hashes for the next slot.
    pub(super) fn writers_of_entry(
        &mut self,
        reader: &Transaction,
        (account, slot): (Address, U256),
        known: &[Writer],
        preimages: &mut Option<Vec<Preimage>>,
    ) -> Vec<Writer> {
        if slot.bit_len() <= 64 || !self.has_budget() || !self.runner.uses("mapping-writers") {
            return Vec::new();
        }
        let preimages = preimages.get_or_insert_with(|| {
            self.search().budget.spend_transaction();
            self.runner.peek_preimages(&self.state.snapshot, reader)
        });
        let is_in = |entry: U256, slot: U256| slot.wrapping_sub(entry) < U256::from(MAX_MEMBERS);
        let Some(entry) =
            preimages.iter().find(|preimage| preimage.bytes.len() == 64 && is_in(preimage.hash.into(), slot))
        else {
            return Vec::new();
        };
        let (key, mapping) = (U256::from_be_slice(&entry.bytes[..32]), &entry.bytes[32..]);
        let entry_of = |key: U256| keccak256([&key.to_be_bytes::<32>()[..], mapping].concat()).into();

        let (calls, mut writers) = (self.calls(), Vec::<Writer>::new());
        let RunnerParts { search, generator, .. } = self.runner.parts();
        for (written, writer) in search.writers.examples(account) {
            let is_known = writers.iter().chain(known).any(|it| it.transaction.call == writer.transaction.call);
            if writers.len() == MAX_WRITERS || is_known {
                continue;
            }
            let mut changed = writer.clone();
            let words = writer.transaction.words(&calls);
            let mut keys = words.iter().filter(|(_, word)| is_in(entry_of(*word), written));
            if keys.any(|(field, _)| generator.set_word(&mut changed.transaction, field, key)) {
                writers.push(changed);
            }
        }
        writers
    }
}
