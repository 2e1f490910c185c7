//! A [`PlanStore`] keeps the results of the planner's searches across restarts, in one file for each contract. It is a
//! cache: a file that is damaged, or was written by another executable, counts as missing.

use crate::input::{CallTable, Sequence, Setup, Transaction};
use bellwether_source::{compile::hash, project::read_text, writes::write_cache};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    path::{Path, PathBuf},
    sync::LazyLock,
};

/// Identifies the running build of Bellwether.
pub static EXECUTABLE: LazyLock<String> = LazyLock::new(|| {
    let file = std::env::current_exe().and_then(std::fs::metadata).ok();
    format!("{} {:?}", env!("CARGO_PKG_VERSION"), file.map(|it| (it.len(), it.modified().ok())))
});

#[derive(Debug, Clone)]
pub(super) struct PlanStore(PathBuf);

/// The searches for one contract's world.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Searches {
    /// The result of each candidate, by the digest of its inputs.
    pub(super) candidates: BTreeMap<u64, Json>,
    pub(super) winner: Option<Json>,
}

impl PlanStore {
    /// The store in a project's cache folder.
    pub(super) fn new(folder: &Path) -> Self {
        Self(folder.join("plans/1"))
    }

    pub(super) fn read(&self, contract: (&str, &str)) -> Option<Searches> {
        let (sum, text): (u64, String) = serde_json::from_str(&read_text(&self.path(contract)).ok()?).ok()?;
        serde_json::from_str(&text).ok().filter(|_| sum == digest(&text))
    }

    pub(super) fn write(&self, contract: (&str, &str), searches: &Searches) {
        let text = serde_json::to_string(searches);
        let text = text.and_then(|text| serde_json::to_string(&(digest(&text), text)));
        if let Err(error) = text.map_err(Into::into).and_then(|text| write_cache(&self.path(contract), &text)) {
            tracing::debug!(contract = contract.1, %error, "a plan is not stored");
        }
    }

    fn path(&self, (file, name): (&str, &str)) -> PathBuf {
        self.0.join(hash([file, name]) + ".json")
    }
}

/// A hash that is valid for this executable.
pub(super) fn digest(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    (&*EXECUTABLE, value).hash(&mut hasher);
    hasher.finish()
}

/// A setup as JSON; `None` unless it reads back the same.
pub(super) fn write_setup(setup: &Setup, calls: &CallTable) -> Option<Json> {
    let json = Sequence { setup: setup.clone(), transactions: Vec::new() }.to_json(calls);
    (read_setup(&json, calls)? == *setup).then_some(json)
}

pub(super) fn read_setup(json: &Json, calls: &CallTable) -> Option<Setup> {
    Sequence::from_json(json, calls).ok().map(|it| it.setup)
}

pub(super) fn write_calls(all: &[Transaction], calls: &CallTable) -> Json {
    all.iter().map(|it| it.to_json(calls)).collect()
}

pub(super) fn read_calls(json: &Json, calls: &CallTable) -> Option<Vec<Transaction>> {
    json.as_array()?.iter().map(|it| Transaction::from_json(it, calls).ok()).collect()
}
