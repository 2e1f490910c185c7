//! [`Breakage`] decides which of a campaign's failures the edits have caused.

use crate::{baseline::OldFindings, run_setup::RunSetup};
use bellwether_campaign::Campaign;
use bellwether_diff::Change;
use bellwether_evm::{code::Programs, evm::Status};
use bellwether_finding::Finding;
use bellwether_fork::panics::contain;
use bellwether_fuzzer::{
    shrunk,
    verdict::{SkipKind, Test},
};
use bellwether_search::tuning::overrides::search_rng;
use bellwether_source::compile::{Build, ContractId};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Generator, Sequence},
};
use std::{
    cell::{OnceCell, RefCell},
    sync::Arc,
};

/// The random inputs that a test gets on the base. Heuristic.
const INPUTS_ON_BASE: usize = 64;

pub(super) struct Breakage<'a> {
    setup: &'a RunSetup,
    /// `None` if there is no base.
    old: Option<OldFindings>,
    /// The via-IR build, which confirms the findings of a faster one.
    final_build: OnceCell<(Arc<Build>, Arc<Programs>)>,
    /// The findings that were replayed on the base, and whether they fail there.
    replayed: RefCell<Vec<(Finding, bool)>>,
}

impl<'a> Breakage<'a> {
    pub(super) fn new(setup: &'a RunSetup, old: Option<OldFindings>) -> Self {
        Self { setup, old, final_build: OnceCell::new(), replayed: RefCell::default() }
    }

    pub(super) fn has_base(&self) -> bool {
        self.old.is_some()
    }

    /// Whether a finding fails the check.
    pub(super) fn counts(&self, finding: &Finding) -> bool {
        finding.is_serious() && !self.is_old(finding) && self.is_confirmed(finding)
    }

    pub(super) fn is_old(&self, finding: &Finding) -> bool {
        let Some(old) = &self.old else { return false };
        let is_same = |other: &Finding| {
            Arc::ptr_eq(&other.harness, &finding.harness)
                && other.violation == finding.violation
                && other.most == finding.most
                && other.sequence == finding.sequence
        };
        if let Some((_, is_old)) = self.replayed.borrow().iter().find(|(other, _)| is_same(other)) {
            return *is_old;
        }
        let is_old = old.has(finding);
        self.replayed.borrow_mut().push((finding.clone(), is_old));
        is_old
    }

    pub(super) fn is_confirmed(&self, finding: &Finding) -> bool {
        let project = &self.setup.project;
        if finding.awaits_via_ir(project).is_empty() {
            return true;
        }
        let (build, programs) = self.final_build.get_or_init(|| {
            let build = Arc::new(self.setup.compiler().build_linked(project));
            (build.clone(), Arc::new(Programs::of(&build)))
        });
        // A finding stands unless a replay clears it.
        contain(|| bellwether_diff::fails_on(finding, build, programs, &project.config)).unwrap_or(true)
    }

    /// A way to the failure of an old finding that the base does not have.
    pub(super) fn new_way(&self, campaign: &Campaign, finding: &Finding) -> Option<Arc<Finding>> {
        if self.setup.is_interrupted() {
            return None;
        }
        let changes = campaign.diff_report().changes;
        for way in campaign.other_ways(finding, &changes).into_iter().filter(|way| self.counts(way)) {
            let shortest = shrunk(&way, &self.setup.project.config);
            if self.counts(&shortest) {
                return Some(shortest);
            }
            // A long sequence may fail to replay on the base by accident, unless the diff has run it on both.
            if changes.iter().any(|change| change.sequence == way.sequence) {
                return Some(way);
            }
        }
        None
    }

    /// The new failure of a unit test, if that is in production code whose findings are suppressed or lowered.
    pub(super) fn muted_failure<'t>(&self, test: &'t Test) -> Option<&'t Finding> {
        let finding = test.failing.as_deref()?;
        let is_unit_test = !test.is_invariant && test.verdict.signature.ends_with("()");
        let is_in_test = test.location().0.path == finding.path;
        (self.has_base() && is_unit_test && !is_in_test && !finding.is_serious() && !self.is_old(finding))
            .then_some(finding)
    }

    /// Whether `vm.assume` rejects every input of a test that passes with some input on the base.
    pub(super) fn has_lost_all_inputs(&self, test: &Test) -> bool {
        if test.verdict.gap().is_none_or(|skip| skip.kind != SkipKind::AllRejected) {
            return false;
        }
        let Some(before) = self.old.as_ref().and_then(|old| old.harness_of(&test.build, test.contract)) else {
            return false;
        };
        let Some(function) = before.interface().by_signature(&test.verdict.signature) else { return false };
        let generator = Generator::new(before.calls.clone(), before.senders(), before.senders());
        let mut rng = search_rng(0);
        (0..INPUTS_ON_BASE).any(|_| {
            let call = generator.transaction(&mut rng, CallId::main(function.id));
            succeeds(&before, &Sequence { setup: before.setup.clone(), transactions: vec![call] })
        })
    }

    /// Whether a contract that cannot be set up could be on the base, with the same constructor.
    pub(super) fn was_set_up(&self, build: &Build, contract: ContractId) -> bool {
        let Some(before) = self.old.as_ref().and_then(|old| old.harness_of(build, contract)) else { return false };
        let is_comparable = HarnessKind::of(build, contract) == HarnessKind::Test
            || before.compiled().abi.constructor == build.contract(contract).abi.constructor;
        is_comparable && succeeds(&before, &Sequence { setup: before.setup.clone(), transactions: Vec::new() })
    }
}

/// The changes after which a function has only reverted, unless a comment accepts that.
pub(super) fn dead_functions(campaign: &Campaign, changes: &[Arc<Change>]) -> Vec<Arc<Change>> {
    let is_dead = |change: &&Arc<Change>| change.name_if_always_reverts.is_some() && campaign.always_reverts(change);
    changes.iter().filter(is_dead).cloned().collect()
}

/// Whether a contract is not fuzzed only because it has nothing to call.
pub(super) fn only_lacks_functions(harness: &Harness) -> bool {
    let setup = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
    harness.calls.calls().is_empty() && succeeds(harness, &setup)
}

fn succeeds(harness: &Harness, sequence: &Sequence) -> bool {
    let mut succeeds = true;
    harness.run(&mut harness.executor(), sequence, |step| succeeds &= step.outcome.status == Status::Success);
    succeeds
}
