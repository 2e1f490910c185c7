//! Keeps the findings that a run has printed in the project's cache, so that `replay` and `test` can take an id.

use anyhow::{Result, bail};
use bellwether_report::Report;
use bellwether_source::{
    compile::{cache_folder, project_folder},
    project::Project,
    writes::write_cache,
};
use std::{
    fs,
    path::{Path, PathBuf},
};

/// The most findings that are kept for a project. The oldest go first.
const MAX_KEPT: usize = 1_000;

/// Whether an argument is a finding's id, and not the name of a file.
pub(crate) fn is_id(argument: &Path) -> bool {
    let is_hex = |text: &str| text.len() == 16 && text.bytes().all(|digit| digit.is_ascii_hexdigit());
    argument.to_str().is_some_and(is_hex) && !argument.exists()
}

/// Stores the findings of one project of a report. A cache that cannot be written has had its warning.
pub(crate) fn keep(project: &Project, name: &str, report: &Report) {
    let (folder, mut own) = (folder(project), report.findings.iter().filter(|it| it.project == name).peekable());
    if own.peek().is_none() {
        return;
    }
    for reported in own {
        let _ = write_cache(&folder.join(format!("{}.json", reported.finding.id)), &reported.to_json().to_string());
    }
    let files = folder.read_dir().into_iter().flatten().flatten();
    let mut files =
        Vec::from_iter(files.filter_map(|file| Some((file.metadata().ok()?.modified().ok()?, file.path()))));
    files.sort();
    files.iter().rev().skip(MAX_KEPT).for_each(|(_, file)| drop(fs::remove_file(file)));
}

/// The file of a printed finding, and the folder of its project, which is `place` or below it.
pub(crate) fn find(id: &Path, place: &Path, trusted: bool) -> Result<(PathBuf, PathBuf)> {
    for root in crate::roots::roots(&[place.to_owned()])? {
        let file = folder(&crate::trust::open(&root, trusted)?).join(id).with_extension("json");
        if file.is_file() {
            return Ok((file, root));
        }
    }
    bail!(
        "no run of `bellwether check` or `bellwether fuzz` in {} has printed the id {}; name the project with --project DIR",
        place.display(),
        id.display()
    )
}

fn folder(project: &Project) -> PathBuf {
    project_folder(&cache_folder(project), project.original_root()).join("reported")
}
