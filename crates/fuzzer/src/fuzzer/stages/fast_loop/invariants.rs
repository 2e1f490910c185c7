//! [`InvariantTurns`] decides which invariants a walk calls in which state. They get a bounded part of the work, which they
//! share equally. A broken state mostly stays broken, so a later check finds it too.

use crate::fuzzer::goals::invariants;
use bellwether_world::input::{CallId, CallTable};
use std::collections::BTreeSet;

/// Handlers get this many times the work of all invariants. Heuristic.
const HANDLER_FACTOR: u64 = 3;

#[derive(Default)]
pub(super) struct InvariantTurns {
    /// Each invariant with its work so far.
    work: Vec<(CallId, u64)>,
    /// The work that invariants are owed, times `HANDLER_FACTOR`.
    credit: i64,
}

impl InvariantTurns {
    pub(super) fn of(calls: &CallTable) -> Self {
        let of_setup = invariants::all(calls).filter(|call| !calls.is_created(call.target));
        Self { work: of_setup.map(|call| (call, 0)).collect(), credit: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.work.is_empty()
    }

    pub(super) fn all(&self) -> impl Iterator<Item = CallId> {
        self.work.iter().map(|(invariant, _)| *invariant)
    }

    /// Counts the work of a handler or an invariant.
    pub(super) fn charge(&mut self, call: CallId, work: u64) {
        match self.work.iter_mut().find(|(invariant, _)| *invariant == call) {
            Some((_, spent)) => {
                *spent += work;
                self.credit -= (HANDLER_FACTOR * work) as i64;
            }
            None => self.credit += work as i64,
        }
    }

    /// The one of the `unchecked` invariants that is furthest behind. `None` if the invariants have had their part.
    pub(super) fn next(&self, unchecked: &BTreeSet<CallId>) -> Option<CallId> {
        let due = self.work.iter().filter(|(invariant, _)| self.credit > 0 && unchecked.contains(invariant));
        due.min_by_key(|(_, spent)| *spent).map(|(invariant, _)| *invariant)
    }

    /// Passes over the turn of an invariant, which then does not catch up.
    pub(super) fn skip(&mut self, call: CallId) {
        let most = self.work.iter().map(|(_, spent)| *spent).max().unwrap_or_default();
        self.work.iter_mut().filter(|(invariant, _)| *invariant == call).for_each(|(_, spent)| *spent = most);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_world::input::FunctionId;

    #[test]
    fn a_slow_invariant_starves_neither_the_handlers_nor_another_invariant() {
        let [handler, quick, slow] = [0, 1, 2].map(|id| CallId::main(FunctionId(id)));
        let mut turns = InvariantTurns { work: vec![(quick, 0), (slow, 0)], credit: 0 };
        for _ in 0..60_000 {
            turns.charge(handler, 10);
            let mut unchecked = BTreeSet::from_iter(turns.all());
            while let Some(invariant) = turns.next(&unchecked) {
                turns.charge(invariant, if invariant == slow { 5_000 } else { 10 });
                unchecked.remove(&invariant);
            }
        }
        for (_, spent) in turns.work {
            assert!((90_000..110_000).contains(&spent), "{spent}");
        }
    }
}
