//! Compiles the part of a [`Baseline`] that the behaviour diff needs: the earlier versions of the edited files, and of the
//! files that contain their code.

use super::revision::{Baseline, Job, Texts, first_error, is_written, without_via_ir};
use anyhow::{Result, bail};
use bellwether_diff::files_with_edited_code;
use bellwether_source::{
    compile::{Build, Compiler, Source, SourceId},
    project::Project,
};
use bellwether_world::harness::HarnessKind;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
};

impl Baseline {
    /// Notes on the files that exist in only one version. If `only` is set, other files are not listed.
    pub(crate) fn other_files(&self, project: &Project, build: &Build, only: Option<&Path>) -> Vec<String> {
        let mut notes = Vec::new();
        for source in &build.sources {
            if is_listed(&source.path, only) && is_written(source) && self.lacks_own_file(source) {
                notes.push(format!("{} is new, except for contracts that moved there", source.name));
            }
        }
        for path in self.removed(project) {
            if is_listed(path, only) {
                notes.push(format!("{} was removed or renamed", project.relative(path)));
            }
        }
        notes
    }

    /// The build to compare `build` with; `None` if no production file differs. Reuses the last build if it has the
    /// needed files.
    pub(crate) fn build_for(
        &mut self,
        project: &Project,
        build: &Arc<Build>,
        compiler: impl FnOnce() -> Compiler,
    ) -> Result<Option<Arc<Build>>> {
        let earlier = self.project(project);
        let projects = [&earlier, project];
        let removed: BTreeSet<PathBuf> = self.removed(project).cloned().collect();
        let edited = self.edited_sources(build, projects, &removed);
        if edited.is_empty() {
            // The current build is the baseline's, so the next edit can be compared with it.
            if !build.has_errors() {
                let files = build.sources.iter().map(|source| source.path.clone()).collect();
                self.built = Some((build.clone(), files));
            }
            return Ok(None);
        }

        let texts = self.overlay_with_current_tests(build);
        let mut files = removed;
        for id in needed(build, &edited) {
            let source = build.source(id);
            if self.has_version_of(source, build) && !Self::is_remapped(source, projects) {
                files.insert(source.path.clone());
            }
        }
        self.built.take_if(|(_, compiled_files)| !files.is_subset(compiled_files));
        let (before, _) = self.built.get_or_insert_with(|| {
            let job = Job { project: without_via_ir(&earlier), files: files.iter().cloned().collect(), texts };
            (job.run(compiler()), files)
        });

        // The diff reports each file that fails. If the build names no file at all, the diff would see no edit.
        if before.sources.is_empty() && before.failed.is_empty() && before.has_errors() {
            let error = first_error(project, before);
            bail!("the base ({}) does not compile: {error}; choose another revision", self.name);
        }
        Ok(Some(before.clone()))
    }

    /// The files of a build whose code may differ from the baseline's. `projects` are the earlier and the current one.
    fn edited_sources(
        &self,
        build: &Build,
        projects: [&Project; 2],
        removed: &BTreeSet<PathBuf>,
    ) -> BTreeSet<SourceId> {
        let mut edited = BTreeSet::new();
        for (id, source) in (0..).map(SourceId).zip(&build.sources) {
            let is_production = is_written(source) && !(source.foreign && source.is_test);
            if !is_production {
                continue;
            }
            // A new file may be a removed file under a new path.
            let may_have_moved = !removed.is_empty() && self.lacks_own_file(source);
            if self.differs(source) || may_have_moved || Self::is_remapped(source, projects) {
                edited.insert(id);
            }
        }
        edited
    }

    /// Whether a source is one of the project's own, and the baseline has no file at its path.
    fn lacks_own_file(&self, source: &Source) -> bool {
        !source.foreign && !self.texts.contains_key(&source.path)
    }

    /// The baseline's texts with the tests of `build`, so that both builds use the same tests.
    fn overlay_with_current_tests(&self, build: &Build) -> Texts {
        let mut texts = self.overlay(build);
        for test in build.sources.iter().filter(|source| source.is_test) {
            texts.insert(test.path.clone(), test.text.clone());
        }
        texts
    }

    /// Whether the baseline's build can have a source of `build`.
    fn has_version_of(&self, source: &Source, build: &Build) -> bool {
        if source.is_test {
            return true;
        }
        // A wrapper is generated from the file that it imports first.
        let file: &Source = match source.imports.first() {
            Some(wrapped) if !is_written(source) => build.source(*wrapped),
            _ => source,
        };
        self.texts.contains_key(&file.path)
    }
}

fn is_listed(path: &Path, only: Option<&Path>) -> bool {
    only.is_none_or(|only| only == path)
}

/// The files to compile. Tests are slow, so they are left out unless nothing else can be deployed.
fn needed(build: &Build, edited: &BTreeSet<SourceId>) -> BTreeSet<SourceId> {
    let mut affected = files_with_edited_code(build, edited);
    affected.extend(edited);
    let mut production = affected.clone();
    for contract in build.contract_ids() {
        let file = build.contract(contract).source;
        if HarnessKind::of(build, contract) == HarnessKind::Test && !edited.contains(&file) {
            production.remove(&file);
        }
    }
    let is_deployable = production.iter().any(|id| build.contracts_in(*id).any(|contract| contract.is_deployable()));
    if is_deployable { production } else { affected }
}
