//! Reads the files of another tool. One that cannot be read counts as absent.

use serde::de::DeserializeOwned;
use std::{fs::File, io::Read, path::Path, time::SystemTime};

/// The largest file that is read. Heuristic: Hardhat's build info for ENS has 20 MB.
const MAX_BYTES: u64 = 256 << 20;

pub(super) fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().ok()?.modified().ok()
}

pub(super) fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    let length = path.metadata().ok().filter(|it| it.is_file() && it.len() <= MAX_BYTES)?.len();
    let mut bytes = Vec::with_capacity(length as usize);
    File::open(path).ok()?.take(length).read_to_end(&mut bytes).ok()?;
    serde_json::from_slice(&bytes).ok()
}

/// Reads a file unless it was changed after the tool had `finished`.
pub(super) fn read_untouched<T: DeserializeOwned>(path: &Path, finished: SystemTime) -> Option<T> {
    read(path).filter(|_| modified(path).is_some_and(|at| at <= finished))
}
