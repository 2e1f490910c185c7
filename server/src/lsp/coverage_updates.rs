//! [`CoverageUpdates`] pushes the coverage of open files in projects that enable `bellwether.coverage`: only when it
//! changes, and at most once a second.

use super::{
    client::coverage::FileCoverage,
    coverage,
    documents::Documents,
    project::results::Results,
    throttle::{Throttle, are_same},
};
use std::{collections::BTreeMap, path::PathBuf, sync::Arc, time::Instant};

/// Tracks the coverage that the client has.
#[derive(Debug, Default)]
pub(super) struct CoverageUpdates {
    /// The last coverage sent for each file.
    last_sent: BTreeMap<PathBuf, FileCoverage>,
    /// The results and documents that `last_sent` was computed from.
    seen: (Vec<Arc<Results>>, Arc<Documents>),
    /// The rate limit.
    throttle: Throttle,
}

impl CoverageUpdates {
    /// The coverage to send now.
    pub(super) fn poll(
        &mut self,
        now: Instant,
        mut results: Vec<Arc<Results>>,
        documents: &Arc<Documents>,
    ) -> Vec<FileCoverage> {
        results.retain(|results| is_shown(results));
        let (seen, seen_documents) = &self.seen;
        let moved = !results.is_empty() && !Arc::ptr_eq(seen_documents, documents);
        self.throttle.set_pending(moved || !are_same(seen, &results));
        if !self.throttle.poll(now) {
            return Vec::new();
        }
        let mut shown = coverage::of_files(&results, documents, |path| documents.get(path).is_some());
        // Clear coverage that is no longer shown.
        for path in self.last_sent.keys().filter(|path| documents.get(path).is_some()) {
            if !shown.contains_key(path) {
                shown.extend(coverage::none(documents, path).map(|none| (path.clone(), none)));
            }
        }
        let changed = shown.iter().filter(|(path, coverage)| self.last_sent.get(*path) != Some(coverage));
        let changed = changed.map(|(_, coverage)| coverage.clone()).collect();
        self.last_sent = shown;
        self.seen = (results, documents.clone());
        changed
    }

    /// The time of the next pending notification, if any.
    pub(super) fn due(&self) -> Option<Instant> {
        self.throttle.due()
    }
}

fn is_shown(results: &Results) -> bool {
    results.compiled.as_ref().is_some_and(|compiled| compiled.project.config.coverage == Some(true))
}
