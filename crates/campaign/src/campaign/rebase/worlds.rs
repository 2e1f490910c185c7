//! Adds the worlds that tests and recordings make for the contracts of a build.

use super::{lineage::Contract, turn::Rebase};
use crate::campaign::{planning::unused_script, recordings::Recordings, suite_choice};
use bellwether_evm::code::Stage;
use bellwether_finding::Finding;
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::{
    Session,
    session::sessions::{Sessions, is_product},
};
use bellwether_source::compile::ContractId;
use bellwether_world::{
    harness::{Harness, HarnessKind, Key},
    world::foundry::{is_dedicated_world, only_sets_up},
};
use std::{collections::BTreeSet, sync::Arc};

impl Rebase<'_> {
    /// Adds each production contract that a test's `setUp()` deploys, in that test's world, in addition to its inferred
    /// world. Reports the contracts that have no world at all.
    pub(super) fn add_set_up_worlds(
        &mut self,
        opened: &Sessions,
        recordings: Recordings,
        contracts: &mut Vec<Contract>,
        old: &mut Sessions,
    ) {
        let harnesses = contracts.iter().map(|contract| &contract.harness);
        let harnesses = opened.values().map(|session| &session.harness).chain(harnesses);
        let suites = harnesses.filter(|harness| harness.kind() == HarnessKind::Test);
        let mut suites: Vec<Arc<Harness>> = suites.cloned().collect();
        // A generated test repeats a finding, in a world that is fuzzed already.
        let is_written = |suite: &Arc<Harness>| !self.build.source(suite.compiled().source).is_generated_test();
        suites.retain(is_written);
        suites.extend(self.suites_beside(&suites).into_iter().filter(is_written));
        let products = self.build.products(self.config);
        let mut wanted = self.options.contracts_of(self.build);
        wanted.retain(|id| is_product(self.build, &products, *id) || self.build.is_test_heir(*id));
        let subclasses = suite_choice::deployed_subclasses(self.build, &products, &suites, &wanted);
        let further = BTreeSet::from_iter(subclasses.values().copied().filter(|id| !wanted.contains(id)));
        wanted.extend(further);
        for id in wanted {
            let seeding = suite_choice::seeding(&suites, id);
            let panics = self.planning.panics;
            let plan = |suite| panics.contain(Activity::Planning, id, || Harness::made_by_tests(suite, id, &seeding));
            let worlds = self.worlds_for(id, &suites, old).filter_map(|suite| plan(suite).ok()?);
            for harness in worlds.map(Arc::new) {
                let key = harness.key();
                let lineage = self.lineage(&key, old.remove(&key), &harness);
                contracts.push(Contract { key, harness, lineage });
                self.made.insert(id);
            }
        }
        self.suites = suites;
        self.add_recorded_worlds(recordings, contracts, old);
        for session in opened.values().filter(|session| self.made.contains(&session.harness.contract)) {
            session.role.set_has_other_world();
        }
        self.subclasses = subclasses;
        for session in opened.values() {
            self.record_subclass(session);
        }
        for (contract, why) in self.worldless.clone() {
            if !self.made.contains(&contract) && !self.planning.panics.has(contract) {
                self.report_worldless(contract, why);
            }
        }
    }

    /// Records the subclass that is fuzzed in place of a session's contract, if there is one.
    pub(super) fn record_subclass(&self, session: &Session) {
        let subclass = self.subclasses.get(&session.harness.contract);
        if let Some(subclass) = subclass.filter(|subclass| self.made.contains(subclass)) {
            session.role.set_subclass(self.build.contract(*subclass).name.clone());
        }
    }

    /// Adds each contract that a recording deploys, in that recording's world.
    fn add_recorded_worlds(&mut self, recordings: Recordings, contracts: &mut Vec<Contract>, old: &mut Sessions) {
        let Recordings { worlds, remarks, gaps, flips, .. } = recordings;
        (*self.campaign.recording_gaps.lock(), self.flips) = (gaps, flips);
        self.campaign.unused_scripts.lock().extend(remarks);
        for harness in worlds.into_iter().map(Arc::new) {
            let key = harness.key();
            self.made.insert(harness.contract);
            if !old.get(&key).is_some_and(|session| self.is_of_last_good_code(&key, session)) {
                let lineage = self.lineage(&key, old.remove(&key), &harness);
                contracts.push(Contract { key, harness, lineage });
            }
        }
    }

    /// The test contracts in whose worlds a contract is fuzzed: the best ones, one for an edit, and earlier ones that are
    /// still needed.
    fn worlds_for<'s>(
        &mut self,
        id: ContractId,
        suites: &'s [Arc<Harness>],
        old: &Sessions,
    ) -> impl Iterator<Item = &'s Harness> + use<'s> {
        let mut best = suite_choice::best(suites, id);
        best.extend(self.suite_for_edit(id, suites, &best));
        let is_needed = |suite: &Harness| {
            let ((file, name), suite) = (self.build.qualified_name(id), suite.key());
            let key = Key { file: file.to_owned(), name: name.to_owned(), suite: Some((suite.file, suite.name)) };
            self.orphans.awaits(&key) || old.get(&key).is_some_and(|session| self.needs_world_of(session, id))
        };
        let chosen = suites.iter().map(Arc::as_ref).filter(|suite| best.contains(&suite.contract) || is_needed(suite));
        chosen.collect::<Vec<_>>().into_iter()
    }

    /// Whether a session has findings to replay, or still searches an edit of the current code.
    fn needs_world_of(&self, session: &Session, id: ContractId) -> bool {
        let is_searching = session.settings.keeps_states
            && session.is_searching_edit()
            && session.harness.runs_code_of(id, &self.programs);
        is_searching
            || !session.findings.undecided().is_empty()
            || session.findings().iter().any(|finding| !self.is_dispensable(finding))
    }

    /// In an editor, a note that another world shows too keeps no world alive. Each edit might otherwise add one for good.
    pub(super) fn is_dispensable(&self, finding: &Arc<Finding>) -> bool {
        self.campaign.keeps_states
            && finding.harness.suite().is_some()
            && !finding.is_serious()
            && self.is_duplicate(finding)
    }

    /// In an editor, the suite with the most tests of a contract's edit, if the `best` suites have none. Its `setUp()` may switch
    /// the edited code on.
    fn suite_for_edit(&mut self, id: ContractId, suites: &[Arc<Harness>], best: &[ContractId]) -> Option<ContractId> {
        if !self.campaign.keeps_states {
            return None;
        }
        let programs = self.programs.clone();
        let mut affected = Vec::new();
        for suite in suites.iter().filter(|suite| suite.members_made_by_setup().any(|made| made == id)) {
            let key = suite.key();
            if let Some(before) = self.affected_suites().iter().find(|before| before.session.harness.key() == key)
                && !before.session.harness.programs.agree_on(&programs, programs.id(id, Stage::Runtime))
            {
                affected.push((before.tests, suite.contract));
            }
        }
        if affected.iter().any(|(_, suite)| best.contains(suite)) {
            return None;
        }
        affected.into_iter().max().map(|(_, suite)| suite)
    }

    /// The test contracts that provide worlds but are not fuzzed themselves. Either the options select only other
    /// contracts, or the test contract has no tests and is a dedicated world or deploys a contract that no `known`
    /// suite does.
    fn suites_beside(&self, known: &[Arc<Harness>]) -> Vec<Arc<Harness>> {
        let deployed: BTreeSet<ContractId> = known.iter().flat_map(|suite| suite.members_made_by_setup()).collect();
        let deploys_more = |suite: ContractId| {
            let embedded = self.programs.embedded(self.programs.id(suite, Stage::Runtime));
            embedded.iter().any(|program| !deployed.contains(&self.programs.get(*program).contract))
        };
        let mut suites = Vec::new();
        for id in self.build.contract_ids() {
            let is_wanted = !self.options.contracts.is_empty()
                || only_sets_up(self.build, id) && deploys_more(id)
                || is_dedicated_world(self.build, id);
            let is_known = known.iter().any(|suite| suite.contract == id);
            if is_wanted && !is_known && HarnessKind::of(self.build, id) == HarnessKind::Test {
                suites.push(id);
            }
        }
        let planned = self.planning.all(&suites);
        *self.campaign.unused_scripts.lock() =
            planned.iter().filter_map(|planned| unused_script(self.build, planned)).collect();
        planned.into_iter().filter_map(|(_, planned)| planned.ok()?.ok().map(Arc::new)).collect()
    }
}
