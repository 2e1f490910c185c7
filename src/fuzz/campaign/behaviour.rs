//! Runs a behaviour diff beside a campaign's fuzzers.

use super::model::Campaign;
use crate::{
    diff::{Diff, DiffReport},
    fuzz::pool::{differ::Differ, task::Task},
};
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
        let current = sessions.values().map(|session| &session.harness).find(|it| it.build.id == build.id);
        let (build, programs) = current.map_or_else(
            || (build.clone(), Arc::new(Programs::of(build))),
            |harness| (harness.build.clone(), harness.programs.clone()),
        );
        let (diff, wanted) = (Arc::new(Diff::new(baseline, build, programs, Box::new(on_change))), Arc::new(()));
        let earlier = self.diff.lock().replace((diff.clone(), wanted.clone()));
        let affected = sessions.into_values().filter(|session| diff.applies_to(&session.harness));
        let earlier = earlier.as_ref().map(|(diff, _)| &**diff);
        let differs = affected.map(|session| Differ::new(session, diff.clone(), earlier, Arc::downgrade(&wanted)));
        let mut differs = Vec::from_iter(differs);
        // Most edits show on the first sequences of a test's world.
        differs
            .sort_by_key(|differ| (differ.session.harness.suite().is_none(), differ.session.harness.has_fixed_setup()));
        self.queue.add(generation, differs.into_iter().map(|differ| Task::diff(differ, generation)).collect());
    }

    /// Gives the comparison most of the work, for a campaign whose findings are not reported.
    #[doc(hidden)]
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
