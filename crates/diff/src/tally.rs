//! A [`Tally`] is what the compared calls have covered, and what kept others from being compared.

use super::{builds::Reached, edits::EditId, evidence::Evidence};
use bellwether_oracle::proof::Skip;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub(super) struct Tally {
    /// Calls that ran each edit.
    pub(super) calls: BTreeMap<EditId, u64>,
    /// The edits that ran without being rolled back.
    pub(super) succeeded: BTreeSet<EditId>,
    pub(super) reached: Reached,
    /// The part of `reached` that was not rolled back.
    pub(super) kept: Reached,
    pub(super) evidence: BTreeMap<EditId, Evidence>,
    /// The edits in a call that differed from equal states, whether or not it became an example.
    pub(super) differed: BTreeSet<EditId>,
    /// The edits with a difference that went away once `gasleft()` was constant.
    pub(super) depend_on_gas: BTreeSet<EditId>,
    /// The edits in a call that needs unavailable state of a fork.
    pub(super) lack_state: BTreeMap<EditId, Skip>,
    /// What may have kept the calls from an edit: a failed setup, or state that is not fetched yet.
    pub(super) obstacles: BTreeMap<EditId, Skip>,
    /// The setups and calls that were left out.
    pub(super) skipped: BTreeSet<Skip>,
}

impl Tally {
    pub(super) fn merge(&mut self, more: Self) {
        more.calls.into_iter().for_each(|(edit, calls)| *self.calls.entry(edit).or_default() += calls);
        more.evidence.into_iter().for_each(|(edit, more)| self.evidence.entry(edit).or_default().merge(more));
        self.succeeded.extend(more.succeeded);
        self.reached.extend(more.reached);
        self.kept.extend(more.kept);
        self.differed.extend(more.differed);
        self.depend_on_gas.extend(more.depend_on_gas);
        self.lack_state.extend(more.lack_state);
        self.obstacles.extend(more.obstacles);
        self.skipped.extend(more.skipped);
    }
}
