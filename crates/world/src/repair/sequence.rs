//! A [`SequenceRepair`] removes or replaces one call of a sequence and repairs the later ones, without a fuzzer. The same
//! request always has the same result, which the shrinker relies on.

use super::{operation::repair, path::Path, renaming::Renaming, repairer::Repairer, runner::Runner, step::KnownCall};
use crate::{
    harness::Harness,
    input::{Generator, Sequence, Setup, Transaction},
};
use bellwether_evm::evm::Snapshot;
use bellwether_fork::budget::{Interrupted, catch};
use std::sync::Arc;

/// Keeps the state after the last setup, which may take longer than all calls.
#[derive(Debug, Clone, Default)]
pub struct SequenceRepair(Option<(Setup, Snapshot)>);

impl SequenceRepair {
    /// The sequence with `replacement`, or nothing, for the call at `index`. A later call that cannot be repaired is
    /// left out; `None` if that is the last one.
    ///
    /// # Errors
    ///
    /// If the thread's budget ends.
    pub fn replace(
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

impl Repairer<'_> {
    fn replace(
        &mut self,
        calls: &[Transaction],
        index: usize,
        mut replacement: Option<Transaction>,
    ) -> Option<Vec<Transaction>> {
        for call in &calls[..index] {
            self.make(call)?;
        }
        let start = self.position();
        let originals: Vec<_> = calls[index..].iter().map(|call| self.make(call)).collect::<Option<_>>()?;
        self.go_to(start);
        let (mut repaired, mut renaming) = (calls[..index].to_vec(), Renaming::default());
        for (at, (original, path)) in originals.iter().enumerate().skip(usize::from(replacement.is_none())) {
            let renamed = || renaming.call_of(original, self.state.moment().timestamp, self.generator, &self.guards);
            let call = replacement.take().unwrap_or_else(renamed);
            match repair(self, call, path, &[]) {
                Ok((step, state)) => {
                    renaming.learn(original, &step, self.generator, &self.guards);
                    repaired.push(step.call.clone());
                    self.append((step, state));
                }
                Err(_) if at + 1 == originals.len() => return None,
                Err(_) => {}
            }
        }
        Some(repaired)
    }

    /// Makes a call as it is. The path of one that reverts ends at its last branch in the source.
    fn make(&mut self, call: &Transaction) -> Option<(Arc<KnownCall>, Path)> {
        let (succeeded, (step, state)) = self.run(call)?;
        let branches = &self.executor.observation().branches;
        let end = branches.iter().rposition(|branch| branch.in_source).filter(|_| !succeeded);
        let path = end.map_or_else(|| step.path.clone(), |end| Path::up_to(branches, end));
        self.append((step.clone(), state));
        Some((step, path))
    }
}
