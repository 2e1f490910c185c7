//! The sequences and findings that outlive the process, as files.

use crate::{
    convert::{IntoReleased, ToEngine, mirror},
    finding::{Finding, Saved},
    harness::Key,
    input::{CallTable, Sequence},
};
use bellwether_search::corpus::store as engine;
use std::{path::Path, sync::Arc};

pub use engine::{FORM, Kind, Warn};

mirror! {
    /// The saved data of a contract.
    #[derive(Debug, Default)]
    pub struct Kept copies engine::Kept {
        /// The corpus, the shortest first, adapted to the interface that the contract has now.
        pub sequences: Vec<Sequence> => twin,
        /// Findings.
        pub findings: Vec<KeptFinding> => twin,
    }
}

mirror! {
    /// A finding read from a file.
    #[derive(Debug, Clone)]
    pub struct KeptFinding copies engine::KeptFinding {
        /// The saved fields of the finding.
        pub saved: Saved => twin,
        /// The sequence, without calls to removed functions; `None` if no call is left.
        pub sequence: Option<Sequence> => twin,
    }
}

/// The files of one project, and the thread that writes them. Writes reach the disk within about a second, and are
/// flushed on drop. If the folder is not writable, the store warns once and stops writing.
#[derive(Debug)]
pub struct CorpusStore {
    pub(crate) engine: Arc<engine::CorpusStore>,
}

impl CorpusStore {
    /// The corpus store of the project at `root` in the cache, where unused files are removed when they are old.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn in_cache(cache: &Path, root: &Path, warn: Warn) -> std::io::Result<Self> {
        engine::CorpusStore::in_cache(cache, root, warn).into_released()
    }

    /// A corpus store in a folder that the user named. `project` is the root as it is written into findings.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn in_folder(folder: &Path, project: &str, warn: Warn) -> std::io::Result<Self> {
        engine::CorpusStore::in_folder(folder, project, warn).into_released()
    }

    /// Checks that a folder can hold a corpus store: creates it, and writes into it.
    ///
    /// # Errors
    ///
    /// If it is no folder, cannot be created, or cannot be written.
    pub fn check_folder(folder: &Path) -> std::io::Result<()> {
        engine::CorpusStore::check_folder(folder)
    }

    /// The saved data of a contract. Damaged or foreign files are skipped with a warning, and left as they are.
    pub fn load(&self, key: &Key, calls: &CallTable) -> Kept {
        self.engine.load(key, calls).into_released()
    }

    /// Saves a sequence.
    pub fn keep(&self, key: &Key, calls: &CallTable, sequence: &Sequence) {
        self.engine.keep(key, calls, &sequence.to_engine());
    }

    /// Deletes a saved sequence.
    pub fn release(&self, key: &Key, calls: &CallTable, sequence: &Sequence) {
        self.engine.release(key, calls, &sequence.to_engine());
    }

    /// Ends the replay of the loaded sequences. Deletes each sequence that was not saved again, since it adds no
    /// coverage.
    pub fn settle(&self, key: &Key) {
        self.engine.settle(key);
    }

    /// Saves a finding, replacing one with the same id.
    pub fn keep_finding(&self, key: &Key, finding: &Finding) {
        self.engine.keep_finding(key, &finding.to_engine());
    }

    /// Deletes a finding that no longer holds.
    pub fn release_finding(&self, key: &Key, id: &str) {
        self.engine.release_finding(key, id);
    }

    /// Moves the files of a contract that was renamed, or moved to another source file.
    pub fn rename(&self, from: &Key, to: &Key) {
        self.engine.rename(from, to);
    }

    /// Deletes everything.
    pub fn clear(&self) {
        self.engine.clear();
    }

    /// Saves everything to another cache from now on, including all files known so far. Files in the old cache stay.
    pub fn move_to(&self, cache: &Path, root: &Path) {
        self.engine.move_to(cache, root);
    }

    /// Writes pending requests at once, without blocking the caller.
    pub fn hurry(&self) {
        self.engine.hurry();
    }

    /// Waits until all requests are written.
    pub fn flush(&self) {
        self.engine.flush();
    }
}

impl IntoReleased for engine::CorpusStore {
    type Released = CorpusStore;

    fn into_released(self) -> CorpusStore {
        CorpusStore { engine: Arc::new(self) }
    }
}

impl IntoReleased for Arc<engine::CorpusStore> {
    type Released = Arc<CorpusStore>;

    fn into_released(self) -> Arc<CorpusStore> {
        Arc::new(CorpusStore { engine: self })
    }
}

impl ToEngine for Arc<CorpusStore> {
    type Engine = Arc<engine::CorpusStore>;

    fn to_engine(&self) -> Self::Engine {
        self.engine.clone()
    }
}
