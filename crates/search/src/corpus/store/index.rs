//! Lists the stored findings of all contracts, including those that were moved or have no session.

use super::{
    CorpusStore,
    folder::{self, FORM, Kind},
    record::NewerFinding,
};
use bellwether_finding::{ReadError, Saved, UPDATE_BELLWETHER};
use bellwether_source::compile::folders;
use bellwether_world::harness::Key;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// The findings of a store.
#[derive(Debug, Default)]
pub struct StoredFindings {
    /// Each with the folder of its contract.
    pub readable: Vec<(PathBuf, Saved)>,
    pub newer: Vec<NewerFinding>,
}

impl CorpusStore {
    /// The findings of all contracts. [`load`](Self::load) reports damaged files.
    pub fn all_findings(&self) -> StoredFindings {
        self.warn_of_newer_layouts();
        let mut contracts = Vec::from_iter(folders(&self.root().join(FORM)));
        contracts.sort();
        let mut findings = StoredFindings::default();
        for contract in contracts {
            for file in folder::list(&contract, Kind::Finding) {
                let Some(json) = file.json() else { continue };
                match Saved::read(&json) {
                    Ok(saved) => findings.readable.push((contract.clone(), saved)),
                    Err(ReadError::Newer(format)) => {
                        findings.newer.push(NewerFinding { path: file.path, format, location: location(&json) });
                    }
                    Err(ReadError::Invalid(_)) => {}
                }
            }
        }
        findings
    }

    /// Gives the folder of a moved contract to its new key, unless that has a folder already.
    pub fn adopt(&self, from: &Path, key: &Key) {
        let to = folder::folder_of(&self.root(), key);
        if !to.exists()
            && let Err(error) = std::fs::rename(from, &to)
        {
            let (from, to) = (from.display(), to.display());
            (self.warn)(&format!("{from} cannot be renamed to {to} ({error}), so its findings are not replayed"));
        }
    }

    fn warn_of_newer_layouts(&self) {
        for folder in folders(&self.root()) {
            let name = folder.file_name().unwrap_or_default().to_string_lossy();
            // A nested project may be named by a number too, and has its own store.
            if name.parse::<u32>().ok() > FORM.parse().ok() && !folder.join(FORM).exists() {
                let folder = folder.display();
                (self.warn)(&format!(
                    "{folder} is a corpus of layout {name} from a later release, and is left alone; {UPDATE_BELLWETHER}"
                ));
            }
        }
    }

    fn root(&self) -> PathBuf {
        self.folder.lock().clone()
    }
}

fn location(finding: &Value) -> Option<(String, u32)> {
    Some((finding["file"].as_str()?.to_owned(), finding["line"].as_u64()?.try_into().ok()?))
}
