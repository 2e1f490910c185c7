//! A [`Toolchain`] finds or downloads a compiler for a set of requirements, and shares compilers among projects. It
//! records each failed attempt for the error message.

use super::{
    cache_files::sweep,
    fallback::{NativeAttempts, SlowCompiler},
    fetch::{self, Fetch, Fetches, Npm, package_folder},
    hardhat_cache,
    native::{self, DownloadError, Downloads},
    needed,
    output_store::{self, OutputStore},
    process::Processes,
    progress::{CompileStage, StageReporter},
    published, releases,
    search_path::{Membership, Workspaces},
    solc::{Package, Solc, SolcEnvironment, SolcError, Timeouts},
};
use crate::project::{SolcChoice, release_of};
use parking_lot::Mutex;
use semver::{Comparator, Op, Version, VersionReq};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    },
    time::Duration,
};

/// The script that runs a solc package; written beside the packages.
const WORKER_SCRIPT: &str = include_str!("solc_worker.js");

/// No compiler was found. Lists what was tried.
#[derive(Debug, Clone, thiserror::Error)]
#[error(
    "no solc for {wanted}; tried: {}. Install one (`svm install`, or any solc on PATH), \
     or set `solc` in bellwether.toml to an executable",
    attempts.join("; ")
)]
pub struct NoCompiler {
    /// The requested compiler.
    pub wanted: String,
    /// The error of each attempt.
    pub attempts: Vec<String>,
}

/// A set of compilers. Clones share it, across projects.
#[derive(Debug, Clone)]
pub struct Toolchain {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    processes: Processes,
    workspaces: Workspaces,
    limits: Timeouts,
    found: Mutex<BTreeMap<SolcKey, Arc<Slot>>>,
    /// The compilers of the project that was built last in an editor.
    warm: Mutex<Vec<Weak<Solc>>>,
    fetches: Fetches,
    native_attempts: NativeAttempts,
    idle: Sender<()>,
    /// The folder of the [`OutputStore`]s.
    outputs: Option<PathBuf>,
    /// Replaces the `node` on PATH.
    node: Option<PathBuf>,
    /// Whether a compiler has crashed, hung or been unavailable.
    has_failed: AtomicBool,
}

/// Holds a compiler, and is locked while it starts.
type Slot = Mutex<Option<Arc<Solc>>>;

/// Identifies a compiler. Trusted and untrusted projects get separate processes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct SolcKey {
    program: PathBuf,
    /// For a package, its folder.
    package: Option<PathBuf>,
    trusted: bool,
}

/// The result of a search for a compiler.
#[derive(Debug)]
pub(super) enum CompilerLookup {
    /// A compiler that meets all requirements.
    Found(Arc<Solc>),
    /// This version is being fetched.
    Pending(Version),
    /// No compiler is available.
    Missing(NoCompiler),
}

/// Whether a build has lacked files because a compiler crashed, hung or was unavailable. Another run may have them.
pub fn has_compiler_failed(toolchain: &Toolchain) -> bool {
    toolchain.shared.has_failed.load(Ordering::SeqCst)
}

impl Toolchain {
    /// A toolchain that blocks: a build waits for compilers that have to be fetched.
    pub fn waiting(limits: Timeouts) -> Self {
        Self::new(limits, None, None, None)
    }

    /// A toolchain that does not block: a build compiles what it can. Whenever a compiler was fetched, or could not be,
    /// `listener` is called on the thread that fetched it, and the next build finds the compiler.
    pub fn telling(limits: Timeouts, listener: impl Fn() + Send + Sync + 'static) -> Self {
        Self::new(limits, Some(Box::new(listener)), None, None)
    }

    /// [`Toolchain::waiting`] for tests: it stores solc's outputs in `folder` by their inputs, and reuses them. It runs
    /// packages with `node`, if that is given.
    pub fn for_tests(limits: Timeouts, folder: PathBuf, node: Option<PathBuf>) -> Self {
        Self::new(limits, None, Some(folder), node)
    }

    fn new(
        limits: Timeouts,
        listener: Option<fetch::FetchListener>,
        outputs: Option<PathBuf>,
        node: Option<PathBuf>,
    ) -> Self {
        let (idle, idle_events) = channel();
        let shared = Arc::new(Shared {
            processes: Processes::default(),
            workspaces: Workspaces::default(),
            limits,
            found: Mutex::default(),
            warm: Mutex::default(),
            fetches: Fetches::new(limits.refetch, listener),
            native_attempts: NativeAttempts::new(limits.refetch),
            idle,
            outputs: outputs.or_else(|| std::env::var_os(output_store::VARIABLE).map(PathBuf::from)),
            node,
            has_failed: AtomicBool::new(false),
        });
        let weak = Arc::downgrade(&shared);
        if let Err(error) =
            std::thread::Builder::new().name("rest".to_owned()).spawn(move || stop_idle(&weak, &idle_events))
        {
            tracing::warn!("cannot start the thread that ends idle compilers, so they stay: {error}");
        }
        Self { shared }
    }

    /// Ends all processes at once, busy ones included, and starts no more.
    pub fn stop(&self) {
        self.shared.processes.stop();
    }

    /// Returns one project's view of the toolchain. Packages are stored in `folder`. Nothing in the project's
    /// `workspace` folders is executed unless it is trusted.
    pub(super) fn of_project(
        &self,
        folder: PathBuf,
        workspace: impl IntoIterator<Item = PathBuf>,
        trusted: bool,
    ) -> ProjectToolchain {
        sweep(&folder);
        let membership = self.shared.workspaces.join(workspace, trusted);
        ProjectToolchain {
            shared: self.shared.clone(),
            folder,
            membership,
            searched: Mutex::default(),
            failed: Mutex::default(),
            offline: false,
            stages: StageReporter::default(),
        }
    }
}

/// Ends compilers that were idle for long enough. Sleeps while none is idle.
fn stop_idle(toolchain: &Weak<Shared>, idle_events: &Receiver<()>) {
    while idle_events.recv().is_ok() {
        while let Some(next) = toolchain.upgrade().and_then(|shared| shared.stop_idle()) {
            if idle_events.recv_timeout(next) == Err(RecvTimeoutError::Disconnected) {
                return;
            }
        }
    }
}

impl Shared {
    /// Stops the compilers that have idled too long. Returns the time until the next check.
    fn stop_idle(&self) -> Option<Duration> {
        let slots: Vec<_> = self.found.lock().values().cloned().collect();
        let kept = slots.iter().filter_map(|slot| slot.try_lock()?.clone());
        let warm = self.warm.lock().clone();
        kept.filter_map(|solc| solc.stop_if_idle(warm.iter().any(|warm| warm.as_ptr() == Arc::as_ptr(&solc)))).min()
    }

    /// Downloads a native compiler, and checks that this system can run it.
    fn download(&self, version: &Version, downloads: Option<Downloads>, npm: &Npm) -> Result<(), String> {
        let download = || {
            tracing::info!(%version, "downloading a native solc");
            let path = downloads.ok_or(DownloadError::Unpublished)?.install(version, &npm.folder)?;
            let mut command = npm.search.command(&path, &npm.folder);
            command.arg("--version");
            let starts = self.processes.run(command, Vec::new(), self.limits.start).is_ok_and(|it| it.status.success());
            starts.then_some(()).ok_or(DownloadError::DoesNotStart)
        };
        let result = self.native_attempts.run(&npm.folder, version, download);
        result.map_err(|error| format!("{error} ({})", error.remedy(version)))
    }

    /// Downloads a native compiler, or else one from npm. With `has_native`, one is installed but does not start.
    fn fetch(&self, version: &Version, has_native: bool, npm: &Npm) -> Result<(), Vec<String>> {
        let mut attempts = Vec::new();
        match (native::is_enabled() && !has_native)
            .then(|| self.download(version, Downloads::of_release(version, self.limits.fetch), npm))
        {
            Some(Ok(())) => return Ok(()),
            Some(Err(error)) => attempts.push(format!("download of {version}: {error}")),
            None => {}
        }
        tracing::info!(%version, "fetching solc from npm");
        npm.install(version).map_err(|error| {
            attempts.push(format!("npm package solc@{version}: {error}"));
            tracing::warn!("solc {version} cannot be fetched: {}", attempts.join("; "));
            attempts
        })
    }
}

/// One project's view of a [`Toolchain`].
#[derive(Debug)]
pub(super) struct ProjectToolchain {
    shared: Arc<Shared>,
    /// Where npm packages and the worker script go.
    folder: PathBuf,
    membership: Membership,
    /// The results of this build's searches, by requirements: a project has many files, and few different requirements.
    searched: Mutex<BTreeMap<String, Result<Arc<Solc>, NoCompiler>>>,
    /// The compilers that could not be started in this build.
    failed: Mutex<BTreeMap<SolcKey, String>>,
    /// Whether this build must not download compilers.
    offline: bool,
    /// Receives download progress.
    pub(super) stages: StageReporter,
}

impl ProjectToolchain {
    /// Begins a build: compilers that could not be started before are tried again.
    pub(super) fn begin(&mut self, offline: bool) {
        self.offline = offline;
        self.failed.lock().clear();
        self.searched.lock().clear();
    }

    /// The message for a compiler that failed. After [`Toolchain::stop`], nothing is wrong with it.
    pub(super) fn explain(&self, failure: &dyn std::error::Error) -> String {
        match self.shared.processes.is_stopped() {
            true => "the run was interrupted while solc was compiling; run again".to_owned(),
            false => failure.to_string(),
        }
    }

    /// A message for each compiler of this build that runs from npm because its download failed.
    pub(super) fn slow_compilers(&self) -> Vec<String> {
        if !self.may_download_native() {
            return Vec::new();
        }
        let searched = self.searched.lock();
        let from_npm = searched.values().flatten().filter(|solc| !solc.is_native());
        let releases = BTreeSet::from_iter(from_npm.map(|solc| release_of(solc.version())));
        releases.iter().filter_map(|release| SlowCompiler::message(&self.folder, release)).collect()
    }

    fn may_download_native(&self) -> bool {
        native::is_enabled() && !self.offline
    }

    /// Keeps this build's compilers loaded for the next save, until another project calls this method.
    pub(super) fn keep_warm(&self) {
        *self.shared.warm.lock() = self.searched.lock().values().flatten().map(Arc::downgrade).collect();
        // The previously warm compilers may now be past their idle timeout.
        let _ = self.shared.idle.send(());
    }

    /// Fetches these releases at the same time, if the build waits for them.
    pub(super) fn fetch_all<'a>(&self, releases: impl IntoIterator<Item = &'a Version>) {
        if self.shared.fetches.are_awaited() {
            for version in releases {
                self.find_or_order(Some(&SolcChoice::Version(version.clone())), &[]);
            }
            self.shared.fetches.wait();
        }
    }

    /// The first compiler that meets `choice` and all `requirements`, in this order: the configured path, svm's, PATH, Hardhat's, our
    /// cache; else one that is downloaded.
    pub(super) fn find(&self, choice: Option<&SolcChoice>, requirements: &[VersionReq]) -> CompilerLookup {
        match self.find_or_order(choice, requirements) {
            CompilerLookup::Pending(_) if self.shared.fetches.are_awaited() => {
                self.shared.fetches.wait();
                self.find_or_order(choice, requirements)
            }
            lookup => lookup,
        }
    }

    /// Like [`Self::find`], but does not wait for the first download of a release.
    fn find_or_order(&self, choice: Option<&SolcChoice>, requirements: &[VersionReq]) -> CompilerLookup {
        let key = format!("{choice:?} {requirements:?}");
        if let Some(searched) = self.searched.lock().get(&key) {
            return match searched {
                Ok(solc) => CompilerLookup::Found(solc.clone()),
                Err(error) => CompilerLookup::Missing(error.clone()),
            };
        }
        let search = self.search(choice, requirements);
        let result = match &search {
            CompilerLookup::Found(solc) => Ok(solc.clone()),
            CompilerLookup::Missing(error) => Err(error.clone()),
            // Not cached: the download may finish before the next lookup.
            CompilerLookup::Pending(_) => return search,
        };
        self.searched.lock().insert(key, result);
        search
    }

    fn search(&self, choice: Option<&SolcChoice>, requirements: &[VersionReq]) -> CompilerLookup {
        let mut requirements = requirements.to_vec();
        match choice {
            Some(SolcChoice::Path(path)) => return self.at_path(path),
            Some(SolcChoice::Version(version)) if !version.pre.is_empty() => return self.pre_release(version),
            Some(SolcChoice::Version(version)) => requirements.push(exactly(version)),
            Some(SolcChoice::Requirement(requirement)) => requirements.push(requirement.clone()),
            None => {}
        }
        let mut attempts = match self.installed(&requirements) {
            Ok(solc) => return CompilerLookup::Found(self.native_in_place_of(solc)),
            Err(attempts) => attempts,
        };
        let Some(version) = releases::newest(&requirements) else {
            attempts.push("no release from 0.4.11 on meets every pragma".to_owned());
            return CompilerLookup::Missing(no_compiler(&requirements, attempts));
        };
        if package_folder(&self.folder, &version).is_dir() {
            // The package is installed, and has already failed.
            return CompilerLookup::Missing(no_compiler(&requirements, attempts));
        }
        if self.offline {
            attempts.push("no download, because Foundry's `offline` is set".to_owned());
            return CompilerLookup::Missing(no_compiler(&requirements, attempts));
        }
        let has_native = native::path(&self.folder, &version).is_file();
        let (shared, wanted) = (self.shared.clone(), version.clone());
        let npm = self.npm();
        let fetch = move || shared.fetch(&wanted, has_native, &npm);
        match self.shared.fetches.order((self.folder.clone(), version.clone()), fetch) {
            Fetch::Running => {
                self.stages.report(CompileStage::Fetching { version: version.clone() });
                CompilerLookup::Pending(version)
            }
            Fetch::Failed(more) => CompilerLookup::Missing(no_compiler(&requirements, [attempts, more].concat())),
        }
    }

    /// Tries again to download the executable of a compiler from npm. An editor goes on with the package meanwhile.
    fn native_in_place_of(&self, solc: Arc<Solc>) -> Arc<Solc> {
        let version = release_of(solc.version());
        let path = native::path(&self.folder, &version);
        let may_download = self.may_download_native() && !solc.is_native() && !path.is_file();
        if !may_download || !self.shared.native_attempts.is_due(&self.folder, &version) {
            return solc;
        }
        let (shared, wanted, npm) = (self.shared.clone(), version.clone(), self.npm());
        let downloads = Downloads::of_release(&version, self.shared.limits.fetch).map(Downloads::without_retries);
        let download = move || shared.download(&wanted, downloads, &npm).map_err(|error| vec![error]);
        self.shared.fetches.order((self.folder.clone(), version.clone()), download);
        if !self.shared.fetches.are_awaited() {
            return solc;
        }
        self.stages.report(CompileStage::Fetching { version });
        self.shared.fetches.wait();
        if path.is_file() { self.native(&path).unwrap_or(solc) } else { solc }
    }

    /// A pre-release is not downloaded, but one that svm or Hardhat has installed is used.
    fn pre_release(&self, version: &Version) -> CompilerLookup {
        let installed = needed::kept(version, &self.folder).ok_or_else(|| {
            format!(
                "svm's folder, since a pre-release is not downloaded (run `svm install {version}`, or name a release)"
            )
        });
        match installed.and_then(|path| self.native(&path)) {
            Ok(solc) => CompilerLookup::Found(solc),
            Err(error) => CompilerLookup::Missing(NoCompiler { wanted: version.to_string(), attempts: vec![error] }),
        }
    }

    /// The published releases. Empty if no list could ever be downloaded.
    pub(super) fn published(&self) -> Vec<Version> {
        if self.offline {
            return published::stored(&self.folder);
        }
        let native =
            || Some(Downloads::with_all_releases(fetch::LIST_LIMIT).without_retries().list().ok()?.into_versions());
        published::current(&self.folder, || self.npm().releases().or_else(native))
    }

    fn npm(&self) -> Npm {
        Npm {
            processes: self.shared.processes.clone(),
            search: self.shared.workspaces.search_path(self.membership.is_trusted()),
            folder: self.folder.clone(),
            limits: self.shared.limits,
        }
    }

    /// An installed compiler, or the error of each attempt.
    fn installed(&self, requirements: &[VersionReq]) -> Result<Arc<Solc>, Vec<String>> {
        let matches =
            |version: &Version| requirements.iter().all(|requirement| requirement.matches(&release_of(version)));
        let mut attempts = Vec::new();
        if native::is_enabled()
            && let Some(solc) = self.installed_native(matches, &mut attempts)
        {
            return Ok(solc);
        }
        match self.packages().into_iter().filter(|v| matches(v)).max() {
            Some(version) => match self.package(&version) {
                Ok(solc) => return Ok(solc),
                Err(error) => attempts.push(format!("the package {version} in the cache: {error}")),
            },
            None => attempts.push(format!("{} holds no version that fits", self.folder.display())),
        }
        Err(attempts)
    }

    /// An installed executable whose version `matches`. Adds the error of each attempt to `attempts`.
    fn installed_native(&self, matches: impl Fn(&Version) -> bool, attempts: &mut Vec<String>) -> Option<Arc<Solc>> {
        match svm::installed_versions().unwrap_or_default().into_iter().filter(|v| matches(v)).max() {
            Some(version) => match self.native(&svm::version_binary(&version.to_string())) {
                Ok(solc) => return Some(solc),
                Err(error) => attempts.push(format!("svm's {version}: {error}")),
            },
            None => attempts.push("svm has no version installed that fits".to_owned()),
        }
        match self.on_path("solc").map(|path| self.native(&path)) {
            Some(Ok(solc)) if matches(solc.version()) => return Some(solc),
            Some(Ok(solc)) => attempts.push(format!("solc on PATH is {}", solc.version())),
            Some(Err(error)) => attempts.push(format!("solc on PATH: {error}")),
            None => attempts.push("there is no solc on PATH".to_owned()),
        }
        for (owner, all) in
            [("Hardhat's", hardhat_cache::compilers()), ("the downloaded", native::compilers(&self.folder))]
        {
            if let Some((version, path)) = all.into_iter().rfind(|(version, _)| matches(version)) {
                match self.native(&path) {
                    Ok(solc) => return Some(solc),
                    Err(error) => attempts.push(format!("{owner} {version}: {error}")),
                }
            }
        }
        None
    }

    fn at_path(&self, path: &Path) -> CompilerLookup {
        // A bare name is looked up as all other programs are.
        let program =
            if path.is_absolute() { Some(path.to_owned()) } else { path.to_str().and_then(|name| self.on_path(name)) };
        let found = program
            .ok_or_else(|| "there is no program of this name on PATH".to_owned())
            .and_then(|path| self.native(&path));
        match found {
            Ok(solc) => CompilerLookup::Found(solc),
            Err(error) => {
                CompilerLookup::Missing(NoCompiler { wanted: path.display().to_string(), attempts: vec![error] })
            }
        }
    }

    fn on_path(&self, name: &str) -> Option<PathBuf> {
        self.shared.workspaces.search_path(self.membership.is_trusted()).find(name)
    }

    /// Loads a native compiler.
    fn native(&self, path: &Path) -> Result<Arc<Solc>, String> {
        let key = SolcKey { program: path.to_owned(), package: None, trusted: self.membership.is_trusted() };
        self.keep(key, |environment| Solc::native(path, environment))
    }

    /// Loads an npm package from our cache.
    fn package(&self, version: &Version) -> Result<Arc<Solc>, String> {
        let script = self.folder.join("solc_worker.js");
        if std::fs::read_to_string(&script).ok().as_deref() != Some(WORKER_SCRIPT) {
            crate::writes::write_source_cache(&script, WORKER_SCRIPT)
                .map_err(|error| format!("{}: {error}", script.display()))?;
        }
        let node = self.shared.node.clone().or_else(|| self.on_path("node"));
        let node = node.ok_or_else(|| fetch::needs_node_js("node"))?;
        let folder = package_folder(&self.folder, version);
        let key =
            SolcKey { program: node.clone(), package: Some(folder.clone()), trusted: self.membership.is_trusted() };
        let solc = self.keep(key, |environment| Solc::package(Package { node, script, folder }, environment))?;
        let loaded = solc.version();
        if release_of(loaded) != release_of(version) {
            return Err(format!("the package holds {loaded}; name another version"));
        }
        Ok(solc)
    }

    /// The compiler under a key, which is started if need be. Other keys are not blocked meanwhile.
    fn keep(
        &self,
        key: SolcKey,
        make: impl FnOnce(SolcEnvironment) -> Result<Solc, SolcError>,
    ) -> Result<Arc<Solc>, String> {
        if let Some(error) = self.failed.lock().get(&key) {
            return Err(error.clone());
        }
        let slot = self.shared.found.lock().entry(key.clone()).or_default().clone();
        let mut kept = slot.lock();
        if let Some(solc) = &*kept {
            return Ok(solc.clone());
        }
        let solc = std::fs::create_dir_all(&self.folder)
            .map_err(|error| format!("{}: {error}", self.folder.display()))
            .and_then(|()| make(self.environment(&key)).map_err(|error| error.to_string()));
        match solc {
            Ok(solc) => {
                let solc = kept.insert(Arc::new(solc)).clone();
                drop(kept);
                // Start the idle timer, in case the compiler is never used.
                let _ = self.shared.idle.send(());
                Ok(solc)
            }
            Err(error) => {
                self.failed.lock().insert(key, error.clone());
                Err(error)
            }
        }
    }

    fn environment(&self, key: &SolcKey) -> SolcEnvironment {
        // Only a downloaded release is identified by its path. Any other executable can change.
        let store = |folder: &PathBuf| {
            let is_downloaded = [svm::data_dir(), &self.folder].iter().any(|it| key.program.starts_with(it));
            let release = key.package.as_ref().or(is_downloaded.then_some(&key.program))?;
            Some(OutputStore::new(folder, [release.canonicalize().ok()?.to_str()?, WORKER_SCRIPT]))
        };
        SolcEnvironment {
            outputs: self.shared.outputs.as_ref().and_then(store).unwrap_or_default(),
            processes: self.shared.processes.clone(),
            workspaces: self.shared.workspaces.clone(),
            trusted: self.membership.is_trusted(),
            folder: self.folder.clone(),
            limits: self.shared.limits,
            idle: self.shared.idle.clone(),
        }
    }

    /// Records that a file has no code because of its compiler, and not because of its text.
    pub(super) fn record_failure(&self) {
        self.shared.has_failed.store(true, Ordering::SeqCst);
    }

    /// Forgets an unresponsive compiler, so that the next lookup considers all candidates again.
    pub(super) fn forget(&self, solc: &Arc<Solc>) {
        self.searched.lock().clear();
        self.shared.found.lock().retain(|_, slot| {
            // A locked slot is starting a different compiler.
            slot.try_lock().and_then(|kept| kept.clone()).is_none_or(|kept| !Arc::ptr_eq(&kept, solc))
        });
    }

    fn packages(&self) -> Vec<Version> {
        let entries = std::fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let versions = entries.filter_map(|entry| Version::parse(entry.file_name().to_str()?).ok());
        versions.filter(|version| package_folder(&self.folder, version).join("package.json").is_file()).collect()
    }
}

fn no_compiler(requirements: &[VersionReq], attempts: Vec<String>) -> NoCompiler {
    let wanted = requirements.iter().map(ToString::to_string).collect::<Vec<_>>().join(" and ");
    NoCompiler { wanted: if wanted.is_empty() { "any version".to_owned() } else { wanted }, attempts }
}
fn exactly(version: &Version) -> VersionReq {
    let comparator = Comparator {
        op: Op::Exact,
        major: version.major,
        minor: Some(version.minor),
        patch: Some(version.patch),
        pre: semver::Prerelease::EMPTY,
    };
    VersionReq { comparators: vec![comparator] }
}
