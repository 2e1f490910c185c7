//! Messages between the state thread and a builder thread. The builder receives a [`BuildOrder`] and replies with a
//! [`Built`].

use super::test_verifier::TestVerifier;
use crate::lsp::client::settings::ClientSettings;
use bellwether_campaign::Campaign;
use bellwether_source::{
    compile::{Build, Unsaved},
    project::{Project, ProjectError},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

/// A project's scope: a folder or a single file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Extent {
    /// A whole folder.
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
    /// The workspace folder that contains the project, if any.
    pub(crate) folder: Option<PathBuf>,
    /// The folder that trust applies to: `folder` or the project root, whichever contains the other.
    pub(crate) trusted_as: PathBuf,
}

/// A build request.
#[derive(Debug)]
pub(crate) struct BuildOrder {
    /// The build's generation, which strictly increases.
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
    /// The files whose findings need confirmation on a via-IR build.
    pub(crate) to_confirm: BTreeSet<String>,
    /// Unsaved texts that override the files on disk if `run` is `onType`.
    pub(crate) unsaved: Unsaved,
}

/// The result of a build request.
#[derive(Debug)]
pub(crate) struct Built {
    /// The build's generation.
    pub(crate) generation: u64,
    /// The build, or why there is none.
    pub(crate) outcome: Result<Success, BuildFailure>,
    /// The duration of the build.
    pub(crate) took: Duration,
    /// The CPU time of the process when the build was done.
    pub(crate) cpu: Duration,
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

/// A build and its inputs. It is immutable and owns no threads, so readers may hold it indefinitely.
#[derive(Debug)]
pub(crate) struct Compiled {
    /// The project, as it was read for this build.
    pub(crate) project: Arc<Project>,
    /// The compiler's output.
    pub(crate) build: Arc<Build>,
    /// The texts of files that failed to compile.
    pub(crate) texts: BTreeMap<PathBuf, String>,
    /// Messages about programs and folders that were blocked because the workspace is untrusted, each with a remedy.
    pub(crate) held_back: Vec<String>,
    /// Whether the workspace is trusted.
    pub(crate) trusted: bool,
    /// Runs generated tests against this build.
    pub(crate) verifier: TestVerifier,
}

/// The reason why there is no build.
#[derive(Debug)]
pub(crate) enum BuildFailure {
    /// The project cannot be read.
    Project(ProjectError),
    /// An internal error.
    Panic(String),
    /// Files changed during the build, so it may have read a partly written file. Another build follows.
    Superseded,
}
