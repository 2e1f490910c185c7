//! The published releases of solc. The list is downloaded at most once a day and kept beside the compilers.

use crate::writes::write_cache;
use parking_lot::Mutex;
use semver::Version;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    time::Duration,
};

const FILE: &str = "releases.json";
const MAX_AGE: Duration = Duration::from_secs(24 * 60 * 60);
/// If this environment variable is `built-in`, the published list is neither read nor downloaded.
const SWITCH: &str = "BELLWETHER_SOLC_RELEASES";

/// The list for the compilers in `folder`. It stays the same for the life of the process, so that an open editor does
/// not change compilers between two saves.
pub(super) fn current(folder: &Path, download: impl FnOnce() -> Option<Vec<Version>>) -> Vec<Version> {
    static LISTS: Mutex<BTreeMap<PathBuf, Vec<Version>>> = Mutex::new(BTreeMap::new());
    if is_off() {
        return Vec::new();
    }
    let mut lists = LISTS.lock();
    lists.entry(folder.to_owned()).or_insert_with(|| refreshed(&folder.join(FILE), download)).clone()
}

/// The list that was downloaded last, without a new download.
pub(super) fn stored(folder: &Path) -> Vec<Version> {
    if is_off() { Vec::new() } else { read(&folder.join(FILE)).unwrap_or_default() }
}

/// The releases in a JSON array of versions, without pre-releases.
pub(super) fn parse(json: &[u8]) -> Option<Vec<Version>> {
    let names: Vec<String> = serde_json::from_slice(json).ok()?;
    let versions = names.iter().filter_map(|name| Version::parse(name).ok());
    Some(versions.filter(|version| version.pre.is_empty() && version.build.is_empty()).collect())
}

fn is_off() -> bool {
    std::env::var_os(SWITCH).is_some_and(|value| value == "built-in")
}

fn read(file: &Path) -> Option<Vec<Version>> {
    parse(&std::fs::read(file).ok()?)
}

fn refreshed(file: &Path, download: impl FnOnce() -> Option<Vec<Version>>) -> Vec<Version> {
    let age = file.metadata().and_then(|it| it.modified()).ok().and_then(|at| at.elapsed().ok());
    let list = match read(file) {
        Some(list) if age.is_some_and(|age| age < MAX_AGE) => return list,
        // A failed download also counts for the day, so that a machine without a network waits only once.
        old => download().or(old).unwrap_or_default(),
    };
    let names = serde_json::Value::from_iter(list.iter().map(Version::to_string));
    if let Err(error) = write_cache(file, &names.to_string()) {
        tracing::warn!("cannot write {}, so the list is downloaded again next time: {error}", file.display());
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{fs::File, time::SystemTime};

    #[test]
    fn the_list_is_downloaded_once_a_day_and_survives_a_failed_download() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(FILE);
        let list = |patch| vec![Version::new(0, 8, patch)];
        let age =
            || File::options().write(true).open(&file).unwrap().set_modified(SystemTime::now() - 2 * MAX_AGE).unwrap();
        assert_eq!(refreshed(&file, || Some(list(40))), list(40));
        assert_eq!(refreshed(&file, || panic!("it is fresh")), list(40));
        age();
        assert_eq!(refreshed(&file, || None), list(40));
        assert_eq!(refreshed(&file, || panic!("it failed today")), list(40));
        age();
        assert_eq!(refreshed(&file, || Some(list(41))), list(41));
        std::fs::write(&file, "[\"0.8").unwrap();
        assert_eq!(refreshed(&file, || Some(list(42))), list(42));
    }

    #[test]
    fn only_releases_are_read() {
        assert_eq!(
            parse(br#"["0.8.7-fixed", "0.8.39", "0.8.40-pre.1", "latest"]"#),
            Some(vec![Version::new(0, 8, 39)])
        );
        assert_eq!(parse(b"<html>"), None);
    }
}
