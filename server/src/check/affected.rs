//! A contract is [`Affected`] if its world has deployed edited code, or has read an edited file. That shows only when it runs,
//! so every test runs at least once.

use super::subject::Subject;
use bellwether_campaign::Campaign;
use bellwether_source::{
    compile::{Build, ContractId, SourceId},
    project::{FileIdentity, FileRole},
};
use bellwether_world::harness::{Harness, HarnessKind};
use std::{collections::BTreeSet, path::Path};

pub(super) struct Affected<'a> {
    subject: &'a Subject,
    build: &'a Build,
    /// The edited files and their importers. A comment can configure a test, or change a code hash.
    touched: BTreeSet<SourceId>,
    /// The files whose code has changed, and their importers.
    changed: BTreeSet<SourceId>,
    /// The same, without the edits of tests.
    changed_in_production: BTreeSet<SourceId>,
}

impl<'a> Affected<'a> {
    pub(super) fn of(subject: &'a Subject, build: &'a Build) -> Self {
        let mut affected = Self {
            subject,
            build,
            touched: BTreeSet::new(),
            changed: BTreeSet::new(),
            changed_in_production: BTreeSet::new(),
        };
        for (id, source) in (0..).map(SourceId).zip(&build.sources) {
            match &subject.edits {
                Some(edits) if edits.affects_all => affected.add(id, true),
                Some(edits) if edits.sources.contains(&source.path) => {
                    affected.add(id, !edits.changed_lines(&source.path, build).is_empty());
                }
                None if is_given(subject, &source.path) => affected.add(id, true),
                _ => {}
            }
        }
        affected
    }

    fn add(&mut self, file: SourceId, has_other_code: bool) {
        let dependents = (0..).map(SourceId).zip(self.build.dependents_of(file));
        let dependents = Vec::from_iter(dependents.filter_map(|(id, depends)| depends.then_some(id)));
        self.touched.extend(&dependents);
        if has_other_code {
            self.changed.extend(&dependents);
            if self.subject.project.role(&self.build.source(file).path) != FileRole::Test {
                self.changed_in_production.extend(&dependents);
            }
        }
    }

    pub(super) fn has_production_edit(&self) -> bool {
        !self.changed_in_production.is_empty()
    }

    /// Whether the edits leave all production code as the base's build has it, as the rename of a variable does.
    pub(super) fn has_same_bytecode(&self, before: &Build) -> bool {
        let build = self.build;
        let is_changed = |id: &ContractId| {
            let contract = build.contract(*id);
            self.changed_in_production.contains(&contract.source)
                && self.subject.project.role(&build.source(contract.source).path) != FileRole::Test
                && !contract.creation.code.is_empty()
        };
        let is_same = |id: &ContractId| {
            let (file, name) = build.qualified_name(*id);
            before
                .find_contract(file, name)
                .is_some_and(|old| before.contract(old).creation.code == build.contract(*id).creation.code)
        };
        let contracts = Vec::from_iter(build.contract_ids().filter(is_changed));
        // An annotation is judged outside of the bytecode, and the base's build may have borrowed a package.
        let is_only_code =
            self.subject.edits.as_ref().is_some_and(|it| !it.affects_all && it.base.differences.unknown.is_empty())
                && build.annotations().all.values().all(|annotation| !self.changed.contains(&annotation.source));
        is_only_code && contracts.iter().any(|id| build.contract(*id).is_deployable()) && contracts.iter().all(is_same)
    }

    /// Those of these contracts that may be affected. Planning a world is slow, so one is left out if it cannot call changed code.
    pub(super) fn candidates(&self, mut contracts: Vec<ContractId>) -> Vec<ContractId> {
        let build = self.build;
        let project = &self.subject.project;
        // A test that does not import a given file could fail for the edits that do not count.
        if self.subject.edits.as_ref().is_none_or(|edits| edits.omits_sources && !edits.has_data) {
            contracts.retain(|id| self.is_touched(*id));
            return contracts;
        }
        let mut selectors = BTreeSet::new();
        let mut of_scripts = BTreeSet::new();
        for id in &self.changed_in_production {
            match project.role(&build.source(*id).path) {
                FileRole::Test => {}
                FileRole::Script => of_scripts.extend(build.imported_by(*id)),
                _ => selectors
                    .extend(build.contracts_in(*id).flat_map(|it| it.abi.functions()).map(|it| it.selector().0)),
            }
        }
        let declares_one = |file: SourceId| {
            build.source(file).semantics.nodes.iter().filter_map(|node| node.selector).any(|it| selectors.contains(&it))
        };
        let may_deploy_any = self.has_production_edit() && !project.config.world.is_empty();
        contracts.retain(|id| {
            let file = build.contract(*id).source;
            HarnessKind::of(build, *id) != HarnessKind::Contract
                || may_deploy_any
                || self.changed.contains(&file)
                || of_scripts.contains(&file)
                || build.imported_by(file).into_iter().any(declares_one)
        });
        contracts
    }

    /// The contracts that may behave differently, by what the campaign has run so far.
    pub(super) fn changed(&self, campaign: &Campaign) -> BTreeSet<ContractId> {
        let has_other_data = self.subject.edits.as_ref().is_some_and(|edits| edits.base.has_other_data(self.build));
        let is_changed = |harness: &Harness| {
            let is_test = harness.kind() != HarnessKind::Contract;
            is_test && (has_other_data || self.loads_changed_code(harness.contract))
                || self.deploys_changed_code(harness)
        };
        campaign.harnesses().iter().filter(|harness| is_changed(harness)).map(|harness| harness.contract).collect()
    }

    /// Whether a contract is in an edited file or imports one.
    pub(super) fn is_touched(&self, contract: ContractId) -> bool {
        let files =
            if HarnessKind::of(self.build, contract) == HarnessKind::Contract { &self.changed } else { &self.touched };
        files.contains(&self.build.contract(contract).source)
    }

    fn deploys_changed_code(&self, harness: &Harness) -> bool {
        let deployed =
            harness.code().iter().map(|program| self.build.contract(harness.programs.get(*program).contract));
        self.changed.contains(&harness.compiled().source)
            || deployed.chain(harness.suite()).any(|contract| self.changed_in_production.contains(&contract.source))
    }

    /// An artifact may be compiled on demand, from any source.
    fn loads_changed_code(&self, test: ContractId) -> bool {
        let has_edited_source = self.subject.edits.as_ref().is_some_and(|edits| !edits.sources.is_empty());
        has_edited_source && !self.build.artifacts_used_by(test).is_empty()
    }
}

fn is_given(subject: &Subject, file: &Path) -> bool {
    subject.files.is_empty() || subject.files.iter().any(|given| FileIdentity::of(given).is(file))
}
