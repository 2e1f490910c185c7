//! [`HostReads`] list the files and environment variables that tests have read. A stored result depends on them, and so
//! does a verdict in the editor.

use super::regular_file::read_bytes;
use alloy_primitives::keccak256;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, path::PathBuf, sync::Arc, time::SystemTime};

/// The most inputs that are listed, since a fuzz test may make names up. Heuristic.
const MAX_INPUTS: usize = 10_000;

/// Something outside the build that a cheatcode has read, or looked for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum HostInput {
    Path(PathBuf),
    Variable(String),
}

/// A list that all its clones share. Lists of the same revision are equal, whatever they hold.
#[derive(Debug, Clone, Default)]
pub struct HostReads {
    /// Each input, as it was before its first read.
    inputs: Arc<Mutex<BTreeMap<HostInput, Stamp>>>,
    /// How often a path has changed after a test read it. Worlds of different revisions share no results.
    pub(super) revision: u64,
}

/// Enough of an input to notice a change without reading it.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Stamp {
    /// A missing path, or a variable.
    None,
    File {
        modified: Option<SystemTime>,
        bytes: u64,
    },
    /// The digest of its paths.
    Folder(Option<String>),
}

impl HostReads {
    pub fn record(&self, input: HostInput) {
        let mut inputs = self.inputs.lock();
        if inputs.len() < MAX_INPUTS {
            inputs.entry(input).or_insert_with_key(HostInput::stamp);
        }
    }

    pub fn all(&self) -> Vec<HostInput> {
        self.inputs.lock().keys().cloned().collect()
    }

    /// Starts the next revision, with an empty list, if a path has changed since it was read. Returns whether one has.
    pub fn refresh(&mut self) -> bool {
        let inputs = self.inputs.lock().clone();
        let has_changed = inputs.iter().any(|(input, stamp)| input.stamp() != *stamp);
        if has_changed {
            *self = Self { inputs: Arc::default(), revision: self.revision + 1 };
        }
        has_changed
    }
}

impl PartialEq for HostReads {
    fn eq(&self, other: &Self) -> bool {
        self.revision == other.revision
    }
}

impl Eq for HostReads {}

impl HostInput {
    /// A hash of what it holds now: a value, a file's bytes or the paths in a folder. `None` if it is missing.
    pub fn digest(&self, variables: &BTreeMap<String, String>) -> Option<String> {
        let content = match self {
            Self::Variable(name) => variables.get(name)?.clone().into_bytes(),
            Self::Path(folder) if folder.is_dir() => {
                let entries = walkdir::WalkDir::new(folder).sort_by_file_name().into_iter().take(MAX_INPUTS).flatten();
                entries.flat_map(|entry| entry.into_path().into_os_string().into_encoded_bytes()).collect()
            }
            Self::Path(file) => read_bytes(file).ok()?,
        };
        Some(keccak256(content).to_string())
    }

    fn stamp(&self) -> Stamp {
        let Self::Path(path) = self else { return Stamp::None };
        match path.metadata() {
            Ok(metadata) if metadata.is_dir() => Stamp::Folder(self.digest(&BTreeMap::new())),
            Ok(metadata) => Stamp::File { modified: metadata.modified().ok(), bytes: metadata.len() },
            Err(_) => Stamp::None,
        }
    }
}
