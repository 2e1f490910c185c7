//! The state of one [`Rebase`], with the comparisons of builds that its sessions share.

use crate::campaign::{model::Campaign, orphans::Orphans, planning::Planning};
use bellwether_evm::code::{CodeChange, Programs};
use bellwether_finding::Finding;
use bellwether_fuzzer::{
    Event, Options, Session,
    session::{edit::Edit, edited_code::EditedCode, findings::Earlier, sessions::Sessions},
};
use bellwether_source::{
    compile::{Build, ContractId},
    project::Config,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    world::recorded::{Flip, History},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// A rebase to one build.
pub(super) struct Rebase<'a> {
    pub(super) campaign: &'a Campaign,
    pub(super) options: Options,
    pub(super) config: &'a Config,
    pub(super) build: &'a Arc<Build>,
    pub(super) programs: Arc<Programs>,
    pub(super) planning: Planning<'a>,
    pub(super) generation: u64,
    /// The code change from each earlier build (usually one), keyed by that build's programs.
    pub(super) changes: Vec<(Arc<Programs>, Arc<CodeChange>)>,
    /// The recorded calls that have flipped, until there are sessions to report them.
    pub(super) flips: Vec<(Arc<History>, Vec<Flip>)>,
    pub(super) retired: Sessions,
    /// Sessions that this build ends.
    pub(super) ended: Sessions,
    /// Restored sessions, and idle ones that got new seeds: they have no fuzzers any more.
    pub(super) back: Vec<Arc<Session>>,
    /// Contracts without a world of their own, and why.
    pub(super) worldless: BTreeMap<ContractId, String>,
    pub(super) orphans: Orphans,
    /// Contracts that a test's `setUp()` deploys.
    pub(super) made: BTreeSet<ContractId>,
    /// For some production contracts, the test code that a `setUp()` deploys in their place.
    pub(super) subclasses: BTreeMap<ContractId, ContractId>,
    /// The test contracts of the build.
    pub(super) suites: Vec<Arc<Harness>>,
    /// Counted on first use, which must come before early sessions replace those of the old build.
    pub(super) affected_suites: Option<Vec<AffectedSuite>>,
    /// The edited code of each earlier build.
    pub(super) edits: Vec<EditedCode>,
    /// The search that the sessions with changed code share, once there is such a session.
    pub(super) edit: Option<Arc<Edit>>,
    /// The sessions opened so far whose targets are an edit of their own contract, in this build or an earlier one.
    pub(super) edited: Vec<Arc<Session>>,
    /// The findings of earlier builds that were shown, and not left out as duplicates.
    pub(super) shown: Vec<Arc<Finding>>,
    pub(super) postponed: Vec<Postponed>,
}

/// A test contract of the old build, with the number of its tests that ran the edited code.
pub(super) struct AffectedSuite {
    pub(super) session: Arc<Session>,
    pub(super) tests: usize,
}

/// The earlier findings that a session has yet to replay in this rebase.
pub(super) struct Postponed {
    pub(super) session: Arc<Session>,
    pub(super) findings: Vec<Arc<Earlier>>,
}

impl Rebase<'_> {
    /// The edit of this build.
    pub(super) fn edit(&mut self) -> Arc<Edit> {
        self.edit.get_or_insert_default().clone()
    }

    /// The change from a build that a session was on to the new build.
    pub(super) fn change(&mut self, before: &Harness) -> Arc<CodeChange> {
        let known = self.changes.iter().find(|(programs, _)| Arc::ptr_eq(programs, &before.programs));
        if let Some((_, change)) = known {
            return change.clone();
        }
        let _phase = tracing::trace_span!(target: "phase", "analysis").entered();
        let change = CodeChange::between((&before.build, &before.programs), (self.build, &self.programs));
        let change = Arc::new(change);
        self.changes.push((before.programs.clone(), change.clone()));
        change
    }

    /// The change from a harness to a new one, which may itself be of the old build.
    pub(super) fn change_to(&mut self, before: &Harness, harness: &Harness) -> Arc<CodeChange> {
        if Arc::ptr_eq(&harness.programs, &self.programs) {
            return self.change(before);
        }
        Arc::new(CodeChange::between((&before.build, &before.programs), (&harness.build, &harness.programs)))
    }

    /// The code of a harness's build that the new build has edited.
    pub(super) fn edited_code(&mut self, before: &Harness) -> &mut EditedCode {
        let at = self.edits.iter().position(|edited| edited.is_of(before)).unwrap_or_else(|| {
            self.edits.push(EditedCode::between(before, self.build));
            self.edits.len() - 1
        });
        &mut self.edits[at]
    }

    pub(super) fn affected_suites(&mut self) -> &[AffectedSuite] {
        if self.affected_suites.is_none() {
            let sessions = self.campaign.sessions().clone();
            let mut affected = Vec::new();
            for session in sessions.into_values().filter(|session| session.harness.kind() == HarnessKind::Test) {
                let tests = self.edited_code(&session.harness).affected_tests(&session);
                if tests > 0 {
                    affected.push(AffectedSuite { session, tests });
                }
            }
            self.affected_suites = Some(affected);
        }
        self.affected_suites.as_deref().unwrap_or_default()
    }

    pub(super) fn report_worldless(&self, contract: ContractId, why: String) {
        self.campaign.history().add_worldless(contract, why.clone());
        let (generation, build) = (self.generation, self.build.clone());
        (self.campaign.listener)(Event::Worldless { generation, build, contract, why });
    }

    pub(super) fn report_fixed(&self, ids: Vec<String>) {
        for id in ids {
            (self.campaign.listener)(Event::Fixed { generation: self.generation, id });
        }
    }
}
