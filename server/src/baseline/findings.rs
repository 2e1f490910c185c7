//! [`OldFindings`] identifies pre-existing findings by replaying them on the base revision.

use super::revision::{Baseline, commit, first_error};
use crate::output;
use anyhow::Result;
use bellwether_evm::code::Programs;
use bellwether_finding::Finding;
use bellwether_source::{
    compile::{Build, Compiler, SourceId, Toolchain},
    project::Project,
};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

type Compiled = (Arc<Build>, Arc<Programs>);

/// A project's base revision. Only the files needed to replay findings are compiled.
pub(crate) struct OldFindings {
    baseline: Baseline,
    project: Project,
    toolchain: Toolchain,
    trusted: bool,
    /// Builds, keyed by their root files.
    builds: RefCell<BTreeMap<Vec<PathBuf>, Compiled>>,
}

impl OldFindings {
    pub(crate) fn since(revision: &str, project: &Project, toolchain: &Toolchain, trusted: bool) -> Result<Self> {
        let baseline = Baseline::read(project, revision, &commit(project, revision, trusted)?, trusted)?;
        baseline.missing.iter().for_each(|missing| output::note(&format!("warning: in {revision}, {missing}")));
        Ok(Self {
            baseline,
            project: project.clone(),
            toolchain: toolchain.clone(),
            trusted,
            builds: RefCell::default(),
        })
    }

    /// Whether a finding also reproduces on the base revision. A finding that cannot be replayed there counts as new.
    pub(crate) fn has(&self, finding: &Finding) -> bool {
        let Self { baseline, project, toolchain, trusted, builds } = self;
        let Some(job) = baseline.job(project, &finding.harness.build, &files_of(finding)) else { return true };
        let mut builds = builds.borrow_mut();
        let (before, programs) = builds.entry(job.files.clone()).or_insert_with(|| {
            let before = job.run(Compiler::of_project(toolchain, project, *trusted));
            if !before.failed.is_empty() {
                let (name, error) = (&baseline.name, first_error(project, &before));
                output::note(&format!(
                    "warning: {name} does not compile ({error}), so findings in that code count as new"
                ));
            }
            let programs = Arc::new(Programs::of(&before));
            (before, programs)
        });
        finding.fails_on(before, programs, &project.config)
    }
}

/// The source files of the contracts in a finding's world. A recorded test may deploy any.
fn files_of(finding: &Finding) -> BTreeSet<SourceId> {
    let harness = &finding.harness;
    if finding.witness.flipped.is_some() {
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
