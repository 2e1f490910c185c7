//! An [`InheritedCorpus`] is the corpus of a session that an edit has ended. Converting thousands of entries would delay the
//! first answer to a save, so that waits until their replay begins.

use super::shared::Shared;
use bellwether_world::input::{Adaptation, Sequence};
use std::sync::Arc;

/// The most sequences that are passed on, unless more entries than that added coverage. Saves come faster than a whole corpus is
/// replayed, and a sequence takes kilobytes. Heuristic: as many as the corpus store keeps.
const MAX_SEQUENCES: usize = 1_024;

/// The parts are in the order of their replay, so a backlog begins with the entries that added coverage on earlier builds.
#[derive(Debug)]
pub struct InheritedCorpus {
    covering: Vec<Shared>,
    unreplayed: Vec<Arc<Sequence>>,
    /// An even sample of the other entries and the states.
    others: Vec<Shared>,
    adaptation: Adaptation,
}

impl InheritedCorpus {
    pub fn new(kept: Vec<Shared>, mut unreplayed: Vec<Arc<Sequence>>, adaptation: Adaptation) -> Self {
        let (covering, others): (Vec<_>, Vec<_>) = kept.into_iter().partition(Shared::covers_more);
        let room = MAX_SEQUENCES.saturating_sub(covering.len());
        unreplayed.truncate(room);
        let count = others.len().min(room - unreplayed.len());
        let others = (0..count).map(|at| others[at * others.len() / count].clone()).collect();
        Self { covering, unreplayed, others, adaptation }
    }

    pub(super) fn len(&self) -> usize {
        self.covering.len() + self.unreplayed.len() + self.others.len()
    }

    /// The sequences, for the new interface.
    pub fn into_sequences(self) -> Vec<Sequence> {
        self.essential().chain(self.spare()).collect()
    }

    /// Those that added coverage, or were never replayed.
    pub(super) fn essential(&self) -> impl Iterator<Item = Sequence> {
        let unreplayed = self.unreplayed.iter().map(|sequence| self.adaptation.sequence(sequence));
        self.covering.iter().map(|shared| self.convert(shared)).chain(unreplayed)
    }

    /// The others, which the search can do without.
    pub(super) fn spare(&self) -> impl Iterator<Item = Sequence> {
        self.others.iter().map(|shared| self.convert(shared))
    }

    fn convert(&self, shared: &Shared) -> Sequence {
        match shared {
            Shared::Entry(entry) => self.adaptation.sequence(&entry.state.sequence_with(&entry.transaction)),
            Shared::State(state) => self.adaptation.sequence(&state.sequence()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::corpus::{memory::MemoryAccount, sample};
    use bellwether_world::input::CallTable;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn only_new_coverage_exceeds_the_limit(covering in 0..1_500_usize, backlog in 0..1_500_usize, states in 0..1_500_usize) {
            let (meter, calls) = (MemoryAccount::new(), CallTable::sample(&["function f(bytes)"]));
            let root = sample::root(&meter);
            let entry = Shared::Entry(sample::entry(&root, true, Vec::new(), &meter));
            let kept = [vec![Shared::State(root.clone()); states], vec![entry; covering]].concat();
            let unreplayed = std::iter::repeat_n(Arc::new(root.sequence()), backlog).collect();
            let corpus = InheritedCorpus::new(kept, unreplayed, Adaptation::between(&calls, &calls));
            prop_assert_eq!(corpus.len(), (covering + backlog + states).min(MAX_SEQUENCES).max(covering));
            prop_assert_eq!(corpus.covering.len(), covering);
            prop_assert!(corpus.others.is_empty() || corpus.unreplayed.len() == backlog);
        }
    }
}
