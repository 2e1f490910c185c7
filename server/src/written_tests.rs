//! Remembers the regression tests that were written for a project, so that one can be finished after its fix. A test that the user has
//! edited no longer matches its record, and is left alone.

use bellwether_finding::Finding;
use bellwether_source::{
    compile::{cache_folder, project_folder},
    project::Project,
    writes::write_cache,
};
use bellwether_syntax::{outline, tokens::tokens};
use serde::{Deserialize, Serialize};
use std::{fs, path::PathBuf};

/// The most records of a project. The oldest go first.
const MAX_KEPT: usize = 200;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WrittenTest {
    /// The id of its finding.
    pub(crate) finding: String,
    /// The contract that it tests.
    pub(crate) contract: String,
    pub(crate) path: PathBuf,
    pub(crate) name: String,
    /// Its tokens, which a formatter keeps.
    code: String,
}

impl WrittenTest {
    /// The record of the function `name` in the text of a file.
    pub(crate) fn new(finding: &Finding, path: PathBuf, name: &str, text: &str) -> Self {
        let (contract, code) = (finding.harness.compiled().name.clone(), code_of(name, text).unwrap_or_default());
        Self { finding: finding.id.clone(), contract, path, name: name.to_owned(), code }
    }

    /// The tests of a project, the latest first. The records are a cache, so unreadable ones count as none.
    pub(crate) fn all(project: &Project) -> Vec<Self> {
        fs::read_to_string(file(project)).ok().and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
    }

    pub(crate) fn store(&self, project: &Project) {
        let others =
            Self::all(project).into_iter().filter(|other| (&other.path, &other.name) != (&self.path, &self.name));
        let all = Vec::from_iter(std::iter::once(self.clone()).chain(others).take(MAX_KEPT));
        let file = file(project);
        let write = || write_cache(&file, &serde_json::to_string(&all)?);
        if let Err(error) = write() {
            tracing::warn!("cannot write {}: {error}; finish {} by hand after the fix", file.display(), self.name);
        }
    }

    /// The names of the other tests that were written to its file.
    pub(crate) fn others(&self, project: &Project) -> Vec<String> {
        let others = Self::all(project).into_iter().filter(|other| other.path == self.path && other.name != self.name);
        others.map(|other| other.name).collect()
    }

    /// Whether a text of its file has the function at all.
    pub(crate) fn is_in(&self, text: &str) -> bool {
        code_of(&self.name, text).is_some()
    }

    /// Whether a text of its file has the function as it was written.
    pub(crate) fn is_unedited_in(&self, text: &str) -> bool {
        code_of(&self.name, text).is_some_and(|code| code == self.code)
    }
}

fn code_of(name: &str, text: &str) -> Option<String> {
    let span = outline(text).into_iter().flat_map(|contract| contract.members).find(|it| it.name == name)?.function?;
    Some(Vec::from_iter(tokens(span.text(text)).iter().map(|token| token.text)).join(" "))
}

fn file(project: &Project) -> PathBuf {
    project_folder(&cache_folder(project), project.original_root()).join("written-tests.json")
}
