//! Removes or replaces one call of a sequence, and repairs the later ones.

use super::{joint::repeat_as, path::Path, repairer::Repairer, runner::Runner, step::KnownCall};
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
        for (at, (original, path)) in originals.iter().enumerate().skip(usize::from(replacement.is_none())) {
            let now = self.point.state.moment().timestamp;
            let call = replacement
                .take()
                .unwrap_or_else(|| self.renaming.call_of(original, now, self.generator, &self.guards));
            if !repeat_as(self, original, call, path, &[]) && at + 1 == originals.len() {
                return None;
            }
        }
        Some(self.calls())
    }

    /// Makes a call as it is. The path of one that reverts ends at its last branch in the source.
    fn make(&mut self, call: &Transaction) -> Option<(Arc<KnownCall>, Path)> {
        let (succeeded, point) = self.run(call)?;
        let step = point.last_step()?.clone();
        let branches = &self.executor.observation().branches;
        let path = if !succeeded && let Some(end) = branches.iter().rposition(|branch| branch.in_source) {
            Path::up_to(branches, end)
        } else {
            step.path.clone()
        };
        self.append(point);
        Some((step, path))
    }
}
