//! [`HintRefresh`] requests an inlay hint refresh when the findings or `inlayValues` change, at most once a second.
//! After an edit the client refreshes by itself.

use super::{
    project::results::Results,
    throttle::{Throttle, are_same},
};
use std::{collections::BTreeSet, sync::Arc, time::Instant};

/// Tracks the inlay hints that the client has.
#[derive(Debug, Default)]
pub(super) struct HintRefresh {
    /// For each finding: its id, whether all values are shown, and whether it is shrunk.
    known: BTreeSet<(String, bool, bool)>,
    seen: Vec<Arc<Results>>,
    /// Whether the hints have changed for another reason than the findings.
    is_invalid: bool,
    throttle: Throttle,
}

impl HintRefresh {
    /// Whether to request a refresh now.
    pub(super) fn poll(&mut self, now: Instant, results: Vec<Arc<Results>>) -> bool {
        if self.is_invalid || !are_same(&self.seen, &results) {
            self.throttle.set_pending(self.is_invalid || shown(&results) != self.known);
            self.seen = results;
        }
        let is_due = self.throttle.poll(now);
        if is_due {
            self.known = shown(&self.seen);
            self.is_invalid = false;
        }
        is_due
    }

    pub(super) fn invalidate(&mut self) {
        self.is_invalid = true;
    }

    /// The time of the next pending refresh, if any.
    pub(super) fn due(&self) -> Option<Instant> {
        self.throttle.due()
    }
}

fn shown(results: &[Arc<Results>]) -> BTreeSet<(String, bool, bool)> {
    let of_project = |results: &Arc<Results>| {
        let shows_all = results.shows_all_values();
        results.findings().map(|finding| (finding.id.clone(), shows_all, finding.shrunk)).collect::<Vec<_>>()
    };
    results.iter().flat_map(of_project).collect()
}
