//! The messages between the thread that makes builds and the thread that owns the state: a [`BuildOrder`] goes to the former, a
//! [`Built`] comes back.

use super::test_verifier::TestVerifier;
use crate::lsp::client::settings::ClientSettings;
use bellwether::{
    compile::{Build, Unsaved},
    fuzz::Campaign,
    project::{Project, ProjectError},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

/// The extent of a project.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Extent {
    /// All of a folder.
    Folder(PathBuf),
    /// One file that belongs to no project.
    File(PathBuf),
}

impl Extent {
    /// The folder or the file.
    pub(crate) fn path(&self) -> &Path {
        match self {
            Self::Folder(path) | Self::File(path) => path,
        }
    }
}

/// The workspace around a project.
#[derive(Debug, Clone)]
pub(crate) struct Enclosing {
    /// The client's folder around it, if there is one.
    pub(crate) folder: Option<PathBuf>,
    /// The folder that trust applies to: `folder` or the project's own, whichever contains the other.
    pub(crate) trusted_as: PathBuf,
}

/// An order to make a build.
#[derive(Debug)]
pub(crate) struct BuildOrder {
    /// The number of the build: greater than any before.
    pub(crate) generation: u64,
    /// The editor's settings, which override the project's.
    pub(crate) settings: ClientSettings,
    /// Whether programs that the workspace names may be executed.
    pub(crate) trusted: bool,
    /// Whether a campaign starts paused.
    pub(crate) paused: bool,
    /// Whether to clear the findings and the corpus, in memory and on disk.
    pub(crate) forget: bool,
    /// Whether the build becomes the baseline of the behaviour diff.
    pub(crate) accept: Option<bool>,
    /// The open file, which is compiled first.
    pub(crate) open: Option<PathBuf>,
    /// The files whose fast build has findings.
    pub(crate) to_confirm: BTreeSet<String>,
    /// The texts that are compiled in place of what is on disk, if `run` is `onType`.
    pub(crate) unsaved: Unsaved,
}

/// The result of an order.
#[derive(Debug)]
pub(crate) struct Built {
    /// The number of the build.
    pub(crate) generation: u64,
    /// The build, or why there is none.
    pub(crate) outcome: Result<Success, BuildFailure>,
    /// The time it took.
    pub(crate) took: Duration,
}

/// A build, and its campaign.
#[derive(Debug)]
pub(crate) struct Success {
    /// The build.
    pub(crate) compiled: Compiled,
    /// The campaign; `None` if nothing is to be fuzzed.
    pub(crate) campaign: Option<Arc<Campaign>>,
    /// Whether the campaign is rebased onto this build. False if nothing that affects it changed.
    pub(crate) rebases: bool,
    /// A description of the background compilation, if any.
    pub(crate) in_background: Option<String>,
}

/// A build and everything that it was made of. It is immutable and keeps nothing running, so a reader may hold it for as long
/// as it likes.
#[derive(Debug)]
pub(crate) struct Compiled {
    /// The project, as it was read for this build.
    pub(crate) project: Arc<Project>,
    /// The result of compiling it.
    pub(crate) build: Arc<Build>,
    /// Texts of files that did not make it into the build, because they have errors.
    pub(crate) texts: BTreeMap<PathBuf, String>,
    /// Programs and folders that were not used because the workspace is not trusted, each with how to allow it.
    pub(crate) held_back: Vec<String>,
    /// Whether `run` is `onType`.
    pub(crate) runs_on_type: bool,
    /// Runs generated tests on it.
    pub(crate) verifier: TestVerifier,
}

/// The reason why there is no build.
#[derive(Debug)]
pub(crate) enum BuildFailure {
    /// The project cannot be read.
    Project(ProjectError),
    /// An internal error.
    Panic(String),
    /// Files changed during the build, which may have read a partly written one. Another build follows.
    Superseded,
}
