//! Keeps the changes that the last `check` or `diff` has printed in the project's cache, so that `accept` can tell what a line means.

use bellwether_diff::{Change, DiffReport};
use bellwether_report::check::CheckOutput;
use bellwether_source::{
    compile::{cache_folder, project_folder},
    project::{FileIdentity, Project},
    writes::write_cache,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    fs,
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

/// By the names of their files, which are relative to the project's root.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct ReportedChanges(BTreeMap<String, ReportedFile>);

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct ReportedFile {
    /// The text that the lines refer to.
    pub(crate) text: String,
    pub(crate) changes: Vec<ReportedChange>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct ReportedChange {
    /// The name by which a comment accepts it.
    pub(crate) name: String,
    pub(crate) message: String,
    /// The lines of the edited function. For another declaration, only the line that was printed.
    pub(crate) lines: RangeInclusive<u32>,
    pub(crate) status: Status,
}

/// The most urgent comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Status {
    Failing,
    Listed,
    Accepted,
}

impl ReportedChanges {
    /// Those of one project of a check.
    pub(crate) fn of_check(result: &CheckOutput, project: &str) -> Self {
        let mut reported = Self::default();
        for change in result.changes_in(project) {
            reported.add(change, result.name_of(change), result.fails_for(change));
        }
        reported
    }

    pub(crate) fn of_diff(report: &DiffReport) -> Self {
        let mut reported = Self::default();
        for change in &report.changes {
            reported.add(change, &change.name, change.fails_check());
        }
        reported
    }

    fn add(&mut self, change: &Change, name: &str, is_failing: bool) {
        let edit = &change.edit;
        let status = match change.ignored {
            _ if is_failing => Status::Failing,
            None => Status::Listed,
            Some(_) => Status::Accepted,
        };
        let lines = if edit.function.is_empty() { edit.line()..=edit.line() } else { edit.extent() };
        let new_file = || ReportedFile { text: edit.source.text.to_string(), changes: Vec::new() };
        let file = self.0.entry(edit.source.name.clone()).or_insert_with(new_file);
        file.changes.push(ReportedChange { name: name.to_owned(), message: change.message.clone(), lines, status });
    }

    /// Replaces those of the run before. A cache that cannot be written has had its warning.
    pub(crate) fn keep(&self, project: &Project) {
        if let Ok(text) = serde_json::to_string(self) {
            let _ = write_cache(&file(project), &text);
        }
    }

    /// Empty if none were kept.
    pub(crate) fn load(project: &Project) -> Self {
        fs::read(file(project)).ok().and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default()
    }

    pub(crate) fn into_file(self, project: &Project, path: &Path) -> Option<ReportedFile> {
        let wanted = FileIdentity::of(path);
        self.0.into_iter().find(|(name, _)| wanted.is(&project.root.join(name))).map(|(_, file)| file)
    }
}

fn file(project: &Project) -> PathBuf {
    project_folder(&cache_folder(project), project.original_root()).join("reported-changes.json")
}
