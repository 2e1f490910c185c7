//! The [`RuleCache`] keeps the rules that were learned for a contract, under a hash of its code and imports.

use alloy_primitives::{Keccak256, hex};
use bellwether_rules::RuleSet;
use bellwether_source::{
    compile::{Build, ContractId, StoredFile, cache_folder, project_folder, surplus},
    project::Project,
    writes::write_cache,
};
use std::{
    fs,
    path::{Path, PathBuf},
    time::SystemTime,
};

/// Changes with the forms of rules, and with how they are learned.
const FORMAT: &str = "5";
/// The most bytes for one project. Heuristic.
const MAX_BYTES: u64 = 16 << 20;

#[derive(Debug, Clone)]
pub(crate) struct RuleCache {
    folder: PathBuf,
}

impl RuleCache {
    pub(crate) fn of(project: &Project) -> Self {
        Self { folder: project_folder(&cache_folder(project), project.original_root()).join("rules").join(FORMAT) }
    }

    /// A file that cannot be read counts as missing, so its rules are learned again.
    pub(crate) fn load(&self, build: &Build, contract: ContractId) -> Option<RuleSet> {
        serde_json::from_slice(&fs::read(self.file(build, contract)).ok()?).ok()
    }

    pub(crate) fn store(&self, build: &Build, contract: ContractId, rules: &RuleSet) {
        let file = self.file(build, contract);
        let written = serde_json::to_string(rules).map_err(Into::into).and_then(|text| write_cache(&file, &text));
        if let Err(error) = written {
            tracing::warn!("cannot write {}: {error}; its rules will be learned again", file.display());
        }
        self.evict(&file);
    }

    fn evict(&self, newest: &Path) {
        let stored = fs::read_dir(&self.folder).into_iter().flatten().flatten().filter_map(|entry| {
            let metadata = entry.metadata().ok()?;
            Some(StoredFile { path: entry.path(), bytes: metadata.len(), used: metadata.modified().ok()? })
        });
        let stored = stored.filter(|file| file.path.as_os_str().len() == newest.as_os_str().len());
        for file in surplus(stored.collect(), SystemTime::now(), MAX_BYTES, |file| file == newest) {
            let _ = fs::remove_file(file);
        }
    }

    fn file(&self, build: &Build, contract: ContractId) -> PathBuf {
        let contract = build.contract(contract);
        let mut sources = Vec::from_iter(build.imported_by(contract.source).into_iter().map(|id| build.source(id)));
        sources.sort_by_key(|source| &source.name);
        let mut hasher = Keccak256::new();
        hasher.update(&contract.name);
        // Git may change line endings on checkout.
        for line in sources.iter().flat_map(|source| source.text.lines()) {
            hasher.update(line);
            hasher.update("\n");
        }
        self.folder.join(hex::encode(&hasher.finalize()[..16])).with_extension("json")
    }
}
