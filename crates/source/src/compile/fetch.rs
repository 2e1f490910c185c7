//! [`Fetches`] downloads compilers, one thread each, and remembers recent failures. Callers need not block: a listener
//! is called when a download ends. The compiler is chosen elsewhere.

use super::{
    cache_files::STAGED,
    process::{Processes, RunError},
    published,
    search_path::SearchPath,
    solc::Timeouts,
};
use parking_lot::{Condvar, Mutex, MutexGuard};
use semver::Version;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

/// npm's retries and request timeout in milliseconds. Heuristic. With its defaults npm would try for over five minutes.
const NPM_LIMITS: [&str; 2] = ["--fetch-retries=1", "--fetch-timeout=30000"];

/// The timeout for each request for the release list. Heuristic.
pub(super) const LIST_LIMIT: Duration = Duration::from_secs(5);

/// Called when a compiler was fetched, or could not be.
pub(super) type FetchListener = Box<dyn Fn() + Send + Sync>;

/// A compiler to be fetched: the folder that packages are kept in, and the version.
type FetchKey = (PathBuf, Version);

/// The state of a download.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Fetch {
    /// The download is in progress.
    Running,
    /// The download failed recently. Holds the error of each attempt.
    Failed(Vec<String>),
}

#[derive(Clone)]
pub(super) struct Fetches {
    shared: Arc<Shared>,
}

struct Shared {
    state: Mutex<State>,
    changed: Condvar,
    refetch: Duration,
    listener: Option<FetchListener>,
}

#[derive(Debug, Default)]
struct State {
    running: BTreeSet<FetchKey>,
    failed: BTreeMap<FetchKey, (Instant, Vec<String>)>,
}

impl Fetches {
    /// A failed download is tried again after `refetch`. Without a listener, callers wait for downloads.
    pub(super) fn new(refetch: Duration, listener: Option<FetchListener>) -> Self {
        let (state, changed) = (Mutex::default(), Condvar::new());
        Self { shared: Arc::new(Shared { state, changed, refetch, listener }) }
    }

    /// Starts `fetch`, unless that download is running or failed recently. On failure, `fetch` returns the error of
    /// each attempt.
    pub(super) fn order(
        &self,
        wanted: FetchKey,
        fetch: impl FnOnce() -> Result<(), Vec<String>> + Send + 'static,
    ) -> Fetch {
        let mut state = self.shared.state();
        if state.running.contains(&wanted) {
            return Fetch::Running;
        }
        if let Some((at, attempts)) = state.failed.get(&wanted)
            && at.elapsed() < self.shared.refetch
        {
            return Fetch::Failed(attempts.clone());
        }
        state.failed.remove(&wanted);
        state.running.insert(wanted.clone());
        drop(state);
        let running = FetchGuard { shared: self.shared.clone(), wanted };
        let work = move || running.end(fetch());
        match std::thread::Builder::new().name("fetch".to_owned()).spawn(work) {
            Ok(_) => Fetch::Running,
            // Dropping the closure has released its guard.
            Err(error) => Fetch::Failed(vec![format!("cannot start the thread that fetches it: {error}")]),
        }
    }

    /// Whether callers wait for downloads, because there is no listener.
    pub(super) fn are_awaited(&self) -> bool {
        self.shared.listener.is_none()
    }

    /// Waits until no download is under way. Each has its own timeout.
    pub(super) fn wait(&self) {
        let mut state = self.shared.state();
        self.shared.changed.wait_while(&mut state, |state| !state.running.is_empty());
    }
}

impl fmt::Debug for Fetches {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shared.state().fmt(f)
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

/// Marks a download as running until it is dropped.
struct FetchGuard {
    shared: Arc<Shared>,
    wanted: FetchKey,
}

impl FetchGuard {
    fn end(self, result: Result<(), Vec<String>>) {
        if let Err(attempts) = result {
            self.shared.state().failed.insert(self.wanted.clone(), (Instant::now(), attempts));
        }
    }
}

impl Drop for FetchGuard {
    fn drop(&mut self) {
        self.shared.state().running.remove(&self.wanted);
        self.shared.changed.notify_all();
        if let Some(listener) = &self.shared.listener {
            listener();
        }
    }
}

/// The settings for installing compilers with npm.
pub(super) struct Npm {
    pub(super) processes: Processes,
    pub(super) search: SearchPath,
    /// The folder that packages are kept in.
    pub(super) folder: PathBuf,
    pub(super) limits: Timeouts,
}

impl Npm {
    /// The releases that the registry lists.
    pub(super) fn releases(&self) -> Option<Vec<Version>> {
        let (npm, staging) = (self.search.find("npm")?, self.staging().ok()?);
        let mut command = self.search.command(&npm, staging.path());
        command.args(["view", "solc", "versions", "--json"]).args(NPM_LIMITS);
        published::parse(&self.processes.run(command, Vec::new(), LIST_LIMIT).ok()?.stdout)
    }

    /// An empty package to run npm in, so that it reads no `.npmrc` of a workspace.
    fn staging(&self) -> Result<tempfile::TempDir, String> {
        let failure = |error: std::io::Error| format!("{}: {error}", self.folder.display());
        std::fs::create_dir_all(&self.folder).map_err(failure)?;
        let staging = tempfile::Builder::new().prefix(STAGED).tempdir_in(&self.folder).map_err(failure)?;
        std::fs::write(staging.path().join("package.json"), "{\"private\":true}").map_err(failure)?;
        Ok(staging)
    }

    /// Installs a package in a folder of its own and then moves that into place, so that an interrupted install leaves nothing half-made.
    pub(super) fn install(&self, version: &Version) -> Result<(), String> {
        let npm = self.search.find("npm").ok_or_else(|| needs_node_js("npm"))?;
        self.search.find("node").ok_or_else(|| needs_node_js("node"))?;
        let staging = self.staging()?;
        let mut command = self.search.command(&npm, staging.path());
        command
            .args(["install", "--ignore-scripts", "--no-audit", "--no-fund", "--no-save", "--loglevel=error"])
            .args(NPM_LIMITS)
            .arg(format!("solc@{}", package_version(version)));
        let output = self.processes.run(command, Vec::new(), self.limits.fetch).map_err(|error| match error {
            RunError::Start(error) => format!("npm cannot be started: {error}"),
            RunError::Hung => format!("npm did not end within {} s", self.limits.fetch.as_secs_f32()),
        })?;
        if !output.status.success() {
            return Err(cause(&String::from_utf8_lossy(&output.stderr)).to_owned());
        }
        let staged = staging.keep();
        if std::fs::rename(&staged, self.folder.join(version.to_string())).is_err() {
            // Another process installed the package first; use that copy.
            let _ = std::fs::remove_dir_all(&staged);
        }
        let installed = package_folder(&self.folder, version).is_dir();
        installed.then_some(()).ok_or_else(|| "the package holds no compiler".to_owned())
    }
}

/// The error for a missing program of Node.js.
pub(super) fn needs_node_js(program: &str) -> String {
    format!("there is no {program} on PATH (install Node.js to get it)")
}

/// The line of npm's error that gives its cause. The first lines hold only codes, and the last ones advice and the path of the log.
fn cause(stderr: &str) -> &str {
    let lines = || stderr.lines().map(str::trim).filter(|line| !line.is_empty());
    let sentence = lines().find(|line| line.split_whitespace().count() > 4 && !line.contains("complete log"));
    sentence.or_else(|| lines().next()).unwrap_or("npm failed without a message")
}

/// The folder of a package below the folder that packages are kept in.
pub(super) fn package_folder(folder: &Path, version: &Version) -> PathBuf {
    folder.join(version.to_string()).join("node_modules").join("solc")
}

/// The npm package version for a solc release. npm's `0.8.7` was published with the wrong compiler.
fn package_version(version: &Version) -> String {
    if *version == Version::new(0, 8, 7) { "0.8.7-fixed".to_owned() } else { version.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    fn wanted(patch: u64) -> FetchKey {
        (PathBuf::from("/cache"), Version::new(0, 8, patch))
    }

    #[test]
    fn npms_error_is_quoted_by_its_cause() {
        let request = "npm error request to https://a.test/solc failed, reason: getaddrinfo ENOTFOUND a.test";
        let log = "npm error A complete log of this run can be found in: a.log";
        assert_eq!(cause(&format!("npm error code ENOTFOUND\nnpm error errno -3\n{request}\n{log}\n")), request);
        assert_eq!(cause(&format!("npm error code E1\n{log}")), "npm error code E1");
    }

    #[test]
    fn downloads_run_concurrently_and_failures_are_remembered() {
        let fetches = Fetches::new(Duration::from_secs(300), None);
        // Each download waits for the other.
        let barrier = Arc::new(std::sync::Barrier::new(2));
        for patch in [1, 2] {
            let barrier = barrier.clone();
            let fetch = move || {
                barrier.wait();
                if patch == 1 { Ok(()) } else { Err(vec!["no network".to_owned()]) }
            };
            assert_eq!(fetches.order(wanted(patch), fetch), Fetch::Running);
        }
        fetches.wait();
        let again = || -> Result<(), Vec<String>> { panic!("a failure is remembered") };
        assert_eq!(fetches.order(wanted(2), again), Fetch::Failed(vec!["no network".to_owned()]));
    }

    #[test]
    fn a_download_starts_once_and_notifies_even_on_panic() {
        let (done, finished) = mpsc::channel();
        let done = Mutex::new(done);
        let listener = Box::new(move || done.lock().send(()).unwrap());
        let fetches = Fetches::new(Duration::ZERO, Some(listener));
        let (go, wait) = mpsc::channel::<()>();
        let first = fetches.order(wanted(1), move || panic!("a download panics: {:?}", wait.recv()));
        let second = fetches.order(wanted(1), || panic!("it is under way"));
        assert_eq!((first, second), (Fetch::Running, Fetch::Running));
        go.send(()).unwrap();
        finished.recv().unwrap();
        assert_eq!(fetches.order(wanted(1), || Err(Vec::new())), Fetch::Running, "no longer under way");
        finished.recv().unwrap();
        assert_eq!(fetches.order(wanted(1), || Ok(())), Fetch::Running, "a failure of long ago is forgotten");
        finished.recv().unwrap();
    }
}
