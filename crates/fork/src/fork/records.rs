//! A [`RecordFile`] is an append-only file of the fork cache. Each line is a checksum and a JSON value, so that processes can share the file
//! and damage costs only the lines that it touches.

use super::endpoint::digest;
use serde::{Serialize, de::DeserializeOwned};
use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    sync::Once,
    time::{Duration, SystemTime},
};

const EXTENSION: &str = "records";
/// A file that was not opened for this long is removed.
const MAX_AGE: Duration = Duration::from_secs(90 * 24 * 60 * 60);

pub(super) struct RecordFile {
    path: PathBuf,
    /// Whether lines were skipped when it was opened.
    pub(super) is_damaged: bool,
    warned: Once,
}

impl RecordFile {
    /// Opens the file at `stem`, which need not exist, and returns its intact records.
    pub(super) fn open<T: DeserializeOwned>(stem: &Path) -> (Self, Vec<T>) {
        let path = stem.with_extension(EXTENSION);
        let bytes = path.is_file().then(|| fs::read(&path).ok()).flatten().unwrap_or_default();
        if !bytes.is_empty() {
            // A read-only cache is not evicted either.
            let _ = File::options().append(true).open(&path).and_then(|file| file.set_modified(SystemTime::now()));
        }
        let text = String::from_utf8_lossy(&bytes);
        let lines = text.lines().filter(|line| !line.is_empty());
        let intact = lines.clone().filter_map(|line| line.split_once(' ').filter(|(sum, json)| *sum == digest(json)));
        let records = Vec::from_iter(intact.filter_map(|(_, json)| serde_json::from_str(json).ok()));
        (Self { path, is_damaged: records.len() < lines.count(), warned: Once::new() }, records)
    }

    pub(super) fn append(&self, record: &impl Serialize) {
        if let Err(error) = self.try_append(record) {
            let path = self.path.display();
            self.warned
                .call_once(|| tracing::warn!("{path} cannot be written ({error}), so the next run fetches again"));
        }
    }

    fn try_append(&self, record: &impl Serialize) -> io::Result<()> {
        let json = serde_json::to_string(record)?;
        self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
        // The line break comes first, so that a torn line does not spoil the next one.
        File::options()
            .create(true)
            .append(true)
            .open(&self.path)?
            .write_all(format!("\n{} {json}", digest(&json)).as_bytes())
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }
}

/// Removes the record files below a folder that are no longer used.
pub(super) fn evict(folder: &Path) {
    for entry in walkdir::WalkDir::new(folder).into_iter().flatten() {
        let age = || entry.metadata().ok()?.modified().ok()?.elapsed().ok();
        if entry.path().extension().is_some_and(|it| it == EXTENSION) && age().is_some_and(|age| age > MAX_AGE) {
            let _ = fs::remove_file(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corruption_loses_only_the_affected_records() {
        let folder = tempfile::tempdir().unwrap();
        let stem = folder.path().join("1/block");
        let (file, _) = RecordFile::open::<u32>(&stem);
        (100..104).for_each(|number| file.append(&number));
        let whole = fs::read(file.path()).unwrap();
        for at in 0..whole.len() {
            let mut damaged = whole.clone();
            damaged[at] ^= 4;
            fs::write(file.path(), damaged).unwrap();
            let (reopened, read) = RecordFile::open::<u32>(&stem);
            assert!(reopened.is_damaged && read.len() >= 2 && read.iter().all(|it| (100..104).contains(it)), "{at}");

            fs::write(file.path(), &whole[..at]).unwrap();
            file.append(&7);
            assert_eq!(RecordFile::open::<u32>(&stem).1.last(), Some(&7), "{at}");
        }
    }

    #[test]
    fn only_old_record_files_are_evicted() {
        let folder = tempfile::tempdir().unwrap();
        let paths = ["old.records", "opened.records", "other.json"].map(|name| folder.path().join(name));
        for path in &paths {
            fs::write(path, "text").unwrap();
            File::options().append(true).open(path).unwrap().set_modified(SystemTime::now() - 2 * MAX_AGE).unwrap();
        }
        RecordFile::open::<u32>(&paths[1]);
        evict(folder.path());
        assert_eq!(paths.map(|path| path.exists()), [false, true, true]);
    }
}
