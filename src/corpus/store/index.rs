//! Lists the stored findings of all contracts, including those that were moved or have no session.

use super::{
    CorpusStore,
    folder::{self, FORM, Kind},
};
use bellwether_finding::Saved;
use bellwether_source::compile::folders;
use bellwether_world::harness::Key;
use std::path::{Path, PathBuf};

impl CorpusStore {
    /// Each stored finding, with the folder of its contract. [`load`](Self::load) reports damaged files.
    pub(crate) fn all_findings(&self) -> Vec<(PathBuf, Saved)> {
        let mut contracts = Vec::from_iter(folders(&self.root().join(FORM)));
        contracts.sort();
        let findings = |contract: PathBuf| {
            folder::list(&contract, Kind::Finding).into_iter().filter_map(move |file| {
                let json = serde_json::from_str(&file.read().ok()?).ok()?;
                Some((contract.clone(), Saved::read(&json).ok()?))
            })
        };
        contracts.into_iter().flat_map(findings).collect()
    }

    /// Gives the folder of a moved contract to its new key, unless that has a folder already.
    pub(crate) fn adopt(&self, from: &Path, key: &Key) {
        let to = folder::folder_of(&self.root(), key);
        if !to.exists()
            && let Err(error) = std::fs::rename(from, &to)
        {
            let (from, to) = (from.display(), to.display());
            (self.warn)(&format!("{from} cannot be renamed to {to} ({error}), so its findings are not replayed"));
        }
    }

    fn root(&self) -> PathBuf {
        self.folder.lock().clone()
    }
}
