//! Runs a behaviour diff beside a campaign's fuzzers.

use super::model::Campaign;
use crate::pool::{differ::Differ, task::Task};
use bellwether_diff::{Diff, DiffReport};
use bellwether_evm::code::Programs;
use bellwether_source::compile::Build;
use std::sync::Arc;

impl Campaign {
    /// Compares the behaviour of `build` with `baseline`, until the next rebase or call. Finds nothing unless the campaign was last
    /// rebased to `build`. `on_change` is called on any thread for each new or shrunk change, and must not block.
    pub fn compare(&self, baseline: Arc<Build>, build: &Arc<Build>, on_change: impl Fn() + Send + Sync + 'static) {
        let (generation, sessions) = {
            let _rebasing = self.lock_rebase();
            (self.queue.generation(), self.sessions().clone())
        };
        let _phase = tracing::trace_span!(target: "phase", "diff").entered();
        // The sessions have the same build, with its code already analysed.
        let current = sessions.values().map(|session| &session.harness).find(|harness| harness.build.id == build.id);
        let (build, programs) = match current {
            Some(harness) => (harness.build.clone(), harness.programs.clone()),
            None => (build.clone(), Arc::new(Programs::of(build))),
        };
        let diff = Arc::new(Diff::new((baseline, None), build, programs, Box::new(on_change)));
        // The tasks end when the campaign drops this.
        let wanted = Arc::new(());
        let replaced = self.diff.lock().replace((diff.clone(), wanted.clone()));
        let earlier_diff = replaced.as_ref().map(|(diff, _)| diff.as_ref());

        let cleared = Vec::from_iter(self.retired.lock().values().flat_map(|session| session.findings()));

        let mut differs = Vec::new();
        for session in sessions.into_values().filter(|session| diff.applies_to(&session.harness)) {
            differs.push(Differ::new(session, diff.clone(), (earlier_diff, &cleared), Arc::downgrade(&wanted)));
        }
        // Most edits show on the first sequences of a test's world.
        differs.sort_by_key(|differ| {
            let harness = &differ.session.harness;
            (harness.suite().is_none(), harness.has_fixed_setup())
        });
        self.queue.add(generation, differs.into_iter().map(|differ| Task::diff(differ, generation)).collect());
    }

    /// Gives the comparison most of the work, for a campaign whose findings are not reported.
    pub fn only_compare(&self) {
        self.queue.only_compare();
    }

    /// Ends the comparison.
    pub fn stop_comparing(&self) {
        self.diff.lock().take();
    }

    /// The results of the last comparison so far.
    pub fn diff_report(&self) -> DiffReport {
        let diff = self.diff.lock().clone();
        diff.map(|(diff, _)| diff.report()).unwrap_or_default()
    }
}
