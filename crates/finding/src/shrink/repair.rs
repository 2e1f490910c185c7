//! A [`SequenceRepair`] removes or replaces one call of a sequence and repairs the later ones, without a fuzzer. The same
//! request always has the same result, which the shrinker relies on.

use bellwether_evm::evm::Snapshot;
use bellwether_fork::budget::{Interrupted, catch};
use bellwether_world::{
    harness::Harness,
    input::{Generator, Sequence, Setup, Transaction},
    world::repair::Repairer,
};

/// Keeps the state after the last setup, which may take longer than all calls.
#[derive(Debug, Clone, Default)]
pub(super) struct SequenceRepair(Option<(Setup, Snapshot)>);

impl SequenceRepair {
    /// The sequence with `replacement`, or nothing, for the call at `index`. A later call that cannot be repaired is
    /// left out; `None` if that is the last one.
    ///
    /// # Errors
    ///
    /// If the thread's budget ends.
    pub(super) fn replace(
        &mut self,
        harness: &Harness,
        sequence: &Sequence,
        index: usize,
        replacement: Option<Transaction>,
    ) -> Result<Option<Sequence>, Interrupted> {
        catch(|| {
            let mut executor = harness.executor();
            let known = self.0.take().filter(|(setup, _)| *setup == sequence.setup).map(|(_, state)| state);
            let state = known.or_else(|| harness.set_up(&mut executor, &sequence.setup, |_| {}).1)?;
            self.0 = Some((sequence.setup.clone(), state.clone()));
            let senders = Vec::from_iter(sequence.transactions.iter().map(|call| call.sender));
            let generator = Generator::new(harness.calls.clone(), senders.clone(), senders);
            let mut repairer = Repairer::new(&harness.world, &generator, &mut executor, state);
            let transactions = repairer.replace(&sequence.transactions, index, replacement)?;
            Some(Sequence { setup: sequence.setup.clone(), transactions })
        })
    }
}
