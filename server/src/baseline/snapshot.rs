//! A [`Snapshot`] is a project as a commit or the index has it, in a temporary folder. It has its own sources, settings and
//! data. The other folders are links into the work tree, unless something in them differs. Nothing is written through a link.
//! Its dotenv files stay in memory.

use super::differences::{Differences, in_real_root};
use crate::repository::Repository;
use anyhow::{Context, Result};
use bellwether_source::project::{DotenvFiles, FileIdentity, MAX_MIB, Project, decode_unicode, read_unicode};
use std::{
    fs, io,
    path::{Path, PathBuf},
};
use tempfile::TempDir;

/// Loads the project at a root, with the trust and the settings of the command line.
pub(crate) type Opener<'a> = &'a dyn Fn(&Path) -> Result<Project>;

#[derive(Debug)]
pub(crate) struct Snapshot {
    /// The counterparts of the work tree's top and of the project's root.
    pub(super) top: PathBuf,
    root: PathBuf,
    original_top: PathBuf,
    _dotenv: DotenvFiles,
    _folder: TempDir,
}

impl Snapshot {
    pub(crate) fn write(project: &Project, differences: &Differences, trusted: bool) -> Result<Self> {
        const REMEDY: &str =
            "a copy of the project cannot be written to the temporary folder; make room, or set TMPDIR";
        let folder = tempfile::Builder::new().prefix("bellwether-").tempdir().context(REMEDY)?;
        // The project may be private.
        #[cfg(unix)]
        fs::set_permissions(&folder, std::os::unix::fs::PermissionsExt::from_mode(0o700)).context(REMEDY)?;
        let top = FileIdentity::of(folder.path()).path().join("tree");
        let mut snapshot = Self {
            root: top.clone(),
            top,
            original_top: differences.top.clone(),
            _dotenv: DotenvFiles::default(),
            _folder: folder,
        };
        snapshot.root = snapshot.path_of(project, &project.root);
        let writer = Writer::new(&snapshot, project, differences, trusted);
        let dotenv = writer.write().context(REMEDY)?;
        Ok(Self { _dotenv: dotenv, ..snapshot })
    }

    pub(crate) fn open(&self, original: &Project, open: Opener<'_>) -> Result<Project> {
        let mut project = open(&self.root)?;
        project.set_original(original);
        Ok(project)
    }

    /// The counterpart of one of the original's paths.
    pub(crate) fn path_of(&self, original: &Project, path: &Path) -> PathBuf {
        self.counterpart(&in_real_root(original, path))
    }

    fn counterpart(&self, path: &Path) -> PathBuf {
        match path.strip_prefix(&self.original_top) {
            Ok(rest) => self.top.components().chain(rest.components()).collect(),
            Err(_) => path.to_owned(),
        }
    }
}

struct Writer<'a> {
    snapshot: &'a Snapshot,
    differences: &'a Differences,
    repository: Repository<'a>,
    root: PathBuf,
    /// The folders of sources, tests and scripts.
    sources: Vec<PathBuf>,
    libraries: Vec<PathBuf>,
    outputs: Vec<PathBuf>,
    /// A file outside of these is never copied, since that would bring it into an untrusted workspace.
    own_folders: Vec<PathBuf>,
    dotenv: DotenvFiles,
}

impl<'a> Writer<'a> {
    fn new(snapshot: &'a Snapshot, project: &'a Project, differences: &'a Differences, trusted: bool) -> Self {
        let real = |path: &PathBuf| in_real_root(project, path);
        Self {
            snapshot,
            differences,
            repository: Repository::of(project, trusted),
            root: real(&project.root),
            sources: project.sources.iter().chain(&project.test_folders).chain(&project.scripts).map(real).collect(),
            libraries: project.libraries.iter().map(real).collect(),
            outputs: project.outputs.iter().map(real).collect(),
            own_folders: project.own_folders(),
            dotenv: DotenvFiles::default(),
        }
    }

    /// Writes what differs while there is no link yet, and then fills in the rest. Returns the files that it left out.
    fn write(mut self) -> Result<DotenvFiles> {
        let Differences { top, files, unknown } = self.differences;
        fs::create_dir_all(&self.snapshot.root)?;
        for (file, content) in files {
            let copy = self.snapshot.counterpart(file);
            if let Some(content) = content
                && let Some(folder) = copy.parent()
            {
                fs::create_dir_all(folder)?;
                if DotenvFiles::is_dotenv(file) {
                    self.dotenv.add(copy, decode_unicode(content).unwrap_or_default());
                } else {
                    fs::write(&copy, content)?;
                }
            }
        }
        let differing = Vec::from_iter(files.keys().chain(unknown).map(PathBuf::as_path));
        self.fill(top, &differing)?;
        Ok(self.dotenv)
    }

    /// Adds the entries of a folder that the snapshot lacks. `differing` lists the paths below it that differ.
    fn fill(&mut self, folder: &Path, differing: &[&Path]) -> Result<()> {
        fs::create_dir_all(self.snapshot.counterpart(folder))?;
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = entry.path();
            let copy = self.snapshot.counterpart(&path);
            let below = Vec::from_iter(differing.iter().copied().filter(|other| other.starts_with(&path)));
            if below.contains(&path.as_path()) || copy.is_file() {
                continue;
            }
            let metadata = entry.metadata()?;
            if entry.file_name() == ".git" {
                if let Some(git) = self.repository.checked_out(folder).and_then(|it| it.git_folder().ok()) {
                    fs::write(copy, format!("gitdir: {git}\n"))?;
                }
            } else if !below.is_empty() || copy.exists() || metadata.is_dir() && self.needs_own_folder(&path) {
                if self.is_own(&path) {
                    self.fill(&path, &below)?;
                }
            } else if DotenvFiles::is_dotenv(&path) && path.is_file() && self.is_own(&path) {
                self.dotenv.add(copy, read_unicode(&path).unwrap_or_default());
            } else if metadata.is_file() && path.starts_with(&self.root) && metadata.len() <= MAX_MIB << 20 {
                // An unreadable file stays so.
                fs::copy(&path, &copy).map(drop).or_else(|_| self.link(&path, &copy))?;
            } else {
                self.link(&path, &copy)?;
            }
        }
        Ok(())
    }

    fn needs_own_folder(&self, folder: &Path) -> bool {
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let is_in = |folders: &[PathBuf]| folders.iter().any(|outer| folder.starts_with(outer));
        // A package may be a link to another part of the repository.
        if name.starts_with('@') || self.sources.iter().chain(&self.libraries).any(|inner| inner.starts_with(folder)) {
            return true;
        }
        is_in(&self.sources) && !is_in(&self.libraries) && !is_in(&self.outputs) && !name.starts_with('.')
    }

    fn is_own(&self, path: &Path) -> bool {
        path.canonicalize().is_ok_and(|real| self.own_folders.iter().any(|folder| real.starts_with(folder)))
    }

    /// Links `copy` to `path`. A link within the repository leads to the snapshot's version of its target.
    #[cfg(unix)]
    fn link(&self, path: &Path, copy: &Path) -> io::Result<()> {
        let is_link = path.is_symlink() && path.exists();
        let target = if is_link { self.snapshot.counterpart(FileIdentity::of(path).path()) } else { path.to_owned() };
        std::os::unix::fs::symlink(target, copy)
    }

    /// Links need a privilege on Windows, so the files that a build or a test usually reads are copied.
    #[cfg(not(unix))]
    fn link(&self, path: &Path, copy: &Path) -> io::Result<()> {
        const EXTENSIONS: [&str; 8] = ["sol", "toml", "txt", "json", "yaml", "yml", "csv", "hex"];
        for entry in walkdir::WalkDir::new(path).into_iter().flatten() {
            let file = entry.path();
            let is_wanted =
                entry.depth() == 0 || file.extension().is_some_and(|it| EXTENSIONS.iter().any(|e| it == *e));
            if !is_wanted || !file.is_file() || !self.is_own(file) {
                continue;
            }
            let content = match self.differences.files.get(FileIdentity::of(file).path()) {
                Some(content) => content.clone(),
                None => bellwether_source::project::read_bytes(file).ok(),
            };
            let target = self.snapshot.counterpart(file);
            if let Some(content) = content {
                fs::create_dir_all(target.parent().unwrap_or(copy))?;
                fs::write(target, content)?;
            }
        }
        Ok(())
    }
}
