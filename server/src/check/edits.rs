//! [`Edits`] are the differences from the base that a build or a test of the project may notice. Finding them compiles nothing.

use crate::{baseline::Base, fuzz::hunks, roots::is_solidity};
use bellwether_fuzzer::Lines;
use bellwether_source::{
    compile::{Build, BuildInputs, Source},
    project::{FileIdentity, Project, read_text},
};
use bellwether_syntax::tokens::without_comments;
use bellwether_world::recording::is_recording;
use std::{
    collections::BTreeSet,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    rc::Rc,
};

pub(super) struct Edits {
    pub(super) base: Rc<Base>,
    /// All files that count as edited.
    pub(super) files: Vec<PathBuf>,
    /// The compiled files among them.
    pub(super) sources: BTreeSet<PathBuf>,
    /// Whether other sources are edited too, and were not among the given files.
    pub(super) omits_sources: bool,
    pub(super) has_deletions: bool,
    /// Whether tests may read an edited file that is no source.
    pub(super) has_data: bool,
    /// Whether any contract may behave differently, through the settings or a recording.
    pub(super) affects_all: bool,
}

impl Edits {
    /// If files are given, the edits of others do not count.
    pub(super) fn since(base: Base, project: &Project, inputs: &BuildInputs, given: &[PathBuf]) -> Self {
        let differences = &base.differences;
        let given = BTreeSet::from_iter(given.iter().map(|file| FileIdentity::of(file)));
        let counts = |file: &Path| given.is_empty() || given.contains(&FileIdentity::of(file));
        // A lock file stands for its packages.
        let counts_packages = given.iter().any(|file| !is_solidity(file.path()));
        let is_edited =
            |file: &&Path| base.differs(file) && (counts(file) || counts_packages && is_unknown(&base, file));
        let sources = BTreeSet::from_iter(inputs.files().into_iter().filter(is_edited).map(Path::to_owned));
        let omits_sources =
            !given.is_empty() && inputs.files().iter().any(|file| !sources.contains(*file) && base.differs(file));

        let readable = Vec::from_iter(project.readable_paths().iter().map(|path| FileIdentity::of(path)));
        let may_break_import = !inputs.are_whole() && base.may_lack_imports();
        let mut files = Vec::from_iter(sources.iter().cloned());
        let mut has_deletions = false;
        let mut has_data = false;
        let mut affects_all = false;
        for file in differences.files.keys().chain(&differences.unknown).filter(|file| counts(file)) {
            let is_deleted = is_solidity(file) && !file.exists();
            let is_global = !is_solidity(file) && base.has_other_settings || is_recording(file) || is_deployment(file);
            let is_data = readable.iter().any(|path| FileIdentity::of(file).path().starts_with(path.path()));
            has_deletions |= is_deleted;
            has_data |= is_data && !is_solidity(file);
            affects_all |= is_global;
            if is_deleted || is_global || is_data || may_break_import {
                files.push(file.clone());
            }
        }
        Self { base: base.into(), files, sources, omits_sources, has_deletions, has_data, affects_all }
    }

    /// The changed lines of a source. Empty if only its formatting or plain comments differ.
    pub(super) fn changed_lines(&self, file: &Path, build: &Build) -> Vec<RangeInclusive<usize>> {
        let before = self.base.path_of(file).and_then(|file| read_text(&file).ok()).unwrap_or_default();
        let after = read_text(file).unwrap_or_default();
        let source = build.source_at(file);
        let has_annotations = build.annotations().all.values().any(|annotation| Some(annotation.source) == source);
        if !has_annotations && without_comments(&before) == without_comments(&after) && tags(&before).eq(tags(&after)) {
            return Vec::new();
        }
        hunks(before.as_bytes(), after.as_bytes())
    }

    /// Whether the base lacks a file.
    pub(super) fn is_new(&self, file: &Path) -> bool {
        self.base.path_of(file).is_none_or(|old| !old.exists())
    }

    /// The lines that the search aims at.
    pub(super) fn targets(&self, build: &Build) -> Vec<Lines> {
        let mut targets = Vec::new();
        for file in &self.sources {
            let Some(source) = build.source_at(file) else { continue };
            for lines in self.changed_lines(file, build) {
                targets.push(Lines { file: file.clone(), lines: with_functions(build.source(source), &lines) });
            }
        }
        targets
    }
}

fn is_unknown(base: &Base, file: &Path) -> bool {
    base.differences.unknown.iter().any(|folder| FileIdentity::of(file).under(folder).is_some())
}

/// Whether a file is a manifest of OpenZeppelin's upgrade plugins.
fn is_deployment(file: &Path) -> bool {
    file.parent().is_some_and(|folder| folder.ends_with(".openzeppelin"))
}

/// NatSpec's custom tags, which can name a storage location or an upgrade.
fn tags(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| Some(line.split_once("@custom:")?.1.trim()))
}

/// Widens changed lines to the functions that they touch, since a deleted check leaves no code. A change outside of all functions,
/// such as that of a constant, can affect the whole file.
fn with_functions(source: &Source, lines: &RangeInclusive<usize>) -> RangeInclusive<usize> {
    let functions = source.semantics.callables();
    let ranges = functions.map(|node| [node.span.start, node.span.end].map(|at| source.lines.line(at) as usize));
    let touched = ranges.filter(|[first, last]| first <= lines.end() && lines.start() <= last);
    let widest = touched.reduce(|[first, last], [start, end]| [first.min(start), last.max(end)]);
    widest.map_or(1..=usize::MAX, |[first, last]| first..=last)
}
