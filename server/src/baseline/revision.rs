//! A [`Baseline`] is the earlier version of a project that behaviour, storage layouts and findings are compared with. Its sources and
//! settings are read from git's object store and compiled in memory, so the work tree and the index are never touched.

use super::{
    outer,
    packages::Manifests,
    settings::{self, Configuration},
};
use crate::repository::Repository;
use anyhow::{Result, anyhow, bail};
use bellwether_diff::{Acceptances, StaleAcceptance};
use bellwether_source::{
    compile::{Build, Compiler, Severity, Source, SourceId},
    project::{FileIdentity, FileMap, FileRole, Project, read_text},
};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
};

/// Source texts by absolute path.
pub(crate) type Texts = BTreeMap<PathBuf, Arc<str>>;

/// The sources of an earlier version, compiled on demand.
#[derive(Debug, Default)]
pub(crate) struct Baseline {
    /// The display name.
    pub(crate) name: String,
    /// Notes on the parts that could not be reconstructed. Their current versions are used.
    missing: Vec<String>,
    manifests: Manifests,
    pub(super) texts: FileMap<Arc<str>>,
    configuration: Configuration,
    /// The last build for the behaviour diff, and its root files.
    pub(super) built: Option<(Arc<Build>, BTreeSet<PathBuf>)>,
}

/// The commit to compare with: the merge base of the revision and the work tree.
pub(crate) fn commit(project: &Project, revision: &str, trusted: bool) -> Result<String> {
    commit_before(project, revision, None, trusted)
}

/// Like [`commit`], for the commit at the `end` of a range, which need not be checked out. `None` stands for the work tree.
pub(crate) fn commit_before(project: &Project, revision: &str, end: Option<&str>, trusted: bool) -> Result<String> {
    if revision.is_empty() || revision.starts_with('-') {
        bail!("`{revision}` is not a revision; name a branch, a tag or a commit");
    }
    Repository::of(project, trusted).merge_base(revision, end.unwrap_or("HEAD")).map_err(|error| {
        anyhow!("cannot read revision `{revision}` ({error:#}); commit the project, or in a shallow clone run `git fetch --unshallow`")
    })
}

impl Baseline {
    pub(crate) fn of_commit(project: &Project, revision: &str, commit: &str, trusted: bool) -> Result<Self> {
        let baseline = Self::read(project, revision, commit, trusted)?;
        if !baseline.texts.keys().any(|key| key.starts_with(&project.root) || project.role(key) == FileRole::Contract) {
            bail!("revision `{revision}` has no Solidity file in {}; commit the project first", project.root.display());
        }
        Ok(baseline)
    }

    /// Like `of_commit`, but accepts a commit without sources.
    pub(crate) fn read(project: &Project, revision: &str, commit: &str, trusted: bool) -> Result<Self> {
        let mut baseline = Self { name: revision.to_owned(), ..Self::default() };
        let repository = Repository::of(project, trusted);
        baseline.add(project, repository, commit, &|_| true)?;
        if let Err(error) = baseline.add_outer(project, repository, commit) {
            baseline.missing.push(format!("the current files outside of the project stand in: {error:#}"));
        }
        baseline.manifests = Manifests::read(repository, commit)?;
        Ok(baseline)
    }

    /// Notes on the parts for which a comparison with `build` uses the current versions.
    pub(crate) fn missing(&self, build: &Build) -> Vec<String> {
        let packages = self.manifests.changed(build.sources.iter().map(|source| source.path.as_path()));
        let notes = packages.values().map(|name| {
            format!(
                "the npm package {name} had another version, and the installed one stands in; compare the two yourself"
            )
        });
        self.missing.iter().cloned().chain(notes).collect()
    }

    /// Adds the files that the project can import from the rest of its repository.
    fn add_outer(&mut self, project: &Project, repository: Repository<'_>, commit: &str) -> Result<()> {
        let root = FileIdentity::of(&project.root);
        let whole = root.path().ancestors().find_map(|folder| repository.checked_out(folder));
        let Some(whole) = whole.filter(|it| it.folder() != root.path()) else { return Ok(()) };
        let folders = &outer::folders(project) | &outer::folders(&self.project(project));
        let is_wanted = |path: &Path| {
            !path.starts_with(root.path())
                && folders.iter().any(|folder| path.starts_with(folder) || folder.starts_with(path))
        };
        if folders.is_empty() { Ok(()) } else { self.add(project, whole, commit, &is_wanted) }
    }

    /// Adds the wanted files of a commit, and those of its wanted submodules.
    fn add(
        &mut self,
        project: &Project,
        repository: Repository<'_>,
        commit: &str,
        is_wanted: &dyn Fn(&Path) -> bool,
    ) -> Result<()> {
        let is_root = repository.folder() == project.root;
        let is_source = |file: &str| file.ends_with(".sol") && is_wanted(&repository.folder().join(file));
        let tree =
            repository.tree(commit, |file| is_source(file) || is_root && settings::files().any(|it| it == file))?;
        for (file, text) in
            tree.files.into_iter().filter_map(|(file, bytes)| Some((file, String::from_utf8(bytes).ok()?)))
        {
            if file.ends_with(".sol") {
                self.texts.insert(repository.folder().join(file), text.into());
            } else {
                self.configuration.insert(file, text);
            }
        }
        for (name, pinned) in tree.submodules {
            let folder = repository.folder().join(name);
            let Some(submodule) = repository.checked_out(&folder).filter(|_| is_wanted(&folder)) else { continue };
            if self.add(project, submodule, &pinned, is_wanted).is_err() {
                let name = project.relative(&folder);
                self.missing.push(format!(
                    "{name} lacks commit {pinned:.8}, so its current files stand in; run `git fetch` there"
                ));
            }
        }
        Ok(())
    }

    /// The sources of a build, and from disk those that still wait for a compiler.
    pub(crate) fn of_build(name: &str, build: &Build) -> Self {
        let files = build.sources.iter().filter(|source| is_written(source));
        let mut texts = Texts::from_iter(files.map(|source| (source.path.clone(), source.text.clone())));
        for waiting in build.later.iter().chain(build.pending.values().flatten()) {
            let path = build.root.join(waiting);
            if let Ok(text) = read_text(&path) {
                texts.insert(path, text.into());
            }
        }
        Self { name: name.to_owned(), texts: texts.into(), ..Self::default() }
    }

    /// The comments in the project's own files that accept nothing.
    pub(crate) fn stale_acceptances(&self, build: &Build) -> Vec<StaleAcceptance> {
        let before = self.texts.iter().map(|(path, text)| (path.as_path(), text));
        let files = build.sources.iter().filter(|source| is_written(source));
        let after = files.map(|source| (source.path.as_path(), &source.text));
        let mut stale = Acceptances::between(before, after, &self.name).stale;
        stale.retain(|it| build.source_at(&it.acceptance.path).is_some_and(|id| !build.source(id).foreign));
        stale
    }

    /// Whether a file differs from the baseline. Ignores line endings, which git may change on checkout.
    pub(super) fn differs(&self, source: &Source) -> bool {
        self.texts.get(&source.path).is_some_and(|text| !text.lines().eq(source.text.lines()))
    }

    /// The files of a build that the baseline lacks, or has with another text.
    pub(crate) fn changed_in(&self, build: &Build) -> BTreeSet<PathBuf> {
        let changed = build.sources.iter().filter(|source| self.differs(source) || self.lacks(source));
        changed.map(|source| source.path.clone()).collect()
    }

    /// Whether a file of the project is new.
    pub(crate) fn lacks(&self, source: &Source) -> bool {
        !source.foreign && !self.texts.contains_key(&source.path)
    }

    /// The baseline's production files that differ on disk.
    pub(crate) fn edited(&self, project: &Project) -> impl Iterator<Item = PathBuf> {
        project.files().into_iter().filter(|path| {
            let differs = |text: &Arc<str>| read_text(path).is_ok_and(|now| !text.lines().eq(now.lines()));
            self.texts.get(path).is_some_and(differs)
        })
    }

    /// The baseline's production files that no longer exist.
    pub(super) fn removed(&self, project: &Project) -> impl Iterator<Item = &PathBuf> {
        self.texts.keys().filter(|path| project.role(path) == FileRole::Contract && !path.exists())
    }

    /// The project with the baseline's remappings and compiler settings.
    pub(super) fn project(&self, project: &Project) -> Project {
        settings::with_configuration(project, &self.configuration)
    }

    /// Whether a file is found through a remapping that the `earlier` project lacks.
    pub(super) fn is_remapped(source: &Source, [earlier, project]: [&Project; 2]) -> bool {
        source.foreign
            && project
                .remappings
                .iter()
                .any(|remapping| source.path.starts_with(&remapping.path) && !earlier.remappings.contains(remapping))
    }

    /// The baseline's texts. Unchanged files have the line endings of `build`, so that they are already compiled.
    pub(super) fn overlay(&self, build: &Build) -> Texts {
        let unchanged =
            build.sources.iter().filter(|source| self.texts.contains_key(&source.path) && !self.differs(source));
        let texts = self.texts.iter().chain(unchanged.map(|it| (&it.path, &it.text)));
        texts.map(|(path, text)| (path.clone(), text.clone())).collect()
    }

    /// The job that compiles the baseline versions of `files`; `None` if they and their imports are unchanged.
    pub(super) fn job(&self, project: &Project, build: &Build, files: &BTreeSet<SourceId>) -> Option<Job> {
        let earlier = self.project(project);
        let imported = BTreeSet::from_iter(files.iter().flat_map(|id| build.imported_by(*id)));
        let is_new = |it: &Source| !it.foreign && is_written(it) && !self.texts.contains_key(&it.path);
        let is_changed = |it: &Source| self.differs(it) || is_new(it) || Self::is_remapped(it, [&earlier, project]);
        if earlier.compiler == project.compiler && !imported.iter().any(|id| is_changed(build.source(*id))) {
            return None;
        }
        let (texts, asked) = (self.overlay(build), files.iter().map(|id| build.source(*id)));
        let existed = asked.clone().filter(|it| !is_new(it)).map(|it| it.path.clone());
        // A new file may be a removed file under a new path.
        let removed = self.removed(project).filter(|_| asked.clone().any(|it| is_new(it))).cloned();
        Some(Job { files: existed.chain(removed).collect(), project: earlier, texts })
    }
}

/// Some files of a baseline, ready to be compiled.
#[derive(Clone)]
pub(super) struct Job {
    pub(super) project: Project,
    pub(super) files: Vec<PathBuf>,
    pub(super) texts: Texts,
}

type Turn = Arc<Mutex<()>>;

impl Job {
    /// Jobs with the same settings take turns, so that the second finds their common files in the cache.
    pub(super) fn run(self, mut compiler: Compiler) -> Arc<Build> {
        static TURNS: Mutex<BTreeMap<(PathBuf, bool), Turn>> = Mutex::new(BTreeMap::new());
        let key = (self.project.root.clone(), self.project.compiler.via_ir);
        let turn = TURNS.lock().entry(key).or_default().clone();
        let _turn = turn.lock();
        Arc::new(compiler.build_baseline(&self.project, self.files, &self.texts))
    }
}

/// Whether a source is a file, and not a generated wrapper.
pub(super) fn is_written(source: &Source) -> bool {
    source.name.ends_with(".sol")
}

/// The project with via-IR disabled, for speed. The compiler falls back to via-IR on "stack too deep".
pub(crate) fn without_via_ir(project: &Project) -> Project {
    let mut project = project.clone();
    project.compiler.via_ir = false;
    project
}

/// Like [`first_error`], with the line. `build` must be of the files on disk.
pub(crate) fn first_error_on_disk(project: &Project, build: &Build) -> String {
    let Some(reason) = build.left_out.first() else { return first_error(project, build) };
    let line = reason.line_on_disk().map(|line| format!(":{line}")).unwrap_or_default();
    format!("{}{line}: {}", project.relative(&reason.file), reason.message.trim_end_matches('.'))
}

/// The first reason why a file in `build` failed to compile.
pub(crate) fn first_error(project: &Project, build: &Build) -> String {
    let errors = build
        .diagnostics
        .iter()
        .filter(|diagnostic| diagnostic.severity == Severity::Error)
        .map(|diagnostic| (&diagnostic.file, &diagnostic.message));
    let mut errors = errors.chain(build.left_out.iter().map(|it| (&it.file, &it.message)));
    errors
        .next()
        .map_or("solc gave no answer".to_owned(), |(file, message)| format!("{}: {message}", project.relative(file)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_is_compiled_later_is_in_the_baseline_of_a_build() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("Later.sol");
        std::fs::write(&path, "contract Later {}").unwrap();
        let mut build = Build::default();
        build.root = folder.path().to_owned();
        build.later.extend(["Later.sol".to_owned(), "Deleted.sol".to_owned()]);
        let baseline = Baseline::of_build("as opened", &build);
        assert_eq!(baseline.texts.get(&path).map(|text| &**text), Some("contract Later {}"));
        assert_eq!(baseline.texts.keys().count(), 1);
    }
}
