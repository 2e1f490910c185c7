//! [`OldFindings`] identifies pre-existing findings by replaying them on the base revision.

use super::{base::Base, revision::first_error};
use crate::output;
use bellwether_evm::code::{Programs, predecessor};
use bellwether_finding::Finding;
use bellwether_fork::panics::Activity;
use bellwether_source::{
    compile::{Build, Compiler, ContractId, SourceId, Toolchain},
    project::{Config, FileRole, Project},
};
use bellwether_world::harness::{Harness, HarnessKind};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    rc::Rc,
    sync::Arc,
};

type Compiled = (Arc<Build>, Arc<Programs>);

/// A project's base revision. Only the files needed to replay findings are compiled.
pub(crate) struct OldFindings {
    base: Rc<Base>,
    project: Project,
    /// Today's oracles and levels, in the base's worlds.
    config: Config,
    toolchain: Toolchain,
    trusted: bool,
    /// Builds, keyed by their root files.
    builds: RefCell<BTreeMap<BTreeSet<PathBuf>, Compiled>>,
}

impl OldFindings {
    pub(crate) fn on(base: Rc<Base>, project: &Project, toolchain: &Toolchain, trusted: bool) -> Self {
        let world = base.project().unwrap_or(project).config.world.clone();
        Self {
            base,
            project: project.clone(),
            config: Config { world, ..project.config.clone() },
            toolchain: toolchain.clone(),
            trusted,
            builds: RefCell::default(),
        }
    }

    /// Whether a finding also reproduces on the base revision. A finding that cannot be replayed there counts as new.
    pub(crate) fn has(&self, finding: &Finding) -> bool {
        if self.is_untouched(finding) {
            return true;
        }
        let compiled = self.compile(&finding.harness.build, &files_of(finding));
        let Some((before, programs)) = compiled else { return false };
        let replayed = Activity::Replaying
            .run(&finding.contract, || bellwether_diff::fails_on(finding, &before, &programs, &self.config));
        replayed.unwrap_or_else(|error| {
            output::note(&format!("warning: finding {} counts as new: on {}, {error}", finding.id, self.base.name));
            false
        })
    }

    /// Whether nothing differs that a finding's calls may run or read.
    fn is_untouched(&self, finding: &Finding) -> bool {
        let harness = &finding.harness;
        let build = &harness.build;
        let loads_code = !build.artifacts_used_by(harness.contract).is_empty();
        let reads_data = harness.world.has_cheatcodes() && self.base.has_other_data(build);
        if self.base.has_other_settings || reads_data || loads_code {
            return self.base.differences.is_empty();
        }
        // A new test may give a contract a world in which an old bug shows.
        let ignores_tests = harness.suite().is_some() && !build.source(finding.violation.place.source).is_test;
        let imported = BTreeSet::from_iter(files_of(finding).into_iter().flat_map(|id| build.imported_by(id)));
        let mut edited = imported.iter().map(|id| &build.source(*id).path).filter(|file| self.base.differs(file));
        edited.all(|file| ignores_tests && self.project.role(file) == FileRole::Test)
    }

    /// The base's version of a contract in its world, if that could be set up.
    pub(crate) fn harness_of(&self, build: &Build, contract: ContractId) -> Option<Harness> {
        // The planner may choose any contract as a dependency.
        let is_planned = HarnessKind::of(build, contract) == HarnessKind::Contract;
        let mut files = if is_planned { files_with_code(build) } else { BTreeSet::new() };
        files.insert(build.contract(contract).source);
        let (before, programs) = self.compile(build, &files)?;
        let contract = predecessor(&before, build, contract)?;
        let harness = Harness::with_config(before, programs, contract, &self.config).ok()?;
        harness.world.setup_failure.is_none().then_some(harness)
    }

    fn compile(&self, build: &Build, files: &BTreeSet<SourceId>) -> Option<Compiled> {
        let files = BTreeSet::from_iter(files.iter().map(|id| build.source(*id).path.clone()));
        if let Some(compiled) = self.builds.borrow().get(&files) {
            return Some(compiled.clone());
        }
        let before = self.base.compile(&files, Compiler::of_project(&self.toolchain, &self.project, self.trusted))?;
        let has_warned = self.builds.borrow().values().any(|(build, _)| !build.failed.is_empty());
        if !before.failed.is_empty() && !has_warned {
            let problem = match self.base.differences.unknown.first() {
                Some(folder) => {
                    format!("has another version of {}, which is not at hand", self.project.relative(folder))
                }
                None => format!("does not compile ({})", first_error(self.base.project()?, &before)),
            };
            output::note(&format!("warning: {} {problem}, so findings in that code count as new", self.base.name));
        }
        let compiled = (before.clone(), Arc::new(Programs::of(&before)));
        self.builds.borrow_mut().insert(files, compiled.clone());
        Some(compiled)
    }
}

fn files_with_code(build: &Build) -> BTreeSet<SourceId> {
    build.contracts.iter().filter(|contract| contract.is_deployable()).map(|contract| contract.source).collect()
}

/// The source files of the contracts in a finding's world. A recorded test may deploy any.
fn files_of(finding: &Finding) -> BTreeSet<SourceId> {
    let harness = &finding.harness;
    if finding.proof.flipped().is_some() {
        let sources = (0..).map(SourceId).zip(&harness.build.sources);
        return sources.filter(|(_, source)| !source.foreign).map(|(id, _)| id).collect();
    }
    let contracts =
        harness.code().iter().map(|program| harness.build.contract(harness.programs.get(*program).contract));
    let all = contracts.chain([harness.compiled()]).chain(harness.suite()).map(|contract| contract.source);
    // The planner may deploy a dependency that no file imports. Built-in mocks have no file.
    let is_needed = |id: &SourceId| !harness.build.source(*id).foreign || harness.build.source(*id).path.is_file();
    all.filter(is_needed).collect()
}
