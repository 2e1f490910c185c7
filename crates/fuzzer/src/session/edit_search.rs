//! A session's part in the search of an [`Edit`](super::edit::Edit). The world that is nearest to the edit gets most of it.

use super::model::Session;
use bellwether_world::harness::HarnessKind;

/// How many times less a world gets if another one has reached more of the edit, if the edit is in another contract than its
/// own, if its contract is a mock, and if it is inferred beside one of the project's own. Heuristics.
const BEHIND: u64 = 8;
const INDIRECT: u64 = 32;
const MOCK: u64 = 8;
const INFERRED: u64 = 2;

impl Session {
    /// Whether its search counts for an edit that has not had its share. A test without call sequences only needs its runs.
    pub fn is_due_for_edit(&self) -> bool {
        let has_sequences = self.harness.kind() != HarnessKind::Test || !self.harness.calls.state_changing().is_empty();
        has_sequences && !self.is_outdated && self.edit.as_ref().is_some_and(|edit| !edit.has_had_share())
    }

    /// Whether it is due for an edit, and still has something to try.
    pub fn is_searching_edit(&self) -> bool {
        self.is_due_for_edit() && !self.is_quiet() && !self.is_abandoned()
    }

    /// Whether the edit is in the code of its own contract, and not only in a dependency.
    pub fn has_own_edit(&self) -> bool {
        self.targets.are_in(|program| self.harness.programs.get(program).contract == self.harness.contract)
    }

    /// How many times less it gets than a world that is nearest to the latest edit.
    pub fn rounds_for_edit(&self) -> u64 {
        let Some(edit) = &self.edit else { return 1 };
        let reached = self.targets.reached();
        let is_behind = reached < edit.record_reached(reached);
        // An invariant test is there to check its dependencies.
        let is_subject = self.has_own_edit() || self.harness.kind() != HarnessKind::Contract;
        let drawbacks = [
            (is_behind, BEHIND),
            (!is_subject, INDIRECT),
            (self.is_support(), MOCK),
            (self.has_other_world(), INFERRED),
        ];
        let factor: u64 = drawbacks.into_iter().filter(|(applies, _)| *applies).map(|(_, factor)| factor).product();
        factor * (1 + edit.seconds())
    }
}
