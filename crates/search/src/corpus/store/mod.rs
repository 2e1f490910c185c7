//! A [`CorpusStore`] holds the data that outlives the process: sequences worth replaying, and findings, of each contract of
//! a project, as human-readable files. It saves and loads; other modules decide which sequences are worth saving, and
//! whether a finding still holds.
//!
//! ```text
//! <folder>/
//!   1/                          the version of this layout
//!     Vault-3f2a9c01d4e5/       one contract: its name, and a hash of its file and name
//!       corpus/<hash>.json      one sequence, by signatures and values as text
//!       findings/<hash>.json    one finding: FINDING.json without what differs from run to run
//! ```
//!
//! A file is named by a hash of its content and written whole or not at all, so that several processes may share a folder:
//! a file deleted during a read is simply missing.

pub(super) mod folder;
mod index;
pub(super) mod record;
mod skipped;
mod writer;

pub use folder::{FORM, Kind, Warn};
pub use record::{KeptFinding, NewerFinding};

use bellwether_finding::Finding;
use bellwether_source::compile;
use bellwether_world::{
    harness::Key,
    input::{CallTable, Sequence},
};
use folder::{Order, Store};
use parking_lot::Mutex;
use record::Decoded;
use skipped::SkippedFiles;
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};
use writer::Writer;

/// The saved data of a contract.
#[derive(Debug, Default)]
pub struct Kept {
    /// The corpus, the shortest first, adapted to the interface that the contract has now.
    pub sequences: Vec<Sequence>,
    /// Findings.
    pub findings: Vec<KeptFinding>,
}

/// The files of one project, and the thread that writes them. Writes reach the disk within about a second, and are
/// flushed on drop. If the folder is not writable, the store warns once and stops writing.
pub struct CorpusStore {
    project: String,
    folder: Mutex<PathBuf>,
    writer: Writer,
    warn: Arc<Warn>,
}

impl std::fmt::Debug for CorpusStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("CorpusStore").field("folder", &self.folder).finish_non_exhaustive()
    }
}

impl CorpusStore {
    /// The corpus store of the project at `root` in the cache, where unused files are removed when they are old.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn in_cache(cache: &Path, root: &Path, warn: Warn) -> std::io::Result<Self> {
        Self::start(&in_cache(cache, root), &root.to_string_lossy(), true, warn)
    }

    /// A corpus store in a folder that the user named. `project` is the root as it is written into findings.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn in_folder(folder: &Path, project: &str, warn: Warn) -> std::io::Result<Self> {
        Self::start(folder, project, false, warn)
    }

    fn start(folder: &Path, project: &str, ages: bool, warn: Warn) -> std::io::Result<Self> {
        let warn = Arc::new(warn);
        let writer = Writer::start(Store::new(folder, ages, warn.clone()))?;
        Ok(Self { project: project.to_owned(), folder: Mutex::new(folder.to_owned()), writer, warn })
    }

    /// Checks that a folder can hold a corpus store: creates it, and writes into it.
    ///
    /// # Errors
    ///
    /// If it is no folder, cannot be created, or cannot be written.
    pub fn check_folder(folder: &Path) -> std::io::Result<()> {
        std::fs::create_dir_all(folder)?;
        tempfile::tempfile_in(folder).map(drop)
    }

    /// The saved data of a contract. Damaged, foreign or newer files are skipped with a warning, and left as they are.
    pub fn load(&self, key: &Key, calls: &CallTable) -> Kept {
        self.load_kinds(key, calls, &Kind::ALL)
    }

    pub fn load_findings(&self, key: &Key, calls: &CallTable) -> Kept {
        self.load_kinds(key, calls, &[Kind::Finding])
    }

    pub fn load_entries(&self, key: &Key, calls: &CallTable) -> Vec<Sequence> {
        self.load_kinds(key, calls, &[Kind::Entry]).sequences
    }

    fn load_kinds(&self, key: &Key, calls: &CallTable, kinds: &[Kind]) -> Kept {
        let folder = folder::folder_of(&self.folder.lock(), key);
        let mut skipped = SkippedFiles::default();
        let mut files = Vec::new();
        let mut kept = Kept::default();
        let list = |kind| if kinds.contains(&kind) { folder::list(&folder, kind) } else { Vec::new() };

        let mut entries = Vec::new();
        for file in list(Kind::Entry) {
            let Some(text) = skipped.read(&file) else { continue };
            match record::read_sequence(&text, Kind::Entry, calls) {
                Ok(Decoded::Whole(sequence)) => {
                    let slot = folder::name_of(&record::entry(key, calls, &sequence));
                    entries.push((file.loaded(slot, true), Some(sequence)));
                }
                // A sequence of another build is kept in case that build returns.
                Ok(Decoded::Adapted(sequence)) => {
                    entries.push((file.loaded(file.name.clone(), false), Some(sequence)));
                }
                Ok(Decoded::Foreign) => entries.push((file.loaded(file.name.clone(), false), None)),
                Err(problem) => skipped.add(&file, &problem),
            }
        }
        // Files are listed by name; short sequences are replayed first, and removed first if there are too many.
        entries.sort_by_key(|(_, sequence)| sequence.as_ref().map_or(0, |sequence| sequence.transactions.len()));
        for (file, sequence) in entries {
            files.push(file);
            kept.sequences.extend(sequence);
        }

        let mut findings = Vec::new();
        for file in list(Kind::Finding) {
            let Some(text) = skipped.read(&file) else { continue };
            match record::read_finding(&text, calls) {
                Ok(finding) => findings.push((file, finding)),
                Err(problem) => skipped.add(&file, &problem),
            }
        }
        // A fleet shares a finding before and after shrinking, and the store keeps the first file of an id.
        findings.sort_by_key(|(_, finding)| !finding.saved.shrunk);
        for (file, finding) in findings {
            files.push(file.loaded(finding.saved.id.clone(), false));
            kept.findings.push(finding);
        }
        for warning in skipped.warnings(&folder) {
            (self.warn)(&warning);
        }
        self.writer.give(Order::Loaded { key: key.clone(), files });
        kept
    }

    /// Saves a sequence.
    pub fn keep(&self, key: &Key, calls: &CallTable, sequence: &Sequence) {
        let text = record::entry(key, calls, sequence);
        self.writer.give(Order::Keep { key: key.clone(), kind: Kind::Entry, slot: None, text });
    }

    /// Ends the replay of the loaded sequences. Deletes each sequence that was not saved again, since it adds no
    /// coverage.
    pub fn settle(&self, key: &Key) {
        self.writer.give(Order::Settle { key: key.clone() });
    }

    /// Saves a finding, replacing one with the same id.
    pub fn keep_finding(&self, key: &Key, finding: &Finding) {
        let text = record::finding(finding, &self.project);
        self.writer.give(Order::Keep { key: key.clone(), kind: Kind::Finding, slot: Some(finding.id.clone()), text });
    }

    /// Deletes a finding that no longer holds.
    pub fn release_finding(&self, key: &Key, id: &str) {
        self.writer.give(Order::Release { key: key.clone(), kind: Kind::Finding, slot: id.to_owned() });
    }

    /// Moves the files of a contract that was renamed, or moved to another source file.
    pub fn rename(&self, from: &Key, to: &Key) {
        self.writer.give(Order::Rename { from: from.clone(), to: to.clone() });
    }

    /// Deletes everything.
    pub fn clear(&self) {
        self.writer.give(Order::Clear);
    }

    /// Saves everything to another cache from now on, including all files known so far. Files in the old cache stay.
    pub fn move_to(&self, cache: &Path, root: &Path) {
        let folder = in_cache(cache, root);
        let mut now = self.folder.lock();
        if *now != folder {
            folder.clone_into(&mut now);
            self.writer.give(Order::Move { folder });
        }
    }

    /// Writes pending requests at once, without blocking the caller.
    pub fn hurry(&self) {
        self.writer.hurry();
    }

    /// Waits until all requests are written.
    pub fn flush(&self) {
        self.writer.flush();
    }
}

fn in_cache(cache: &Path, root: &Path) -> PathBuf {
    compile::project_folder(cache, root).join("archive")
}

#[cfg(test)]
mod tests;
