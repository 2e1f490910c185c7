//! Downloads native compilers from the Solidity team's server into Bellwether's cache. svm's folder is only read: a new release there
//! would change the compiler of the user's next `forge build`.

use super::cache_files::STAGED;
use semver::Version;
use sha2::{Digest, Sha256};
use std::{
    collections::BTreeMap,
    env::consts::{ARCH, EXE_SUFFIX, OS},
    io::Write,
    path::{Path, PathBuf},
    time::Duration,
};

const SERVER: &str = "https://binaries.soliditylang.org";
/// The folder of the executables, beside the packages from npm.
const FOLDER: &str = "native";

/// Whether native compilers are looked for and downloaded. With `BELLWETHER_SOLC_SOURCE=npm` they are not, so that tests
/// run the same compilers on every machine. An executable that the settings name is still used.
pub(super) fn is_enabled() -> bool {
    std::env::var_os("BELLWETHER_SOLC_SOURCE").is_none_or(|source| source != "npm")
}

/// Why nothing was downloaded.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum DownloadError {
    /// Other releases would fail too.
    #[error("{0}")]
    Unreachable(String),
    #[error("there is no executable of it for this system")]
    Unpublished,
    #[error("its checksum is wrong")]
    Damaged,
    #[error("{0}")]
    NotSaved(String),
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
}

impl Downloads {
    /// `None` on a system without native compilers. Apple's and Microsoft's Arm systems can run those for x64.
    pub(super) fn official(limit: Duration) -> Option<Self> {
        let platform = match (OS, ARCH) {
            ("windows", _) => "windows-amd64",
            ("macos", _) => "macosx-amd64",
            ("linux", "x86_64") => "linux-amd64",
            ("linux", "aarch64") => "linux-arm64",
            _ => return None,
        };
        Some(Self { url: format!("{SERVER}/{platform}"), limit })
    }

    pub(super) fn list(&self) -> Result<svm::Releases, DownloadError> {
        let list = serde_json::from_slice(&self.get("list.json")?);
        list.map_err(|_| DownloadError::Unreachable("the list of releases is invalid".to_owned()))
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
        // Another thread may have installed the provider already.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let client = reqwest::blocking::Client::builder().timeout(self.limit);
        let client = if cfg!(test) { client.no_proxy() } else { client }.build();
        let bytes =
            client.and_then(|client| client.get(format!("{}/{name}", self.url)).send()?.error_for_status()?.bytes());
        bytes.map(Into::into).map_err(|error| DownloadError::Unreachable(error.to_string()))
    }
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

    /// A server on loopback with a good 0.8.1, a damaged 0.8.2, a missing 0.8.3 and an archive of 0.8.4.
    fn server() -> Downloads {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let checksum = hex::encode_prefixed(Sha256::digest("/good"));
        let list = json!({
            "builds": Vec::from_iter((1..5).map(|it| json!({ "version": format!("0.8.{it}"), "sha256": checksum }))),
            "releases": { "0.8.1": "good", "0.8.2": "damaged", "0.8.3": "missing", "0.8.4": "old.zip" },
        });
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let head = BufReader::new(&stream).lines().map_while(Result::ok).take_while(|it| !it.is_empty());
                let (status, body) = match Vec::from_iter(head)[0].split(' ').nth(1).unwrap() {
                    "/list.json" => (200, list.to_string()),
                    path => (if path == "/missing" { 404 } else { 200 }, path.to_owned()),
                };
                write!(stream, "HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{body}", body.len()).unwrap();
            }
        });
        Downloads { url, limit: Duration::from_secs(60) }
    }

    #[test]
    fn only_a_download_with_the_right_checksum_is_kept() {
        let (downloads, folder) = (server(), tempfile::tempdir().unwrap());
        let install = |patch| downloads.install(&Version::new(0, 8, patch), folder.path());
        let good = install(1).unwrap();
        assert_eq!(std::fs::read_to_string(&good).unwrap(), "/good");
        assert_eq!(install(2), Err(DownloadError::Damaged));
        assert!(matches!(install(3), Err(DownloadError::Unreachable(why)) if why.contains("404")));
        assert_eq!([install(4), install(5)], [Err(DownloadError::Unpublished), Err(DownloadError::Unpublished)]);
        assert_eq!(compilers(folder.path()), [(Version::new(0, 8, 1), good)].into());
        assert_eq!(folder.path().read_dir().unwrap().count(), 1);
    }
}
