//! solc from npm is the fallback where no native executable could be downloaded. [`NativeAttempts`] keeps the cause of each failed
//! download, so that the user is told, and decides when to try again.

use super::{
    cache::{PACKAGES, cache_folder},
    native::{self, DownloadError},
};
use crate::project::{Project, read_text};
use parking_lot::Mutex;
use semver::Version;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// The folder of the failures, beside the compilers.
const FOLDER: &str = "failed-downloads";
/// How long later runs wait after a failure that took long or will repeat. Heuristic.
const LONG_DELAY: Duration = Duration::from_secs(60 * 60);

/// A release of solc that runs from npm, because the download of its executable failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SlowCompiler {
    /// Why the download failed.
    pub cause: String,
    /// What the user can do about it.
    pub remedy: String,
    /// Whether the next run should not try again at once.
    is_lasting: bool,
}

impl SlowCompiler {
    /// The failure that is stored for a release in a project's cache.
    pub fn of(project: &Project, version: &Version) -> Option<Self> {
        Self::read(&cache_folder(project).join(PACKAGES), version).filter(|_| native::is_enabled())
    }

    /// The message for a release that runs from its package in `folder`; `None` if no download has failed.
    pub(super) fn message(folder: &Path, version: &Version) -> Option<String> {
        let Self { cause, remedy, .. } = Self::read(folder, version)?;
        Some(format!(
            "solc {version} runs from npm, which is several times slower. Its download failed: {cause}; {remedy}"
        ))
    }

    fn read(folder: &Path, version: &Version) -> Option<Self> {
        serde_json::from_str(&read_text(&path(folder, version)).ok()?).ok()
    }
}

fn path(folder: &Path, version: &Version) -> PathBuf {
    folder.join(FOLDER).join(format!("{version}.json"))
}

/// This process's attempts to download native compilers.
#[derive(Debug)]
pub(super) struct NativeAttempts {
    /// The least time between two attempts.
    delay: Duration,
    last: Mutex<BTreeMap<Version, Instant>>,
    /// When and why the server could not be reached, so that a machine without access does not wait for each release.
    server_failure: Mutex<Option<(Instant, DownloadError)>>,
}

impl NativeAttempts {
    pub(super) fn new(delay: Duration) -> Self {
        Self { delay, last: Mutex::default(), server_failure: Mutex::default() }
    }

    /// Whether it is time to replace the npm package of a release in `folder`.
    pub(super) fn is_due(&self, folder: &Path, version: &Version) -> bool {
        if self.last.lock().get(version).is_some_and(|at| at.elapsed() < self.delay) {
            return false;
        }
        let age = path(folder, version).metadata().and_then(|it| it.modified()).ok().and_then(|at| at.elapsed().ok());
        let is_lasting = SlowCompiler::read(folder, version).is_some_and(|failure| failure.is_lasting);
        !is_lasting || age.is_none_or(|age| age >= LONG_DELAY)
    }

    /// Runs a download, and stores its failure.
    pub(super) fn run(
        &self,
        folder: &Path,
        version: &Version,
        download: impl FnOnce() -> Result<(), DownloadError>,
    ) -> Result<(), DownloadError> {
        self.last.lock().insert(version.clone(), Instant::now());
        let recent = self.server_failure.lock().clone().filter(|(at, _)| at.elapsed() < self.delay);
        let error = match recent {
            Some((_, error)) => error,
            None => {
                let Err(error) = download() else {
                    // There is no such file after a first attempt.
                    let _ = std::fs::remove_file(path(folder, version));
                    return Ok(());
                };
                if error.affects_all_releases() {
                    *self.server_failure.lock() = Some((Instant::now(), error.clone()));
                }
                error
            }
        };
        let failure =
            SlowCompiler { cause: error.to_string(), remedy: error.remedy(version), is_lasting: error.is_lasting() };
        if let Err(error) = crate::writes::write_cache(&path(folder, version), &serde_json::json!(failure).to_string())
        {
            tracing::warn!("cannot store why the download of solc {version} failed: {error}");
        }
        Err(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION: Version = Version::new(0, 8, 30);

    fn next_run() -> NativeAttempts {
        NativeAttempts::new(Duration::from_secs(300))
    }

    #[test]
    fn the_next_run_tries_again_and_a_success_clears_the_failure() {
        let (folder, first) = (tempfile::tempdir().unwrap(), next_run());
        let folder = folder.path();
        first.run(folder, &VERSION, || Err(DownloadError::Status(503))).unwrap_err();
        assert!(SlowCompiler::read(folder, &VERSION).unwrap().cause.contains("503"));
        assert!(!first.is_due(folder, &VERSION));
        assert!(next_run().is_due(folder, &VERSION));
        next_run().run(folder, &VERSION, || Ok(())).unwrap();
        assert_eq!(SlowCompiler::read(folder, &VERSION), None);
    }

    #[test]
    fn after_a_timeout_runs_do_not_wait_again_for_an_hour() {
        let folder = tempfile::tempdir().unwrap();
        let (folder, first) = (folder.path(), next_run());
        first.run(folder, &VERSION, || Err(DownloadError::Timeout)).unwrap_err();
        let other = first.run(folder, &Version::new(0, 7, 6), || panic!("the server has just failed"));
        assert_eq!(other, Err(DownloadError::Timeout));
        assert!(!next_run().is_due(folder, &VERSION));
        let file = std::fs::File::options().write(true).open(path(folder, &VERSION)).unwrap();
        file.set_modified(std::time::SystemTime::now() - 2 * LONG_DELAY).unwrap();
        assert!(next_run().is_due(folder, &VERSION));
    }
}
