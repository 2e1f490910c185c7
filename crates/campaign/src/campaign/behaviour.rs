//! Runs a behaviour diff beside a campaign's fuzzers.

use super::model::Campaign;
use crate::pool::{differ::Differ, task::Task};
use bellwether_diff::{Diff, DiffReport};
use bellwether_evm::code::Programs;
use bellwether_finding::Finding;
use bellwether_fork::panics::{Activity, InternalError};
use bellwether_fuzzer::session::sessions::is_deployed_subclass;
use bellwether_rules::RuleSet;
use bellwether_source::compile::{Build, ContractId};
use std::{collections::BTreeSet, sync::Arc};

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
        if let Some(earlier) = earlier_diff {
            diff.keep_breaches_of(earlier);
        }

        let cleared = Vec::from_iter(self.retired.lock().values().flat_map(|session| session.findings()));

        let mut differs = Vec::new();
        for session in sessions.into_values().filter(|session| diff.applies_to(&session.harness)) {
            let start =
                || Differ::new(session.clone(), diff.clone(), (earlier_diff, &cleared), Arc::downgrade(&wanted));
            differs.extend(session.contain(Activity::Comparing, start));
        }
        // Most edits show on the first sequences of a test's world.
        differs.sort_by_key(|differ| {
            let harness = &differ.session.harness;
            (harness.suite().is_none(), harness.has_fixed_setup())
        });
        self.queue.add(generation, differs.into_iter().map(|differ| Task::diff(differ, generation)).collect());
    }

    /// The production contracts whose code the current comparison finds changed, as contracts of its baseline.
    pub fn edited_contracts(&self) -> BTreeSet<ContractId> {
        let Some((diff, _)) = self.diff.lock().clone() else { return BTreeSet::new() };
        let sessions = self.sessions().clone();
        let mut edited = BTreeSet::new();
        for session in sessions.values().filter(|session| !session.role.is_support()) {
            let harness = &session.harness;
            let Some(contract) = diff.edited_contract(harness) else { continue };
            // The baseline of the comparison has no test to deploy such a subclass.
            if !is_deployed_subclass(harness, &harness.build.products(&session.config())) {
                edited.insert(contract);
            }
        }
        edited
    }

    /// Checks the edits against the rules that a `contract` of the `baseline` has kept. Messages call the baseline `name`. Does
    /// nothing unless the current comparison is with that baseline.
    pub fn check_rules(&self, baseline: &Build, name: &str, contract: ContractId, rules: &RuleSet) {
        let (generation, sessions) = {
            let _rebasing = self.lock_rebase();
            (self.queue.generation(), self.sessions().clone())
        };
        let Some((diff, wanted)) = self.diff.lock().clone().filter(|(diff, _)| diff.is_with(baseline)) else { return };
        let edited = sessions.into_values().filter(|session| diff.edited_contract(&session.harness) == Some(contract));
        let edited = Vec::from_iter(edited);
        if edited.first().is_some_and(|session| diff.add_rules(session.harness.contract, rules, name)) {
            let differs = edited.iter().filter_map(|session| {
                let start = || Differ::of_rules(session.clone(), diff.clone(), Arc::downgrade(&wanted));
                session.contain(Activity::Comparing, start)?
            });
            self.queue.add(generation, differs.map(|differ| Task::diff(differ, generation)).collect());
        }
    }

    /// Withholds the verdicts of the edited version of a `contract` of the baseline, after a panic in the work on that.
    pub fn report_panic_on_baseline(&self, contract: ContractId, error: &InternalError) {
        let Some((diff, _)) = self.diff.lock().clone() else { return };
        let sessions = self.sessions().clone();
        for session in sessions.values().filter(|session| diff.edited_contract(&session.harness) == Some(contract)) {
            session.report_panic(error.clone());
        }
    }

    /// Gives the comparison most of the work, for a campaign whose findings are not reported.
    pub fn only_compare(&self) {
        self.queue.only_compare();
    }

    /// Ends the comparison.
    pub fn stop_comparing(&self) {
        self.diff.lock().take();
    }

    /// Whether the calls of a finding revert in the same way on the baseline. `None` if no comparison covers its world.
    pub fn reverts_on_baseline(&self, finding: &Finding) -> Option<bool> {
        let (diff, _) = self.diff.lock().clone()?;
        diff.reverts_on_both(&finding.harness, &finding.sequence)
    }

    /// The results of the last comparison so far.
    pub fn diff_report(&self) -> DiffReport {
        let diff = self.diff.lock().clone();
        diff.map(|(diff, _)| diff.report()).unwrap_or_default()
    }
}
