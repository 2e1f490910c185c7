//! Removes or replaces one call of a sequence, and repairs the later ones.

use super::{operation::repair, path::Path, renaming::Renaming, repairer::Repairer, runner::Runner, step::KnownCall};
use crate::input::Transaction;
use std::sync::Arc;

impl Repairer<'_> {
    /// The calls with `replacement`, or nothing, at `index`. `None` if the last one cannot be repaired.
    pub fn replace(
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
        let mut repaired = calls[..index].to_vec();
        let mut renaming = Renaming::default();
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
        let path = if !succeeded && let Some(end) = branches.iter().rposition(|branch| branch.in_source) {
            Path::up_to(branches, end)
        } else {
            step.path.clone()
        };
        self.append((step.clone(), state));
        Some((step, path))
    }
}
