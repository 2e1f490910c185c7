//! A [`Baseline`] is the version of a project that behaviour is compared with. Its sources are read from git's object store and
//! compiled in memory, so the work tree and the index are never touched.

use crate::repository::Repository;
use anyhow::{Result, anyhow, bail};
use bellwether::{
    compile::{Build, Compiler, Severity, Source, SourceId},
    diff::files_with_edited_code,
    harness::HarnessKind,
    project::{FileRole, Project},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
};

/// Source texts by absolute path.
pub(crate) type Texts = BTreeMap<PathBuf, Arc<str>>;

/// The sources of an earlier version, and as much of its build as was needed.
#[derive(Debug)]
pub(crate) struct Baseline {
    /// What it is, in words.
    pub(crate) name: String,
    texts: Texts,
    /// The last build, and the files that it was asked to hold.
    built: Option<(Arc<Build>, BTreeSet<PathBuf>)>,
}

/// The commit that a revision names.
pub(crate) fn commit(project: &Project, revision: &str, trusted: bool) -> Result<String> {
    if revision.starts_with('-') {
        bail!("`{revision}` is not a revision; name a branch, a tag or a commit");
    }
    Repository { folder: &project.root, trusted }.commit(revision).map_err(|error| {
        anyhow!("cannot read revision `{revision}` ({error:#}); commit the project, or in a shallow clone run `git fetch --unshallow`")
    })
}

impl Baseline {
    pub(crate) fn of_commit(project: &Project, revision: &str, commit: &str, trusted: bool) -> Result<Self> {
        let texts = Repository { folder: &project.root, trusted }.texts_by_path(commit)?;
        if texts.is_empty() {
            bail!("revision `{revision}` has no Solidity file in {}; commit the project first", project.root.display());
        }
        Ok(Self { name: revision.to_owned(), texts, built: None })
    }

    pub(crate) fn of_build(name: &str, build: &Build) -> Self {
        let texts = build
            .sources
            .iter()
            .filter(|it| is_written(it))
            .map(|source| (source.path.clone(), source.text.clone()))
            .collect();
        Self::of_texts(name, texts)
    }

    pub(crate) fn of_texts(name: &str, texts: Texts) -> Self {
        Self { name: name.to_owned(), texts, built: None }
    }

    /// Whether a file has other lines in the baseline. git may change line endings on checkout.
    fn differs(&self, source: &Source) -> bool {
        self.texts.get(&source.path).is_some_and(|text| !text.lines().eq(source.text.lines()))
    }

    /// Its production files that no longer exist.
    fn removed(&self, project: &Project) -> impl Iterator<Item = (&PathBuf, &Arc<str>)> {
        self.texts.iter().filter(|(path, _)| project.role(path) == FileRole::Contract && !path.exists())
    }

    /// The files that only one version has, and the edited files that are not production code, in words. With `only`, no other file.
    pub(crate) fn other_files(&self, project: &Project, build: &Build, only: Option<&Path>) -> Vec<String> {
        let is_asked = |path: &Path| only.is_none_or(|only| only == path);
        let sources = || build.sources.iter().filter(|source| is_asked(&source.path));
        let added = sources().filter(|it| !it.foreign && is_written(it) && !self.texts.contains_key(&it.path));
        let added = added.map(|source| format!("{} is new, except for contracts that moved there", source.name));
        let vendored = sources().filter(|it| it.foreign && !it.is_test && self.differs(it));
        let vendored =
            vendored.map(|source| format!("{} was edited, but is not among the project's sources", source.name));
        let removed = self.removed(project).filter(|(path, _)| is_asked(path));
        let removed = removed.map(|(path, _)| format!("{} was removed or renamed", project.relative(path)));
        added.chain(vendored).chain(removed).collect()
    }

    /// The build to compare `build` with; `None` if no production file differs. Compiles only what it does not have.
    pub(crate) fn build_for(
        &mut self,
        project: &Project,
        build: &Arc<Build>,
        compiler: impl FnOnce() -> Compiler,
    ) -> Result<Option<Arc<Build>>> {
        let mut texts: Texts = self.removed(project).map(|(path, text)| (path.clone(), text.clone())).collect();
        let is_edited = |it: &Source| self.differs(it) || !texts.is_empty() && !self.texts.contains_key(&it.path);
        let sources = (0..).map(SourceId).zip(&build.sources);
        let edited: BTreeSet<SourceId> =
            sources.filter(|(_, it)| !it.foreign && is_written(it) && is_edited(it)).map(|(id, _)| id).collect();
        if edited.is_empty() {
            if !build.has_errors() {
                self.built = Some((build.clone(), build.sources.iter().map(|source| source.path.clone()).collect()));
            }
            return Ok(None);
        }
        for source in needed(build, &edited).into_iter().map(|id| build.source(id)) {
            let text =
                if source.is_test || !is_written(source) { Some(&source.text) } else { self.texts.get(&source.path) };
            texts.extend(text.map(|text| (source.path.clone(), text.clone())));
        }
        self.built.take_if(|(_, files)| !texts.keys().all(|path| files.contains(path)));
        let compile =
            || (Arc::new(compiler().build_texts(&without_via_ir(project), &texts)), texts.into_keys().collect());
        let (before, _) = self.built.get_or_insert_with(compile);
        if edited.iter().all(|id| before.failed.contains(&build.source(*id).name)) {
            bail!(
                "the baseline ({}) does not compile: {}; choose another revision",
                self.name,
                first_error(project, before)
            );
        }
        Ok(Some(before.clone()))
    }
}

/// Whether a source is a file, and not a generated wrapper.
fn is_written(source: &Source) -> bool {
    source.name.ends_with(".sol")
}

/// The files to compile. Tests are slow, so they are left out unless nothing else can be deployed.
fn needed(build: &Build, edited: &BTreeSet<SourceId>) -> BTreeSet<SourceId> {
    let files = &files_with_edited_code(build, edited) | edited;
    let tests = build.contract_ids().filter(|id| HarnessKind::of(build, *id) == HarnessKind::Test);
    let production = &files - &tests.map(|id| build.contract(id).source).filter(|id| !edited.contains(id)).collect();
    let is_enough = production.iter().any(|id| build.contracts_in(*id).any(|contract| contract.is_deployable()));
    if is_enough { production } else { files }
}

/// The project with the fast pipeline. The compiler falls back to via-IR where the stack is too deep.
pub(crate) fn without_via_ir(project: &Project) -> Project {
    let mut project = project.clone();
    project.compiler.via_ir = false;
    project
}

/// Why a file of a build was not compiled.
pub(crate) fn first_error(project: &Project, build: &Build) -> String {
    let errors = build.diagnostics.iter().filter(|it| it.severity == Severity::Error).map(|it| (&it.file, &it.message));
    let mut errors = errors.chain(build.left_out.iter().map(|it| (&it.file, &it.message)));
    errors
        .next()
        .map_or("solc gave no answer".to_owned(), |(file, message)| format!("{}: {message}", project.relative(file)))
}
