//! A session's part in the search of an [`Edit`](super::edit::Edit). The world that is nearest to the edit gets most of it.

use super::{
    kept_states::{Handover, KeptStates},
    model::Session,
};
use crate::work::SECOND;
use bellwether_evm::code::{CodeChange, Stage};
use bellwether_world::harness::{Harness, HarnessKind};
use std::sync::Arc;

/// How many times less a world gets if another one has reached more of the edit, if the edit is in another contract than its
/// own, if its contract is a mock, and if it is inferred beside one of the project's own. Heuristics.
const BEHIND: u64 = 8;
const INDIRECT: u64 = 32;
const MOCK: u64 = 8;
const INFERRED: u64 = 2;
/// The same if another world has covered clearly more of its contract.
const SHALLOW: u64 = 4;
/// The work in which a world has to evaluate a new check, or else is behind. Heuristic.
const TRIAL: u64 = SECOND / 8;
/// The later builds that states are passed on to, if no fuzzer takes them over. They hold their build in memory. Heuristic.
const HANDOVER_BUILDS: u64 = 4;

impl Session {
    /// Whether its search counts for an edit that has not had its share. A test without call sequences only needs its runs.
    pub fn is_due_for_edit(&self) -> bool {
        let has_sequences = self.harness.kind() != HarnessKind::Test || !self.harness.calls.state_changing().is_empty();
        has_sequences && !self.is_outdated && self.edit.as_ref().is_some_and(|edit| !edit.has_had_share())
    }

    /// Whether it runs code of an edit that has had its share of the search.
    pub fn has_searched_edit(&self) -> bool {
        self.edit.as_ref().is_some_and(|edit| edit.has_had_share())
    }

    /// Whether it is due for an edit, and still has something to try.
    pub fn is_searching_edit(&self) -> bool {
        self.is_due_for_edit() && !self.is_quiet() && !self.is_abandoned()
    }

    /// Whether other work waits for the search of a new check.
    pub fn puts_check_first(&self) -> bool {
        self.is_due_for_edit() && self.has_open_check() && !self.is_nearly_quiet()
    }

    /// Whether the search of a new check goes on without graphs. Those of a large contract take as long as a thousand
    /// transactions, and lead only to code that has not been reached.
    pub(crate) fn defers_analysis(&self) -> bool {
        let Some(edit) = &self.edit else { return false };
        self.steering.is_large(self.harness.programs.id(self.harness.contract, Stage::Runtime))
            && self.puts_check_first()
            && (edit.is_reached() || edit.seconds() == 0)
    }

    /// Whether its edit has added or changed a check that has not failed yet.
    pub fn has_open_check(&self) -> bool {
        self.edit.as_ref().is_some_and(|edit| edit.has_open_check())
    }

    /// Starts from the states of the session before an edit, if this world is near the edit. `change_since` compares the new
    /// build with that of a harness.
    pub fn keep_states_of(&self, before: &Self, change_since: impl FnOnce(&Harness) -> Arc<CodeChange>) {
        let is_near = !before.harness.runs_code_of(self.harness.contract, &self.harness.programs)
            || self.harness.kind() != HarnessKind::Contract
            || before.edit.is_some() && before.has_own_edit();
        if !is_near || self.harness.calls.state_changing().is_empty() {
            return;
        }
        let Some(handover) = before.handover() else { return };
        let change = change_since(&handover.harness);
        let branches = self.branches().covered;
        if let Some(edit) = &self.edit {
            edit.record_branches(&self.harness.compiled().name, branches);
        }
        let mut kept = self.shared.kept_states();
        kept.handover = Some(handover);
        kept.change = Some(change);
        kept.branches = Some(branches);
    }

    /// Whether a state from before an edit may still turn out to be wrong.
    pub fn may_find_wrong_state(&self) -> bool {
        let has_handover = self.shared.kept_states().handover.is_some();
        self.has_unconfirmed_states() || has_handover && !self.is_quiet() && !self.is_abandoned()
    }

    /// Whether a fuzzer has begun to take over the states from before an edit, and has not finished.
    pub fn is_migrating(&self) -> bool {
        let kept = self.shared.kept_states();
        kept.handover.is_some() && kept.change.is_none()
    }

    /// Its work, or that of an earlier session if saves came faster than it could take that over.
    fn handover(&self) -> Option<Arc<Handover>> {
        // The corpus is read first, so that the functions' code includes what a running fuzzer has just added to it.
        let corpus = self.shared.shared();
        let kept = self.shared.kept_states();
        if kept.has_wrong_state {
            return None;
        }
        if let Some(earlier) = kept.handover.as_ref().filter(|it| self.generation <= it.generation + HANDOVER_BUILDS) {
            return Some(earlier.clone());
        }
        let experience = kept.experience.clone()?;
        let function_code = kept.function_code.clone();
        Some(Arc::new(Handover {
            harness: self.harness.clone(),
            generation: self.generation,
            experience,
            function_code,
            corpus,
        }))
    }

    /// Whether the edit is in the code of its own contract, and not only in a dependency.
    pub fn has_own_edit(&self) -> bool {
        self.targets.are_in(|program| self.harness.programs.get(program).contract == self.harness.contract)
    }

    pub(crate) fn record_search_of_check(&self, work: u64, has_evaluated: bool) {
        let mut kept = self.shared.kept_states();
        kept.work = work;
        kept.has_evaluated_new_check = has_evaluated;
    }

    /// How many times less it gets than a world that is nearest to the latest edit.
    pub fn rounds_for_edit(&self) -> u64 {
        let Some(edit) = &self.edit else { return 1 };
        let reached = self.targets.reached();
        let most_reached = edit.record_reached(reached);
        let KeptStates { branches, has_evaluated_new_check, work, .. } = *self.shared.kept_states();
        // A target also counts as reached after a step of a test that no transaction can make.
        let is_behind =
            if edit.has_open_check() { work > TRIAL && !has_evaluated_new_check } else { reached < most_reached };
        // An invariant test is there to check its dependencies.
        let is_subject = self.has_own_edit() || self.harness.kind() != HarnessKind::Contract;
        let is_shallow =
            branches.is_some_and(|own| 10 * own < 9 * edit.record_branches(&self.harness.compiled().name, own));
        let drawbacks = [
            (is_shallow, SHALLOW),
            (is_behind, BEHIND),
            (!is_subject, INDIRECT),
            (self.role.is_support(), MOCK),
            (self.role.has_other_world(), INFERRED),
        ];
        let factor: u64 = drawbacks.into_iter().filter(|(applies, _)| *applies).map(|(_, factor)| factor).product();
        // The longer a world has not broken a new check, the likelier another one does.
        factor * (1 + edit.seconds()) * (1 + 2 * work / SECOND)
    }
}
