//! Downloads native compilers into Bellwether's cache, from the same places as forge. svm's folder is only read: a new release there
//! would change the compiler of the user's next `forge build`.

use super::cache_files::STAGED;
use semver::Version;
use sha2::{Digest, Sha256};
use std::{
    collections::BTreeMap,
    env::consts::{ARCH, EXE_SUFFIX, OS},
    error::Error,
    io::Write,
    path::{Path, PathBuf},
    time::Duration,
};

/// The Solidity team's server.
const SERVER: &str = "https://binaries.soliditylang.org";
/// Builds for Arm that are older than the Solidity team's, at the commits that svm 0.5.32 pins.
const OLD_LINUX_ARM: &str =
    "https://raw.githubusercontent.com/nikitastupin/solc/2287d4326237172acf91ce42fd7ec18a67b7f512/linux/aarch64";
const OLD_MACOS_ARM: &str =
    "https://raw.githubusercontent.com/alloy-rs/solc-builds/e4b80d33bc4d015b2fc3583e217fbf248b2014e1/macosx/aarch64";
/// The folder of the executables, beside the packages from npm.
const FOLDER: &str = "native";
/// The pauses before a request is repeated. Heuristic.
const PAUSES: &[Duration] = &[Duration::from_millis(500), Duration::from_secs(2)];
/// The time allowed for a connection. Heuristic: a firewall that drops packets must not cost the whole timeout.
const CONNECT_LIMIT: Duration = Duration::from_secs(10);
/// The server's firewall has refused clients by their User-Agent.
const USER_AGENT: &str = concat!("bellwether/", env!("CARGO_PKG_VERSION"));

/// Whether native compilers are looked for and downloaded. With `BELLWETHER_SOLC_SOURCE=npm` they are not, so that tests
/// run the same compilers on every machine. An executable that the settings name is still used.
pub(super) fn is_enabled() -> bool {
    std::env::var_os("BELLWETHER_SOLC_SOURCE").is_none_or(|source| source != "npm")
}

/// Why nothing was downloaded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum DownloadError {
    #[error("the server cannot be reached ({0})")]
    Unreachable(String),
    #[error("the server's certificate is not trusted ({0})")]
    Certificate(String),
    #[error("the server did not answer in time")]
    Timeout,
    #[error("the server answered with HTTP status {0}")]
    Status(u16),
    #[error("the server's list of releases is invalid")]
    InvalidList,
    #[error("the server has no executable of it for this system")]
    Unpublished,
    #[error("its checksum is wrong")]
    Damaged,
    #[error("its executable does not start on this system")]
    DoesNotStart,
    #[error("{0}")]
    NotSaved(String),
}

impl DownloadError {
    fn of(error: &reqwest::Error) -> Self {
        // reqwest's own message names only the URL.
        let causes = std::iter::successors(Some(error as &dyn Error), |error| (*error).source());
        let cause = causes.last().map(ToString::to_string).unwrap_or_default();
        match error.status() {
            Some(status) => Self::Status(status.as_u16()),
            None if error.is_timeout() => Self::Timeout,
            // The TLS error is wrapped in I/O errors, which pass on only its text.
            None if cause.contains("certificate") => Self::Certificate(cause),
            None => Self::Unreachable(cause),
        }
    }

    /// Whether the same request may succeed a moment later.
    fn is_passing(&self) -> bool {
        matches!(self, Self::Unreachable(_) | Self::Status(408 | 429 | 500..))
    }

    pub(super) fn affects_all_releases(&self) -> bool {
        self.is_passing() || matches!(self, Self::Certificate(_) | Self::Timeout | Self::InvalidList)
    }

    /// Whether another attempt would take long, or end the same way.
    pub(super) fn is_lasting(&self) -> bool {
        matches!(self, Self::Timeout | Self::Unpublished | Self::DoesNotStart)
    }

    pub(super) fn remedy(&self, version: &Version) -> String {
        match self {
            Self::Unreachable(_) | Self::Timeout | Self::InvalidList => {
                "check the network, and set HTTPS_PROXY if you need a proxy".to_owned()
            }
            Self::Certificate(_) if OS == "linux" => {
                "add your proxy's certificate to the system's, or name its file in SSL_CERT_FILE".to_owned()
            }
            Self::Certificate(_) => "add your proxy's certificate to the system's".to_owned(),
            Self::Status(_) | Self::Damaged => "the next run tries again".to_owned(),
            Self::Unpublished | Self::DoesNotStart => format!("put a build of solc {version} on PATH"),
            Self::NotSaved(_) => "free some space, or set `cache` to another folder".to_owned(),
        }
    }
}

/// The path of a release below the folder of compilers.
pub(super) fn path(folder: &Path, version: &Version) -> PathBuf {
    folder.join(FOLDER).join(format!("{version}{EXE_SUFFIX}"))
}

/// The downloaded executables by release.
pub(super) fn compilers(folder: &Path) -> BTreeMap<Version, PathBuf> {
    let files = folder.join(FOLDER).read_dir().into_iter().flatten().flatten();
    files
        .filter_map(|file| Some((file.file_name().to_str()?.strip_suffix(EXE_SUFFIX)?.parse().ok()?, file.path())))
        .collect()
}

/// The published compilers for one system.
pub(super) struct Downloads {
    url: String,
    /// The timeout of each request.
    limit: Duration,
    pauses: &'static [Duration],
}

impl Downloads {
    /// Where this system gets a release. `None` on a system without native compilers.
    pub(super) fn of_release(version: &Version, limit: Duration) -> Option<Self> {
        Some(Self { url: folder_url((OS, ARCH), version)?, limit, pauses: PAUSES })
    }

    /// The platform whose list has every release.
    pub(super) fn with_all_releases(limit: Duration) -> Self {
        Self { url: format!("{SERVER}/linux-amd64"), limit, pauses: PAUSES }
    }

    /// Sends each request once, for a caller that can do without the answer.
    pub(super) fn without_retries(self) -> Self {
        Self { pauses: &[], ..self }
    }

    pub(super) fn list(&self) -> Result<svm::Releases, DownloadError> {
        let list = serde_json::from_slice(&self.get("list.json")?);
        list.map_err(|_| DownloadError::InvalidList)
    }

    /// Downloads a release and checks its checksum. Returns its path.
    pub(super) fn install(&self, version: &Version, folder: &Path) -> Result<PathBuf, DownloadError> {
        let list = self.list()?;
        // Old releases for Windows are archives with libraries.
        let name = list.get_artifact(version).filter(|name| !name.ends_with(".zip"));
        let (name, checksum) = name.zip(list.get_checksum(version)).ok_or(DownloadError::Unpublished)?;
        let bytes =
            Some(self.get(name)?).filter(|it| Sha256::digest(it)[..] == checksum).ok_or(DownloadError::Damaged)?;
        let path = path(folder, version);
        save(&bytes, folder, &path).map_err(|error| DownloadError::NotSaved(format!("{}: {error}", path.display())))?;
        Ok(path)
    }

    fn get(&self, name: &str) -> Result<Vec<u8>, DownloadError> {
        let mut pauses = self.pauses.iter();
        loop {
            match (self.get_once(name).map_err(|error| DownloadError::of(&error)), pauses.next()) {
                (Err(error), Some(pause)) if error.is_passing() => std::thread::sleep(*pause),
                (result, _) => return result,
            }
        }
    }

    fn get_once(&self, name: &str) -> reqwest::Result<Vec<u8>> {
        let client = reqwest::blocking::Client::builder()
            .user_agent(USER_AGENT)
            .connect_timeout(CONNECT_LIMIT)
            .timeout(self.limit);
        let client = if cfg!(test) { client.no_proxy() } else { client }.build()?;
        Ok(client.get(format!("{}/{name}", self.url)).send()?.error_for_status()?.bytes()?.into())
    }
}

/// The folder that has a release's executable for a system. Apple's and Microsoft's Arm systems can run those for x64.
fn folder_url(system: (&str, &str), version: &Version) -> Option<String> {
    let release = (version.major, version.minor, version.patch);
    Some(match system {
        ("windows", _) => format!("{SERVER}/windows-amd64"),
        ("macos", "aarch64") if ((0, 8, 5)..(0, 8, 24)).contains(&release) => OLD_MACOS_ARM.to_owned(),
        ("macos", _) => format!("{SERVER}/macosx-amd64"),
        ("linux", "x86_64") => format!("{SERVER}/linux-amd64"),
        ("linux", "aarch64") if release < (0, 8, 31) => OLD_LINUX_ARM.to_owned(),
        ("linux", "aarch64") => format!("{SERVER}/linux-arm64"),
        _ => return None,
    })
}

/// Writes an executable in `folder` and moves it into place, so that it is never seen half written.
fn save(bytes: &[u8], folder: &Path, path: &Path) -> std::io::Result<()> {
    std::fs::create_dir_all(folder.join(FOLDER))?;
    let mut file = tempfile::Builder::new().prefix(STAGED).tempfile_in(folder)?;
    file.write_all(bytes)?;
    #[cfg(unix)]
    file.as_file().set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    // On Windows, another process may have saved and started the same release.
    file.into_temp_path().persist(path).or_else(|failed| if path.is_file() { Ok(()) } else { Err(failed.error) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::hex;
    use serde_json::json;
    use std::{
        io::{BufRead, BufReader},
        net::TcpListener,
    };

    /// A server on loopback with a good 0.8.0 and 0.8.1, a damaged 0.8.2, a missing 0.8.3 and an archive of 0.8.4. Its
    /// first requests fail, and so do all without a User-Agent.
    fn server(failures: usize) -> Downloads {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        // The lists of the older builds for Arm have no `0x`.
        let checksum =
            |patch| format!("{}{}", if patch == 0 { "" } else { "0x" }, hex::encode(Sha256::digest("/good")));
        let build = |patch| json!({ "version": format!("0.8.{patch}"), "sha256": checksum(patch) });
        let list = json!({
            "builds": Vec::from_iter((0..5).map(build)),
            "releases": { "0.8.0": "good", "0.8.1": "good", "0.8.2": "damaged", "0.8.3": "missing", "0.8.4": "old.zip" },
        });
        std::thread::spawn(move || {
            for (number, mut stream) in listener.incoming().flatten().enumerate() {
                let head = BufReader::new(&stream).lines().map_while(Result::ok).take_while(|it| !it.is_empty());
                let head = Vec::from_iter(head);
                let (status, body) = match head[0].split(' ').nth(1).unwrap() {
                    _ if !head.iter().any(|line| line.starts_with("user-agent: bellwether/")) => (403, String::new()),
                    _ if number < failures => (503, String::new()),
                    "/list.json" => (200, list.to_string()),
                    path => (if path == "/missing" { 404 } else { 200 }, path.to_owned()),
                };
                write!(stream, "HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{body}", body.len()).unwrap();
            }
        });
        Downloads { url, limit: Duration::from_secs(60), pauses: &[Duration::ZERO; 2] }
    }

    #[test]
    fn arm_gets_other_builds_only_where_the_solidity_team_has_none() {
        for (system, patch, folder) in [
            (("linux", "aarch64"), 30, OLD_LINUX_ARM),
            (("linux", "aarch64"), 31, "/linux-arm64"),
            (("linux", "x86_64"), 30, "/linux-amd64"),
            (("macos", "aarch64"), 4, "/macosx-amd64"),
            (("macos", "aarch64"), 5, OLD_MACOS_ARM),
            (("macos", "aarch64"), 23, OLD_MACOS_ARM),
            (("macos", "aarch64"), 24, "/macosx-amd64"),
            (("macos", "x86_64"), 23, "/macosx-amd64"),
        ] {
            let url = folder_url(system, &Version::new(0, 8, patch)).unwrap();
            assert_eq!(url.trim_start_matches(SERVER), folder, "{system:?} 0.8.{patch}");
        }
        assert_eq!(folder_url(("freebsd", "x86_64"), &Version::new(0, 8, 30)), None);
    }

    #[test]
    fn a_passing_failure_is_retried_twice() {
        assert!(server(2).list().is_ok());
        assert_eq!(server(3).list(), Err(DownloadError::Status(503)));
        assert_eq!(server(1).without_retries().list(), Err(DownloadError::Status(503)));
    }

    #[test]
    fn a_refused_connection_is_named() {
        let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let error = Downloads { url: format!("http://{closed}"), ..server(0) }.list().unwrap_err();
        assert!(error.to_string().contains("refused"), "{error}");
    }

    #[test]
    fn only_a_download_with_the_right_checksum_is_kept() {
        let (downloads, folder) = (server(0), tempfile::tempdir().unwrap());
        let install = |patch| downloads.install(&Version::new(0, 8, patch), folder.path());
        let good = install(1).unwrap();
        assert_eq!(std::fs::read_to_string(&good).unwrap(), "/good");
        assert_eq!(install(2), Err(DownloadError::Damaged));
        assert_eq!(install(3), Err(DownloadError::Status(404)));
        assert_eq!([install(4), install(5)], [Err(DownloadError::Unpublished), Err(DownloadError::Unpublished)]);
        assert_eq!(compilers(folder.path()), [(Version::new(0, 8, 1), good)].into());
        assert_eq!(folder.path().read_dir().unwrap().count(), 1);
        assert!(install(0).is_ok());
    }
}
