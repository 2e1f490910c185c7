//! [`Edits`] are the differences between a project's working tree and a revision. Finding them compiles nothing.

use crate::{
    baseline::{self, Baseline},
    fuzz::changed_since,
    output,
    repository::Repository,
};
use anyhow::Result;
use bellwether_fuzzer::Lines;
use bellwether_source::{
    compile::{Build, NodeKind, Source, SourceId},
    project::{FileRole, Project},
};
use std::{
    collections::BTreeSet,
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

pub(super) struct Edits {
    pub(super) baseline: Baseline,
    /// The changed lines of the sources and tests.
    hunks: Vec<Lines>,
    /// Whether a change may affect any contract: to the settings, a recording or a dependency, or a deleted file.
    affects_all: bool,
}

impl Edits {
    /// `None` if no revision is named and the project has no commit. With a `file`, other edits do not count.
    pub(super) fn since(
        requested: Option<&str>,
        project: &Project,
        file: Option<&Path>,
        trusted: bool,
    ) -> Result<Option<Self>> {
        let revision = requested.or(project.diff_settings().base.as_deref()).unwrap_or("HEAD");
        let commit = match baseline::commit(project, revision, trusted) {
            Err(_) if revision == "HEAD" => {
                output::note("note: there is no git commit to compare with, so everything is checked");
                return Ok(None);
            }
            commit => commit?,
        };
        let repository = Repository::at(&project.root, trusted);
        if repository.commit("MERGE_HEAD").is_ok() {
            output::note(
                "note: a merge is in progress, so all that it brings in counts as edited; resolve its conflicts first",
            );
        }
        let baseline = Baseline::read(project, revision, &commit, trusted)?;
        let changed =
            changed_since(&project.root, &commit, trusted)?.into_iter().map(|(file, lines)| Lines { file, lines });
        let (mut hunks, others): (Vec<_>, Vec<_>) = changed.partition(|hunk| is_own(project, &hunk.file));
        hunks.retain(|hunk| file.is_none_or(|file| file == hunk.file));
        let affects_all = file.is_none()
            && (others.iter().any(|hunk| project.role(&hunk.file) == FileRole::Dependency)
                || baseline.has_other_dependencies_or_files(project)
                || baseline::has_other_settings(project, repository, &commit)?);
        Ok(Some(Self { baseline, hunks, affects_all }))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.hunks.is_empty() && !self.affects_all
    }

    pub(super) fn files(&self) -> impl Iterator<Item = PathBuf> {
        BTreeSet::from_iter(self.hunks.iter().map(|hunk| hunk.file.clone())).into_iter()
    }

    /// The files that an edit can affect, since they have it or import it. `None` if that is all.
    pub(super) fn affected(&self, build: &Build) -> Option<BTreeSet<SourceId>> {
        let edited = self.files().filter_map(|file| build.source_at(&file));
        let dependents = edited.flat_map(|file| (0..).map(SourceId).zip(build.dependents_of(file)));
        (!self.affects_all).then(|| dependents.filter_map(|(id, depends)| depends.then_some(id)).collect())
    }

    /// The lines that the search aims at.
    pub(super) fn targets(&self, build: &Build) -> Vec<Lines> {
        let widen = |hunk: &Lines| {
            let lines = with_functions(build.source(build.source_at(&hunk.file)?), &hunk.lines);
            Some(Lines { file: hunk.file.clone(), lines })
        };
        self.hunks.iter().filter_map(widen).collect()
    }
}

fn is_own(project: &Project, file: &Path) -> bool {
    matches!(project.role(file), FileRole::Contract | FileRole::Test)
}

/// Widens changed lines to the functions that they touch, since a deleted check leaves no code. A change outside of all functions,
/// such as that of a constant, can affect the whole file.
fn with_functions(source: &Source, lines: &RangeInclusive<usize>) -> RangeInclusive<usize> {
    let functions = source.ast.nodes.iter().filter(|node| matches!(node.kind, NodeKind::Function | NodeKind::Modifier));
    let ranges = functions.map(|node| [node.span.start, node.span.end].map(|at| source.lines.line(at) as usize));
    let touched = ranges.filter(|[first, last]| first <= lines.end() && lines.start() <= last);
    let widest = touched.reduce(|[first, last], [start, end]| [first.min(start), last.max(end)]);
    widest.map_or(1..=usize::MAX, |[first, last]| first..=last)
}
