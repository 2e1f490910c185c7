//! The [`Base`] is a project as a commit has it, with that commit's settings and data. A package or submodule whose old version
//! is not at hand is left out, so that nothing of the work tree stands in for it.

use super::{
    differences::{Differences, in_real_root},
    packages::{Manifests, is_manifest, package_of},
    snapshot::{Opener, Snapshot},
};
use crate::{
    repository::{Repository, Version},
    roots::is_solidity,
};
use anyhow::Result;
use bellwether_source::{
    compile::{Build, BuildInputs, Compiler, wrapped_file},
    project::{FileIdentity, FileRole, HostInput, Project, SolcChoice},
};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
};

pub(crate) struct Base {
    /// The revision, as the user named it.
    pub(crate) name: String,
    pub(crate) commit: String,
    /// The commit that it is the base of, unless that is the work tree's.
    pub(crate) end: Option<String>,
    pub(crate) differences: Differences,
    pub(crate) has_other_settings: bool,
    /// The project as it is now.
    current: Project,
    /// The differing files and folders, without links in their paths.
    differing: BTreeSet<PathBuf>,
    /// `None` if nothing differs, or if the commit's settings cannot be read.
    snapshot: Option<(Snapshot, Project)>,
}

impl Base {
    pub(crate) fn read(
        current: &Project,
        inputs: &BuildInputs,
        revision: &str,
        end: Option<&str>,
        open: Opener<'_>,
        trusted: bool,
    ) -> Result<Self> {
        let commit = super::revision::commit_before(current, revision, end, trusted)?;
        let mut differences = Differences::of(current, inputs, &Version::Commit(commit.clone()), trusted)?;
        let manifests = Manifests::read(Repository::of(current, trusted), &commit)?;
        let packages = manifests.changed(inputs.files()).into_keys().chain(patched_packages(&differences, inputs));
        differences.unknown.extend(packages.map(|folder| in_real_root(current, &folder)));

        let differing = differences.files.keys().chain(&differences.unknown);
        let differing = differing.map(|path| FileIdentity::of(path).path().to_owned()).collect();
        let mut base = Self {
            name: revision.to_owned(),
            commit,
            end: end.map(str::to_owned),
            differences,
            has_other_settings: false,
            current: current.clone(),
            differing,
            snapshot: None,
        };
        if !base.differences.is_empty() {
            base.open(open, trusted)?;
        }
        Ok(base)
    }

    fn open(&mut self, open: Opener<'_>, trusted: bool) -> Result<()> {
        let snapshot = Snapshot::write(&self.current, &self.differences, trusted)?;
        let Ok(mut project) = snapshot.open(&self.current, open) else {
            self.has_other_settings = true;
            return Ok(());
        };
        self.has_other_settings = !self.differences.files.keys().all(|file| is_solidity(file))
            && project.settings_fingerprint(&snapshot.top) != self.current.settings_fingerprint(&self.differences.top);
        // Trust is given to the work tree, so no program that a commit names is run.
        project.config.cache.clone_from(&self.current.config.cache);
        if matches!(project.compiler.solc, Some(SolcChoice::Path(_))) {
            project.compiler.solc.clone_from(&self.current.compiler.solc);
        }
        self.snapshot = Some((snapshot, project));
        Ok(())
    }

    pub(crate) fn project(&self) -> Option<&Project> {
        self.snapshot.as_ref().map(|(_, project)| project)
    }

    /// Whether a file of the work tree is new, edited or deleted, or may be.
    pub(crate) fn differs(&self, file: &Path) -> bool {
        FileIdentity::of(file).path().ancestors().any(|path| self.differing.contains(path))
    }

    /// The base's counterpart of a file, which need not exist.
    pub(crate) fn path_of(&self, file: &Path) -> Option<PathBuf> {
        self.snapshot.as_ref().map(|(snapshot, _)| snapshot.path_of(&self.current, file))
    }

    /// Whether an import may be missing from the snapshot although the commit had it installed.
    pub(crate) fn may_lack_imports(&self) -> bool {
        !self.differences.unknown.is_empty() || self.differences.files.keys().any(|file| is_manifest(file))
    }

    /// Whether the tests of a build have read a file that differs, or its folder.
    pub(crate) fn has_other_data(&self, build: &Build) -> bool {
        let reads = build.tools().chain.host.as_ref().map(|host| host.reads.all()).unwrap_or_default();
        reads.iter().any(|read| match read {
            HostInput::Path(path) => self.differs(path) || self.differing.iter().any(|file| file.starts_with(path)),
            HostInput::Variable(_) => false,
        })
    }

    /// Compiles the base's versions of these files. A new file may be a deleted one under another path.
    pub(crate) fn compile(&self, files: &BTreeSet<PathBuf>, mut compiler: Compiler) -> Option<Arc<Build>> {
        let project = self.project()?;
        let exists = |file: &PathBuf| Path::new(wrapped_file(&file.to_string_lossy())).is_file();
        let mut roots = Vec::from_iter(files.iter().filter_map(|file| self.path_of(file)).filter(exists));
        if roots.len() < files.len() {
            let edited = self.differences.files.keys().filter(|file| is_solidity(file));
            let edited = edited.filter_map(|file| self.path_of(file)).filter(exists);
            roots.extend(edited.filter(|file| project.role(file) != FileRole::Dependency));
        }
        Some(Arc::new(compiler.build_baseline(project, roots, &Default::default())))
    }
}

/// The imported packages whose patch differs. patch-package, pnpm and Yarn put the package's name in the patch's.
fn patched_packages(differences: &Differences, inputs: &BuildInputs) -> Vec<PathBuf> {
    let letters = |text: &str| text.replace(|letter: char| !letter.is_alphanumeric(), "");
    let patches = differences.files.keys().filter(|file| file.extension().is_some_and(|it| it == "patch"));
    let patches = Vec::from_iter(patches.filter_map(|file| file.file_name()?.to_str()).map(letters));
    let packages = inputs.files().into_iter().filter_map(package_of);
    packages
        .filter(|(_, name)| patches.iter().any(|it| it.starts_with(&letters(name))))
        .map(|(folder, _)| folder)
        .collect()
}
