//! A [`Subject`] is one project of a check, in the version that is checked, with its edits. Finding it compiles nothing.

use super::{
    arguments::Arguments,
    edits::Edits,
    revisions::{Revisions, is_pre_commit_without_range},
};
use crate::{
    baseline::{Base, Differences, Snapshot},
    output,
    roots::{is_solidity, project_name, roots},
};
use anyhow::{Result, bail};
use bellwether_source::{
    compile::{BuildInputs, hash},
    project::{FileIdentity, Project, read_bytes},
};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

pub(super) struct Subject {
    /// The project's root, as it was given.
    pub(super) name: String,
    pub(super) project: Project,
    pub(super) inputs: BuildInputs,
    /// The files that were given. Empty for the whole project.
    pub(super) files: Vec<PathBuf>,
    /// `None` if everything is checked.
    pub(super) edits: Option<Edits>,
    /// Holds the project's folder, unless that is the working tree.
    snapshot: Option<Snapshot>,
}

/// The paths that were given for one project.
#[derive(Default)]
struct Given {
    folder: Option<PathBuf>,
    files: Vec<PathBuf>,
}

impl Subject {
    pub(super) fn all(arguments: &Arguments) -> Result<Vec<Self>> {
        let mut subjects = Vec::new();
        for (root, given) in by_project(&arguments.paths)? {
            subjects.push(Self::open(arguments, root.path(), given)?);
        }
        let bases = Vec::from_iter(subjects.iter().filter_map(|subject| Some(&subject.edits.as_ref()?.base)));
        if let Some(path) =
            arguments.paths.iter().find(|path| !path.exists() && !subjects.iter().any(|it| it.knows(path)))
        {
            bail!("{}: no such file or folder; give a project's folder or its files", path.display());
        }
        if is_pre_commit_without_range() && bases.iter().all(|base| base.name == "HEAD" && base.differences.is_empty())
        {
            output::note(
                "note: pre-commit runs on a clean tree, so everything is checked; give it `--from-ref` and `--to-ref` for a range",
            );
            subjects.iter_mut().for_each(|subject| subject.edits = None);
        }
        for subject in &mut subjects {
            subject.project.config.fails_on_patterns = subject.edits.is_some();
        }
        subjects.retain(|it| !it.inputs.roots.is_empty() || it.edits.as_ref().is_some_and(|edits| edits.has_deletions));
        if subjects.is_empty() && !arguments.hook {
            bail!("{}: no Solidity file; give a project's folder", arguments.paths[0].display());
        }
        Ok(subjects)
    }

    /// A hash of what is checked, which is the same on every machine.
    pub(super) fn digest(subjects: &[Self]) -> String {
        let mut parts = Vec::new();
        for subject in subjects {
            for file in subject.edits.as_ref().map_or(&subject.inputs.roots, |edits| &edits.files) {
                let content = read_bytes(file).unwrap_or_default();
                parts.push(file.file_name().unwrap_or_default().to_string_lossy().into_owned());
                parts.push(content.escape_ascii().to_string().replace("\\r", ""));
            }
        }
        hash(parts.iter().map(String::as_str))
    }

    fn open(arguments: &Arguments, root: &Path, given: Given) -> Result<Self> {
        let trusted = arguments.search.trust;
        let open = |path: &Path| arguments.search.open(path);
        let path = match (&given.folder, &given.files[..]) {
            (Some(folder), _) => folder,
            // It may be a project of its own.
            (None, [file]) if file.is_file() && FileIdentity::of(&Project::find_root(file, None)).is(root) => file,
            _ => root,
        };
        let project = open(path)?;
        let name = project_name(if path == root { Path::new(".") } else { path }, &project);
        let files = if given.folder.is_some() { Vec::new() } else { given.files };
        let files = files.iter().map(|file| FileIdentity::of(file).path().to_owned()).collect();
        let revisions = Revisions::of(arguments, &project)?;
        let inputs = BuildInputs::of(&project, trusted);
        if let [file] = &arguments.paths[..]
            && file.is_file()
            && is_solidity(file)
            && !inputs.files().iter().any(|input| FileIdentity::of(file).is(input))
        {
            bail!("{}: its project does not compile this file; give the project's folder", file.display());
        }
        let mut subject = Self { name, project, inputs, files, edits: None, snapshot: None };

        if let Some(version) = &revisions.checked {
            let differences = Differences::of(&subject.project, &subject.inputs, version, trusted)?;
            if !differences.is_empty() {
                let snapshot = Snapshot::write(&subject.project, &differences, trusted)?;
                subject.files = subject.files.iter().map(|file| snapshot.path_of(&subject.project, file)).collect();
                subject.project = snapshot.open(&subject.project, &open)?;
                subject.inputs = BuildInputs::of(&subject.project, trusted);
                subject.snapshot = Some(snapshot);
            }
        }
        if let Some(revision) = &revisions.base {
            let base = Base::read(&subject.project, &subject.inputs, revision, revisions.end(), &open, trusted)?;
            subject.edits = Some(Edits::since(base, &subject.project, &subject.inputs, &subject.files));
        }
        Ok(subject)
    }

    /// Whether a path that the working tree lacks is in the base or in the checked version.
    fn knows(&self, path: &Path) -> bool {
        let mut path = FileIdentity::of(path).path().to_owned();
        if let Some(snapshot) = &self.snapshot {
            path = snapshot.path_of(&self.project, &path);
        }
        path.exists() || self.edits.as_ref().is_some_and(|edits| edits.base.differs(&path))
    }
}

/// Groups paths by the root of their project. A file above projects, such as a lock file, belongs to each.
fn by_project(paths: &[PathBuf]) -> Result<BTreeMap<FileIdentity, Given>> {
    let mut projects: BTreeMap<FileIdentity, Given> = BTreeMap::new();
    for path in paths {
        if path.is_dir() {
            for folder in roots(std::slice::from_ref(path))? {
                let root = FileIdentity::of(&Project::find_root(&folder, None));
                projects.entry(root).or_default().folder = Some(folder);
            }
            continue;
        }
        let root = Project::find_root(path, None);
        let owners = if is_solidity(path) || !root.exists() { vec![root] } else { roots(&[root])? };
        for root in owners.iter().filter(|root| root.exists()) {
            projects.entry(FileIdentity::of(root)).or_default().files.push(path.clone());
        }
    }
    Ok(projects)
}
