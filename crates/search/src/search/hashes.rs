//! Comparisons of hashes: where a hash decides a comparison, its preimage is replaced by that of the other operand.

use super::{objective_search::ObjectiveSearch, runner::Runner, variable::Assignment};
use alloy_primitives::U256;
use bellwether_world::{input::Transaction, world::repair::with_preimage};

impl<R: Runner> ObjectiveSearch<'_, R> {
    /// The assignment with the preimage of `to` in place of the preimage of `from`, where both are known.
    pub(super) fn same_hash(&mut self, assignment: &Assignment, from: U256, to: U256) -> Option<Assignment> {
        // A word that looks like a hash may have been computed by this sequence.
        let looks_hashed = |word: U256| word.bit_len() > 200;
        let known = &self.search().preimages.by_hash;
        if [to, from].into_iter().any(|word| looks_hashed(word) && !known.contains_key(&word)) {
            self.learn_preimages(&assignment.transaction);
        }
        let known = &self.search().preimages.by_hash;
        let (from, to) = (known.get(&from)?.clone(), known.get(&to)?.clone());
        let transaction = with_preimage(self.runner.parts().generator, &assignment.transaction, &from, &to)?;
        Some(Assignment { transaction, ..assignment.clone() })
    }

    /// Replays the sequence, the last transaction first, and records the preimages of its hashes.
    fn learn_preimages(&mut self, transaction: &Transaction) {
        let (mut here, mut call) = (self.state.clone(), transaction.clone());
        while self.has_budget() {
            self.search().budget.spend_transaction();
            let preimages = self.runner.peek_preimages(&here.snapshot, &call);
            self.search().preimages.learn(preimages);
            let Some((before, earlier)) = &here.from else { break };
            call = earlier.clone();
            here = before.clone();
        }
    }
}
