//! The build of a [`Baseline`] that the behaviour diff needs.

use super::revision::{Baseline, Job, first_error, is_written, without_via_ir};
use anyhow::{Result, bail};
use bellwether_diff::files_with_edited_code;
use bellwether_source::{
    compile::{Build, Compiler, Source, SourceId},
    project::Project,
};
use bellwether_world::harness::HarnessKind;
use std::{collections::BTreeSet, path::Path, sync::Arc};

impl Baseline {
    /// Notes on the files that exist in only one version. If `only` is set, other files are not listed.
    pub(crate) fn other_files(&self, project: &Project, build: &Build, only: Option<&Path>) -> Vec<String> {
        let is_asked = |path: &Path| only.is_none_or(|only| only == path);
        let sources = build.sources.iter().filter(|source| is_asked(&source.path));
        let added =
            sources.filter(|source| !source.foreign && is_written(source) && !self.texts.contains_key(&source.path));
        let added = added.map(|source| format!("{} is new, except for contracts that moved there", source.name));
        let removed = self.removed(project).filter(|path| is_asked(path));
        let removed = removed.map(|path| format!("{} was removed or renamed", project.relative(path)));
        added.chain(removed).collect()
    }

    /// The build to compare `build` with; `None` if no production file differs. Reuses the last build if it has the
    /// needed files.
    pub(crate) fn build_for(
        &mut self,
        project: &Project,
        build: &Arc<Build>,
        compiler: impl FnOnce() -> Compiler,
    ) -> Result<Option<Arc<Build>>> {
        let (earlier, mut files) = (self.project(project), BTreeSet::from_iter(self.removed(project).cloned()));
        let is_moved = |it: &Source| !it.foreign && !files.is_empty() && !self.texts.contains_key(&it.path);
        let is_edited = |it: &Source| self.differs(it) || is_moved(it) || Self::is_remapped(it, [&earlier, project]);
        let is_production = |it: &Source| is_written(it) && !(it.foreign && it.is_test);
        let sources = (0..).map(SourceId).zip(&build.sources);
        let edited =
            BTreeSet::from_iter(sources.filter(|(_, it)| is_production(it) && is_edited(it)).map(|(id, _)| id));
        if edited.is_empty() {
            if !build.has_errors() {
                self.built = Some((build.clone(), build.sources.iter().map(|source| source.path.clone()).collect()));
            }
            return Ok(None);
        }
        // Both builds use the current tests.
        let mut texts = self.overlay(build);
        let current = build.sources.iter().filter(|source| source.is_test);
        texts.extend(current.map(|source| (source.path.clone(), source.text.clone())));
        let existed = |it: &&Arc<Source>| {
            let written = if is_written(it) { it } else { it.imports.first().map_or(&***it, |id| build.source(*id)) };
            (self.texts.contains_key(&written.path) || it.is_test) && !Self::is_remapped(it, [&earlier, project])
        };
        files.extend(
            needed(build, &edited)
                .into_iter()
                .map(|id| &build.sources[id.0 as usize])
                .filter(existed)
                .map(|it| it.path.clone()),
        );
        self.built.take_if(|(_, known)| !files.is_subset(known));
        let compile = || {
            let job = Job { project: without_via_ir(&earlier), files: files.iter().cloned().collect(), texts };
            (job.run(compiler()), files)
        };
        let (before, _) = self.built.get_or_insert_with(compile);
        // The diff reports each file that fails. Without any, it would see no edit.
        if before.sources.is_empty() && before.failed.is_empty() && before.has_errors() {
            bail!(
                "the baseline ({}) does not compile: {}; choose another revision",
                self.name,
                first_error(project, before)
            );
        }
        Ok(Some(before.clone()))
    }
}

/// The files to compile. Tests are slow, so they are left out unless nothing else can be deployed.
fn needed(build: &Build, edited: &BTreeSet<SourceId>) -> BTreeSet<SourceId> {
    let files = &files_with_edited_code(build, edited) | edited;
    let tests = build.contract_ids().filter(|id| HarnessKind::of(build, *id) == HarnessKind::Test);
    let production = &files - &tests.map(|id| build.contract(id).source).filter(|id| !edited.contains(id)).collect();
    let is_enough = production.iter().any(|id| build.contracts_in(*id).any(|contract| contract.is_deployable()));
    if is_enough { production } else { files }
}
