//! Chooses the production files that a build waits for. In a large project that was not compiled yet, those are the open file and its
//! imports; the others go to the background.

use crate::compile::{
    closures::FileId,
    compilation::PendingFile,
    graph::Graph,
    wrappers::{is_wrapper, wrapped_file},
};
use std::{collections::BTreeSet, path::Path};

/// New sources up to this many bytes are not deferred, since a second solc process would take as long to start.
/// Heuristic.
const SMALL: usize = 100_000;
/// The size limit including dependencies, which generate less bytecode.
const SMALL_WITH_IMPORTS: usize = 300_000;

/// The `production` files that can be deferred: not yet `built`, and not imported by a built file or the `open` file.
/// Those that the last build left for `later` stay deferred however few remain, since a job may be compiling them.
pub(super) fn deferrable(
    graph: &Graph,
    production: &[PendingFile],
    built: &BTreeSet<String>,
    later: &BTreeSet<String>,
    open: Option<&Path>,
) -> BTreeSet<FileId> {
    let is_open = |name: &str| graph.files.get(wrapped_file(name)).is_some_and(|file| Some(&*file.path) == open);
    let awaited = graph.files.keys().filter(|name| built.contains(*name) || is_open(name));
    let needed = graph.closures.union(awaited.filter_map(|name| graph.closures.id(name)));
    let rest: BTreeSet<FileId> = production.iter().map(|unit| unit.id).filter(|id| !needed.contains(*id)).collect();
    let bytes = |files: &mut dyn Iterator<Item = FileId>| -> usize {
        let written = files.filter(|id| !is_wrapper(graph.closures.name(*id)));
        written.map(|id| graph.file(id).text.len()).sum()
    };
    let imported = graph.closures.union(rest.iter().copied());
    let is_large =
        bytes(&mut rest.iter().copied()) > SMALL || bytes(&mut imported.difference(&needed)) > SMALL_WITH_IMPORTS;
    if is_large || rest.iter().any(|id| later.contains(graph.closures.name(*id))) { rest } else { BTreeSet::new() }
}
