//! The native compilers that Hardhat has downloaded for this user.

use semver::Version;
use std::{
    collections::BTreeMap,
    env::consts::{ARCH, OS},
    path::PathBuf,
};

/// The executables by release.
pub(super) fn compilers() -> BTreeMap<Version, PathBuf> {
    let (folder, platform) = match (OS, ARCH) {
        ("windows", _) => ("hardhat-nodejs/Cache", "windows-amd64"),
        ("macos", _) => ("hardhat-nodejs", "macosx-amd64"),
        (_, "aarch64") => ("hardhat-nodejs", "linux-arm64"),
        _ => ("hardhat-nodejs", "linux-amd64"),
    };
    let list = |layout: &str| dirs::cache_dir()?.join(folder).join(layout).join(platform).read_dir().ok();
    let files = ["compilers-v2", "compilers-v3"].into_iter().filter_map(list).flatten().flatten();
    files.filter_map(|file| compiler(file.path())).collect()
}

/// The release and the executable of an entry. Old releases for Windows are unpacked into a folder that is named after them.
fn compiler(entry: PathBuf) -> Option<(Version, PathBuf)> {
    let (name, unpacked) = (entry.file_name()?.to_str()?, entry.join("solc.exe"));
    Some(if unpacked.is_file() { (name.parse().ok()?, unpacked) } else { (release(name)?, entry) })
}

/// The release of `solc-linux-amd64-v0.8.30+commit.73712a01`. Archives and marker files have longer names.
fn release(name: &str) -> Option<Version> {
    let (_, version) = name.trim_end_matches(".exe").rsplit_once("-v")?;
    let (release, commit) = version.split_once("+commit.").unwrap_or((version, ""));
    release.parse().ok().filter(|_| !commit.contains('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn executables_and_unpacked_archives_are_compilers() {
        let folder = tempfile::tempdir().unwrap();
        let entry = |name: &str| folder.path().join(name);
        std::fs::create_dir(entry("0.6.12")).unwrap();
        std::fs::write(entry("0.6.12/solc.exe"), "").unwrap();
        assert_eq!(compiler(entry("0.6.12")), Some((Version::new(0, 6, 12), entry("0.6.12/solc.exe"))));
        let plain = entry("solc-windows-amd64-v0.8.30+commit.73712a01.exe");
        assert_eq!(compiler(plain.clone()), Some((Version::new(0, 8, 30), plain)));
        assert_eq!(compiler(entry("solc-windows-amd64-v0.6.12+commit.27d51765.zip")), None);
    }
}
