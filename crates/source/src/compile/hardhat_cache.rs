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
    files.filter_map(|file| Some((release(file.file_name().to_str()?)?, file.path()))).collect()
}

/// The release of `solc-linux-amd64-v0.8.30+commit.73712a01`. Archives and marker files have longer names.
fn release(name: &str) -> Option<Version> {
    let (_, version) = name.trim_end_matches(".exe").rsplit_once("-v")?;
    let (release, commit) = version.split_once("+commit.").unwrap_or((version, ""));
    release.parse().ok().filter(|_| !commit.contains('.'))
}
